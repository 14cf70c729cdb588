#include "base/units.h"
#include "client_cli/cli/commands/attributes/file_mode.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/each_path.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/client/addresses.h"

namespace gfs::cli {

namespace {

constexpr const char* kBegin = "  (earlier bytes have expired)";

Result<int> print_new_offset(Session& session, const Arguments& arguments) {
  if (arguments.count() != 1) return fail(Code::invalid_argument, "--old-offset takes one file");
  Result<std::uint64_t> old = arguments.number("old-offset", 0, 0, UINT64_MAX / 2);
  if (!old) return fail(std::move(old));
  return for_each_path(session, "stat", arguments.rest(), [&](const std::string& path) -> Result<> {
    Result<std::uint64_t> offset = session.run<std::uint64_t>(
        [path, old = *old](Filesystem& filesystem) { return client::convert_old_offset(filesystem, path, old); });
    if (!offset) return fail(std::move(offset));
    if (session.out().json()) {
      session.out().object({{"path", path}, {"offset", *offset}});
    } else {
      session.out().line(std::to_string(*offset));
    }
    return {};
  });
}

Result<int> run_stat(Session& session, const Arguments& arguments) {
  if (arguments.has("old-offset")) return print_new_offset(session, arguments);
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
    .usage = "PATH... | --old-offset N PATH",
    .summary = "show the metadata of a path",
    .help =
        "With --old-offset, it converts an offset that a program has stored under gfs\n"
        "0.7.0 or earlier. Convert each such offset exactly once.\n"
        "Example: stat /logs/today",
    .options = {{0, "old-offset", "N", "print only the offset of the byte that 0.7.0 had at N"}},
    .arguments_min = 1,
    .arguments_max = kManyArguments,
    .run = run_stat,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
