// The commands that show and remove consumer groups.
#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

void print_json(Output& out, const bus::ListGroups::Group& one) {
  Json json{{"path", one.path}, {"group", one.name}, {"frontier", one.frontier}, {"under_way", one.under_way}};
  json[one.of_directory ? "backlog_files" : "backlog_bytes"] = one.backlog;
  if (one.expired > 0) json["expired"] = one.expired;
  if (!one.match.empty()) json["match"] = one.match;
  json.update({{"oldest_ms", one.oldest_ms},
               {"retries", one.retries},
               {"consumers", one.consumers},
               {"stalled", one.stalled_ms > 0}});
  out.object(std::move(json));
}

std::vector<std::string> row_of(const Output& out, const bus::ListGroups::Group& one) {
  std::string path = one.path.empty() ? "-" : out.name(one.path);
  if (!one.match.empty()) path += fmt::format(" ({})", out.name(one.match));
  const bool idle = one.backlog == 0 && one.under_way == 0;
  std::string state = idle ? "idle" : "working";
  if (one.consumers == 0) state = "no consumers";
  if (one.stalled_ms > 0) state = "stalled";
  if (one.expired > 0) state += fmt::format("; {} expired unprocessed", one.expired);
  return {std::move(path),
          out.name(one.name),
          one.of_directory ? fmt::format("{} {}", one.backlog, one.backlog == 1 ? "file" : "files")
                           : format_size(one.backlog),
          idle ? "-" : format_duration(std::chrono::seconds(one.oldest_ms / 1000)),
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
    .takes = {Takes::path, Takes::text},
};

}  // namespace gfs::cli
