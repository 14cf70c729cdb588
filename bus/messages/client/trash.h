// Client -> master: the trash, which has removed files and directories until they are deleted for good.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Asks for one page of the trash. The items that will be deleted first come first.
struct ListTrash {
  static constexpr std::string_view kind = "master.list_trash";
  static constexpr Roles senders = kAnyClient;
  struct Item {
    InodeId item;
    std::string path;  // before it was removed
    FileType type = FileType::file;
    std::uint64_t files = 0, directories = 0, bytes = 0;
    std::int64_t removed_ms = 0, until_ms = 0;  // by the master's time, which no setting of a clock changes
    std::int64_t written_ms = 0;                // as in FileInfo
    std::int64_t changed_ms = 0;                // the last write or undelete, by the master's time; 0: unknown
    InodeId restored = {};  // with `undeleted`: the id that the item had; `item` then only numbers the record
    bool outdated = false;  // by their names, its database or one of its journals has changed since its removal
    GFS_FIELDS(item, path, type, files, directories, bytes, removed_ms, until_ms, written_ms, changed_ms, restored,
               outdated);
  };
  struct Reply {
    std::vector<Item> items;
    bool more = false;        // ask again with the last item and its until_ms
    std::int64_t now_ms = 0;  // the master's time
    // The wall clock of the master, for times that people read: `removed_ms` + `wall_ms` - `now_ms`. 0: the same.
    std::int64_t wall_ms = 0;
    GFS_FIELDS(items, more, now_ms, wall_ms);
  };
  std::int64_t after_ms = 0;
  InodeId after;
  std::uint32_t limit = 1000;  // at most 1000
  bool undeleted = false;      // instead, lists the paths and removal times of items that were restored
  GFS_FIELDS(after_ms, after, limit, undeleted);
};

// Moves an item back to a path. already_exists; not_found: the item is gone, or (without `parents`) the parent
// directory does not exist; refused: as for CheckFit.
struct RestoreTrash {
  static constexpr std::string_view kind = "master.restore_trash";
  static constexpr Roles senders = kWriters;
  using Reply = FileInfo;
  InodeId item;
  std::string path;
  bool parents = false;
  bool puts_back = false;  // cancels a recent removal: no limit applies, and it does not count as an undelete
  // These go to the trash in the same step: `path` and its journals.
  std::vector<std::string> displaces = {};
  GFS_FIELDS(item, path, parents, puts_back, displaces);
};

// Deletes items for good. Items that do not exist are skipped.
struct PurgeTrash {
  static constexpr std::string_view kind = "master.purge_trash";
  static constexpr Roles senders = kWriters;
  struct Reply {
    std::uint64_t items = 0;
    GFS_FIELDS(items);
  };
  std::vector<InodeId> items;  // at most 1000
  GFS_FIELDS(items);
};

}  // namespace gfs::bus
