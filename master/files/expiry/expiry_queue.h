// ExpiryQueue: the oldest files under one expiry rule, as a scan found them.
//
// It has every file that ages from before its horizon. A file that is written later is younger than all of them, so the
// tree is scanned again only when the queue has run out. Entries are checked against the state when they come up.
//
// Each limit has its own lane, because a file that is brought back keeps its order, but ages from its return.
// A database and its companions count as their newest file.
//
// A file that exceeds the size limit by itself could never stay, so it goes first and displaces no others. A due file
// that is open or unreachable goes later, and no younger file goes in its place.
//
// Pure. Owned by ExpiryService.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "master/files/expiry/doubtful_files.h"
#include "master/files/expiry/file_facts.h"
#include "master/state/expiry/expiry_ops.h"
#include "master/state/state.h"

namespace gfs::master {

class ExpiryQueue {
 public:
  static constexpr std::size_t kFilesPerOp = 256;

  // Whether a file must stay for a reason that the state does not show.
  using IsHeld = std::function<bool(InodeId)>;
  // `now`: the master's time at the start of the scan.
  ExpiryQueue(const MasterState& state, IsHeld is_held, InodeId holder, std::size_t capacity, WallMs now)
      : state_(state),
        is_held_(std::move(is_held)),
        holder_(holder),
        by_age_{&FileTimes::ages_from, capacity, {now, InodeId{UINT64_MAX}}},
        by_size_{&FileTimes::order, capacity, {state.order_at(now), InodeId{UINT64_MAX}}} {}

  // For each file of the scan, and for each one that is moved into the tree or has become large.
  void add_file(InodeId file, WallMs now);
  void add_exempt(InodeId entry);

  // Returns the next files that are due. They stay in the queue until they are gone.
  ExpireFilesOp plan(WallMs now, const DoubtfulFiles& doubts = {});
  // After plan() has returned no files: whether one that the queue lacks may be due.
  bool needs_scan() const { return needs_scan_; }

  // Whether so many more bytes would displace only files that are older than `order`. Nothing: only a scan can tell.
  std::optional<bool> has_room(std::uint64_t bytes, WallMs order) const;
  // Returns for how long files stay at the present rate of writes, or INT64_MAX.
  WallMs lifetime(WallMs now) const;

 private:
  using Entry = std::pair<WallMs, InodeId>;
  struct Lane {
    WallMs FileTimes::* time;
    std::size_t capacity;
    Entry horizon;
    std::set<Entry> oldest = {};
  };

  bool is_exempt(InodeId entry) const;
  std::uint64_t exempt_bytes() const;
  std::uint64_t used_bytes() const;
  bool must_stay(const std::vector<InodeId>& family, WallMs now) const;
  void add_to(Lane& lane, InodeId name, const ExpiryRule& rule, WallMs now);
  // Adds the due files of a lane.
  void plan_lane(Lane& lane, std::uint64_t used, WallMs now, ExpireFilesOp& op);
  // Adds the files that exceed the size limit by themselves, and returns their bytes.
  std::uint64_t plan_oversized(const ExpiryRule& rule, const DoubtfulFiles& doubts, WallMs now, ExpireFilesOp& op);

  const MasterState& state_;
  IsHeld is_held_;
  const InodeId holder_;
  Lane by_age_, by_size_;
  std::set<InodeId> exempt_;
  std::uint64_t further_exempt_bytes_ = 0;  // of the entries that `exempt_` has no room for
  std::set<InodeId> oversized_;
  std::optional<std::uint64_t> used_before_;  // at the last plan
  bool needs_scan_ = false;
};

}  // namespace gfs::master
