// FetchOrder: tells a fetch whether the mirror or the restored source has the later version of a file.
//
// It compares the log position that the mirror had reached with the one at which the source was restored. The source
// directory records which inodes each fetch has created, so that several mirrors can be fetched in any order.
#pragma once

#include <set>

#include "base/restored_order.h"
#include "client_cli/client/mirror/state/marker.h"
#include "client_cli/client/transfer/target/cluster_tree.h"

namespace gfs::mirror {

class FetchOrder {
 public:
  enum class Later : std::uint8_t {
    unknown,  // a position is missing, or the mirror was in the middle of the changes
    copy,
    source,
    after_restore,  // the file has changed in the source since then
  };

  // `into` writes to the same directory as `source`.
  FetchOrder(transfer::ClusterTree& source, Target& into) : source_(source), into_(into) {}

  // Both may recreate the directory kPartsName of the source, because its inode number marks the moment.
  Task<> begin(Target& mirror);
  Task<> end();

  Task<Later> compare(Entry present);
  // Whether a fetch since the restore has created it.
  bool was_fetched(const Entry& present) const { return fetch_of(present) != nullptr; }
  bool has_restore() const { return restored_ms_ != 0; }
  WallMs restored_ms() const { return restored_ms_; }
  // Whether the source was restored more than once since the mirror followed it.
  bool has_earlier_restore() const { return marker_.read.epoch != 0 && marker_.read.epoch < restored_to_.epoch; }
  // Whether the mirror had all changes that the backup has.
  bool is_ahead() const { return restored_ms_ != 0 && compare_with(restored_to_) == Later::copy; }
  // Whether the backup, or a mirror that was fetched earlier, had all changes that this mirror has.
  bool is_behind() const;
  // Returns the write order for a fetched file, which must not count as written after the restore.
  WallMs before_restore(WallMs order) const { return RestoredOrder(restored_ms_).as_fetched(order); }

 private:
  struct Fetch {
    std::uint64_t first = 0, end = UINT64_MAX;  // inodes
    bus::EventPosition done = {};
    WallMs began_ms = 0, ended_ms = 0;
    std::uint64_t read_index = 0;  // that mirror may have had any change up to here
  };

  const Fetch* fetch_of(const Entry& present) const;
  Later compare_with(bus::EventPosition source) const;
  Task<> find_moves(bus::EventPosition end);
  Task<Entry> moment();
  Task<> save();

  transfer::ClusterTree& source_;
  Target& into_;
  Marker marker_;
  bus::EventPosition restored_to_;
  WallMs restored_ms_ = 0;  // 0: the source was not restored since the mirror last followed it
  std::vector<Fetch> fetches_;
  std::set<std::string> moved_;  // the paths to which something was moved after the restore
};

}  // namespace gfs::mirror
