// A master tells each change of a health code once: also across its restarts, a receiver that is away, and mutes.
#include "bus/messages/monitoring.h"
#include "master/alerts/alert_queue.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

class AlertsTest : public MasterTest {
 protected:
  AlertsTest() {
    settings.alert_repeat = 5min;
    settings.send_alert = [this](AlertMessage message) { return receive(std::move(message.alert)); };
    restart();
    add_servers(4);
  }
  void restart() {
    kill_master(true);
    EXPECT_TRUE(start_master());
  }
  Task<> receive(Alert alert) {
    if (away) co_await fail(Code::unavailable, "no uplink");
    told += (alert.repeated ? "=" : alert.firing ? "+" : "-") + alert.code;
  }
  std::string told_within(Duration time) {
    world.clock.run_for(time);
    return std::exchange(told, {});
  }

  bool away = false;
  std::string told;
};

TEST_F(AlertsTest, ACodeIsToldOnceRepeatedAndEnded) {
  EXPECT_EQ(told_within(30s), "");
  servers[0]->die();
  EXPECT_EQ(told_within(5min), "+GFS_SERVERS_LOST");
  EXPECT_EQ(told_within(40s), "=GFS_SERVERS_LOST");
  servers[0]->live();
  EXPECT_EQ(told_within(40s), "-GFS_SERVERS_LOST");
}

TEST_F(AlertsTest, AShortLossCallsNobody) {
  servers[0]->die();
  ASSERT_TRUE(wait([this] { return world.clock.now().time_since_epoch() > 15s; }));
  ASSERT_EQ(call(bus::ClusterStatus{}).value().lost, 1u);
  servers[0]->live();
  EXPECT_EQ(told_within(40s), "");
}

TEST_F(AlertsTest, ARestartNeitherRepeatsNorForgets) {
  servers[0]->die();
  EXPECT_EQ(told_within(40s), "+GFS_SERVERS_LOST");
  restart();
  EXPECT_EQ(told_within(1min), "");
  ASSERT_TRUE(call_until_ok(bus::Checkpoint{}));
  restart();
  servers[0]->live();
  EXPECT_EQ(told_within(1min), "-GFS_SERVERS_LOST");
}

TEST_F(AlertsTest, AReceiverThatWasAwayGetsAllInOrder) {
  away = true;
  servers[0]->die();
  world.clock.run_for(30s);
  servers[0]->live();
  world.clock.run_for(30s);
  EXPECT_EQ(call(bus::TestAlert{}).value().failure, "unavailable: no uplink");
  away = false;
  EXPECT_EQ(told_within(1min), "+GFS_SERVERS_LOST-GFS_SERVERS_LOST");
}

TEST_F(AlertsTest, AMuteOutlastsARestartAndEnds) {
  ASSERT_TRUE(call(bus::MuteAlert{"GFS_SERVERS_LOST", 90'000}));
  ASSERT_TRUE(call(bus::Checkpoint{}));
  restart();
  servers[0]->die();
  EXPECT_EQ(told_within(80s), "");
  EXPECT_EQ(call_until_ok(bus::ListMutes{}).value().mutes.size(), 1u);
  EXPECT_EQ(told_within(20s), "+GFS_SERVERS_LOST");
  EXPECT_TRUE(call(bus::ListMutes{}).value().mutes.empty());
}

TEST_F(AlertsTest, AMuteThatIsOverDoesNotComeBack) {
  ASSERT_TRUE(call(bus::MuteAlert{"GFS_SERVERS_LOST", 60'000}));
  world.clock.run_for(65s);
  restart();
  EXPECT_TRUE(call_until_ok(bus::ListMutes{}).value().mutes.empty());
}

TEST_F(AlertsTest, OnlyKnownCodesAreMutedAndNotForEver) {
  EXPECT_EQ(call(bus::MuteAlert{"GFS_SERVER_LOST", 1000}).error().code, Code::invalid_argument);
  EXPECT_EQ(call(bus::MuteAlert{"GFS_SERVERS_LOST", UINT64_MAX}).error().code, Code::invalid_argument);
}

}  // namespace
}  // namespace gfs::master
