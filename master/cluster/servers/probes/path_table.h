// PathTable: which paths between chunkservers to probe, and which of them are broken. A path has a direction.
//
// The servers form a ring, and each one is probed by its predecessor. That finds a blocked port in either direction at a
// constant cost per server. A path that fails is probed more often, and so are a few other paths of both its ends, which
// show whether the sender or the receiver is at fault. It is listed as broken only once those have a result, too.
//
// Owned by PortLoop. Pure: time is an argument.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "base/id.h"
#include "base/time.h"

namespace gfs::master {

struct ServerPath {
  ServerId from, to;
  auto operator<=>(const ServerPath&) const = default;
  bool touches(ServerId server) const { return from == server || to == server; }
};

enum class ServerPort : std::uint8_t { control, data };

// With the control port blocked, nothing is known about the data port.
using BrokenPaths = std::map<ServerPath, ServerPort>;

class PathTable {
 public:
  enum class Outcome : std::uint8_t { open, busy, control_blocked, data_blocked, unknown };
  struct Probe {
    ServerPath path;
    bool broken = false;
  };
  static constexpr Duration kIdleInterval = 30s;
  static constexpr unsigned kProbesInARow = 3;  // for a path to count as broken, or as open again

  // A path must fail for `broken_after`, which is longer than it takes to notice that a server has died.
  explicit PathTable(Duration broken_after) : broken_after_(broken_after) {}

  // `ring` has the servers that can be probed now, in ascending order. The broken paths of another server are kept as
  // long as it `may_return`.
  void update(const std::vector<ServerId>& ring, const std::function<bool(ServerId)>& may_return, Instant now);
  // Writes that use this path are delayed or fail, so it is probed soon.
  void suspect(ServerPath path, Instant now);
  // The caller runs these probes, and passes each result to note().
  std::vector<Probe> take_due(std::size_t most, Instant now);
  void note(ServerPath path, Outcome outcome, Instant now);
  BrokenPaths broken() const;

 private:
  enum class State : std::uint8_t { untested, open, failing, broken, listed };
  struct Watch {
    State state = State::untested;
    ServerPort port = ServerPort::data;  // of the latest failure
    unsigned streak = 0;                 // of failures while it is failing, and of successes once it is broken
    bool in_flight = false;
    bool paused = false;  // one of its ends is not in the ring
    Instant next{}, probed{}, failing_since{}, suspect_until{};

    bool is_broken() const { return state >= State::broken; }
  };

  std::set<ServerPath> wanted_paths(const std::vector<ServerId>& ring) const;
  void note_failure(ServerPath path, Watch& watch, Instant now);
  void list_broken_paths(Instant now);

  const Duration broken_after_;
  std::map<ServerPath, Watch> watches_;
};

}  // namespace gfs::master
