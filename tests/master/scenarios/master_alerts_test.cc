// A master reports each change of a health code once, despite restarts, an unavailable receiver and mutes.
#include "bus/messages/monitoring.h"
#include "master/health/alerts/alert_queue.h"
#include "master/state/cursors.h"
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
    if (rejects && rejects(alert)) co_await fail(Code::refused, "status 400");
    last = alert;
    told += (alert.repeated ? "=" : alert.firing ? "+" : "-") + alert.code;
  }
  std::string told_within(Duration time) {
    world.clock.run_for(time);
    return std::exchange(told, {});
  }

  std::vector<std::string> machines() {
    std::vector<std::string> names;
    const Result<bus::Diagnose::Reply> diagnosis = call(bus::Diagnose{});
    for (const bus::Diagnose::Finding& one : diagnosis.value().findings) names.push_back(one.machine);
    return names;
  }

  bool away = false;
  std::function<bool(const Alert&)> rejects;
  Alert last;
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

TEST_F(AlertsTest, ACursorThatIsOverdueRaisesAnAlert) {
  const bus::SetCursor start{.name = "mirror:yard", .from = bus::ReadFrom::now, .due_ms = 60'000};
  bus::SetCursor report{.name = start.name, .from = bus::ReadFrom::cursor, .has_note = true, .note = "no link"};
  const bus::EventPosition at = call(start).value().at;
  EXPECT_EQ(told_within(50s), "");
  ASSERT_TRUE(call(bus::MakeDirectory{"/later"}));
  EXPECT_EQ(call(report).value().at, at) << "a report does not move the cursor";
  ASSERT_TRUE(call(bus::Checkpoint{}));
  restart();
  ASSERT_TRUE(call_until_ok(start)) << "a restart of the consumer does not reset the time";
  EXPECT_EQ(told_within(55s), "+GFS_MIRROR_BEHIND");
  EXPECT_TRUE(call(bus::Diagnose{}).value().summary.starts_with("the cursor mirror:yard has not caught up for 1"));
  EXPECT_EQ(call(bus::ListCursors{}).value().cursors.at(0).note, "no link");
  report.caught_up = true;
  ASSERT_TRUE(call(report));
  EXPECT_EQ(told_within(50s), "-GFS_MIRROR_BEHIND");
  report.note.resize(Cursors::kNoteMax + 1);
  EXPECT_EQ(call(report).error().code, Code::too_large);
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

TEST_F(AlertsTest, ASecondLossIsReportedAlsoByTheNextLeader) {
  add_servers(1);
  servers[0]->die();
  EXPECT_EQ(told_within(40s), "+GFS_SERVERS_LOST");
  const std::vector<std::string> first = last.machines;
  servers[1]->die();
  restart();
  EXPECT_EQ(told_within(1min), "+GFS_SERVERS_LOST");
  EXPECT_EQ(last.machines, machines());
  servers[0]->live();
  EXPECT_EQ(told_within(40s), "=GFS_SERVERS_LOST");
  EXPECT_EQ(last.recovered, first);
  servers[1]->live();
  EXPECT_EQ(told_within(40s), "-GFS_SERVERS_LOST");
}

TEST_F(AlertsTest, AMutedMachineDoesNotHideAnother) {
  EXPECT_EQ(call(bus::MuteAlert{"@nowhere", 1000}).error().code, Code::invalid_argument);
  servers[0]->die();
  ASSERT_TRUE(wait([this] { return world.clock.now().time_since_epoch() > 15s; }));
  const std::string muted = machines().at(0);
  ASSERT_TRUE(call(bus::MuteAlert{"@" + muted, 3'600'000}));
  EXPECT_EQ(told_within(1min), "");
  servers[1]->die();
  EXPECT_EQ(told_within(40s), "+GFS_FEW_SERVERS+GFS_SERVERS_LOST");
  ASSERT_EQ(last.machines.size(), 1u);
  EXPECT_NE(last.machines[0], muted);
}

TEST_F(AlertsTest, ARejectedAlertBlocksNoOther) {
  rejects = [](const Alert& alert) { return alert.code == "GFS_SERVERS_LOST" && alert.firing; };
  servers[0]->die();
  EXPECT_EQ(told_within(4min), "");
  servers[1]->die();
  EXPECT_EQ(told_within(25s), "+GFS_FEW_SERVERS");
  servers[0]->live();
  servers[1]->live();
  EXPECT_EQ(told_within(1min), "-GFS_FEW_SERVERS-GFS_SERVERS_LOST");
  rejects = {};
  EXPECT_EQ(told_within(10min), "") << "a firing alert must not arrive after its resolution";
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
