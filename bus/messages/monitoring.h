// Looking into a cluster: what each node says of itself, and the master's alerts and overview.
#pragma once

#include <string>
#include <vector>

#include "bus/messages/types.h"

namespace gfs::bus {

// Asks any node what it has served so far. The difference of two answers gives rates.
struct AskCounts : Done {
  static constexpr std::string_view kind = "node.counts";
  static constexpr Roles senders = kAnyClient | kMaster;
  struct Requests {
    std::string name;                    // their kind
    bool of_clients = false;             // clients have sent them
    std::uint64_t failed = 0;            // by a fault of the cluster
    std::vector<std::uint64_t> by_time;  // all, in the classes of Latencies
    GFS_FIELDS(name, of_clients, failed, by_time);
  };
  struct Reply {
    std::int64_t run = 0;                             // another number: the node has begun to count anew
    std::int64_t counted_ms = 0;                      // for this long
    std::vector<Requests> requests;                   // without kinds that never came
    std::uint64_t read_bytes = 0, written_bytes = 0;  // by clients; written ones count at the primary
    GFS_FIELDS(run, counted_ms, requests, read_bytes, written_bytes);
  };
};

// Takes from any node its spans of a trace that was sent with the flag `d`. invalid_argument: that is no id.
struct TakeSpans {
  static constexpr std::string_view kind = "node.spans";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  struct Reply {
    bool more = false;
    Bytes payload;  // a JSON array, as Zipkin has it
    GFS_FIELDS(more);
  };
  std::string trace;  // hex
  GFS_FIELDS(trace);
};

// Asks a daemon for a text about itself. invalid_argument: no such part. refused: it is no process of its own.
struct AskReport {
  static constexpr std::string_view kind = "node.report";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::string program;  // "gfs-master 0.1.0"
    Bytes payload;
    GFS_FIELDS(program);
  };
  std::string part;  // system, settings, status, metrics, log
  GFS_FIELDS(part);
};

// Sets what a node logs, until it starts again. invalid_argument.
struct SetLogLevel {
  static constexpr std::string_view kind = "node.log_level";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::string level;  // now
    GFS_FIELDS(level);
  };
  std::string level;  // debug, info, warn, error; empty: as it is
  GFS_FIELDS(level);
};

// Stops the alerts of a health code for a time; kept in the log. invalid_argument: no such code, or over 365 days.
struct MuteAlert {
  static constexpr std::string_view kind = "master.mute_alert";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  using Reply = Done;
  std::string code;
  std::uint64_t for_ms = 0;  // 0: ends it
  GFS_FIELDS(code, for_ms);
};

// Asks which health codes are muted.
struct ListMutes : Done {
  static constexpr std::string_view kind = "master.list_mutes";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  struct Mute {
    std::string code;
    std::int64_t left_ms = 0;
    GFS_FIELDS(code, left_ms);
  };
  struct Reply {
    std::vector<Mute> mutes;
    GFS_FIELDS(mutes);
  };
};

// Has the leader send an alert that means nothing. conflict: its settings have no `alert`.
struct TestAlert : Done {
  static constexpr std::string_view kind = "master.test_alert";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::string failure;  // empty: it was delivered
    GFS_FIELDS(failure);
  };
};

// A master asks the leader for what its page shows.
struct AskOverview {
  static constexpr std::string_view kind = "master.overview";
  static constexpr Roles senders = kMaster;
  struct Reply : Done {
    Bytes payload;  // JSON
  };
  bool history = false;  // the last hour, not the present
  GFS_FIELDS(history);
};

}  // namespace gfs::bus
