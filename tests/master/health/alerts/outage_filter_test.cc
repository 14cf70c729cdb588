// In a chat, one dead machine is one message and one resolution, and no other problem is hidden behind it.
#include "master/health/alerts/outage_filter.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

class ChatOutage : public testing::Test {
 protected:
  ChatOutage() {
    for (const char* name : {"pi1", "pi2", "pi3"}) {
      facts.servers.push_back({.machine = name});
      facts.masters.push_back({.machine = name});
    }
  }

  // Advances by one second.
  std::set<AlertSubject> next_codes() {
    now += 1s;
    std::set<AlertSubject> codes = other_codes;
    for (HealthFacts::Master& one : facts.masters) {
      one.silence.time = one.answers ? Duration() : one.silence.time + 1s;
      if (!one.answers) codes.insert({{"GFS_MASTERS_AWAY", one.machine}, {"GFS_MASTERS_NO_SPARE", ""}});
    }
    for (const HealthFacts::Chunkserver& one : facts.servers) {
      if (one.state != "up") codes.insert({{"GFS_FEW_SERVERS", ""}, {"GFS_CHUNKS_UNDER_REPLICATED", ""}});
      if (one.state == "lost") codes.insert({"GFS_SERVERS_LOST", one.machine});
    }
    return codes;
  }

  std::string sent_within(Duration time) {
    std::string sent;
    for (const Instant end = now + time; now < end;) {
      AlertPlanner::Health health{next_codes(), [this](const AlertSubject& one) { return one.code == muted_code; }};
      health.held_back = filter.held_back(facts, health, planner, now);
      for (const Alert& one : planner.plan(health, now))
        sent += (one.repeated ? "=" : one.firing ? "+" : "-") + one.code;
    }
    return sent;
  }

  std::string cut_power() {
    facts.masters[0].answers = false;
    facts.servers[0].state = "suspect";
    const std::string early = sent_within(7s);
    facts.servers[0].state = "lost";
    return early + sent_within(1min);
  }

  HealthFacts facts;
  std::set<AlertSubject> other_codes;
  std::string muted_code;
  AlertPlanner planner{{10s, 1h}};
  OutageFilter filter;
  Instant now;
};

TEST_F(ChatOutage, ADeadMachineIsOneMessage) {
  EXPECT_EQ(cut_power(), "+GFS_SERVERS_LOST");
  EXPECT_EQ(sent_within(1h), "=GFS_SERVERS_LOST");
  facts.servers[0].state = "up";
  EXPECT_EQ(sent_within(30s), "-GFS_SERVERS_LOST");
  facts.masters[0].answers = true;
  EXPECT_EQ(sent_within(20min), "");
}

TEST_F(ChatOutage, AMachineThatReturnsRightAfterTheMessageGetsNoSecondOne) {
  facts.masters[0].answers = false;
  facts.servers[0].state = "lost";
  ASSERT_EQ(sent_within(11s), "+GFS_SERVERS_LOST");
  facts.servers[0].state = "up";
  EXPECT_EQ(sent_within(30s), "-GFS_SERVERS_LOST");
}

TEST_F(ChatOutage, CodesThatOutlastTheOutageAreSent) {
  cut_power();
  facts.servers[0].state = "up";
  other_codes.insert({"GFS_CHUNKS_UNDER_REPLICATED", ""});
  EXPECT_EQ(sent_within(2min), "-GFS_SERVERS_LOST+GFS_MASTERS_AWAY");
  EXPECT_EQ(sent_within(10min), "+GFS_CHUNKS_UNDER_REPLICATED");
}

TEST_F(ChatOutage, FurtherFailuresAreSent) {
  facts.servers[0].state = "lost";
  EXPECT_EQ(sent_within(1min), "+GFS_SERVERS_LOST");
  facts.masters[0].answers = false;
  EXPECT_EQ(sent_within(15s), "+GFS_MASTERS_AWAY");
  other_codes.insert({"GFS_CHUNKS_LOST", ""});
  EXPECT_EQ(sent_within(15s), "+GFS_CHUNKS_LOST");
  facts.servers[1].state = "left";
  EXPECT_EQ(sent_within(2min), "+GFS_FEW_SERVERS");
  facts.servers[2].state = "lost";
  EXPECT_EQ(sent_within(15s), "+GFS_SERVERS_LOST");
}

TEST_F(ChatOutage, AShutdownIsOneMessage) {
  facts.masters[0].answers = false;
  facts.servers[0].state = "left";
  EXPECT_EQ(sent_within(20min), "+GFS_MASTERS_AWAY");
}

TEST_F(ChatOutage, AMutedCodeDoesNotHideTheOthers) {
  muted_code = "GFS_SERVERS_LOST";
  EXPECT_EQ(cut_power(), "+GFS_MASTERS_AWAY");
}

}  // namespace
}  // namespace gfs::master
