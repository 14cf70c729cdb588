// The commands that show, retry and remove consumer groups.
#include <fmt/ranges.h>

#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/retry_rules.h"

namespace gfs::cli {

namespace {

struct FileCount {
  const char *field, *text;
  std::uint64_t files;
};

std::vector<FileCount> counts_of(const bus::ListGroups::Group& one) {
  std::vector<FileCount> counts{{"expired", "expired unprocessed", one.expired},
                                {"dead", "dead", one.dead},
                                {"settling", "settling", one.settling},
                                {"unclosed", "not closed", one.unclosed},
                                {"appended", "left out (appended to; see --settle)", one.appended}};
  std::erase_if(counts, [](const FileCount& count) { return count.files == 0; });
  return counts;
}

void print_json(Output& out, const bus::ListGroups::Group& one) {
  Json json{{"path", one.path}, {"group", one.name}, {"frontier", one.frontier}, {"under_way", one.under_way}};
  json[one.of_directory ? "backlog_files" : "backlog_bytes"] = one.backlog;
  if (!one.match.empty()) json["match"] = one.match;
  if (one.rules.match.size() > 1) json["matches"] = one.rules.match;
  if (!one.rules.exclude.empty()) json["exclude"] = one.rules.exclude;
  if (one.rules.ignore_case) json["ignore_case"] = true;
  if (one.rules.settle_ms > 0) json["settle_ms"] = one.rules.settle_ms;
  for (const FileCount& count : counts_of(one)) json[count.field] = count.files;
  json.update({{"oldest_ms", one.oldest_ms},
               {"retries", one.retries},
               {"consumers", one.consumers},
               {"stalled", one.stalled_ms > 0}});
  out.object(std::move(json));
}

std::vector<std::string> row_of(const Output& out, const bus::ListGroups::Group& one) {
  std::string path = one.path.empty() ? "-" : out.name(one.path);
  const std::string match = one.rules.match.empty() ? one.match : fmt::format("{}", fmt::join(one.rules.match, " "));
  if (!match.empty()) path += fmt::format(" ({})", out.name(match));
  const bool idle = one.backlog == 0 && one.under_way == 0;
  std::string state = idle ? "idle" : "working";
  if (one.consumers == 0) state = "no consumers";
  if (one.stalled_ms > 0) state = "stalled";
  for (const FileCount& count : counts_of(one)) state += fmt::format("; {} {}", count.files, count.text);
  return {std::move(path),
          out.name(one.name),
          one.of_directory ? fmt::format("{} {}", one.backlog, one.backlog == 1 ? "file" : "files")
                           : format_size(one.backlog),
          idle                   ? "-"
          : one.oldest_ms < 1000 ? "0s"
                                 : format_duration(std::chrono::seconds(one.oldest_ms / 1000)),
          std::to_string(one.under_way - one.retries),
          std::to_string(one.retries),
          std::to_string(one.consumers),
          std::move(state)};
}

// Programs that read a pipe rely on its four columns.
Result<int> list(Session& session, const Arguments&) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.groups(); };
  Result<bus::ListGroups::Reply> reply = session.run<bus::ListGroups::Reply>(ask);
  if (!reply) return fail(std::move(reply));
  Table table({"PATH", "GROUP", ">BACKLOG", ">OLDEST", ">RUNNING", ">RETRIES", ">CONSUMERS", "STATE"});
  for (const bus::ListGroups::Group& one : reply->groups) {
    if (out.json()) {
      print_json(out, one);
    } else if (out.to_terminal()) {
      table.add(row_of(out, one));
    } else {
      out.line(fmt::format("{}\t{}\t{}\t{}", one.path.empty() ? "-" : one.path, one.name, one.frontier, one.under_way));
    }
  }
  if (!out.json() && out.to_terminal() && !reply->groups.empty()) table.print(out);
  return kOk;
}

Result<int> retry(Session& session, const Arguments& arguments) {
  const Result<std::string> path = session.path(arguments[0]),
                            dead = arguments.has("dead") ? session.path(arguments.value("dead")) : std::string();
  if (!path || !dead) return fail((path ? dead : path).error());
  auto work = [&](Filesystem& filesystem) {
    return client::retry_dead_letters(filesystem, *path, arguments[1], *dead);
  };
  Result<std::uint64_t> files = session.run<std::uint64_t>(work);
  if (!files) return fail(std::move(files));
  if (session.out().json()) {
    session.out().object({{"path", *path}, {"group", arguments[1]}, {"files", *files}});
  } else {
    session.out().line(*files == 1 ? "1 file is a job again" : fmt::format("{} files are jobs again", *files));
  }
  return kOk;
}

Task<> remove_group(Filesystem& filesystem, std::string path, std::string group) {
  const FileInfo file = co_await filesystem.stat_at_master(co_await filesystem.real_path(std::move(path), true));
  co_await filesystem.remove_group(file.inode, std::move(group));
}

Result<int> remove(Session& session, const Arguments& arguments) {
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  auto work = [&](Filesystem& filesystem) { return remove_group(filesystem, *path, arguments[1]); };
  Result<> removed = session.run<void>(work);
  if (!removed) return fail(std::move(removed));
  return kOk;
}

}  // namespace

const Command kGroupLs{
    .name = "group ls",
    .group = "Records and queues",
    .usage = "",
    .summary = "list consumer groups",
    .help =
        "Shows each group's file or directory, the backlog that has not been delivered,\n"
        "the age of its oldest job, the jobs that are running or waiting for a retry,\n"
        "and its consumers. In a pipe, the columns are the path, the name, the offset up\n"
        "to which records have been delivered, and the ranges that are not yet\n"
        "acknowledged. Use --json to get everything.\n"
        "Example: group ls",
    .options = {},
    .run = list,
};

const Command kGroupRetry{
    .name = "group retry",
    .group = "Records and queues",
    .usage = "DIR GROUP [--dead PATH]",
    .summary = "make the dead letters of files jobs again",
    .help =
        "Each file whose job has failed too often gets a new job, unless it has been\n"
        "removed or replaced since. The dead-letter file is not changed.\n"
        "Example: group retry /inbox thumbnails --dead /failed",
    .options = {{0, "dead", "PATH", "the dead-letter file; only workers of version 0.5.0 make it necessary"}},
    .arguments_min = 2,
    .arguments_max = 2,
    .run = retry,
    .takes = {Takes::path, Takes::group},
};

const Command kGroupRm{
    .name = "group rm",
    .group = "Records and queues",
    .usage = "PATH NAME",
    .summary = "remove a consumer group",
    .help =
        "The next consumer that uses this group name starts at the file's first record,\n"
        "or with all files of the directory.\n"
        "Example: group rm /queue workers",
    .options = {},
    .arguments_min = 2,
    .arguments_max = 2,
    .run = remove,
    .takes = {Takes::path, Takes::group},
};

}  // namespace gfs::cli
