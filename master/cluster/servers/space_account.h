// SpaceAccount: what the disks of one server have. All decisions and reports about free space start from it.
//
//   |  live data  |  removed  |  garbage  |  quarantined  |  free  |
//                 |<---------------- after_purging() ------------->|
//
// Deleted data moves to the right, and becomes free space without a command when the disks fill up. So after_purging()
// falls only when something is written.
//
// The reserve belongs to writers. Purging begins well above it (base/disk/free_space.h), so background copies that stop
// when spare_now() is used up continue until spare_after_purging() is used up too, and never overtake the purges.
//
// Pure. Server::account() makes it.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/disk/free_space.h"

namespace gfs::master {

struct SpaceAccount {
  FreeSpace now;                  // of the disks that take writes
  std::uint64_t quarantined = 0;  // the server purges this within a second when it needs the space
  std::uint64_t garbage = 0;      // replicas that no file needs, and that are not in quarantine yet
  std::uint64_t removed = 0;      // bytes that only the trash has, and dead bytes that compaction would free
  std::uint64_t promised = 0;     // to copies that `now` may not show yet

  std::uint64_t without_quarantine() const { return now.free + quarantined; }
  std::uint64_t after_purging() const { return now.free + quarantined + garbage + removed; }
  // The space that is left for repair, drains and rebalancing.
  std::uint64_t spare_now() const { return now.less(promised + now.reserve()).free; }
  // The same for urgent copies. They leave half of the reserve, because a writer that is stopped deletes nothing more.
  // On a small disk they leave up to four chunks, which a writer needs until what it has deleted is free.
  std::uint64_t spare_when_urgent() const {
    return now.less(promised + std::clamp(4 * now.chunk, now.reserve() / 2, now.reserve())).free;
  }
  // The same for forecasts, in which the running copies count as still to be done.
  std::uint64_t spare_after_purging() const { return after_purging() - std::min(after_purging(), now.reserve()); }
};

}  // namespace gfs::master
