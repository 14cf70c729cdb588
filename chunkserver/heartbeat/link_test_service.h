// LinkTestService: measures this server's network link when the master suspects it.
//
// The server fills its link in one direction and then in the other, with two peers at a time so that one slow peer does
// not matter. A busy link leaves little for the test, so the result is at least the rate of the recent traffic.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <deque>
#include <utility>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/link_test.h"

namespace gfs::chunkserver {

class LinkTestService {
 public:
  explicit LinkTestService(bus::Endpoint& endpoint) : endpoint_(endpoint) {}

  // Samples the traffic until it is cancelled.
  Task<> run();
  Task<bus::TestLink::Reply> test(bus::TestLink ask, bus::Caller caller);
  Task<bus::ExchangeBytes::Reply> exchange(bus::ExchangeBytes ask, bus::Caller caller);
  // 0 if there was no test recently.
  std::uint64_t recent_result() const { return endpoint_.executor().now() < result_until_ ? result_ : 0; }

 private:
  enum class Direction : std::uint8_t { in, out };
  struct Test;

  // In the busier direction. Rates are in bytes per second.
  std::uint64_t recent_rate() const;
  Task<std::uint64_t> measure(std::vector<bus::Member> peers, Direction direction);
  Task<> fill(Test* test, bus::Member peer);
  Task<bus::ExchangeBytes::Reply> exchange_with(const bus::Member& peer, Direction direction, std::uint32_t size);

  bus::Endpoint& endpoint_;
  std::deque<std::pair<Instant, bus::BusCounters>> traffic_;
  std::uint64_t result_ = 0;
  Instant result_until_{};
};

}  // namespace gfs::chunkserver
