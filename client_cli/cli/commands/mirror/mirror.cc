#include "client_cli/mirror/mirror.h"

#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "base/runtime/event_loop.h"
#include "base/runtime/machine_lock.h"
#include "base/runtime/service_manager.h"
#include "base/units.h"
#include "bus/address.h"
#include "bus/zmq/zmq_bus.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/service.h"
#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/mirror/disk/mirror_disk.h"
#include "client_cli/mirror/fetch/fetch_back.h"
#include "client_cli/mirror/pairing.h"
#include "client_cli/transfer/local/local_tree.h"
#include "client_cli/transfer/target/disk_tree.h"
#include "client_cli/transfer/target/target.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kMirrorNameMax = 200;
constexpr std::uint64_t kMirrorRateMin = 1024;
constexpr std::uint64_t kMirrorWindow = 2 << 20;  // of each log; an outage repeats this much
constexpr Duration kMirrorDue = 15min;
constexpr Duration kFailedStartWait = 10s;   // the boot waits meanwhile
constexpr std::size_t kMirrorQueued = 4096;  // operations that wait for the disk

struct MirrorJob {
  mirror::Options options;
  std::string path;                         // of the target
  std::optional<client::Settings> cluster;  // empty for a local disk
  std::optional<Error> unusable_key;        // of the target cluster
  bool fetch = false;
  mirror::Totals totals;
};

// The connection to the target cluster. It shares the thread of the source's client.
struct TargetClient {
  TargetClient(EventLoop& loop, Random& random, const client::Settings& settings)
      : keys(settings.keys), bus(loop, random, client::bus_limits(settings)) {
    if (keys) bus.use_keys(*keys);
    filesystem.emplace(loop, random, bus, settings);
  }

  std::shared_ptr<bus::Keyring> keys;
  bus::ZmqBus bus;
  std::optional<Filesystem> filesystem;
};

Task<> run_mirror(MirrorJob& job, Service& service, Filesystem& source) {
  Random random(Random::seed_from_machine());
  std::optional<TargetClient> client;
  std::unique_ptr<mirror::Target> target;
  if (job.cluster) {
    client.emplace(static_cast<EventLoop&>(source.executor()), random, *job.cluster);
    target = transfer::cluster_target(*client->filesystem, job.path);
  } else {
    std::shared_ptr<DiskWorkers> worker = co_await DiskWorkers::start(source.executor(), job.path, 1, kMirrorQueued);
    target =
        transfer::disk_target(source.executor(), std::make_shared<mirror::MirrorDisk>(job.path), std::move(worker));
  }
  job.options.started = [&service] { service.ready(); };
  mirror::Mirror mirror(source, *target, random, job.options);
  const Service::Condition condition(service, [&]() -> Result<> {
    if (client && client->filesystem->master_silent())
      return fail(Code::unavailable, "no master of the target cluster answers");
    return job.fetch ? Result<>() : mirror.state();
  });
  Task<> work = job.fetch ? mirror::fetch_back(job.options, source, *target, job.totals) : mirror.run();
  Result<> ended = co_await std::move(work).outcome();
  if (!job.fetch) job.totals = mirror.totals();
  co_await source.executor().sleep(
      Duration::zero());  // the target's bus must not be destroyed while it delivers a reply
  co_await std::move(ended);
}

// Removes the snapshots that an interrupted mirror may have left.
Task<> remove_mirror_snapshots(Filesystem& source, std::string name) {
  (void)co_await source.remove_snapshot(mirror::cursor_name(name)).outcome();
  (void)co_await source.remove_snapshot(mirror::file_snapshot_name(name)).outcome();
}

