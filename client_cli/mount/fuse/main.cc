// gfs-mount: mounts a directory of a cluster with FUSE.
#include <fmt/ranges.h>
#include <malloc.h>
#include <unistd.h>

#include <climits>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "base/home.h"
#include "base/host_name.h"
#include "base/log.h"
#include "base/runtime/daemon.h"
#include "base/runtime/memory.h"
#include "base/runtime/program.h"
#include "base/units.h"
#include "bus/address.h"
#include "bus/security/key_file.h"
#include "bus/security/roles.h"
#include "bus/zmq/zmq_bus.h"
#include "bus/zmq/zmq_context.h"
#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/embedded/shared_cluster.h"
#include "client_cli/mount/fuse/background.h"
#include "client_cli/mount/fuse/caller.h"
#include "client_cli/mount/fuse/mountpoint.h"
#include "client_cli/mount/fuse/remount.h"
#include "client_cli/mount/fuse/session.h"

namespace gfs::mount::fuse {

namespace {

constexpr std::string_view kMountProgram = "gfs-mount";
constexpr Duration kConnectWait = 10s;
constexpr Duration kBootWait = 1s;  // then a mount that needs no master continues without one
constexpr Duration kCloseWait = 5s, kUnsentWait = 60s;
constexpr Duration kIdleTime = 10s;

int refuse_mount(const Options& options, const Error& error, std::string_view advice = {}) {
  return complain(kMountProgram, fmt::format("cannot mount {} on {}", options.source, options.mountpoint), error,
                  advice);
}

void warn_read_only(std::string_view reason) {
  fmt::print(stderr, "{}: mounting read-only: {}\n", kMountProgram, reason);
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// The embedded servers must never use the mount that they serve.
Result<> resolve_local(Options& options) {
  if (Result<> expanded = expand_home(options.local); !expanded) return expanded;
  std::error_code error;
  const std::string path = std::filesystem::weakly_canonical(std::filesystem::absolute(options.local, error), error);
  if (error) return fail(Code::invalid_argument, "local={}: {}", options.local, error.message());
  if ((path + "/").starts_with(options.mountpoint + "/") || options.mountpoint.starts_with(path + "/"))
    return fail(Code::invalid_argument, "local={} and the mount point must not contain each other", options.local);
  options.local = path;
  return {};
}

// Finds the masters and the key. A reader's key makes the mount read-only.
Result<> choose_cluster(Options& options, client::Settings& settings) {
  const Result<std::vector<bus::Address>> masters =
      bus::master_addresses(options.masters.empty() ? variable("GFS_MASTER") : options.masters);
  if (!masters) return fail(masters.error());
  settings.master = fmt::format("{}", fmt::join(*masters, ","));
  const Result<bool> metered = client::metered_from_environment();
  if (!metered) return fail(Error(metered.error()));
  settings.metered = options.metered || *metered;
  const Result<std::string> key = client::use_key(settings, options.key.empty() ? variable("GFS_KEY") : options.key);
  if (!key) return fail(key.error());
  if (settings.master.empty())
    return fail(Code::invalid_argument,
                "no cluster was given: name a master in SOURCE or GFS_MASTER, or use key= or local=");
  if (key->empty() || options.read_only) return {};
  const Result<bus::KeyFile> file = bus::KeyFile::load(*key);
  options.read_only = file && file->role == bus::name_of(bus::kReader);
  if (options.read_only) warn_read_only(fmt::format("the key {} has the role reader", *key));
  return {};
}

// Waits for the cluster, which may make the mount read-only. Returns false if the mount is to start without it.
Result<bool> await_cluster(EventLoop& loop, Volume& volume, Options& options) {
  const Duration wait = options.needs_master ? options.timeout.value_or(kConnectWait) : kBootWait;
  const Result<std::string> read_only = loop.run(with_deadline(loop, loop.now() + wait, "", volume.connected()));
  if (read_only) {
    if (!read_only->empty() && !std::exchange(options.read_only, true)) warn_read_only(*read_only);
    return true;
  }
  if (read_only.error().code != Code::deadline) return fail(read_only.error());
  if (!options.needs_master) return false;
  const std::string trouble = loop.run(volume.find_trouble()).value_or("");
  return fail(Code::unavailable, "no master answered within {}{}{}", format_duration(wait), trouble.empty() ? "" : ": ",
              trouble);
}

Task<> log_connection(Volume& volume) {
  const std::string trouble = co_await volume.find_trouble();
  log::warn("mount_waits_for_master", {{"why", trouble}});
  const Result<std::string> read_only = co_await volume.connected().outcome();
  if (!read_only) {
    log::error("mount_unusable", {{"why", read_only.error().text()}});
  } else if (!read_only->empty()) {
    log::warn("mount_read_only", {{"why", *read_only}});
  } else {
    log::info("mount_connected");
  }
}

// The allocator keeps freed buffers, which saves page faults while the mount is busy.
Task<> release_memory_when_idle(Executor& executor, Volume& volume) {
  release_start_pages();
  for (std::uint64_t released_at = 0;;) {
    const std::uint64_t requests = volume.counters().requests;
    co_await executor.sleep(kIdleTime);
    if (volume.counters().requests == requests && std::exchange(released_at, requests) != requests)
      release_free_memory();
  }
}

// Returns the exit status.
int close_volume(EventLoop& loop, Volume& volume, const Options& options, Volume::Ending ending) {
  // systemd sends SIGTERM right after an unmount. Only a new SIGINT shortens the wait.
  std::signal(SIGTERM, SIG_IGN);
  loop.stop();
  loop.run();  // consumes an earlier stop
  const Duration wait = volume.counters().unsent_bytes > 0 ? options.timeout.value_or(kUnsentWait) : kCloseWait;
  const Result<> closed = loop.run(with_deadline(loop, loop.now() + wait, "the cluster", volume.close(ending)));
  if (closed) {
    log::info("unmounted", {{"mountpoint", options.mountpoint}});
    return 0;
  }
  const std::uint64_t unsent = volume.counters().unsent_bytes;
  const bool gave_up = closed.error().code == Code::deadline || closed.error().code == Code::cancelled;
  if (gave_up && unsent == 0) {
    log::warn("mount_session_left_open", {{"mountpoint", options.mountpoint}, {"why", closed.error().text()}});
    return 0;
  }
  log::error("mount_data_unsent",
             {{"mountpoint", options.mountpoint}, {"bytes", unsent}, {"why", closed.error().text()}});
  return 1;
}

int serve_mount(Options options, Settings settings, const std::optional<Background>& background) {
  EventLoop& loop = *new EventLoop;  // never destroyed: a signal may stop it until the process ends
  stop_on_signals(loop);
  loop.allow_busy_polling();
  Random random(Random::seed_from_machine());
  const std::shared_ptr<bus::Keyring> keys = settings.client.keys;  // outlives the bus
  bus::ZmqBus bus(loop, random, client::bus_limits(settings.client));
  if (keys) bus.use_keys(*keys);
  Notifier notifier(loop);
  Volume volume(loop, random, bus, notifier, std::move(settings));
  const Result<bool> connected = await_cluster(loop, volume, options);
  if (!connected) return refuse_mount(options, connected.error());

  Result<> mounted;
  Volume::Ending ending = Volume::Ending::unmounted;
  {
    Session session(loop, volume, notifier, options);
    const Result<std::string> cleared = prepare_mountpoint(options.mountpoint, DeadMount::detach);
    mounted = cleared ? session.mount() : fail(cleared.error());
    if (mounted) {
      [[maybe_unused]] const int moved = ::chdir("/");  // so that no other file system stays busy
      if (background) background->detach();
      log::set_level(log::Level::info);
      log::info("mounted", {{"source", options.source}, {"mountpoint", options.mountpoint}});
      if (!options.local.empty()) log::set_level(log::Level::warn);  // embedded servers would log too much
      notify_service_manager("READY=1");
      TaskGroup chores;
      if (!*connected) chores.spawn(log_connection(volume));
      chores.spawn(release_memory_when_idle(loop, volume));
      if (stop_signals() == 0) loop.run();
      if (!session.is_unmounted()) ending = Volume::Ending::interrupted;
    }
  }
  const int status = close_volume(loop, volume, options, ending);
  if (mounted) return status;
  return refuse_mount(
      options, mounted.error(),
      "check that the package fuse3 is installed, and that you can write to /dev/fuse and the mount point");
}

int start_mount(Options options) {
  const Result<std::string> mountpoint = prepare_mountpoint(options.mountpoint, DeadMount::keep);
  if (!mountpoint) return refuse_mount(options, mountpoint.error());
  options.mountpoint = *mountpoint;
  // The masters refuse this version until most of them have been upgraded.
  if (is_being_replaced(options.mountpoint)) options.needs_master = false;
  Settings settings{.path = options.path,
                    .host = own_host_name(),
                    .mountpoint = options.mountpoint,
                    .owner = {.uid = ::getuid(), .gid = ::getgid()},
                    .is_outside_group = is_outside_group};
  const Result<> chosen = options.local.empty() ? choose_cluster(options, settings.client) : resolve_local(options);
  if (!chosen) return refuse_mount(options, chosen.error());
  settings.read_only = options.read_only;

  // ZeroMQ's thread allocates what the mount reads, and glibc can return all free memory only from its first arena.
  if (options.local.empty()) ::mallopt(M_ARENA_MAX, 1);
  std::optional<Background> background;
  if (!options.foreground) {
    const Result<Background> entered = Background::enter();
    if (!entered) return refuse_mount(options, entered.error());
    background = *entered;
  }
  Result<std::unique_ptr<embedded::SharedCluster>> cluster;
  if (!options.local.empty()) {
    cluster = embedded::SharedCluster::open(options.local);
    if (!cluster) return refuse_mount(options, cluster.error());
    settings.client.master = (*cluster)->master();
  }
  return serve_mount(std::move(options), std::move(settings), background);
}

int mount_main(int count, char** arguments) {
  bus::tune_memory();
  bus::raise_descriptor_limit();
  std::signal(SIGHUP, SIG_IGN);
  log::set_level(log::Level::error);  // a start that fails prints its own reason
  Result<Options> options = parse_options({arguments, arguments + count});
  if (!options)
    return complain(kMountProgram, "cannot start with these options", options.error(), "see `gfs-mount --help`");
  if (options->action == Options::Action::help) fmt::print("{}", help_text());
  if (options->action == Options::Action::version) fmt::print("{} {}\n", kMountProgram, GFS_VERSION);
  if (options->action == Options::Action::remount) {
    const Result<> changed = remount(*options);
    return changed ? 0 : complain(kMountProgram, "cannot remount " + options->mountpoint, changed.error());
  }
  return options->action == Options::Action::mount ? start_mount(std::move(*options)) : 0;
}

const Program mount_program(kMountProgram, mount_main);
const Program mount_helper(kHelperName, mount_main);

}  // namespace

}  // namespace gfs::mount::fuse
