#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/trash/restore_many.h"
#include "client_cli/cli/commands/trash/trash_items.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/trash/trashed_databases.h"

namespace gfs::cli {

namespace {

Result<int> run_trash_restore(Session& session, const Arguments& arguments) {
  if (arguments.count() == 0 && !arguments.has("since")) {
    return fail(Code::invalid_argument, "name an item or a path, or give --since");
  }
  if (arguments.has("recursive") || arguments.has("since")) return restore_many(session, arguments);
  if (arguments.has("force")) return fail(Code::invalid_argument, "-f needs -r or --since");
  if (const Result<std::string> path = session.path(arguments[0]); path && !arguments[0].starts_with('@')) {
    if (Result<> checked = warn_of_enclosing_tree(session, *path); !checked) return fail(std::move(checked));
  }
  Result<TrashItem> item = find_in_trash(session, arguments[0], true);
  if (!item) return fail(std::move(item));
  Result<std::string> target = arguments.count() > 1 ? session.path(arguments[1]) : Result<std::string>(item->path);
  if (!target) return fail(std::move(target));
  const bool parents = arguments.has("parents");
  if (*target == item->path) {
    const auto journals = session.run<std::vector<std::string>>(
        [&](Filesystem& filesystem) { return client::later_companions(filesystem, *item, false); });
    if (!journals) return fail(journals.error());
    if (Result<> above = parents ? restore_parents(session, *target) : Result<>(); !above)
      return fail(std::move(above));
  }
  auto restore = [id = item->item, path = *target, parents](Filesystem& filesystem) {
    return filesystem.restore_trash(id, path, parents);
  };
  Result<FileInfo> restored = mutate<FileInfo>(session, arguments, 1, restore);
  if (!restored) return fail(std::move(restored));
  if (Result<> whole = restore_companions(session, *item, *target); !whole) return fail(std::move(whole));
  if (is_empty_directory(*item))
    session.warn(fmt::format("{} was empty; `trash restore -r` also restores what was removed from it", item->path));
  print_mutation(session, arguments, file_json(*restored));
  return kOk;
}

}  // namespace

const Command kTrashRestore{
    .name = "trash restore",
    .group = "Trash",
    .usage = "[-p] ITEM|PATH [TARGET] | [-f] -r PATH | [-f] --since TIME [PATH]",
    .summary = "restore items from the trash",
    .help =
        "ITEM is an id from `trash ls`, such as @1f3. PATH is the original path; if it\n"
        "was removed several times, the latest item is restored. An existing file is\n"
        "never replaced. Give TARGET to restore the item under another name.\n"
        "An empty directory is chosen only if no other kind of item has the path.\n"
        "-r restores all items at or below PATH. --since restores those that were removed\n"
        "or replaced since TIME, as they were at that time. TIME is an age such as 2h, or\n"
        "a time such as 2026-11-24T03:00+01:00, which is UTC without an offset. Both skip\n"
        "paths that exist, unless -f is given, which moves those to the trash.\n"
        "Files that would expire immediately under `--expire SIZE` stay in the trash.\n"
        "Example: trash restore /logs/today /logs/today.restored\n"
        "Example: trash restore -f --since 2h /photos",
    .options = with_request_options({{'p', "parents", "", "create missing parents"},
                                     {'r', "recursive", "", "restore all items at or below PATH"},
                                     {0, "since", "TIME", "restore all items that were removed since TIME"},
                                     {'f', "force", "", "with -r or --since: replace existing entries"}}),
    .arguments_max = 2,
    .run = run_trash_restore,
    .takes = {Takes::trashed, Takes::new_path},
};

}  // namespace gfs::cli
