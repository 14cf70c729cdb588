// Operators -> leader: the group of masters.
#pragma once

#include <string>
#include <vector>

#include "bus/messages/types.h"

namespace gfs::bus {

// Lists the members of the Raft group. A single master is a group of one.
struct ListMasters : Done {
  static constexpr std::string_view kind = "master.list_masters";
  static constexpr Roles senders = kAnyClient;
  struct Master {
    MasterId id;
    std::string address;
    std::string role;           // leader|follower|learner
    std::uint64_t index = 0;    // its log matches the leader's up to this index
    std::uint64_t lag = 0;      // entries that it lacks
    std::int64_t heard_ms = 0;  // the time since its last reply to the leader; negative: it has not replied yet
    std::string machine = {};   // the name of its machine
    GFS_FIELDS(id, address, role, index, lag, heard_ms, machine);
  };
  struct Reply {
    std::uint64_t term = 0;
    std::vector<Master> masters;
    std::uint32_t spare = 0;  // masters that may fail now before the cluster stops
    GFS_FIELDS(term, masters, spare);
  };
};

// Removes a master from the group. `master`: its id in hex, or its address.
//   not_found; unavailable: another membership change is still in progress
//   refused: the remaining masters would have no quorum, or several masters have that address
struct RemoveMaster {
  static constexpr std::string_view kind = "master.remove_master";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  using Reply = Done;
  std::string master;
  GFS_FIELDS(master);
};

// Transfers the leadership. `master` is an id or an address; if it is empty, the most up-to-date follower is chosen.
//   not_found; refused: the target is not a voter, or is unreachable
struct TransferLead {
  static constexpr std::string_view kind = "master.transfer_lead";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::string address;  // of the new leader
    GFS_FIELDS(address);
  };
  std::string master;
  std::uint64_t term = 0;  // from ListMasters; nothing happens if the leader has changed since. 0: unconditional
  GFS_FIELDS(master, term);
};

}  // namespace gfs::bus
