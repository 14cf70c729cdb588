// The kernel's statistics for one of ZeroMQ's TCP connections. They include partially transferred frames.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"

namespace gfs::bus {

struct TcpTraffic {
  std::uint64_t left = 0;     // bytes that the peer has acknowledged
  std::uint64_t come = 0;     // bytes received from the peer
  std::uint64_t waiting = 0;  // bytes in the kernel's send queue
  Duration quiet{};           // the time since data was last received
  Duration round_trip{};      // the shortest that was measured
};

// `descriptor` comes from ZMQ_EVENT_CONNECTED. ZeroMQ may have closed it since, so the result may be missing or belong
// to another connection. Use it only to decide how long to wait and how much to send.
std::optional<TcpTraffic> tcp_traffic(int descriptor);

}  // namespace gfs::bus
