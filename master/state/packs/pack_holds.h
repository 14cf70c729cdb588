// PackHolds: the packs that are kept for the sake of a backup.
//
// A backup records that a small file is in a pack. If the file then moves to a chunk of its own, a restored master still
// looks for it in the pack. Such a pack is therefore kept, even without files, until a backup that began after the move
// is complete, but for at most kHoldMax.
//
// A snapshot that its schedule has deleted is kept for the same time if a backup has it, as a hidden item of the trash.
//
// When a backed-up file drops a shared chunk, the chunk is pinned (chunk.h). After the next backup or kHoldMax, a writer
// that has no space for a copy removes the pin.
//
// Pure: part of the state that the log rebuilds.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"

namespace gfs::master {

class PackHolds {
 public:
  static constexpr WallMs kHoldMax = 30LL * 24 * 3600 * 1000;

  // Records that a backup may refer to every pack that exists now.
  void note_backup(WallMs now) { last_backup_ = now; }
  // Records that a backup may have every inode up to this one, and that it needs no pin from before that time.
  void note_files(InodeId last, WallMs unpin_before);
  // Records that a file has moved out of a pack that was created at `created`.
  void note_move(InodeId pack, WallMs created, WallMs now);
  // Ends the holds of packs whose last move was before that time, and returns these packs.
  std::vector<InodeId> release(WallMs moved_before);

  // When the last backup began or ended.
  WallMs last_backup() const { return last_backup_; }
  // Whether a backup has begun or ended since that time.
  bool backed_up_since(WallMs time) const { return last_backup_ >= time; }
  // Whether the last backup may refer to something that was created at that time, and is recent enough to matter.
  bool backup_needs(WallMs created, WallMs now) const {
    return last_backup_ > 0 && created <= last_backup_ && now - last_backup_ <= kHoldMax;
  }
  bool backup_has(InodeId inode) const { return inode <= last_inode_; }
  // Whether the last backup needs a pin from that time.
  bool needs_pin(WallMs pinned, WallMs now) const {
    return pinned != 0 && pinned >= unpinned_before_ && now - pinned <= kHoldMax;
  }
  bool holds(InodeId pack) const { return moved_.contains(pack); }
  // The earliest of the last moves.
  std::optional<WallMs> oldest() const;
  // Whether a pack has been held for longer than kHoldMax.
  bool expired(WallMs now) const;

  // Returns an empty piece if no backup was ever recorded.
  std::string freeze() const;
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  WallMs last_backup_ = 0;
  InodeId last_inode_;
  WallMs unpinned_before_ = 0;
  std::map<InodeId, WallMs> moved_;  // the time of the last move, by pack
};

}  // namespace gfs::master
