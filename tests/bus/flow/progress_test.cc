// Calls and pushes that are slow but advance, against those whose peer has hung.
#include <gtest/gtest.h>

#include "bus/endpoint.h"
#include "bus/flow/push_tracker.h"
#include "bus/messages/client/chunkserver.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::bus {
namespace {

class ProgressTest : public testing::Test {
 public:
  Task<SyncChunk::Reply> sync(SyncChunk, Caller) {
    co_await server_loop_.sleep(takes_);
    co_return SyncChunk::Reply{};
  }
  void take(PushFragment) { ++arrived_; }  // NOLINT(performance-unnecessary-value-param): the endpoint's signature

 protected:
  ProgressTest() {
    EXPECT_TRUE(server_bus_.listen({control_, data_, {}}));
    server_.serve<&ProgressTest::sync>(*this);
    server_.serve_data<&ProgressTest::take>(*this);
    server_.set_progress_check([this](ChunkHandle chunk) { return chunk != stalled_; });
  }

  Code call(Duration longest = {}) {
    const auto reply =
        world_.run(client_.call(Peer::at(control_), SyncChunk{{7}, {1}}, {.deadline = 1s, .longest = longest}));
    return reply ? Code::ok : reply.error().code;
  }
  void push() {
    ASSERT_TRUE(client_.push(data_, PushFragment{.id = id_, .payload = Bytes::of(std::string(1 << 20, 'x'))}));
    tracker_.note_pushed(data_, {id_, {7}}, {});
  }
  Duration elapsed() const { return world_.now() - Instant{}; }

  const Address control_ = "tcp://server:1", data_ = "tcp://server:2";
  SimExecutor world_;
  SimNetwork network_{world_, 1};
  Random random_{1};
  const RequestId id_{ClientId::random(random_), 1};
  NodeExecutor server_loop_{world_}, client_loop_{world_};
  SimBus server_bus_{network_, server_loop_, "server"}, client_bus_{network_, client_loop_, "client"};
  Endpoint server_{server_loop_, random_, server_bus_, {.role = kChunkserver}};
  Endpoint client_{client_loop_, random_, client_bus_, {}};
  PushTracker tracker_{client_loop_, client_bus_};
  Duration takes_ = 1min;
  ChunkHandle stalled_;
  int arrived_ = 0;
};

TEST_F(ProgressTest, ACallOutlastsItsDeadlineWhileItsWorkAdvances) {
  stalled_ = {8};
  EXPECT_EQ(call(), Code::ok);
}

TEST_F(ProgressTest, AQuickCallCostsNoNotice) {
  takes_ = 200ms;
  EXPECT_EQ(call(), Code::ok);
  EXPECT_EQ(server_bus_.counters().sent, 1U);
}

TEST_F(ProgressTest, BothEndsStopOneDeadlineAfterTheWorkHasStalled) {
  world_.after(10s, [this] { stalled_ = {7}; });
  EXPECT_EQ(call(), Code::deadline);
  EXPECT_GT(elapsed(), 10s);
  EXPECT_LE(elapsed(), 11010ms);
  world_.run_for(200ms);
  EXPECT_EQ(server_.running(), 0U);
}

TEST_F(ProgressTest, AHungPeerIsNoticedAlthoughItsKernelTakesRequests) {
  world_.after(10s, [this] {
    network_.pause("server");
    server_loop_.pause();
  });
  for (Duration at = 10s; at < 15s; at += 100ms) {
    world_.after(at, [this] {
      (void)client_.cast(Peer::at(control_), WriteChunk{.payload = Bytes::of(std::string(8192, 'x'))});
    });
  }
  EXPECT_EQ(call(), Code::deadline);
  EXPECT_LE(elapsed(), 11010ms);
}

TEST_F(ProgressTest, NoticesCannotExtendACallBeyondItsLimit) {
  EXPECT_EQ(call(5s), Code::deadline);
  EXPECT_EQ(elapsed(), 5s);
  world_.run_for(1200ms);
  EXPECT_EQ(server_.running(), 0U);
}

TEST_F(ProgressTest, ASlowPushIsMovingUntilItHasArrived) {
  network_.set_rate("server", 100'000);
  push();
  for (world_.run_for(500ms); arrived_ == 0; world_.run_for(100ms))
    ASSERT_EQ(tracker_.state(id_), PushTracker::State::moving);
  EXPECT_GT(elapsed(), 10s);
  world_.run_for(3s);
  EXPECT_EQ(tracker_.state(id_), PushTracker::State::gone);
}

TEST_F(ProgressTest, APushIntoADeadLinkIsNotMoving) {
  network_.block("client", "server");
  push();
  world_.run_for(500ms);
  EXPECT_EQ(tracker_.state(id_), PushTracker::State::gone);
}

}  // namespace
}  // namespace gfs::bus
