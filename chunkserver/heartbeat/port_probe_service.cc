#include "chunkserver/heartbeat/port_probe_service.h"

#include <algorithm>

#include "bus/dial_errors.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kMarkerWait = 2500ms;  // longer than an attempt to connect
constexpr Duration kMarkerReplyTime = 4s;
constexpr Duration kMarkerPoll = 50ms;
constexpr std::size_t kMarkersKept = 64;
constexpr std::size_t kLargeMarker = 16 << 10;  // more than a jumbo frame

Code probe_failure_of(const Error& error) {
  // A peer that has replied, or has refused a key or the protocol, can be reached.
  const bool blocked = error.code == Code::unreachable && !error.reported && error.cause != Cause::other_protocol &&
                       !bus::is_key_failure(error);
  return blocked ? Code::unreachable : Code::unavailable;
}

}  // namespace

void PortProbeService::serve() {
  endpoint_.serve<&PortProbeService::probe>(*this);
  endpoint_.serve<&PortProbeService::await_marker>(*this);
  endpoint_.serve_data<&PortProbeService::take_marker>(*this);
}

Task<bus::ProbePorts::Reply> PortProbeService::probe(bus::ProbePorts ask, bus::Caller) {
  const bus::Member& peer = ask.peer;
  const bus::Bus::Traffic before = endpoint_.bus().traffic(peer.data);
  const std::uint64_t number = endpoint_.random().next();
  bus::PushMarker marker{number, Bytes::of(std::string(ask.large ? kLargeMarker : 0, '\0'))};
  // The queue is full if the connection is busy, but also if it is blocked. Its traffic tells which.
  const Result<> pushed = endpoint_.push(peer.data, std::move(marker), peer.server);
  if (!pushed && pushed.error().code != Code::overloaded)
    co_await fail(Code::unavailable, "{}", pushed.error().message);
  const bus::AwaitMarker question{number, static_cast<std::uint32_t>(to_ms(kMarkerWait))};
  const bus::CallOptions options{.deadline = kMarkerReplyTime, .receiver = peer.server};
  const Result<bus::AwaitMarker::Reply> reply =
      co_await endpoint_.call(bus::Peer::at(peer.control), question, options).outcome();
  if (!reply) co_await fail(probe_failure_of(reply.error()), "{}", reply.error().message);
  const bus::Bus::Traffic after = endpoint_.bus().traffic(peer.data);
  const bool moved = after.left >= (after.link == before.link ? before.left : 0) + bus::Bus::Traffic::kProgress;
  co_return bus::ProbePorts::Reply{reply->arrived, !reply->arrived && moved};
}

void PortProbeService::take_marker(bus::PushMarker marker) {
  if (markers_.size() == kMarkersKept) markers_.pop_front();
  markers_.push_back(marker.number);
}

Task<bus::AwaitMarker::Reply> PortProbeService::await_marker(bus::AwaitMarker ask, bus::Caller) {
  Executor& executor = endpoint_.executor();
  const Instant until = executor.now() + std::min<Duration>(std::chrono::milliseconds(ask.wait_ms), kMarkerWait);
  while (std::ranges::count(markers_, ask.number) == 0) {
    if (executor.now() >= until) co_return bus::AwaitMarker::Reply{false};
    co_await executor.sleep(kMarkerPoll);
  }
  co_return bus::AwaitMarker::Reply{true};
}

}  // namespace gfs::chunkserver
