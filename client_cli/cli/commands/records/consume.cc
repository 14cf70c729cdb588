#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/delivery/pattern_options.h"
#include "client_cli/cli/commands/records/following.h"
#include "client_cli/cli/commands/records/job_workers.h"
#include "client_cli/cli/commands/records/record_output.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/service.h"
#include "client_cli/cli/session/time_option.h"
#include "client_cli/client/group_consumer.h"

namespace gfs::cli {

namespace {

using client::GroupConsumer;
using client::Record;

// The consumer lives on the client's thread.
struct Consuming {
  Session& session;
  std::string path;
  client::GroupSettings settings;
  std::unique_ptr<GroupConsumer> consumer;
};

Task<std::vector<Record>> next(Consuming& consuming, std::uint64_t most, Filesystem& filesystem) {
  if (!consuming.consumer)
    consuming.consumer = std::make_unique<GroupConsumer>(filesystem, consuming.path, consuming.settings);
  co_return co_await consuming.consumer->next(most);
}

Task<> report_ready(Service& service) {
  service.ready();
  co_return;
}

Task<> acknowledge(Consuming& consuming) { co_await consuming.consumer->acknowledge(); }

// Other consumers get at once what was not printed. If the master is away they get it after the lease.
Task<> leave(Consuming& consuming, Executor& executor, bool has_failed) {
  if (has_failed) consuming.consumer->note_failure();
  const Instant until = executor.now() + 2s;
  Task<> left = with_deadline(executor, until, "give back records", consuming.consumer->leave());
  (void)co_await std::move(left).outcome();
  consuming.consumer.reset();
}

Result<> consume(Consuming& consuming, std::uint64_t count, bool length_prefixed) {
  Output& out = consuming.session.out();
  while (count > 0) {
    auto ask = [&consuming, count](Filesystem& filesystem) { return next(consuming, count, filesystem); };
    Result<std::vector<Record>> records = consuming.session.run<std::vector<Record>>(ask);
    if (!records) return fail(std::move(records));
    for (const Record& record : *records) {
      warn_of_missed(consuming.session, consuming.path, record.offset, record.missed);
      print_record(out, consuming.path, record, length_prefixed);
    }
    count -= std::min<std::uint64_t>(count, records->size());
    Result<> written = out.flush();
    if (!written) return written;
    // Printed records are done, even if Ctrl-C comes right now.
    Result<> done = consuming.session.run_to_end<void>([&consuming](Filesystem&) { return acknowledge(consuming); });
    if (!done) return done;
  }
  return {};
}

// The options that need a target.
Result<JobOptions> job_options(const Session& session, const Arguments& arguments) {
  Result<DeliveryOptions> delivery = delivery_options(session, arguments);
  if (!delivery) return fail(std::move(delivery));
  if (arguments.has("jobs") && !delivery->has_target())
    return fail(Code::invalid_argument, "--jobs: only with --exec or --to");
  for (const std::string_view one : {"stdin", "remove"}) {
    if (!arguments.has(one) || !delivery->command.empty()) continue;
    return fail(Code::invalid_argument, "--{}: only with --exec{}", one,
                delivery->receiver ? ", because the receiver of --to does not get the contents of files" : "");
  }
  if (delivery->receiver && arguments.has("length-prefixed"))
    return fail(Code::invalid_argument, "--length-prefixed: not with --to, which sends JSON");
  JobOptions options{.delivery = *std::move(delivery)};
  Result<std::uint64_t> workers = arguments.number("jobs", 1, 1, 256);
  if (!workers) return fail(std::move(workers));
  options.workers = *workers;
  options.length_prefixed = arguments.has("length-prefixed");
  options.with_content = arguments.has("stdin");
  if (options.with_content && options.length_prefixed)
    return fail(Code::invalid_argument, "--stdin: not with --length-prefixed");
  return options;
}

Result<> read_directory_options(Session& session, const Arguments& arguments, client::GroupSettings& settings) {
  Result<bus::GroupRules> rules = pattern_options(session, arguments);
  if (!rules) return fail(std::move(rules));
  settings.rules = *std::move(rules);
  settings.remove = arguments.has("remove");
  if (arguments.has("settle")) {
    const std::int64_t settle_ms = to_ms(parse_duration(arguments.value("settle")).value_or(0s));
    if (settle_ms < bus::GroupRules::kSettleMinMs || settle_ms > bus::GroupRules::kSettleMaxMs)
      return fail(Code::invalid_argument, "--settle: must be a time with its unit, from 1s to 1d");
    settings.rules.settle_ms = static_cast<std::uint32_t>(settle_ms);
  }
  const std::string from(arguments.value("from", "beginning"));
  if (from != "beginning" && from != "now") return fail(Code::invalid_argument, "--from: must be beginning or now");
  settings.from_now = from == "now";
  return {};
}

Task<FileInfo> find_queue(Filesystem& filesystem, std::string path) {
  co_return co_await filesystem.stat_at_master(co_await filesystem.real_path(std::move(path), true));
}

// Whether the options or the path ask for the files of a directory.
Result<bool> takes_files(Session& session, const std::string& path, const client::GroupSettings& settings) {
  if (settings.needs_directory()) return true;
  for (client::OutageNotice outage;;) {
    const Result<FileInfo> info =
        session.run<FileInfo>([&path](Filesystem& filesystem) { return find_queue(filesystem, path); });
    if (info) return info->type == bus::FileType::directory;
    // A service may start before its cluster, and any worker during an upgrade.
    const bool waits = is_supervised() || info.error().cause == Cause::other_protocol || outage.is_refused();
    if (!waits || !awaits_master(info.error())) return fail(Error(info.error()));
    if (outage.note_failure(info.error())) session.warn("waiting for the master: " + info.error().message);
  }
}

Result<int> run_consume(Session& session, const Arguments& arguments) {
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  Result<JobOptions> jobs = job_options(session, arguments);
  if (!jobs) return fail(std::move(jobs));
  if (jobs->delivery.retries.dead_letter == *path)
    return fail(Code::invalid_argument, "--dead: {} is the queue itself", *path);
  Consuming consuming{session, *path, {}, {}};
  consuming.settings.group = arguments.value("group", "default");
  consuming.settings.on_unframed = warning_of_unframed(session, *path);
  Result<Duration> lease = parse_duration(arguments.value("lease", "30s"));
  if (!lease || *lease < 100ms || *lease > 1h) return fail(Code::invalid_argument, "--lease: must be from 100ms to 1h");
  consuming.settings.lease = *lease;
  const Result<std::int64_t> due = parse_period(arguments, "due");
  if (!due) return fail(Error(due.error()));
  consuming.settings.due_ms = *due;
  Result<std::uint64_t> batch = arguments.number("batch", 64, 1, 4096);
  if (!batch) return fail(std::move(batch));
  consuming.settings.records = *batch;
  Result<std::uint64_t> count = arguments.number("count", UINT64_MAX, 1, UINT64_MAX);
  if (!count) return fail(std::move(count));
  if (Result<> valid = read_directory_options(session, arguments, consuming.settings); !valid)
    return fail(std::move(valid));
  consuming.settings.warn = [&session](const std::string& text) { session.warn(text); };
  Service service(session);
  Result<bool> by_jobs = jobs->delivery.has_target() && !jobs->with_content
                             ? Result<bool>(true)
                             : takes_files(session, *path, consuming.settings);
  if (!by_jobs && by_jobs.error().code == Code::cancelled) return kInterrupted;
  if (!by_jobs) return fail(std::move(by_jobs));
  if (jobs->with_content && !*by_jobs) return fail(Code::not_a_directory, "--stdin: {} is not a directory", *path);
  const TerminationCaught caught;
  Result<> done;
  if (*by_jobs) {
    jobs->path = *path;
    jobs->group = consuming.settings;
    jobs->count = *count;
    if (jobs->delivery.retries.max_tries == 1)
      jobs->group.records = 1;  // what a dying consumer had not begun would count as tried
    done = JobWorkers(session, service, std::move(*jobs)).run();
  } else {
    (void)session.run_to_end<void>([&service](Filesystem&) { return report_ready(service); });
    done = consume(consuming, *count, arguments.has("length-prefixed"));
  }
  const bool has_failed = !done && is_worker_failure(session, done.error());
  if (consuming.consumer)
    (void)session.run_to_end<void>([&](Filesystem&) { return leave(consuming, session.executor(), has_failed); });
  if (done) return kOk;
  if (done.error().code == Code::cancelled) return kInterrupted;  // the usual end
  return fail(std::move(done));
}

}  // namespace

const Command kConsume{
    .name = "consume",
    .group = "Records and queues",
    .usage = "PATH [--group NAME] ...",
    .summary = "process a file's records or a directory's files as a work queue",
    .help =
        "The consumers of a group share the existing and new records of a file, and each\n"
        "record is delivered to one of them. The command runs until you press Ctrl-C. A\n"
        "record is acknowledged once it is printed. If a consumer dies, its\n"
        "unacknowledged records are redelivered when its lease expires. If it is stopped\n"
        "cleanly, they are redelivered immediately.\n"
        "With --exec, each record is passed to a shell command on standard input, and is\n"
        "acknowledged when the command exits with status 0. Otherwise it is retried after\n"
        "one second, and then after longer delays of up to five minutes. GFS_TRIES is the\n"
        "number of the attempt, starting at 1. GFS_JOB identifies the record and is the\n"
        "same in every attempt. A command that exceeds --job-timeout is killed with its\n"
        "child processes, and the attempt counts as failed.\n"
        "If PATH is a directory, each complete file that arrives below it is a job. Its\n"
        "path takes the place of the record, and the command also gets it in GFS_PATH.\n"
        "Names that begin with a dot are not jobs. A new group begins with the files\n"
        "that already exist, unless it has --from now.\n"
        "Use --settle for uploads by FTP, SFTP or SMB, which append or reopen files.\n"
        "With --to, each job is posted as JSON to an http:// or https:// URL, or\n"
        "published to mqtt://HOST[:PORT]/PREFIX or mqtts:// on the topic PREFIX/GROUP. It\n"
        "is done when the receiver has acknowledged it. Retries are as for --exec.\n"
        "Example: consume /inbox --group hook --to http://127.0.0.1:8080/new-file\n"
        "Example: consume /inbox --match '*.jpg' --exec './thumbnail.sh \"$GFS_PATH\"'\n"
        "Example: consume /queue --group workers --exec './resize.sh' --dead /failed",
    .options = {{0, "group", "NAME", "name of the consumer group (default: default)"},
                {0, "match", "PATTERN", "in a directory: only files whose name matches one of these shell patterns",
                 false, true},
                {0, "exclude", "PATTERN", "in a directory: leave out files and trees with such names; repeatable",
                 false, true},
                {0, "ignore-case", "", "patterns ignore the case of ASCII letters"},
                {0, "settle", "TIME",
                 "in a directory: any changed file is a job, once it is closed and quiet for this long"},
                {0, "stdin", "", "with --exec: pass the file's content instead of its path"},
                {0, "remove", "",
                 "with --exec: remove a file once all groups have processed it, unless it has changed"},
                {0, "from", "WHEN", "in a directory: a new group starts at the `beginning` (default) or `now`"},
                {0, "lease", "TIME", "redeliver a dead consumer's records after this time (default 30s)"},
                {0, "due", "TIME", "raise GFS_GROUP_STALLED if a job waits for longer; the group keeps it until `off`"},
                {0, "batch", "N", "fetch at most N records at a time (default 64)"},
                {'n', "count", "N",
                 "exit after N records, or slightly more, because a dead consumer's records arrive together"},
                {0, "exec", "CMD", "pass each record to this command, run with sh -c"},
                {0, "to", "URL", kToHelp},
                {0, "to-secret", "FILE", kToSecretHelp},
                {0, "to-ca", "FILE", kToCaHelp},
                {0, "jobs", "N", "with --exec or --to: number of concurrent attempts (default 1)"},
                {0, "job-timeout", "TIME", kJobTimeoutHelp},
                {0, "dead", "PATH", "with --exec or --to: dead-letter file for records that fail too often"},
                {0, "tries", "N", "with --dead: maximum number of attempts (default 10)"},
                {0, "length-prefixed", "", "frame each record with a 4-byte big-endian length instead of a newline"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_consume,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
