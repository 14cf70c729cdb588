// gfs-chunkserver: keeps chunks in directories, one per disk, and serves them.
#include <CLI/CLI.hpp>
#include <filesystem>

#include "base/disk/posix_disk.h"
#include "base/doubtful_settings.h"
#include "base/log.h"
#include "base/runtime/daemon.h"
#include "base/runtime/hangup.h"
#include "base/runtime/memory.h"
#include "base/runtime/program.h"
#include "base/runtime/service_manager.h"
#include "base/secrets.h"
#include "bus/monitoring/monitor.h"
#include "bus/names/resolve_listen.h"
#include "bus/start_checks.h"
#include "bus/zmq/keys/node_bus.h"
#include "bus/zmq/keys/node_key.h"
#include "bus/zmq/zmq_context.h"
#include "chunkserver/chunkserver.h"
#include "chunkserver/config.h"
#include "chunkserver/disks/new_directory.h"
#include "gossip/gossip_service.h"

namespace gfs::chunkserver {

namespace {

constexpr std::string_view kProgram = "gfs-chunkserver";

std::string_view advice_for(Code code) {
  switch (code) {
    case Code::in_use:
      return "stop the other process, or choose another --data or --listen";
    case Code::wrong_cluster:
      return "set --master to a master of this server's own cluster, or use an empty --data directory";
    case Code::conflict:
      return "give each server its own directories; the first --data must be the directory that contains the file "
             "'identity'";
    case Code::corrupt:
    case Code::not_formatted:
      return "move the directory away and start with an empty one; its chunks have replicas on other servers";
    case Code::read_only:
      return "check the disk and the directory's owner and mode";
    case Code::invalid_argument:
      return "see `gfs-chunkserver --help`";
    default:
      return {};
  }
}

int complain(const std::string& what, const Error& error) {
  return gfs::complain(kProgram, what, error, advice_for(error.code));
}

// Returns the error that this server cannot go on with. Meanwhile, tells the service manager once the server is ready.
Task<Error> serve(ChunkServer& server) {
  TaskGroup group;
  group.spawn(server.ready(), [](Result<void> ready) {
    if (ready) notify_service_manager("READY=1");
  });
  co_return co_await server.fatal();
}

// At boot, the first disk and the address may appear after this process. On a first start by hand, their absence is more
// likely a mistake, which the later checks report.
void wait_for_disk_and_address(const Options& options) {
  if (options.format || options.data.empty()) return;
  const std::string& first = options.data.front();
  if (is_supervised() && options.masters.empty() && options.join.empty()) {
    wait_at_start("waits_for_disk", [&]() -> Result<> {
      if (has_daemon_data(first)) return {};
      return fail(Code::unavailable,
                  "{} is empty or missing; mount its disk, or run `gfs-cli setup join TOKEN` on a new machine", first);
    });
  }
  if (is_supervised() || has_daemon_data(first)) bus::wait_for_addresses({options.listen, options.http});
}

int run(const Options& options, Settings settings) {
  EventLoop loop;
  stop_on_signals(loop);
  loop.allow_busy_polling();
  ServiceReporter reporter(loop, ServiceReporter::Ready::after_grace);
  bus::Monitor monitor(loop, "chunkserver", options.advertise.empty() ? options.listen : options.advertise,
                       options.monitor);
  settings.report = monitor.reporter();
  Random random(Random::seed_from_machine());
  const std::string& first = options.data.front();
  const DirectoryUse use = look_at_directory(first);
  if (options.format && use == DirectoryUse::used)
    return gfs::complain(kProgram, "cannot format " + first, Error{Code::refused, "it is not empty", {}},
                         "start without --format, or choose an empty directory");
  settings.maybe_unmounted = !options.format && use == DirectoryUse::empty;
  std::vector<std::unique_ptr<PosixDisk>> opened;
  std::vector<DataDisk> disks;
  for (const std::string& name : options.data) {
    // Only the first directory is created: a missing mount point must not become a directory on the disk below it.
    Result<std::unique_ptr<PosixDisk>> disk = PosixDisk::open(name, loop, {.create = disks.empty()});
    if (!disk && disks.empty()) return complain("cannot open " + first, disk.error());
    const std::string missing = disk ? "" : disk.error().message;
    if (!disk) disk = PosixDisk::open(name, loop, {.create = false, .may_come_later = true});
    disks.push_back({name, disk ? disk->get() : nullptr, missing});
    if (disk) opened.push_back(std::move(*disk));
  }
  Result<std::optional<bus::KeyFile>> key = bus::node_key(first, options.join, bus::kChunkserver);
  if (!key)
    return gfs::complain(
        kProgram, "has no key to start with", key.error(),
        bus::advice_on_key(key.error(),
                           "create a new token with `gfs-cli key invite --role chunkserver`, and delete `key` if it is "
                           "damaged (see docs/operations/security.md)"));
  if (*key && (*key)->of_machine && options.name.empty()) settings.name = (*key)->name;
  // --master may name only a member of the group that is down, or gone.
  if (*key && (options.masters.empty() || (*key)->masters.size() > 1)) {
    for (const bus::KnownMaster& one : (*key)->masters) {
      if (std::ranges::count(settings.masters, one.address) == 0) settings.masters.push_back(one.address);
    }
  }
  bus::NodeKey own(first, bus::kChunkserver, std::move(*key));
  settings.keys = &own.keys();
  settings.keep_key = own.keep();
  bus::NodeBus bus(loop, random, own.keys(), options.limits);
  bus::BusLimits for_gossip = gossip::bus_limits();
  for_gossip.handshake = options.limits.handshake;
  bus::NodeBus gossip(loop, random, own.keys(), for_gossip);
  ChunkServer server(loop, random, bus, std::move(disks), std::move(settings), &gossip);
  Result<> started = loop.run(server.start());
  if (!started && started.error().code == Code::cancelled) return 0;  // stopped by a signal during the start
  if (!started && started.error().code == Code::refused)
    return gfs::complain(kProgram, "cannot start in " + first, started.error(),
                         "mount its disk, or add --format for this start only to replace it with a new server");
  if (!started) return complain("cannot start in " + first, started.error());
  own.watch_files(loop);
  log::info("listening", {{"control", server.listening().control}, {"data", server.listening().data}});
  for (const std::unique_ptr<PosixDisk>& disk : opened) monitor.add_pool(disk->buffers());
  const auto http = monitor.show({.observe = [&server](Sheet& sheet) { return server.observe(sheet); },
                                  .status = [&server] { return server.status(); },
                                  .ready = [&server] { return server.is_ready(); }},
                                 own.keys(), {options.http, server.listening().control, first + "/http.pem"});
  if (!http) return complain("cannot serve HTTP", http.error());

  reporter.follow([&server] { return server.is_ready(); });
  if (stop_signals() > 0) loop.stop();  // a signal at the very end of the start has not stopped anything yet
  Result<Error> fatal = loop.run(serve(server));
  reporter.stop();
  const bool died = fatal.has_value();
  if (!died) log::info("stopping");
  Result<> stopped = loop.run(server.stop());
  if (died) return complain("cannot continue in " + first, *fatal);
  if (!stopped && stopped.error().code != Code::cancelled) return complain("did not stop cleanly", stopped.error());
  log::info("stopped");
  return 0;
}

// For --check-config. A further disk that is unusable does not stop the server.
Result<> check_start(const Options& options) {
  const std::string& first = options.data.front();
  if (Result<> usable = bus::check_data_directory(first); !usable) return usable;
  if (options.format && look_at_directory(first) == DirectoryUse::used)
    return fail(Code::invalid_argument, "--format: {} is not empty", first);
  return bus::check_node_key(first, options.join, bus::kChunkserver);
}

Result<> check_doubtful_settings(const Options& options) {
  for (const std::string& directory : options.data) {
    if (Result<> valid = check_path_setting("data", directory); !valid) return valid;
  }
  const std::string& trace = options.monitor.trace.to;
  return trace.contains("://") ? Result<>() : check_path_setting("trace", trace);
}

int parse_and_run(int argc, char** argv) {
  CLI::App app{"Stores and serves the chunks of gfs files, using one directory per disk.", std::string(kProgram)};
  app.set_version_flag("--version", "gfs-chunkserver " GFS_VERSION);
  Options options;
  std::string file;
  app.add_option("--data", options.data,
                 "data directory; an empty directory is formatted. Repeat the flag for each additional disk, whose "
                 "directory must exist on first use but may be missing later")
      ->allow_extra_args(false);
  app.add_option(
         "--forget-disk", options.forget_disks,
         "a --data directory whose disk is permanently lost; an empty directory at that path is treated as a new disk")
      ->allow_extra_args(false);
  app.add_flag("--format", options.format,
               "create a new server in an empty or missing directory, even if the master knows another server at this "
               "address. Use it for one start only");
  app.add_option("--master", options.masters,
                 "control addresses of the masters, separated by commas: HOST[:PORT] (default port 7500)");
  app.add_option("--listen", options.listen, "control address: tcp://HOST:PORT (data uses PORT+1, gossip PORT+3)");
  app.add_option("--advertise", options.advertise,
                 "control address that other nodes and clients connect to (default: the bound address)");
  app.add_option("--rack", options.rack, "rack of this server; replicas are spread over racks (default: default)");
  app.add_option("--name", options.name, "display name of this server (default: the machine's name)");
  app.add_option("--config", file,
                 "TOML file with these and further settings (see docs/reference/settings.md); flags override it");
  bool check = false;
  app.add_flag("--check-config", check,
               "validate the settings, flags, token, key and data directory, then exit with status 0 if they are "
               "valid or 2 if not");
  app.add_option(
      "--http", options.http,
      "HOST:PORT for /metrics, /status, /healthz and /readyz, or off (default: control port + 4, if it is free)");
  app.add_flag("--insecure", options.insecure,
               "allow a non-loopback address without keys, and thus without authentication or encryption");
  app.add_option("--join", options.join,
                 "in a cluster with keys: the token from `gfs-cli key invite --role chunkserver`. Later starts need no "
                 "--master, and use a token only if the server's key was revoked");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr && app.count("--join") > 0) {  // pieces of the token
      std::cerr << "Unexpected arguments. If the token contains spaces or line breaks, put it in quotes.\n";
      return 2;
    }
    std::ostringstream errors;
    const int code = app.exit(error, std::cout, errors);
    std::cerr << hide_secrets(errors.str());
    return code == 0 ? 0 : 2;
  }
  Settings settings;
  Result<> ready;
  options.monitor.shown = bus::shown_command({argv, argv + argc});
  if (!file.empty()) ready = read_file(file, options, settings);
  if (ready) ready = complete(options);
  if (ready) ready = bus::check_settings(options.monitor);
  if (ready) ready = check_doubtful_settings(options);
  if (ready && !check) wait_for_disk_and_address(options);
  if (ready) ready = bus::resolve_listen(options.listen);
  options.keyed = !options.join.empty() ||
                  (!options.data.empty() && bus::has_key_or_copy(bus::node_key_path(options.data.front())));
  if (ready) ready = apply(options, settings);
  if (ready && check) ready = check_start(options);
  if (!ready) {
    const int code = complain("cannot start with these options", ready.error());
    return check ? 2 : code;
  }
  if (check) return 0;
  return run(options, std::move(settings));
}

const Program program(kProgram, [](int argc, char** argv) {
  limit_thread_caches();
  release_zero_pages();
  reopen_log_on_hangup();
  bus::tune_memory();
  bus::raise_descriptor_limit();
  return parse_and_run(argc, argv);
});

}  // namespace

}  // namespace gfs::chunkserver
