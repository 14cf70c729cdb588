// What the kernel knows of a TCP connection of ZeroMQ: how many bytes moved, parts of frames included.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"

namespace gfs::bus {

struct TcpTraffic {
  std::uint64_t left = 0;     // received by the other end's kernel
  std::uint64_t come = 0;     // from there
  std::uint64_t waiting = 0;  // taken by our kernel, not received there yet
  Duration quiet{};           // since something came
  Duration round_trip{};      // the shortest that was measured
};

// Of the descriptor that ZMQ_EVENT_CONNECTED names. ZeroMQ owns it, and may have closed it: then there is nothing, or
// what is said is of another connection. So it decides nothing but how long to wait and how much to send.
std::optional<TcpTraffic> tcp_traffic(int descriptor);

}  // namespace gfs::bus
