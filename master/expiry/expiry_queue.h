// ExpiryQueue: the oldest files under one expiry rule, as a scan found them.
//
// It has every file that ages from before its horizon. A file that is written later is younger than all of them, so the
// tree is scanned again only when the queue has run out. Entries are checked against the state when they come up.
//
// Pure. Owned by ExpiryService.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "master/expiry/state/expiry_ops.h"
#include "master/state/state.h"

namespace gfs::master {

class ExpiryQueue {
 public:
  static constexpr std::size_t kFilesPerOp = 256;

  // `now`: the master's time at the start of the scan.
  ExpiryQueue(const MasterState& state, InodeId holder, std::size_t capacity, WallMs now)
      : state_(state), holder_(holder), capacity_(capacity), horizon_(now, InodeId{UINT64_MAX}) {}

  // For each file of the scan, and for each one that is moved into the tree.
  void add_file(InodeId file, WallMs now);
  void add_exempt(InodeId entry);

  // Returns the next files that are due. They stay in the queue until they are gone.
  ExpireFilesOp plan(WallMs now);
  // After plan() has returned no files: whether one that the queue lacks may be due.
  bool has_run_out() const { return has_run_out_; }

 private:
  using Entry = std::pair<WallMs, InodeId>;

  std::uint64_t exempt_bytes() const;

  const MasterState& state_;
  const InodeId holder_;
  std::size_t capacity_;
  Entry horizon_;
  std::set<Entry> oldest_;
  std::vector<InodeId> exempt_;
  std::uint64_t further_exempt_bytes_ = 0;  // of the entries that `exempt_` has no room for
  bool has_run_out_ = false;
};

}  // namespace gfs::master
