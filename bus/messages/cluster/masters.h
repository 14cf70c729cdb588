// Messages between the masters of a Raft group, for log replication and membership.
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
  bool learner = false;  // replicates the log, but cannot vote or lead yet
  GFS_FIELDS(id, address, learner);
  bool operator==(const MasterInfo&) const = default;
};

// A one-way Raft message (master/log/consensus/raft/message.h).
struct GroupMessage {
  static constexpr std::string_view kind = "master.group";
  static constexpr Roles senders = kMaster;
  using Reply = Done;
  struct Members {
    std::uint64_t index = 0;  // the log entry that sets this membership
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
  bool full = false;                 // the sender's disk
  bool nearly_full = false;
  bool short_of_space = false;  // from the leader: no majority has space, so every reserve is needed
  GFS_FIELDS(what, from, to, address, epoch, term, trial, handed, granted, index, log_term, at, entries_term, commit,
             stamp, members, sizes, servers, memory_mib, full, nearly_full, short_of_space);
};

// A new master asks to become a member: at first as a learner, and as a voter once it has caught up. Can be repeated.
//   not_leader: `why` names the leader's address
//   conflict: another membership change is in progress; retry later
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
  MasterId before;      // the member with a damaged directory that the sender replaces; 0: none
  bool asks = false;    // a dry run: only checks whether the sender could join
  GFS_FIELDS(id, address, reached, before, asks);
};

// Two masters exchange their addresses and their views of the group. Any master of the cluster replies.
struct MeetMaster {
  static constexpr std::string_view kind = "master.meet";
  static constexpr Roles senders = kMaster;
  struct Reply {
    MasterId id;
    std::uint64_t epoch = 0;
    bool leads = false;               // it is the leader, as a quorum has just confirmed
    std::vector<MasterInfo> masters;  // the members as it knows them, at their present addresses
    std::vector<std::string> endorsements;
    GFS_FIELDS(id, epoch, leads, masters, endorsements);
  };
  MasterId id;
  std::string address;  // the sender's address; empty: unknown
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
    EventPosition last;  // the position of the receiver's latest event
    Bytes payload;       // the events that follow `after`, as one block of an event file; empty: there are none
    GFS_FIELDS(last);
  };
  EventPosition after;
  GFS_FIELDS(after);
};

// A chunkserver sends this to each follower once a second, so that a new leader already knows the live servers and is
// connected to them. It has no effect until that follower becomes the leader.
struct AttendMaster {
  static constexpr std::string_view kind = "server.attend";
  static constexpr Roles senders = kChunkserver;
  struct Reply {
    std::vector<std::string> masters;  // the addresses of all masters
    GFS_FIELDS(masters);
  };
  RegisterServer server;
  Heartbeat beat;
  GFS_FIELDS(server, beat);
};

// A new leader announces itself over the connections that the chunkservers opened. They keep their sessions, reject
// commands from earlier leaders, and report their chunks to the new leader.
struct LeaderChanged {
  static constexpr std::string_view kind = "server.leader_changed";
  static constexpr Roles senders = kMaster | kShadow;  // not a command: the server need not follow the sender yet
  using Reply = Done;
  std::uint64_t epoch = 0, term = 0;
  GFS_FIELDS(epoch, term);
};

}  // namespace gfs::bus
