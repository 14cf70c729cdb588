// Snapshots: the read-only copies of trees. Knows their directory, /.snapshots, and the path and time of the source of
// each one, by the inode at its head.
//
// Pure: part of the state that the log rebuilds. Owned by Namespace, which has the inodes and entries.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"

namespace gfs::master {

inline constexpr std::string_view kSnapshotsName = ".snapshots";  // in the root

class Snapshots {
 public:
  static constexpr std::size_t kMax = 1000;
  static constexpr std::size_t kMaxWithLocked = 2 * kMax;  // only locked schedules can use the other half
  struct Origin {
    std::string path;  // at that time
    WallMs time = 0;
    bool locked = false;
  };

  // The directory of all snapshots; {0}: it was never made.
  InodeId directory() const { return directory_; }
  void begin(InodeId directory) { directory_ = directory; }
  void add(InodeId head, Origin origin) { origins_[head] = std::move(origin); }
  void set_locked(InodeId head, bool locked) { origins_.at(head).locked = locked; }
  void erase(InodeId head) { origins_.erase(head); }
  // nullptr: the inode is not the head of a snapshot.
  const Origin* find(InodeId head) const;
  std::size_t size() const { return origins_.size(); }

  std::string freeze() const;
  // Loads what freeze() returned; malformed.
  Result<> load(std::string_view piece);
  // The locks have their own piece, which is empty if there are none, and is loaded afterwards.
  std::string freeze_locks() const;
  Result<> load_locks(std::string_view piece);
  std::string dump() const;

 private:
  InodeId directory_;
  std::map<InodeId, Origin> origins_;
};

}  // namespace gfs::master
