// HeldLeases: the subtree leases of a mount (bus::SubtreeLease), and the directories that they cover.
//
// Owned by LeasedCache; one thread.
#pragma once

#include <map>
#include <optional>

#include "client_cli/mount/node_table.h"

namespace gfs::mount {

class HeldLeases {
 public:
  HeldLeases(Executor& executor, NodeTable& nodes) : executor_(executor), nodes_(nodes) {}

  // `stamp` is that of the reply. `asked` is no later than the first attempt of its request.
  void add(const bus::SubtreeLease& lease, Stamp stamp, Instant asked);
  // Ends all leases, and outdates everything that was learned before this stamp.
  void distrust_before(Stamp stamp);
  // Returns the stamp from which on no other client has changed anything at or below the directory, if a lease says so.
  std::optional<Stamp> unchanged_since(InodeId directory) const;

 private:
  struct Lease {
    Stamp since = 0;
    Instant end{};
  };

  Executor& executor_;
  NodeTable& nodes_;
  std::map<InodeId, Lease> leases_;
  Instant last_end_{};
  Stamp trusted_from_ = 0;
};

}  // namespace gfs::mount