Result<> parse_mirror_target(Session& session, const Arguments& arguments, MirrorJob& job) {
  const std::string to = arguments.value("to");
  if (to.empty()) return fail(Code::invalid_argument, "--to is required: local, a key file, or tcp://HOST:PORT");
  if (to == "local") {
    if (arguments[1].empty()) return fail(Code::invalid_argument, "the target directory must not be empty text");
    job.options.target = job.path = absolute_path(arguments[1]);
    return {};
  }
  if (!arguments[1].starts_with('/'))
    return fail(Code::invalid_argument, "the target in a cluster must begin with a slash");
  Result<std::string> path = session.path(arguments[1]);
  if (!path) return fail(std::move(path));
  job.path = std::move(*path);
  client::Settings& settings = job.cluster.emplace();
  const bool is_address = to.contains("://");
  if (is_address) {
    if (auto addresses = bus::master_addresses(to); !addresses) return fail(std::move(addresses));
    settings.master = to;
  }
  if (Result<std::string> key = client::use_key(settings, is_address ? "" : to); !key) {
    job.unusable_key = std::move(key).error();
  } else if (settings.master.empty()) {
    return fail(Code::invalid_argument, "the key file {} names no master", to);
  }
  settings.deadline = session.options().timeout;
  settings.call_deadline = std::min(settings.call_deadline, settings.deadline);
  settings.window = kMirrorWindow;
  settings.metered = client::metered_from_environment().value_or(false);  // the session reports a wrong value
  job.options.target = fmt::format("{} at {}", job.path, is_address ? to : absolute_path(to));
  return {};
}

Result<Duration> mirror_duration(const Arguments& arguments, std::string_view option, Duration absent) {
  if (!arguments.has(option)) return absent;
  Result<Duration> time = parse_duration(arguments.value(option));
  if (time && *time >= 1s && *time <= 366 * 24h) return time;
  return fail(Code::invalid_argument, "--{} must be a time between 1s and 366d, such as 15m", option);
}

Result<> parse_max_delete(std::string_view text, mirror::Options& options) {
  const bool is_share = text.ends_with('%');
  if (is_share) text.remove_suffix(1);
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end() || (is_share && number > 100))
    return fail(Code::invalid_argument, "--max-delete must be a number of files, or a whole percentage up to 100%");
  if (is_share) {
    options.free_percent = number;
  } else {
    options.free_removals = number;
    options.free_percent = 0;
  }
  return {};
}

Result<> parse_mirror_options(const Arguments& arguments, MirrorJob& job) {
  mirror::Options& options = job.options;
  std::string derived = job.path == "/" ? "root" : job.path.substr(1);
  std::ranges::replace_if(
      derived, [](unsigned char letter) { return letter == '/' || letter == ':' || letter <= ' '; }, '-');
  options.name = arguments.value("name", derived.substr(0, kMirrorNameMax));
  if (options.name.empty() || options.name.size() > kMirrorNameMax ||
      options.name.find_first_of("/:") != std::string::npos)
    return fail(Code::invalid_argument, "--name must have 1 to {} bytes, without / and :", kMirrorNameMax);
  options.remove = arguments.has("delete");
  job.fetch = arguments.has("fetch");
  options.once = arguments.has("once") || job.fetch;
  if (job.fetch && (arguments.has("every") || arguments.has("rate") || arguments.has("max-delete") || options.remove))
    return fail(Code::invalid_argument, "--fetch cannot be used with --every, --rate, --delete or --max-delete");
  Result<std::uint64_t> rate = arguments.size("rate", 0, 1024 * GiB);
  if (!rate) return fail(std::move(rate));
  if (arguments.has("rate") && *rate < kMirrorRateMin)
    return fail(Code::invalid_argument, "--rate must be at least 1KiB");
  options.rate = *rate;
  Result<Duration> every = mirror_duration(arguments, "every", {});
  if (!every) return fail(std::move(every));
  options.every = *every;
  Result<Duration> due = mirror_duration(arguments, "due", options.once ? Duration() : kMirrorDue + 2 * *every);
  if (!due) return fail(std::move(due));
  options.due = *due;
  return arguments.has("max-delete") ? parse_max_delete(arguments.value("max-delete"), options) : Result<>();
}

// The directory may not exist yet. Containers can have different directories under one path.
std::string identity_of_directory(const std::string& path) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::weakly_canonical(path, error);
  struct stat parent{};
  if (error || ::stat(real.parent_path().c_str(), &parent) != 0) return path;
  return fmt::format("{} {} {}", parent.st_dev, parent.st_ino, real.filename().string());
}

