
#include "base/text.h"
#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/files/lifetime_policy.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/session/time_option.h"
#include "client_cli/cli/transfer/remote_tree.h"

namespace gfs::cli {

namespace {

using bus::Policy;

Result<std::int64_t> ack_of(const std::string& text) {
  if (text == "all") return static_cast<std::int64_t>(bus::AckMode::all);
  if (text == "primary") return static_cast<std::int64_t>(bus::AckMode::primary);
  return fail(Code::invalid_argument, "--ack {}: must be all or primary", escape_for_terminal(text.substr(0, 100)));
}

Result<std::int64_t> number_of(const std::string& text) {
  if (const auto number = parse_integer<std::int64_t>(text); number && *number >= 0) return *number;
  return fail(Code::invalid_argument, "{}: must be a number", escape_for_terminal(text.substr(0, 100)));
}

Result<std::int64_t> bytes_of(const std::string& text) {
  Result<std::uint64_t> size = parse_size(text);
  if (!size) return fail(std::move(size));
  if (*size > 1ull << 62) return fail(Code::invalid_argument, "{}: too large", text);
  return static_cast<std::int64_t>(*size);
}

Result<std::int64_t> time_of(const std::string& text) {
  if (text == "off") return 0;
  Result<Duration> time = parse_duration(text);
  if (!time) return fail(std::move(time));
  return to_ms(*time);
}

struct Rule {
  std::string_view option;
  std::int64_t Policy::* field;
  Result<std::int64_t> (*parse)(const std::string& text);
};
constexpr Rule kRules[]{
    {"replicas", &Policy::replicas, number_of},
    {"min", &Policy::minimum_for_writing, number_of},
    {"ack", &Policy::ack, ack_of},
    {"trash", &Policy::trash_ms, time_of},
    {"quota-files", &Policy::quota_files, number_of},
    {"quota-bytes", &Policy::quota_bytes, bytes_of},
};

Result<Policy> change_of(const Arguments& arguments) {
  Policy change;
  bool any = false;
  for (const Rule& rule : kRules) {
    change.*rule.field = Policy::kKeep;
    if (!arguments.has(rule.option)) continue;
    any = true;
    const std::string text = arguments.value(rule.option);
    if (text == "inherit" || text == "none") {
      change.*rule.field = Policy::kInherit;
      continue;
    }
    Result<std::int64_t> value = rule.parse(text);
    if (!value) return fail(value.error().code, "--{}: {}", rule.option, value.error().message);
    change.*rule.field = *value;
  }
  if (!any) return fail(Code::invalid_argument, "no policy was given; `getpolicy` shows the current one");
  return change;
}

Result<int> set_for_file(Session& session, const Arguments& arguments, const std::string& path, const Policy& change) {
  Policy other = change;
  other.ack = Policy::kKeep;
  for (const Rule& rule : kRules) {
    if (other.*rule.field != Policy::kKeep)
      return fail(Code::invalid_argument, "{} is a file: it takes --ack only (setrep for replicas)", path);
  }
  if (change.ack == Policy::kInherit) return fail(Code::invalid_argument, "a file's --ack is all or primary");
  const auto ack = static_cast<bus::AckMode>(change.ack);
  auto set = [path, ack](Filesystem& filesystem) { return filesystem.set_ack(path, ack); };
  Result<FileInfo> done = mutate<FileInfo>(session, arguments, 1, set);
  if (!done) return fail(std::move(done));
  Json json = file_json(*done);
  json["ack"] = ack_text(done->ack);
  print_mutation(session, arguments, std::move(json));
  return kOk;
}

// Each of these options is a request of its own.
Result<> check_alone(const Arguments& arguments, std::string_view option) {
  std::vector<std::string_view> others{"keep", "expire", "expect"};
  for (const Rule& rule : kRules) others.push_back(rule.option);
  for (const std::string_view other : others) {
    if (other != option && arguments.has(option) && arguments.has(other))
      return fail(Code::invalid_argument, "--{} and --{} are two changes: give them one after the other", option,
                  other);
  }
  return {};
}

Result<int> set_expected(Session& session, const Arguments& arguments) {
  const Result<std::int64_t> every = arguments.value("expect") == "inherit" ? 0 : parse_period(arguments, "expect");
  if (!every) return fail(Error(every.error()));
  const Result<std::string> path = followed_path(session, arguments[0], true);
  if (!path) return fail(Error(path.error()));
  const auto set = [ask = bus::SetExpected{*path, *every}](Filesystem& filesystem) {
    return filesystem.set_expected(ask);
  };
  if (Result<> done = mutate<void>(session, arguments, 1, set); !done) return fail(std::move(done));
  print_mutation(session, arguments, {{"path", *path}});
  return kOk;
}

Result<int> run_setpolicy(Session& session, const Arguments& arguments) {
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  for (const std::string_view option : {"keep", "expire", "expect"}) {
    if (Result<> alone = check_alone(arguments, option); !alone) return fail(std::move(alone));
  }
  if (arguments.has("expire")) return set_expiry(session, arguments);
  if (arguments.has("dry-run")) return fail(Code::invalid_argument, "--dry-run needs --expire");
  if (arguments.has("keep")) return set_keep(session, arguments);
  if (arguments.has("expect")) return set_expected(session, arguments);
  Result<Policy> change = change_of(arguments);
  if (!change) return fail(std::move(change));
  Result<FileInfo> there = stat_followed(session, *path, true);
  if (!there) return fail(std::move(there));
  if (there->type == FileType::file) return set_for_file(session, arguments, *path, *change);
  auto set = [path = *path, policy = *change](Filesystem& filesystem) {
    return filesystem.set_directory_policy(path, policy);
  };
  Result<> done = mutate<void>(session, arguments, 1, set);
  if (!done) return fail(std::move(done));
  print_mutation(session, arguments, {{"path", *path}});
  return kOk;
}

}  // namespace

const Command kSetpolicy{
    .name = "setpolicy",
    .group = "Policies and quotas",
    .usage =
        "PATH [--ack MODE] [--replicas N] [--min N] [--trash TIME] [--quota-files N] [--quota-bytes SIZE] [--keep HOW] "
        "[--expire HOW [--dry-run]] [--expect TIME]",
    .summary = "set replication, quotas, retention and expiry",
    .help =
        "A directory's policy applies to everything below it, unless a subdirectory\n"
        "overrides it. On a file, only --ack and --keep can be set. --replicas and --ack\n"
        "apply to files created from now on; use `setrep` for existing files. The value\n"
        "\"inherit\" removes a setting, and \"none\" removes a quota.\n"
        "\n"
        "A quota limits everything below its directory. Bytes are counted at a file's\n"
        "last fsync or close, or a minute after they were written. The byte quota is\n"
        "checked when a file needs another chunk or fills a hole. Holes do not count.\n"
        "\n"
        "With --ack all (the default), a write is acknowledged when every replica has it.\n"
        "With --ack primary, it is acknowledged when the first replica has it, and the\n"
        "other replicas follow in order. This is faster, but acknowledged data can be\n"
        "lost if the primary fails, and a retried append may then be stored twice.\n"
        "\n"
        "--keep sets the retention of appended files. Data older than the given time, or\n"
        "before the most recent bytes of the given size, is deleted from the start of the\n"
        "file in whole chunks (64 MiB). Offsets do not change. --keep cannot be combined\n"
        "with other options. In its value, m means minutes and M means MiB; the spellings\n"
        "min and MiB are unambiguous.\n"
        "\n"
        "--expire removes the oldest whole files below a directory: those that were last\n"
        "written longer ago than the given time, and more until the rest fits into the\n"
        "given size. They go to the trash. Files that are being written stay. The command\n"
        "prints how much is about to go. --expire cannot be combined with other policies.\n"
        "\n"
        "--expect raises GFS_SOURCE_SILENT whenever nothing below the directory has been\n"
        "written for that long. It cannot be combined with other policies either.\n"
        "Example: setpolicy /cameras/gate --expect 10m\n"
        "Example: setpolicy /cameras --expire 30d,500GiB --dry-run\n"
        "Example: setpolicy /logs --keep 7d\n"
        "Example: setpolicy /metrics --ack primary --trash off --quota-bytes 200GiB",
    .options =
        with_request_options({{0, "ack", "primary|all", "when a write is acknowledged"},
                              {0, "replicas", "N", "number of replicas for new files"},
                              {0, "min", "N", "minimum number of replicas that a chunk needs for writes"},
                              {0, "trash", "TIME", "how long removed files are kept (default 3d), or off"},
                              {0, "quota-files", "N", "maximum number of files and directories"},
                              {0, "quota-bytes", "SIZE", "maximum size, counting each file once"},
                              {0, "keep", "HOW", "retention: 7d, 10GiB, 7d,10GiB, all, or inherit"},
                              {0, "expire", "HOW", "expiry of whole files: 30d, 500GiB, 30d,500GiB, off, or inherit"},
                              {0, "expect", "TIME", "warn if nothing is written below it for this long, or off"},
                              {'n', "dry-run", "", "with --expire: only print how much would be removed"}}),
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_setpolicy,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
