// Between the masters of a group: one log for all, and how a new one joins.
#pragma once

#include <string>
#include <vector>

#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/events.h"
#include "bus/messages/types.h"

namespace gfs::bus {

// A member of the group.
struct MasterInfo {
  MasterId id;
  std::string address;   // control
  bool learner = false;  // follows, but neither votes nor leads yet
  GFS_FIELDS(id, address, learner);
  bool operator==(const MasterInfo&) const = default;
};

// One message of the algorithm (master/consensus/raft/message.h), one way.
struct GroupMessage {
  static constexpr std::string_view kind = "master.group";
  static constexpr Roles senders = kMaster;
  using Reply = Done;
  struct Members {
    std::uint64_t index = 0;  // of the entry that sets them
    std::vector<MasterId> voters, learners;
    GFS_FIELDS(index, voters, learners);
  };
  std::uint8_t what = 0;  // raft::Message::Kind
  MasterId from, to;
  std::string address;      // of the sender
  std::uint64_t epoch = 0;  // of its log
  std::uint64_t term = 0;
  bool trial = false, handed = false, granted = false;
  std::uint64_t index = 0, log_term = 0, at = 0, entries_term = 0, commit = 0;
  std::int64_t stamp = 0;
  std::vector<Members> members;
  std::vector<std::uint32_t> sizes;  // of the entries in the payload
  Bytes payload;                     // the entries, one after the other
  std::uint32_t servers = 0;         // chunkservers that the sender hears from
  std::uint64_t memory_mib = 0;      // how large the sender's heap may become; 0: unknown
  GFS_FIELDS(what, from, to, address, epoch, term, trial, handed, granted, index, log_term, at, entries_term, commit,
             stamp, members, sizes, servers, memory_mib);
};

// A new master asks to become a member: at first as a learner, and as a voter once it has caught up. Can be repeated.
//   not_leader: `why` names the leader's address
//   conflict: another change of the members is under way; try again
struct JoinMasters {
  static constexpr std::string_view kind = "master.join";
  static constexpr Roles senders = kMaster;
  struct Reply {
    ClusterId cluster;
    std::uint64_t epoch = 1;
    std::uint64_t chunk_size = 0;
    GFS_FIELDS(cluster, epoch, chunk_size);
  };
  MasterId id;
  std::string address;
  std::string reached;  // where the sender reached the receiver
  MasterId before;      // the member whose place it takes, as the directory of that one is damaged; 0: none
  bool asks = false;    // only whether it could: nothing changes
  GFS_FIELDS(id, address, reached, before, asks);
};

// Two masters tell each other where they are and what they know of the group. Any master of the cluster answers.
struct MeetMaster {
  static constexpr std::string_view kind = "master.meet";
  static constexpr Roles senders = kMaster;
  struct Reply {
    MasterId id;
    std::uint64_t epoch = 0;
    bool leads = false;               // and a majority has just confirmed that
    std::vector<MasterInfo> masters;  // the members as it knows them, at their present addresses
    std::vector<std::string> endorsements;
    GFS_FIELDS(id, epoch, leads, masters, endorsements);
  };
  MasterId id;
  std::string address;  // of the sender; empty: it does not know
  std::uint64_t epoch = 0;
  std::vector<std::string> endorsements;  // in a cluster with keys (bus/security/endorsement.h)
  GFS_FIELDS(id, address, epoch, endorsements);
};

// Asks another master of the group for past events. A member that begins with a checkpoint has no log entries from which
// it could derive them.
struct FetchEvents {
  static constexpr std::string_view kind = "events.fetch";
  static constexpr Roles senders = kMaster;
  struct Reply {
    EventPosition last;  // of all events there
    Bytes payload;  // one block, as in the files of events, with the first ones after `after`; empty: there are none
    GFS_FIELDS(last);
  };
  EventPosition after;
  GFS_FIELDS(after);
};

// A chunkserver to the masters that do not lead, once a second: so the next leader knows at once who is there, and has
// a connection to each. Nothing follows from it before that.
struct AttendMaster {
  static constexpr std::string_view kind = "server.attend";
  static constexpr Roles senders = kChunkserver;
  struct Reply {
    std::vector<std::string> masters;  // addresses of all
    GFS_FIELDS(masters);
  };
  RegisterServer server;
  Heartbeat beat;
  GFS_FIELDS(server, beat);
};

// A new leader to the chunkservers, on their own connections: they obey it from now on, and no earlier one. It keeps
// their sessions. They report their chunks to it.
struct LeaderChanged {
  static constexpr std::string_view kind = "server.leader_changed";
  static constexpr Roles senders = kMaster | kShadow;  // no order: it may come from a master that was not obeyed so far
  using Reply = Done;
  std::uint64_t epoch = 0, term = 0;
  GFS_FIELDS(epoch, term);
};

}  // namespace gfs::bus
