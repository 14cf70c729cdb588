// Undeletes: the items that were restored from the trash.
//
// The first item that left a path after some time is what the path had at that time. That is only known as long as restored
// items are counted too. So an item leaves a record, which stays as long as the items that were removed after it.
//
// Pure: part of the state that the log rebuilds, from log level 8 on.
#pragma once

#include "master/state/namespace/trash.h"

namespace gfs::master {

// Each row has the index of its log entry as its id, because an inode can be restored many times. The fields that a
// row lacks are the last component of its path.
class Undeletes : private DetachedRows {
 public:
  struct Record : TrashItem {
    InodeId id;
    WallMs returned = 0;  // to its own path; 0: it got another
    bool is_empty_directory = false;
  };
  static constexpr std::size_t kRecordsMax = 1'000'000;

  void note(const Record& item, WallMs now);
  bool has_expired(WallMs now) const { return size() > 0 && first()->order <= now; }
  void drop_expired(WallMs now, std::uint64_t limit);
  // Visits the records by their expiry and id, starting after {until, after}. `visit` returns false to stop.
  void walk(WallMs until, InodeId after, const std::function<bool(const Record&)>& visit) const;

  using DetachedRows::check_loaded, DetachedRows::freeze, DetachedRows::load, DetachedRows::size;
};

}  // namespace gfs::master
