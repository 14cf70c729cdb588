// Sessions of chunkservers: when a server counts as up, what reports change, and that repeated and late messages change
// nothing.
#include "master/cluster/servers/server_table.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

const Instant kStart{100s};

class ServerTableTest : public testing::Test {
 protected:
  ServerTableTest() : table({.suspect_after = 3s, .lost_after = 10s}) {
    ask.server.bytes[0] = 1, ask.session.bytes[0] = 1;
  }

  void open() { table.open_session(ask, "route", kStart); }
  bool beat(Instant at, bool leaving = false) {
    bus::Heartbeat heartbeat{.server = ask.server, .session = ask.session, .leaving = leaving};
    return table.heartbeat(heartbeat, "route", at);
  }
  Result<bool> report(std::vector<bus::ReportChunks::Held> chunks, std::uint64_t after = 0, bool last = true) {
    bus::ReportChunks page{ask.server, ask.session, std::move(chunks), {after}, last};
    return table.report(page);
  }
  ServerTable::Replica replica(std::uint64_t handle, bool unwritten = false) const {
    return table.replica(ask.server, {handle}, unwritten);
  }

  ServerTable table;
  bus::RegisterServer ask;
};

using Replica = ServerTable::Replica;

TEST_F(ServerTableTest, StatesFollowTheHeartbeats) {
  open();
  EXPECT_EQ(table.state(ask.server, kStart + 3s), "up");
  EXPECT_EQ(table.state(ask.server, kStart + 4s), "suspect");
  EXPECT_TRUE(table.overdue(ask.server, kStart + 4s));
  EXPECT_EQ(table.state(ask.server, kStart + 11s), "lost");
  EXPECT_TRUE(beat(kStart + 12s));
  EXPECT_EQ(table.state(ask.server, kStart + 12s), "up");
  EXPECT_TRUE(beat(kStart + 13s, true));
  EXPECT_EQ(table.state(ask.server, kStart + 13s), "left");
  EXPECT_TRUE(table.overdue(ask.server, kStart + 13s));
  EXPECT_FALSE(beat(kStart + 14s)) << "an ended session stays ended";
}

TEST_F(ServerTableTest, HeartbeatsOfAnUnreachableServerDoNotCount) {
  open();
  table.note_unreachable(ask.server, "connection refused");
  for (Duration at = 1s; at <= 9s; at += 1s) EXPECT_TRUE(beat(kStart + at)) << "its session goes on";
  EXPECT_EQ(table.state(ask.server, kStart + 9s), "suspect");
  EXPECT_TRUE(table.overdue(ask.server, kStart + 9s));
  EXPECT_TRUE(table.unreachable(ask.server, kStart + 9s));
  for (Duration at = 10s; at <= 12s; at += 1s) EXPECT_TRUE(beat(kStart + at));
  EXPECT_EQ(table.state(ask.server, kStart + 12s), "lost");
  EXPECT_TRUE(table.find(ask.server)->returns.empty());
  table.note_reachable(ask.server, kStart + 12s);
  EXPECT_EQ(table.state(ask.server, kStart + 12s), "up");
  EXPECT_EQ(table.find(ask.server)->returns.size(), 1u) << "once, as for any server that comes back";
}

TEST_F(ServerTableTest, RefusedServersAreForgottenWhenTheyStopAsking) {
  table.refused().note(ask.server, kStart);
  EXPECT_TRUE(table.refused().any(kStart + 30s));
  EXPECT_FALSE(table.refused().any(kStart + 31s));
  table.refused().note(ask.server, kStart + 40s);
  table.refused().forget(ask.server);
  EXPECT_FALSE(table.refused().any(kStart + 40s));
}

TEST_F(ServerTableTest, AServerKnownFromTheLogHasTimeToRegister) {
  table.add(ask.server, kStart);
  EXPECT_FALSE(table.up(ask.server, kStart));
  EXPECT_FALSE(table.overdue(ask.server, kStart + 3s));
  EXPECT_TRUE(table.overdue(ask.server, kStart + 4s));
  EXPECT_FALSE(beat(kStart + 1s)) << "a heartbeat is not a registration";
}

TEST_F(ServerTableTest, ANewLeaderKeepsSessionsAndAsksForReports) {
  open();
  ASSERT_TRUE(report({{.handle = {7}, .version = {1}, .length = 5}}).value());
  EXPECT_EQ(replica(8), Replica::missing);
  table.take_over([](ServerId) { return false; }, kStart + 5s);
  EXPECT_EQ(replica(8), Replica::unknown);
  // The leader before may have answered it until now: its lease is not over before that of a heartbeat of now.
  EXPECT_EQ(table.answered_last(ask.server), kStart + 5s);
  EXPECT_TRUE(beat(kStart + 6s));
  EXPECT_TRUE(report({}).value());
  EXPECT_EQ(replica(7), Replica::missing);
}

