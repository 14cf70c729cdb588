#include "base/units.h"
#include "client_cli/cli/commands/attributes/file_mode.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/transfer/walk.h"

namespace gfs::cli {

namespace {

constexpr const char* kBegin = "  (earlier bytes have expired)";

Result<int> run_stat(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  return for_each_path(session, "stat", arguments.rest(), [&](const std::string& path) -> Result<> {
    Result<FileInfo> info = stat(session, path);
    if (!info) return fail(std::move(info));
    if (out.json()) {
      Json json = file_json(*info);
      json["ack"] = ack_text(info->ack);
      json["begin"] = info->begin;
      out.object(std::move(json));
      return {};
    }
    std::vector<std::pair<std::string, std::string>> fields{{"path", out.name(info->path)},
                                                            {"type", std::string(type_text(*info))}};
    std::string size = std::to_string(info->size);
    if (out.to_terminal() && info->size >= KiB) size += " (" + format_size(info->size) + ")";
    fields.emplace_back("size", size);
    if (info->begin > 0) fields.emplace_back("begin", std::to_string(info->begin) + (out.to_terminal() ? kBegin : ""));
    fields.insert(fields.end(), {{"replicas", std::to_string(info->replicas)},
                                 {"chunks", std::to_string(info->chunks)},
                                 {"ack", std::string(ack_text(info->ack))},
                                 {"modified", format_wall(info->mtime_ms)},
                                 {"inode", hex(info->inode)}});
    if (info->type == FileType::link) fields.emplace_back("target", out.name(info->target));
    fields.emplace_back("mode", mode_text(*info));
    fields.emplace_back("owner", user_text(info->uid) + ":" + group_text(info->gid));
    print_fields(out, fields);
    return {};
  });
}

}  // namespace

const Command kStat{
    .name = "stat",
    .group = "Files",
    .usage = "PATH...",
    .summary = "show the metadata of a path",
    .help = "Example: stat /logs/today",
    .options = {},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_stat,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
