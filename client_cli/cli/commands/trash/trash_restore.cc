#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/trash/trash_items.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"

namespace gfs::cli {

namespace {

Result<int> run_trash_restore(Session& session, const Arguments& arguments) {
  Result<TrashItem> item = find_in_trash(session, arguments[0]);
  if (!item) return fail(std::move(item));
  Result<std::string> target = arguments.count() > 1 ? session.path(arguments[1]) : Result<std::string>(item->path);
  if (!target) return fail(std::move(target));
  const bool parents = arguments.has("parents");
  auto restore = [id = item->item, path = *target, parents](Filesystem& filesystem) {
    return filesystem.restore_trash(id, path, parents);
  };
  Result<FileInfo> restored = mutate<FileInfo>(session, arguments, 1, restore);
  if (!restored) return fail(std::move(restored));
  print_mutation(session, arguments, file_json(*restored));
  return kOk;
}

}  // namespace

const Command kTrashRestore{
    .name = "trash restore",
    .group = "Trash",
    .usage = "[-p] ITEM|PATH [TARGET]",
    .summary = "restore an item from the trash",
    .help =
        "ITEM is an id from `trash ls`, such as @1f3. PATH is the original path; if it\n"
        "was removed several times, the latest item is restored. An existing file is\n"
        "never replaced. Give TARGET to restore the item under another name.\n"
        "Example: trash restore /logs/today /logs/yesterday",
    .options = with_request_options({{'p', "parents", "", "create missing parents"}}),
    .arguments_min = 1,
    .arguments_max = 2,
    .run = run_trash_restore,
    .takes = {Takes::trashed, Takes::new_path},
};

}  // namespace gfs::cli
