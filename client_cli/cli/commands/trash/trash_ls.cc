#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/trash/trash_items.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Json as_json(const TrashItem& item, std::int64_t ahead) {
  return {{"item", item_text(item.item)},
          {"path", item.path},
          {"type", item.type == FileType::directory ? "dir" : "file"},
          {"files", item.files},
          {"directories", item.directories},
          {"bytes", item.bytes},
          {"removed_ms", item.removed_ms + ahead},
          {"until_ms", item.until_ms + ahead}};
}

Result<int> run_trash_ls(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<std::string> root = session.path(arguments.count() > 0 ? arguments[0] : "/");
  if (!root) return fail(std::move(root));
  Table table({"ITEM", "REMOVED", "KEPT FOR", ">FILES", ">SIZE", "PATH"});
  bool any = false;
  Result<> walked = walk_trash(session, false, [&](const TrashItem& item, std::int64_t now_ms, std::int64_t ahead) {
    if (item.until_ms <= now_ms || !is_at_or_below(item.path, *root)) return true;
    if (out.json()) {
      out.object(as_json(item, ahead));
      return true;
    }
    any = true;
    const bool terminal = out.to_terminal();
    const std::string name = out.name(item.path) + (terminal && item.type == FileType::directory ? "/" : "");
    table.add({item_text(item.item),
               terminal ? format_wall(item.removed_ms + ahead) : std::to_string(item.removed_ms + ahead),
               terminal ? format_duration(std::chrono::milliseconds(item.until_ms - now_ms))
                        : std::to_string(item.until_ms + ahead),
               std::to_string(item.files), terminal ? format_size(item.bytes) : std::to_string(item.bytes), name});
    return true;
  });
  if (!walked) return fail(std::move(walked));
  if (any) table.print(out);
  return kOk;
}

}  // namespace

const Command kTrashLs{
    .name = "trash ls",
    .group = "Trash",
    .usage = "[PATH]",
    .summary = "list the contents of the trash",
    .help =
        "Lists the removed files and directories that can be restored, in the order in\n"
        "which they expire. With PATH, lists only items that were at or below\n"
        "that path.\n"
        "Piped output is tab-separated: item, time of removal, time of expiry (both in\n"
        "milliseconds), files, bytes and path.\n"
        "Example: trash ls /logs",
    .options = {},
    .arguments_max = 1,
    .run = run_trash_ls,
};

}  // namespace gfs::cli
