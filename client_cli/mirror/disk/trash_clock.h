// TrashClock: the time of a DiskTrash, by which no step of the wall clock makes an entry due early.
//
// It follows the wall clock forwards, but never back. Time that the clock since the boot does not confirm is a jump, and counts
// only once the whole period has passed after it. This also holds across processes, reboots and machines.
//
// Pure.
#pragma once

#include <string>
#include <vector>

#include "client_cli/transfer/target/disk_tree.h"

namespace gfs::mirror {

using transfer::Clocks;

class TrashClock {
 public:
  static constexpr WallMs kPeriod = 72LL * 3600 * 1000;

  // Continues from text(). With any other text, the age of the existing entries is unknown.
  explicit TrashClock(const std::string& saved);
  std::string text() const;

  // Returns whether the wall clock has made a step. The text must then be saved.
  bool advance(Clocks clocks);
  WallMs now() const { return now_; }
  // Whether an entry that seems to have this age is at least as old as the period.
  bool is_due(WallMs age) const;

 private:
  struct Jump {
    WallMs size = 0, distrusted_for = 0;
  };

  WallMs now_ = 0;
  Clocks last_;
  std::vector<Jump> jumps_;
};

}  // namespace gfs::mirror
