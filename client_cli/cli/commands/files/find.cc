#include <optional>

#include "base/units.h"
#include "client_cli/cli/commands/attributes/file_mode.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/commands/operands.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/patterns.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/client/operations/files_at_risk.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

// "+10M" means more than 10M, "-10M" less, and "10M" exactly that amount.
struct Bound {
  char sign = 0;
  std::int64_t amount = 0;

  bool allows(std::int64_t found) const {
    return sign == '+' ? found > amount : sign == '-' ? found < amount : found == amount;
  }
};

struct Condition {
  Words names;
  std::string type;
  std::vector<Bound> sizes;
  std::vector<Bound> ages;  // in milliseconds
  std::optional<std::int64_t> newer_than_ms;
  std::optional<client::FilesAtRisk::Risk> risk;  // decided by the master, not by holds()
  std::int64_t now_ms = 0;

  bool holds(const FileInfo& info) const {
    for (const std::string& name : names) {
      if (!fits(name, base_name(info.path))) return false;
    }
    const bool directory = info.type == FileType::directory;
    if (!type.empty() && type[0] != type_letter(info)) return false;
    for (const Bound& size : sizes) {
      if (directory || !size.allows(static_cast<std::int64_t>(info.size))) return false;
    }
    for (const Bound& age : ages) {
      if (!age.allows(now_ms - info.mtime_ms)) return false;
    }
    return !newer_than_ms || info.mtime_ms > *newer_than_ms;
  }
};

// Removes a leading sign from `text`, and returns it.
char take_sign(std::string& text) {
  if (!text.starts_with('+') && !text.starts_with('-')) return 0;
  const char sign = text[0];
  text.erase(0, 1);
  return sign;
}

Result<Bound> size_bound(std::string text) {
  const char sign = take_sign(text);
  Result<std::uint64_t> size = parse_size(text);
  if (!size) return fail(std::move(size));
  return Bound{sign, static_cast<std::int64_t>(std::min<std::uint64_t>(*size, INT64_MAX))};
}

// A number without a unit means days. Unlike find(1), this does not round the age down.
Result<Bound> age_bound(std::string text) {
  const char sign = take_sign(text);
  if (sign == 0) {
    return fail(Code::invalid_argument, "--mtime {}: begin with + (changed longer ago) or - (changed since)",
                escape_for_terminal(text.substr(0, 100)));
  }
  if (!text.empty() && text.find_first_not_of("0123456789") == std::string::npos) text += 'd';
  Result<Duration> age = parse_duration(text);
  if (!age) return fail(std::move(age));
  return Bound{sign, to_ms(*age)};
}

Result<Condition> condition_of(Session& session, const Arguments& arguments) {
  Condition condition;
  for (const std::string& name : arguments.values("name")) condition.names.push_back(escape_job_paths(session, name));
  condition.type = arguments.value("type");
  if (arguments.has("type") && (condition.type.size() != 1 || !std::string_view("fdlpscb").contains(condition.type)))
    return fail(Code::invalid_argument,
                "--type {}: f (file), d (directory), l (link), p (FIFO), s (socket), c or b (device)",
                escape_for_terminal(condition.type.substr(0, 100)));
  const std::string health = arguments.value("health");
  if (health == "unreadable") condition.risk = client::FilesAtRisk::Risk::unreadable;
  if (health == "endangered") condition.risk = client::FilesAtRisk::Risk::endangered;
  if (arguments.has("health") && !condition.risk)
    return fail(Code::invalid_argument, "--health {}: use unreadable or endangered",
                escape_for_terminal(health.substr(0, 100)));
  for (const bool is_size : {true, false}) {
    for (const std::string& text : arguments.values(is_size ? "size" : "mtime")) {
      const Result<Bound> bound = is_size ? size_bound(text) : age_bound(text);
      if (!bound) return fail(bound.error());
      (is_size ? condition.sizes : condition.ages).push_back(*bound);
    }
  }
  if (!condition.ages.empty()) {
    auto ask = [](Filesystem& filesystem) -> Task<WallMs> { co_return filesystem.executor().wall_now(); };
    Result<WallMs> now = session.run<WallMs>(ask);
    if (!now) return fail(std::move(now));
    condition.now_ms = *now;
  }
  if (!arguments.has("newer")) return condition;
  Result<std::string> path = session.path(arguments.value("newer"));
  if (!path) return fail(std::move(path));
  Result<FileInfo> info = stat(session, *path);
  if (!info) return fail(std::move(info));
  condition.newer_than_ms = info->mtime_ms;
  return condition;
}

Result<> for_each_at_risk(Session& session, client::FilesAtRisk files,
                          const std::function<Result<>(const FileInfo&)>& visitor) {
  while (true) {
    auto file = session.run<std::optional<FileInfo>>([&](Filesystem& filesystem) { return files.next(filesystem); });
    if (!file) return fail(std::move(file));
    if (!*file) return {};
    if (Result<> visited = visitor(**file); !visited) return visited;
  }
}

Result<int> run_find(Session& session, const Arguments& arguments) {
  Result<Condition> condition = condition_of(session, arguments);
  if (!condition) return fail(std::move(condition));
  Output& out = session.out();
  const bool zeros = arguments.has("print0");
  Words paths = arguments.rest();
  if (std::ranges::count(paths, "!") > 0) return fail(Code::invalid_argument, "conditions cannot be negated with !");
  if (paths.empty()) paths.push_back(session.in_shell() ? "." : "/");
  const auto print = [&](const FileInfo& info) -> Result<> {
    if (!condition->holds(info)) return {};
    if (out.json()) {
      out.object(file_json(info));
    } else if (zeros) {
      out.data(info.path + '\0');
    } else {
      out.line(out.name(info.path));
    }
    return out.flush();  // show results promptly, and stop if the pipe was closed
  };
  return for_each_path(session, "find", paths, [&](const std::string& path) -> Result<> {
    Result<FileInfo> root = stat(session, path);
    if (!root) return fail(std::move(root));
    if (condition->risk) return for_each_at_risk(session, {root->path, *condition->risk}, print);
    return walk(session, *root, [&](const Visit& visit) { return print(visit.info); });
  });
}

}  // namespace

const Command kFind{
    .name = "find",
    .group = "Files",
    .usage = "[PATH...] [-name PATTERN] ...",
    .summary = "search a directory tree",
    .help =
        "Prints the paths that match all of the given conditions. A leading + means more\n"
        "and a leading - means less: -size +10M matches files over 10 MiB, and -mtime -2h\n"
        "matches entries modified in the last two hours. Without a unit, sizes are in\n"
        "bytes and times are in days.\n"
        "Ages are exact: -mtime +1 means older than 24 hours, not 48 as in find(1).\n"
        "Example: find /logs -name '*.old' -type f -mtime +30",
    .options = {{0, "name", "PATTERN", "the name matches this pattern: * ? [a-z]", false, true},
                {0, "type", "f|d|l|p|s|c|b",
                 "the entry is a file, directory, link, FIFO, socket, or character or block device"},
                {0, "size", "SIZE", "the file is larger (+), smaller (-) or exactly this size", false, true},
                {0, "mtime", "TIME", "modified more (+) or less (-) than this long ago", false, true},
                {0, "newer", "PATH", "modified more recently than this file"},
                {0, "health", "unreadable|endangered",
                 "the file has a chunk with no readable replica, or with only one"},
                {'0', "print0", "", "end each path with a NUL byte instead of a newline, for xargs -0"}},
    .arguments_max = kManyArguments,
    .run = run_find,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
