// Monitoring messages: the statistics and reports of each node, and the master's alerts and overview.
#pragma once

#include <string>
#include <vector>

#include "bus/messages/types.h"

namespace gfs::bus {

// Returns the cumulative request counters of any node. Rates are computed from the difference of two replies.
struct AskCounts : Done {
  static constexpr std::string_view kind = "node.counts";
  static constexpr Roles senders = kAnyClient | kMaster;
  struct Requests {
    std::string name;                    // their kind
    bool of_clients = false;             // clients have sent them
    std::uint64_t failed = 0;            // requests that failed because of a cluster fault
    std::vector<std::uint64_t> by_time;  // a histogram of all requests, with the buckets of Latencies
    GFS_FIELDS(name, of_clients, failed, by_time);
  };
  // The traffic between this node and the clients with one key name.
  struct Key {
    std::string name;       // empty: clients without a key
    std::uint64_t run = 0;  // changes whenever the counters of this name restart
    std::uint64_t requests = 0, received_bytes = 0, sent_bytes = 0;
    GFS_FIELDS(name, run, requests, received_bytes, sent_bytes);
  };
  struct Reply {
    std::int64_t run = 0;                             // changes whenever the counters restart
    std::int64_t counted_ms = 0;                      // the time since the counters started
    std::vector<Requests> requests;                   // omits kinds without requests
    std::uint64_t read_bytes = 0, written_bytes = 0;  // client I/O; writes are counted at the primary
    std::vector<Key> keys = {};                       // sorted by name
    GFS_FIELDS(run, counted_ms, requests, read_bytes, written_bytes, keys);
  };
};

// Removes and returns a node's spans of a trace with the B3 flag `d`. Fails with invalid_argument for a malformed id.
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

// Returns one part of a daemon's diagnostic report. invalid_argument: no such part. refused: the node is embedded in
// another process.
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

// Sets a node's logging level until it restarts. Fails with invalid_argument for an unknown level.
struct SetLogLevel {
  static constexpr std::string_view kind = "node.log_level";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::string level;  // the level now in effect
    GFS_FIELDS(level);
  };
  std::string level;  // debug, info, warn or error; empty: unchanged
  GFS_FIELDS(level);
};

// Asks the leader to explain the cluster's health in words.
struct Diagnose : Done {
  static constexpr std::string_view kind = "master.diagnose";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  // The part that one machine, directory, group, cursor or gateway has in a health code.
  struct Finding {
    std::string code, machine;
    std::string text;          // "the master on pi1 (tcp://10.0.0.1:7500) has not answered for 25 s"
    std::string subject = {};  // if it is not a machine: "/cameras/gate", "cursor hook"
    std::size_t unused_fields() const { return subject.empty() ? 1 : 0; }
    GFS_FIELDS(code, machine, text, subject);
  };
  struct Reply {
    std::string summary;  // one sentence: the cause, the state of the data, and the effect of another failure
    std::string advice;   // what to do about the cause; may be empty
    std::vector<Finding> findings;
    std::string page;                             // the URL of the leader's web page; empty: it serves none
    std::vector<std::string> older_clients = {};  // programs with an older version than the leader
    GFS_FIELDS(summary, advice, findings, page, older_clients);
  };
};

// Stops alerts for a time; kept in the log. `code` is "CODE", "CODE@MACHINE", or "@MACHINE" for all alerts about a
// machine. invalid_argument: no such code or machine, or over 365 days.
struct MuteAlert {
  static constexpr std::string_view kind = "master.mute_alert";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  using Reply = Done;
  std::string code;
  std::uint64_t for_ms = 0;  // 0 unmutes
  // Confirms the events that the code reports, or retires its dead services, instead of muting it.
  bool acknowledge = false;
  GFS_FIELDS(code, for_ms, acknowledge);
};

// Asks which alerts are muted. `code` is as in MuteAlert.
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

// Makes the leader send a test alert. Fails with conflict if its settings have no `alert`.
struct TestAlert : Done {
  static constexpr std::string_view kind = "master.test_alert";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::string failure;  // empty: it was delivered
    GFS_FIELDS(failure);
  };
};

// A master fetches the data for its web page from the leader.
struct AskOverview {
  static constexpr std::string_view kind = "master.overview";
  static constexpr Roles senders = kMaster;
  struct Reply : Done {
    Bytes payload;  // JSON
  };
  bool history = false;  // return the last hour instead of the current state
  GFS_FIELDS(history);
};

// A follower copies the history that the leader's web page shows, so that the history survives an election. Times are
// sent as ages, because the masters' clocks may differ.
struct CopyHistory {
  static constexpr std::string_view kind = "master.copy_history";
  static constexpr Roles senders = kMaster;
  // The requests of clients within one step.
  struct Requests {
    std::uint64_t all = 0, failed = 0;         // in 100 seconds, at the rate of this step
    std::int64_t median_us = -1, p99_us = -1;  // -1: there were none
    GFS_FIELDS(all, failed, median_us, p99_us);
  };
  struct Load {
    std::int64_t age_ms = 0;
    Requests master, data;
    std::uint64_t read = 0, written = 0;  // bytes a second
    GFS_FIELDS(age_ms, master, data, read, written);
  };
  struct Growth {
    std::int64_t age_ms = 0;
    std::int64_t bytes = 0;  // since an arbitrary start
    GFS_FIELDS(age_ms, bytes);
  };
  struct Event {
    std::int64_t time_ms = 0;  // by the leader's wall clock
    std::uint64_t index = 0;   // in the log, or the id of the master that it is about
    std::string kind, text;
    GFS_FIELDS(time_ms, index, kind, text);
  };
  struct Page {
    MasterId master;
    std::string url;  // empty: it serves none
    GFS_FIELDS(master, url);
  };
  struct Reply {
    std::vector<Load> load;      // the oldest first
    std::vector<Growth> growth;  // the oldest first
    std::vector<Event> events;
    std::vector<Page> pages;  // of all masters
    GFS_FIELDS(load, growth, events, pages);
  };
  Page page;                      // the sender's
  std::int64_t load_age_ms = -1;  // the sender has the load up to this long ago; -1: it has none
  GFS_FIELDS(page, load_age_ms);
};

}  // namespace gfs::bus
