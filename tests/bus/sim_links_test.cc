// Simulated links of finite speed, as a node sees them: when messages arrive, and what Bus::traffic() reports.
#include "tests/sim/environment/sim_links.h"

#include <gtest/gtest.h>

#include "tests/sim/environment/sim_bus.h"

namespace gfs::bus {
namespace {

struct TimedNode final : Bus::Receiver {
  TimedNode(SimExecutor& world, SimNetwork& network, const std::string& host)
      : clock(world),
        bus(network, world, host, {.data_queue_max = 4096}),
        at{"sim://" + host, "sim://data-" + host, {}} {
    bus.attach(this);
    EXPECT_TRUE(bus.listen(at));
  }

  void on_message(const Peer& from, Frames frames) override {
    caller = from;
    on_data(std::move(frames));
  }
  void on_data(Frames) override { arrivals.push_back(to_ms(clock.now().time_since_epoch() + 100us)); }
  void on_event(const Address&, std::string, Frames) override {}
  void on_link_lost(const Peer&, const LinkLoss&) override {}
  void on_room(const Peer&) override { ++rooms; }

  Executor& clock;
  SimBus bus;
  ListenAt at;
  Peer caller;
  std::vector<std::int64_t> arrivals;  // in ms
  int rooms = 0;
};

struct SimLinksTest : testing::Test {
  using Times = std::vector<std::int64_t>;
  static constexpr std::uint64_t kMillion = 1'000'000;

  SimLinksTest() {
    network.set_faults({.delay_min = 1us, .delay_max = 1us, .slow = 0});
    set_links({kMillion, 0ms});
  }
  void set_links(SimLinks::Speed speed) {
    for (const char* host : {"a", "b", "c"}) network.set_link(host, speed);
  }
  Frames sized(std::size_t size) const { return {{}, {}, block.slice(0, size)}; }
  void push(TimedNode& from, const TimedNode& to, std::size_t size, int count = 1) {
    for (int i = 0; i < count; ++i) EXPECT_TRUE(from.bus.push(to.at.data, sized(size)));
  }
  void send(TimedNode& from, const TimedNode& to, std::size_t size) {
    EXPECT_TRUE(from.bus.send(Peer::at(to.at.control), sized(size)));
  }

