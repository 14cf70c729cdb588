// PortProbeService: tests the path to another chunkserver for the master, and is the other end of such tests.
//
// Pushes have no reply, so a blocked data port is silent. The probe pushes a marker over the connection that fragments
// use, and asks the receiver on its control port whether the marker has arrived.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <cstdint>
#include <deque>

#include "bus/endpoint.h"
#include "bus/messages/cluster/port_probe.h"

namespace gfs::chunkserver {

class PortProbeService {
 public:
  explicit PortProbeService(bus::Endpoint& endpoint) : endpoint_(endpoint) {}

  void serve();

 private:
  Task<bus::ProbePorts::Reply> probe(bus::ProbePorts ask, bus::Caller caller);
  void take_marker(bus::PushMarker marker);
  Task<bus::AwaitMarker::Reply> await_marker(bus::AwaitMarker ask, bus::Caller caller);

  bus::Endpoint& endpoint_;
  std::deque<std::uint64_t> markers_;  // the latest ones that have arrived
};

}  // namespace gfs::chunkserver