// The news of the new leader may be lost.
TEST_F(ServerTableTest, AServerThatDoesNotReportToANewLeaderRegistersAgain) {
  open();
  ASSERT_TRUE(report({}).value());
  EXPECT_TRUE(beat(kStart + 1min));
  table.take_over([](ServerId) { return false; }, kStart + 1min);
  EXPECT_TRUE(beat(kStart + 1min + 1s));
  EXPECT_FALSE(beat(kStart + 1min + 5s));
  open();
  ASSERT_TRUE(report({}).value());
  EXPECT_TRUE(beat(kStart + 1min + 6s));
}

TEST_F(ServerTableTest, ReportsComeInPages) {
  open();
  EXPECT_EQ(replica(5), Replica::unknown);
  EXPECT_TRUE(report({{{5}, {1}}, {{7}, {1}, 0, true}}, 0, false).value());
  EXPECT_EQ(replica(5), Replica::ok);
  EXPECT_EQ(replica(7), Replica::damaged);
  EXPECT_EQ(replica(9), Replica::unknown);
  EXPECT_FALSE(report({{{30}, {1}}}, 20, false).value()) << "a page between is missing";
  EXPECT_TRUE(report({{{5}, {1}}, {{7}, {1}, 0, true}}, 0, false).value()) << "a repeat";
  EXPECT_TRUE(report({{{8}, {1}}}, 7, true).value());
  EXPECT_EQ(replica(9), Replica::missing);
  EXPECT_EQ(replica(9, true), Replica::ok) << "an unwritten chunk need not exist there";
}

TEST_F(ServerTableTest, AnInconsistentReportIsMalformed) {
  open();
  EXPECT_EQ(report({{{7}, {1}}, {{5}, {1}}}).error().code, Code::malformed);
  EXPECT_EQ(report({{{5}, {1}}}, 5).error().code, Code::malformed);
}

TEST_F(ServerTableTest, X07_AnOldReportDoesNotOverwriteAnOrder) {
  open();
  table.note(ask.server, {6}, {2}, 10);
  EXPECT_TRUE(report({{{5}, {1}}, {{6}, {1}}}).value());
  EXPECT_EQ(replica(6), Replica::ok);
  EXPECT_EQ(table.find(ask.server)->holdings.find(ChunkHandle{6})->version, Version{2});
  table.note(ask.server, {9}, {1}, 0);
  EXPECT_EQ(replica(9), Replica::ok);
}

TEST_F(ServerTableTest, ARepeatedRegistrationKeepsTheReport) {
  open();
  EXPECT_TRUE(report({{{5}, {1}}}).value());
  open();
  EXPECT_EQ(replica(5), Replica::ok);
  ask.session.bytes[0] = 2;
  open();
  EXPECT_EQ(replica(5), Replica::unknown) << "a new process has to report again";
}

TEST_F(ServerTableTest, X07_MessagesOfOtherSessionsChangeNothing) {
  open();
  ask.session.bytes[0] = 9;
  EXPECT_FALSE(beat(kStart + 1s));
  EXPECT_FALSE(report({{{5}, {1}}}).value());
  table.damage({.server = ask.server, .session = ask.session, .handle = {5}});
  EXPECT_EQ(table.find(ask.server)->holdings.size(), 0u);
}

TEST_F(ServerTableTest, AServerFoundDeadIsOverdueUntilHeard) {
  open();
  table.note_dead(ask.server);
  EXPECT_TRUE(table.overdue(ask.server, kStart));
  EXPECT_FALSE(table.up(ask.server, kStart));
  EXPECT_EQ(table.state(ask.server, kStart), "suspect");
  EXPECT_TRUE(beat(kStart + 1s));
  EXPECT_FALSE(table.overdue(ask.server, kStart + 1s));
  table.note_dead(ask.server);
  open();
  EXPECT_TRUE(table.up(ask.server, kStart));
}

TEST_F(ServerTableTest, OnlyANewerVersionClearsAReplicaInDoubt) {
  open();
  EXPECT_TRUE(report({{.handle = {5}, .version = {2}, .suspect = true, .sealed = true}}).value());
  EXPECT_EQ(replica(5), Replica::in_doubt);
  EXPECT_TRUE(table.held(ask.server, {5})->sealed);
  table.note(ask.server, {5}, {2}, 10);
  EXPECT_EQ(replica(5), Replica::in_doubt) << "an active primary answers without a resync";
  table.note(ask.server, {5}, {3}, 10);
  EXPECT_EQ(replica(5), Replica::ok);
  table.note_in_doubt(ask.server, {5});
  EXPECT_EQ(replica(5), Replica::in_doubt);
  EXPECT_EQ(replica(5, true), Replica::ok) << "an unwritten chunk had nothing to lose";
}

TEST_F(ServerTableTest, X07_AReportOlderThanTheResyncDoesNotUndoIt) {
  open();
  table.note(ask.server, {5}, {3}, 10);
  EXPECT_TRUE(report({{.handle = {5}, .version = {2}, .damaged = true, .suspect = true}}).value());
  EXPECT_EQ(replica(5), Replica::ok);
  table.note(ask.server, {6}, {2}, 10);
  ask.session.bytes[0] = 2;
  open();
  table.note(ask.server, {6}, {2}, 10);
  EXPECT_TRUE(report({{.handle = {6}, .version = {2}, .suspect = true}}).value());
  EXPECT_EQ(replica(6), Replica::in_doubt) << "a report of the same version counts";
}