  const Bytes block = Bytes::of(std::string(kMillion, 'x'));
  SimExecutor world;
  SimNetwork network{world, 1};
  TimedNode a{world, network, "a"}, b{world, network, "b"}, c{world, network, "c"};
};

TEST_F(SimLinksTest, BytesPassBothCardsAtOnceAndInOrder) {
  push(a, b, kMillion);
  push(a, b, 1000);
  push(b, a, kMillion);
  world.run_for(5s);
  EXPECT_EQ(b.arrivals, (Times{1000, 1001}));
  EXPECT_EQ(a.arrivals, Times{1000});
  EXPECT_EQ(network.bytes_sent("a"), 1'001'000u);
  EXPECT_EQ(network.bytes_received("a"), kMillion);
}

TEST_F(SimLinksTest, ConnectionsShareACardWhateverTheirMessageSize) {
  push(a, b, kMillion);
  push(a, c, 500, 1000);
  world.run_for(5s);
  EXPECT_EQ(c.arrivals.back(), 1000);
  EXPECT_EQ(b.arrivals, Times{1500});
}

TEST_F(SimLinksTest, AFlowThatIsLimitedElsewhereLeavesItsShare) {
  network.set_rate("b", 200'000);
  push(a, c, 800'000);
  push(b, c, 400'000);
  world.run_for(5s);
  EXPECT_EQ(c.arrivals, (Times{1000, 2000}));
}

TEST_F(SimLinksTest, ANewRateAppliesToAMessageInProgress) {
  push(a, b, kMillion);
  world.run_for(500ms);
  network.set_rate("b", 250'000);
  world.run_for(5s);
  EXPECT_EQ(b.arrivals, Times{2500});
}

TEST_F(SimLinksTest, TheBacklogDelaysOthersUpToTheQueueLength) {
  set_links({kMillion, 100ms});
  push(a, b, kMillion);
  push(a, c, 10);
  world.run_for(970ms);
  push(a, c, 10);
  world.run_for(1030ms);
  push(a, c, 10);
  world.run_for(1s);
  EXPECT_EQ(c.arrivals, (Times{100, 1000, 2000}));
}

TEST_F(SimLinksTest, TrafficWithinAMachineIsFree) {
  network.share_link("b", "a");
  push(a, b, kMillion);
  push(a, c, kMillion);
  push(b, c, kMillion);
  world.run_for(5s);
  EXPECT_EQ(b.arrivals, Times{0});
  EXPECT_EQ(network.bytes_on_wire(), 2 * kMillion);
  EXPECT_TRUE(a.bus.is_own_host(b.at.control));
  EXPECT_FALSE(a.bus.is_own_host(c.at.control));
}

TEST_F(SimLinksTest, TrafficIncludesPartsOfMessages) {
  send(a, b, kMillion);
  world.run_for(250ms);
  EXPECT_EQ(a.bus.traffic(b.at.control).left, 250'000u);
  EXPECT_EQ(a.bus.traffic(b.at.control).waiting, 750'000u);
  world.run_for(1s);
  EXPECT_TRUE(b.bus.send(b.caller, sized(kMillion)));
  world.run_for(500ms);
  EXPECT_EQ(a.bus.traffic(b.at.control).come, 500'000u);
  EXPECT_EQ(a.bus.traffic(b.at.control).quiet, 0s);
  EXPECT_TRUE(b.bus.crowded(b.caller));
  world.run_for(1min);
  EXPECT_EQ(b.rooms, 1);
  EXPECT_FALSE(b.bus.crowded(b.caller));
  EXPECT_LE(a.bus.traffic(b.at.control).quiet, 2s) << "pings count";
}

TEST_F(SimLinksTest, ABlockedFlowWaitsAndUsesNoBandwidth) {
  push(a, b, kMillion);
  world.run_for(500ms);
  network.block("a", "b");
  push(a, c, kMillion);
  world.run_for(2s);
  EXPECT_EQ(a.bus.traffic(b.at.data).left, 500'000u);
  network.unblock("a", "b");
  world.run_for(1s);
  EXPECT_EQ(c.arrivals, Times{1500});
  EXPECT_EQ(b.arrivals, Times{3000});
}

TEST_F(SimLinksTest, ClosingAConnectionDiscardsItsQueue) {
  send(a, b, 1000);
  send(a, b, kMillion);
  a.bus.hang_up(Peer::at(b.at.control));
  world.run_for(5s);
  EXPECT_EQ(b.arrivals, Times{1});
}

TEST_F(SimLinksTest, ADataQueueHoldsSixtyFourFullFrames) {
  push(a, b, kMillion, static_cast<int>(64 * BusLimits().frame_max / kMillion));
  EXPECT_EQ(a.bus.push(b.at.data, sized(kMillion)).error().code, Code::overloaded);
  world.run_for(1s);
  push(a, b, kMillion);
}

// The parameter is the rate of the links.
struct SimTrafficTest : SimLinksTest, testing::WithParamInterface<std::uint64_t> {
  SimTrafficTest() {
    set_links({GetParam()});
    EXPECT_EQ(a.bus.traffic(b.at.data).link, 0u);
    push(a, b, 100);
    EXPECT_EQ(a.bus.traffic(b.at.data).waiting, 100u);
    world.run_for(1s);
  }
  Bus::Traffic after_ten_megabytes() {
    push(a, b, kMillion, 10);
    world.run_for(3s);
    return a.bus.traffic(b.at.data);
  }
};
INSTANTIATE_TEST_SUITE_P(Rates, SimTrafficTest, testing::Values(0, 100'000'000));

TEST_P(SimTrafficTest, NothingMovesInABlockedDirection) {
  network.block("a", "b");
  EXPECT_EQ(after_ten_megabytes().waiting, 10 * kMillion);
}

TEST_P(SimTrafficTest, LostMessagesAreNoProgress) {
  network.set_faults({.loss = 1});
  EXPECT_EQ(after_ten_megabytes().left, 100u);
}

TEST_P(SimTrafficTest, NothingMovesWithoutPower) {
  network.power_off("b");
  const Bus::Traffic traffic = after_ten_megabytes();
  EXPECT_EQ(traffic.left, 100u);
  EXPECT_GE(traffic.quiet, 3s);
}

TEST_P(SimTrafficTest, APausedHostTakesOneSocketBuffer) {
  network.pause("b");
  EXPECT_EQ(after_ten_megabytes().left, 100 + SimStream::kSocketBytes);
  network.resume("b");
  world.run_for(1s);
  EXPECT_EQ(a.bus.traffic(b.at.data).waiting, 0u);
  EXPECT_EQ(b.arrivals.size(), 11u);
}

TEST_P(SimTrafficTest, ASilentConnectionEndsAndTheNextMovesNothing) {
  network.pause("b");
  world.run_for(7s);
  EXPECT_EQ(a.bus.traffic(b.at.data).link, 0u);
  EXPECT_EQ(after_ten_megabytes().left, 0u);
}

TEST_P(SimTrafficTest, ASlowCpuFillsTheSocketBuffer) {
  network.set_cpu("b", {.rate = kMillion / 2});
  EXPECT_EQ(after_ten_megabytes().left, 100 + kMillion + SimStream::kSocketBytes);
  EXPECT_EQ(b.arrivals.size(), 2u);
}

TEST_P(SimTrafficTest, ASlowCpuDelaysTheSender) {
  network.set_cpu("a", {.rate = kMillion / 2});
  EXPECT_EQ(after_ten_megabytes().left, 100 + kMillion);
}

}  // namespace
}  // namespace gfs::bus
