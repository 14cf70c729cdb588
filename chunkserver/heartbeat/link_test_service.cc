#include "chunkserver/heartbeat/link_test_service.h"

#include <algorithm>

#include "base/runtime/scoped_timer.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kLinkTestTime = 1s;             // for each direction, unless ...
constexpr std::uint64_t kLinkTestBytes = 2 << 20;  // ... this much has moved sooner
constexpr std::uint32_t kFirstExchange = 8 << 10;
constexpr Duration kExchangeQueueing = 50ms;  // exchanges grow until they take this much longer than the quickest
constexpr int kExchangesPerPeer = 2;
constexpr Duration kLinkResultValid = 2min;
// The bus counts only whole messages, and one can take seconds. But the samples must not reach back to before the fault.
constexpr Duration kTrafficPeriod = 3s;
constexpr std::size_t kTrafficSamples = 3;

Bytes filler(std::uint32_t size) { return Bytes::of(std::string(size, '\0')); }

}  // namespace

struct LinkTestService::Test {
  Direction direction;
  std::uint64_t bytes = 0;
  Promise<void> ended = {};
};

Task<> LinkTestService::run() {
  while (true) {
    if (traffic_.size() == kTrafficSamples) traffic_.pop_front();
    traffic_.emplace_back(endpoint_.executor().now(), endpoint_.bus().counters());
    co_await endpoint_.executor().sleep(kTrafficPeriod);
  }
}

std::uint64_t LinkTestService::recent_rate() const {
  if (traffic_.empty()) return 0;
  const auto& [since, before] = traffic_.front();
  const bus::BusCounters after = endpoint_.bus().counters();
  return std::max(after.bytes_sent - before.bytes_sent, after.bytes_received - before.bytes_received) * 1'000'000 /
         to_us(std::max(endpoint_.executor().now() - since, kTrafficPeriod));
}

Task<bus::TestLink::Reply> LinkTestService::test(bus::TestLink ask, bus::Caller) {
  if (ask.peers.size() != 2) co_await fail(Code::invalid_argument, "a link test with {} peers", ask.peers.size());
  // This also keeps the handshakes out of the measurement.
  for (const bus::Member& peer : ask.peers) (void)co_await exchange_with(peer, Direction::in, 0);
  const std::uint64_t in = co_await measure(ask.peers, Direction::in);
  const std::uint64_t out = co_await measure(ask.peers, Direction::out);
  result_ = std::max({std::min(in, out), recent_rate(), std::uint64_t{1}});
  result_until_ = endpoint_.executor().now() + kLinkResultValid;
  co_return bus::TestLink::Reply{result_};
}

Task<bus::ExchangeBytes::Reply> LinkTestService::exchange(bus::ExchangeBytes ask, bus::Caller) {
  if (ask.size > bus::ExchangeBytes::kSizeMax) co_await fail(Code::too_large, "an exchange of {} bytes", ask.size);
  co_return bus::ExchangeBytes::Reply{static_cast<std::uint32_t>(ask.payload.size()), filler(ask.size)};
}

Task<std::uint64_t> LinkTestService::measure(std::vector<bus::Member> peers, Direction direction) {
  Executor& executor = endpoint_.executor();
  const Instant begun = executor.now();
  Test test{direction};
  Future<void> ended = test.ended.future();
  const ScopedTimer timer(executor, begun + kLinkTestTime, [&test] { test.ended.set({}); });
  TaskGroup group;
  for (const bus::Member& peer : peers) {
    for (int i = 0; i < kExchangesPerPeer; ++i)
      group.spawn(fill(&test, peer), [&test](Result<> filled) { test.ended.set(std::move(filled)); });
  }
  co_await std::move(ended);
  co_return test.bytes * 1'000'000 / std::max<std::uint64_t>(to_us(executor.now() - begun), 1);
}

Task<> LinkTestService::fill(Test* test, bus::Member peer) {
  Duration quickest = kLinkTestTime;
  for (std::uint32_t size = kFirstExchange; test->bytes < kLinkTestBytes;) {
    const Instant sent = endpoint_.executor().now();
    (void)co_await exchange_with(peer, test->direction, size);
    test->bytes += size;
    const Duration took = endpoint_.executor().now() - sent;
    quickest = std::min(quickest, took);
    if (took < quickest + kExchangeQueueing) size = std::min(2 * size, bus::ExchangeBytes::kSizeMax);
  }
}

Task<bus::ExchangeBytes::Reply> LinkTestService::exchange_with(const bus::Member& peer, Direction direction,
                                                               std::uint32_t size) {
  bus::ExchangeBytes ask =
      direction == Direction::in ? bus::ExchangeBytes{size, {}} : bus::ExchangeBytes{0, filler(size)};
  return endpoint_.call(bus::Peer::at(peer.control), std::move(ask), {.receiver = peer.server});
}

}  // namespace gfs::chunkserver