// A copy of an old registration may come late, from any process before. If the master took it, the session of the live
// server would end.
TEST_F(ServerTableTest, EveryEndedSessionStaysEnded) {
  for (std::uint8_t session = 1; session <= 4; ++session) {
    ask.session.bytes[0] = session;
    open();
  }
  for (std::uint8_t session = 1; session <= 4; ++session) {
    ask.session.bytes[0] = session;
    EXPECT_EQ(table.find(ask.server)->has_ended(ask.session), session < 4);
  }
}

TEST_F(ServerTableTest, OnlyTheServerItselfClearsItsDamage) {
  open();
  ASSERT_TRUE(report({{{7}, {1}}}));
  bus::ReportDamage damage{ask.server, ask.session, {7}, 3, "why", false};
  table.damage(damage);
  EXPECT_EQ(replica(7), Replica::damaged);
  damage.mended = true;
  damage.session.bytes[0] = 9;
  table.damage(damage);
  EXPECT_EQ(replica(7), Replica::damaged) << "from another session";
  damage.session = ask.session;
  table.damage(damage);
  EXPECT_EQ(replica(7), Replica::ok);
}

TEST_F(ServerTableTest, P09_AFlappingServerIsUnsteadyForLongerEachTime) {
  open();
  Instant now = kStart;
  auto flap = [&] {
    now += 11s;
    ++ask.session.bytes[0];
    table.open_session(ask, "route", now);
  };
  auto unsteady = [&](Duration later) { return table.find(ask.server)->unsteady(now + later); };
  flap();
  EXPECT_FALSE(unsteady(0s)) << "one return does not count";
  EXPECT_FALSE(table.find(ask.server)->flaps(now));
  flap();
  EXPECT_TRUE(table.find(ask.server)->flaps(now));
  EXPECT_FALSE(table.find(ask.server)->flaps(now + 1h));
  EXPECT_TRUE(unsteady(59s));
  EXPECT_FALSE(unsteady(60s));
  flap();
  EXPECT_TRUE(unsteady(119s));
  EXPECT_FALSE(unsteady(120s));
  for (int i = 0; i < 20; ++i) flap();
  EXPECT_TRUE(unsteady(29min));
  EXPECT_FALSE(unsteady(30min));
  EXPECT_FALSE(unsteady(61min)) << "long ago";
}

TEST_F(ServerTableTest, AStopOrAPauseIsNoFlapping) {
  open();
  Instant now = kStart;
  for (int i = 0; i < 5; ++i) {
    now += 9s;
    EXPECT_TRUE(beat(now)) << "suspect, but not lost";
    EXPECT_TRUE(beat(now + 1s, true));
    now += 100s;
    ++ask.session.bytes[0];
    table.open_session(ask, "route", now);
  }
  EXPECT_TRUE(table.find(ask.server)->returns.empty());
  EXPECT_FALSE(table.find(ask.server)->flaps(now));
}

TEST_F(ServerTableTest, AProcessThatEndsAgainAndAgainFlaps) {
  open();
  Instant now = kStart;
  for (int i = 0; i < 5; ++i) {
    EXPECT_FALSE(table.find(ask.server)->flaps(now)) << i;
    now += 2s;  // its supervisor starts it again before it is missed
    ++ask.session.bytes[0];
    table.open_session(ask, "route", now);
  }
  EXPECT_TRUE(table.find(ask.server)->flaps(now));
}

// So no other server may lead its chunks yet where the primary acknowledges alone.
TEST_F(ServerTableTest, I32_ASessionOutlivesWhatTheMasterThinksOfTheServer) {
  EXPECT_FALSE(table.answered_last(ask.server));
  open();
  table.note_unreachable(ask.server, "connection refused");
  EXPECT_TRUE(beat(kStart + 5s));
  EXPECT_EQ(table.answered_last(ask.server), kStart + 5s);
  table.remove(ask.server);
  EXPECT_EQ(table.find(ask.server), nullptr);
  EXPECT_EQ(table.answered_last(ask.server), kStart + 5s);
}

TEST(SpaceOfAServer, TheDelayEndsWhenDeletedReplicasMakeRoom) {
  ServerSpace space;
  const Instant now = Instant() + 2h;
  const auto takes_replicas_with = [&](std::uint64_t free, std::uint64_t used) {
    space.note({.capacity = 1000, .free = free, .chunk = 10}, false, now);
    space.note_used(used, now);
    return space.takes_replicas(now);
  };
  EXPECT_FALSE(takes_replicas_with(5, 900));
  EXPECT_FALSE(takes_replicas_with(50, 900)) << "another program has freed the space, and may take it again";
  EXPECT_FALSE(takes_replicas_with(15, 890));
  EXPECT_TRUE(takes_replicas_with(30, 875));
}

}  // namespace
}  // namespace gfs::master
