// Tests whether one chunkserver reaches the control port and the data port of another (master/cluster/servers/probes/port_loop.h).
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Master -> chunkserver: push a marker to the data port of `peer`, and ask on its control port whether it has arrived.
//   unreachable: there is no connection to the control port
//   unavailable: the probe was inconclusive
struct ProbePorts {
  static constexpr std::string_view kind = "server.probe_ports";
  static constexpr Roles senders = kMaster;
  struct Reply {
    bool arrived = false;
    bool busy = false;  // the marker has not arrived, but other bytes on its connection have
    GFS_FIELDS(arrived, busy);
  };
  Member peer;
  bool large = false;  // the marker fills packets of any MTU
  GFS_FIELDS(peer, large);
};

// Chunkserver -> chunkserver, on the data port. The receiver remembers the number, and discards the payload.
struct PushMarker {
  static constexpr std::string_view kind = "server.push_marker";
  static constexpr Roles senders = kChunkserver;
  std::uint64_t number = 0;  // random
  Bytes payload;
  GFS_FIELDS(number);
};

// Chunkserver -> chunkserver: replies as soon as the marker has arrived, or after `wait_ms`.
struct AwaitMarker {
  static constexpr std::string_view kind = "server.await_marker";
  static constexpr Roles senders = kChunkserver;
  struct Reply {
    bool arrived = false;
    GFS_FIELDS(arrived);
  };
  std::uint64_t number = 0;
  std::uint32_t wait_ms = 0;
  GFS_FIELDS(number, wait_ms);
};

}  // namespace gfs::bus
