// Explains the cluster's health in words. `health`, `status`, alerts and the web page all show this result:
//
//   pi1 has been unreachable for 25 s; all data is readable; one more failure stops the cluster
//   └ the cause                        └ the data            └ the margin
//
// One failure raises several health codes. The sentence names the failure and omits the codes that follow from it.
//
// Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "bus/messages/client/group.h"
#include "bus/messages/client/master.h"
#include "bus/messages/monitoring.h"
#include "master/cluster/versions/version_watch.h"
#include "master/health/work/stoppage.h"
#include "master/state/deletion/deletion_warnings.h"

namespace gfs::master {

struct HealthFacts {
  // How long a daemon has been silent.
  struct Silence {
    Duration time{};
    bool exact = true;  // false: this leader has never heard from it, so it may be longer
  };
  struct Chunkserver {
    std::string machine, address;
    std::string state = "up";  // as ServerTable::state()
    Silence silence = {};
    bool maint = false, drain = false, unreachable = false;
    bool full = false, nearly_full = false, slow = false, flapping = false;
    bool runs = false;                                // its heartbeats are missing, but it answers probes or gossip
    bool stalled = false;                             // none of its disks answers
    std::optional<std::int64_t> clock_ahead_ms = {};  // only if it is far off
    std::vector<bus::DiskInfo> disks = {};
    std::string why_down = {}, damage = {};  // as it has reported itself
    ServerId id = {};
    std::string blocked_port = {}, port_advice = {};  // as in ImpairedServers::Blockage
    std::optional<OtherVersion> other_version = {};   // it is refused
    std::string compatible_version = {};              // if it is served, but its version is not the leader's
    bool awaits_upgrade = false;                      // it was refused recently, and may have stopped since
  };
  struct Master {
    std::string machine, address;
    bool leads = false, votes = true, answers = true, keeps_up = true;
    Silence silence = {};
    std::optional<std::int64_t> clock_ahead_ms = {};
    bool full = false, nearly_full = false;
    std::string why_down = {}, damage = {}, backup_fault = {};  // as it has reported itself
    std::optional<OtherVersion> other_version = {};             // it is refused
    std::string other_address = {};                             // of a duplicate
    std::string upgrade_fault = {};                             // of the leader
  };
  struct OverdueCursor {
    std::string name;
    Duration behind{};
  };

  bus::ClusterStatus::Reply status;
  std::vector<Chunkserver> servers;
  std::vector<Master> masters;
  std::size_t needed_for_writing = 1;  // chunkservers
  std::int64_t fewest_replicas = 0;    // of any chunk; replicas on suspect servers are included
  std::uint64_t last_replicas = 0;     // chunks that have one replica and should have more
  std::vector<OverdueCursor> overdue = {};
  std::vector<std::string> warning_cursors = {};
  std::uint64_t only_in_doubt = 0, withheld = 0;  // chunks, as in ChunkCounts
  std::vector<bus::ListGroups::Group> groups = {};
  std::vector<RefusedProgram> refused = {};
  std::vector<DeletionWarning> deletions = {};
  std::set<ServerId> short_of_space = {};  // for repair
  std::vector<Stoppage> stoppages = {};
  std::set<std::string> hidden_codes = {};                // of the stoppages that a limited key may not see
  std::map<std::string, std::string> cursor_scopes = {};  // of the cursors above that belong to a limited key
};

struct Diagnosis {
  using Finding = bus::Diagnose::Finding;

  std::string summary, advice;
  std::vector<Finding> findings;
  std::vector<std::string> down;                  // machines with a daemon that is not running or not reachable
  std::map<std::string, std::string> paths = {};  // of the findings' subjects, as in Stoppage
};

// No text of the result has a control character.
Diagnosis diagnose(const HealthFacts& facts);

// What to do about a code that is about no single machine.
std::string advice_for(const HealthFacts& facts, const std::string& code);

// Whether a machine that is down is enough to raise this code, although the code names no machine.
bool follows_from_outage(std::string_view code);

// "a", "a and b", "a, b and c", "a, b, c and 2 more".
std::string list_of_names(const std::vector<std::string>& names);

}  // namespace gfs::master