Result<int> start_mirror(Session& session, const Arguments& arguments) {
  MirrorJob job;
  Result<std::string> source = session.path(arguments[0]);
  if (!source) return fail(std::move(source));
  job.options.source = std::move(*source);
  job.options.warn = [&session](const std::string& text) { session.warn(text); };
  if (Result<> parsed = parse_mirror_target(session, arguments, job); !parsed) return fail(std::move(parsed));
  if (Result<> parsed = parse_mirror_options(arguments, job); !parsed) return fail(std::move(parsed));
  if (session.options().stale_ok) return fail(Code::invalid_argument, "a mirror cannot use --stale-ok");

  if (job.unusable_key) {
    // Outside a service, this is more likely a mistyped name.
    if (is_supervised()) {
      (void)session.run<void>([&job](Filesystem& filesystem) {
        Executor& executor = filesystem.executor();
        return with_deadline(executor, executor.now() + kFailedStartWait, "",
                             mirror::report_failed_start(job.options, filesystem, job.unusable_key->message, false));
      });
    }
    return fail(*job.unusable_key);
  }

  std::optional<MachineLock> lock;
  if (!job.fetch && !job.cluster) {
    if (lock.emplace(identity_of_directory(job.path)).is_held_elsewhere())
      return session.report("mirror", {Code::unavailable, "another process is already mirroring to " + job.path, {}},
                            "stop that process, or wait until it has finished");
  }
  const TerminationCaught caught;
  Service service(session);
  Result<> ran = session.run<void>([&](Filesystem& filesystem) { return run_mirror(job, service, filesystem); });
  if (!ran && ran.error().code == Code::cancelled) {
    if (job.fetch) return kInterrupted;
    (void)session.run_to_end<void>([&job](Filesystem& filesystem) {
      Executor& executor = filesystem.executor();
      return with_deadline(executor, executor.now() + 2s, "", remove_mirror_snapshots(filesystem, job.options.name));
    });
    return kInterrupted;
  }
  if (!ran) return fail(std::move(ran));
  const mirror::Totals& totals = job.totals;
  if (session.out().json()) {
    session.out().object({{"name", job.options.name},
                          {"files", totals.files},
                          {"bytes", totals.bytes},
                          {"removed", totals.removed},
                          {"failed", totals.failed}});
  } else {
    session.out().note(fmt::format("{} files copied, {} sent, {} files removed", totals.files,
                                   format_size(totals.bytes), totals.removed));
  }
  return totals.failed > 0 ? kPartly : kOk;
}

}  // namespace

const Command kMirror{
    .name = "mirror",
    .group = "Mirrors",
    .usage = "SOURCE TARGET --to local|KEYFILE|tcp://HOST:PORT [--name NAME] ...",
    .summary = "keep a copy of a directory in another cluster or on a disk",
    .help =
        "Copies SOURCE to the empty directory TARGET, and then copies changes as they\n"
        "happen. It resumes after any outage or restart. An open file does not replace a\n"
        "whole version, databases arrive with their journals, and records keep their\n"
        "offsets. Mass deletions wait for `mirror allow`.\n"
        "Example: mirror /cameras /sites/yard --to centre.key --rate 2MiB",
    .options = {{0, "to", "WHERE", "local for this machine, or the key file or address of the target cluster"},
                {0, "name", "NAME", "the name in `mirror ls`; by default TARGET with - for /"},
                {0, "delete", "", "move files that were removed from SOURCE to the target's trash"},
                {0, "max-delete", "LIMIT", "hold removals beyond N files, or N% and 100 files, in an hour (5%)"},
                {0, "rate", "RATE", "send at most this many bytes per second, such as 2MiB"},
                {0, "every", "TIME", "copy from a snapshot at this interval, instead of continuously"},
                {0, "once", "", "exit when the target is equal"},
                {0, "fetch", "", "copy missing and newer files from TARGET back to SOURCE, and exit"},
                {0, "due", "TIME", "raise GFS_MIRROR_BEHIND if the mirror is behind for this long (15m)"}},
    .arguments_min = 2,
    .arguments_max = 2,
    .run = start_mirror,
    .takes = {Takes::new_path, Takes::text},
};

}  // namespace gfs::cli
