// Client -> master: draining servers and maintenance, repair (re-replication) and balance, and the reasons for the
// master's decisions.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// What an operator set for a server; kept in the log.
enum class ServerMark : std::uint8_t {
  none = 0,
  // Maintenance: the server may be away for a while. Its chunks are not repaired meanwhile, and it gets no new ones.
  maint = 1,
  // The server will be removed: its chunks are copied to others, then removed from it, and it gets no new ones.
  drain = 2,
};

// Sets or removes a server's mark. not_found: no such server. A repeat changes nothing.
struct MarkServer {
  static constexpr std::string_view kind = "master.mark_server";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  using Reply = Done;
  ServerId server;
  ServerMark mark = ServerMark::none;
  std::uint64_t for_ms = 0;  // maint: for this time
  ServerId successor;        // drain: the server that takes its chunks, as far as it can. Nil: any
  GFS_FIELDS(server, mark, for_ms, successor);
};

// Says that a lost server will not come back. Its chunks go on at once with what is left, even with replicas that may
// have lost bytes in a power cut. If it returns, it is a new one. conflict: it is up, or some chunks have no other
// replica (the error says how many).
struct ForgetServer {
  static constexpr std::string_view kind = "master.forget_server";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  using Reply = Done;
  ServerId server;
  bool give_up = false;  // also chunks without another replica: they are lost until it returns
  GFS_FIELDS(server, give_up);
};

// Checks that every master and chunkserver runs the leader's version. It changes nothing.
//   conflict: the error names the machines that differ or do not answer
struct FinishUpgrade {
  static constexpr std::string_view kind = "master.finish_upgrade";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  using Reply = Done;
  std::uint32_t reserved = 0;
  GFS_FIELDS(reserved);
};

// Asks what would happen to the chunks if all these servers stopped now.
struct AskStop {
  static constexpr std::string_view kind = "master.ask_stop";
  static constexpr Roles senders = kAnyClient;
  struct Reply {
    bool ok = false;                 // all chunks stay readable and writable, and draining servers are empty
    std::string why;                 // if not ok: the reason in words
    std::uint64_t chunks = 0;        // with a member on these servers
    std::uint64_t unreadable = 0;    // without any other replica
    std::uint64_t unwritable = 0;    // with too few other replicas for writing
    std::uint64_t fewer = 0;         // writable, but below their replication goal
    std::vector<ChunkHandle> some;   // unreadable and unwritable ones, at most 10
    std::uint64_t unplaceable = 0;   // of `chunks`: fewer servers than their goal would be left, so no drain moves them
    std::uint64_t without_room = 0;  // of the other `chunks`: no server has room for a copy at present
    std::uint64_t needed_bytes = 0;  // that other servers would have to take, including the repair that is waiting
    std::uint64_t missing_bytes = 0;  // of those: what does not fit, even after purging
    GFS_FIELDS(ok, why, chunks, unreadable, unwritable, fewer, some, unplaceable, without_room, needed_bytes,
               missing_bytes);
  };
  std::vector<ServerId> servers;  // at most 256
  GFS_FIELDS(servers);
};

// Sets the speed of repair for the whole cluster, or pauses it; kept in the log. Each field has a value, kDefault (as
// in the master's settings) or kKeep (no change).
struct SetRepair {
  static constexpr std::string_view kind = "master.set_repair";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  using Reply = Done;
  static constexpr std::int64_t kDefault = -1;
  static constexpr std::int64_t kKeep = -2;
  std::int64_t paused = kKeep;       // 1: no new copies start
  std::int64_t per_server = kKeep;   // bytes a second into each server, and the same out of it; 0: no limit
  std::int64_t per_cluster = kKeep;  // bytes a second in all; 0: no limit
  std::int64_t balance = kKeep;      // 0: no chunk is moved for balance
  GFS_FIELDS(paused, per_server, per_cluster, balance);
};

// Asks for the state of repair and the chunks that need it.
struct ListRepairs {
  static constexpr std::string_view kind = "master.list_repairs";
  static constexpr Roles senders = kAnyClient;
  struct Repair {
    ChunkHandle handle;
    std::string need;            // "copy", "settle"
    std::uint32_t sound = 0;     // members that are up and sound
    std::uint32_t goal = 0;      // members that it should have
    std::string state;           // "running", "ready", "waiting"
    std::string why;             // waiting: the reason
    ServerId source, target;     // running: once they are chosen
    std::uint64_t since_ms = 0;  // how long it has needed repair
    std::uint32_t tries = 0;     // failed ones
    GFS_FIELDS(handle, need, sound, goal, state, why, source, target, since_ms, tries);
  };
  struct Reply {
    bool paused = false;
    std::uint64_t per_server = 0, per_cluster = 0;  // bytes a second; 0: no limit
    std::string held_back;                          // why only chunks with one sound member are copied now; or empty
    std::uint64_t known = 0, running = 0;           // chunks that need repair; of very many only the most urgent
    std::vector<std::uint64_t> by_sound;            // of these: with 0, 1, 2, 3 and more sound members
    std::uint64_t copied_chunks = 0, copied_bytes = 0, failed = 0;  // since the master started
    std::vector<Repair> repairs;                                    // the most urgent first
    GFS_FIELDS(paused, per_server, per_cluster, held_back, known, running, by_sound, copied_chunks, copied_bytes,
               failed, repairs);
  };
  std::uint32_t limit = 100;  // at most 1000
  GFS_FIELDS(limit);
};

// Asks how evenly chunks are spread over servers and racks, and which of them are being moved.
struct ShowBalance {
  static constexpr std::string_view kind = "master.show_balance";
  static constexpr Roles senders = kAnyClient;
  struct Server {
    ServerId server;
    std::string rack;
    double share = 0;    // used part of its capacity, without chunks that were moved away and are not unlinked yet
    bool takes = false;  // it may receive chunks
    GFS_FIELDS(server, rack, share, takes);
  };
  struct Move {
    ChunkHandle handle;
    ServerId source, target;
    std::string why;
    GFS_FIELDS(handle, source, target, why);
  };
  struct Reply {
    bool stopped = false;                 // by an operator
    std::string waits;                    // why no move starts now; or empty
    bool filling = false;                 // moves run, as a server was too far from the mean
    double mean = 0, threshold = 0;       // shares
    std::uint64_t moved = 0, failed = 0;  // since the master started
    std::vector<Server> servers;          // that are up
    std::vector<Move> moves;              // in progress
    GFS_FIELDS(stopped, waits, filling, mean, threshold, moved, failed, servers, moves);
  };
  std::uint32_t limit = 1000;  // of servers
  GFS_FIELDS(limit);
};

// Asks for the state of a chunk or server, and for the recent decisions about it with their reasons. The master
// remembers some thousands of decisions since it started.
struct Explain {
  static constexpr std::string_view kind = "master.explain";
  static constexpr Roles senders = kAnyClient;
  struct Decision {
    std::int64_t time_ms = 0;
    std::string kind;  // "placed", "dropped", "copied", ...
    ChunkHandle handle;
    ServerId server;
    std::string text;
    GFS_FIELDS(time_ms, kind, handle, server, text);
  };
  struct Reply {
    std::vector<std::string> now;     // its state, in words
    std::vector<Decision> decisions;  // newest first
    std::int64_t now_ms = 0;          // the master's time
    GFS_FIELDS(now, decisions, now_ms);
  };
  ChunkHandle handle;        // of this chunk; not_found
  ServerId server;           // of this server; not_found. Neither: of the cluster as a whole
  std::uint32_t limit = 50;  // decisions; at most 1000
  GFS_FIELDS(handle, server, limit);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::ServerMark)
