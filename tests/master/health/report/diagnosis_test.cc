// The sentence that explains the health of three machines, each with a master and a chunkserver.
#include "master/health/report/diagnosis.h"

#include <gtest/gtest.h>

#include "bus/monitoring/health_codes.h"

namespace gfs::master {
namespace {

class DiagnosisTest : public testing::Test {
 protected:
  DiagnosisTest() {
    for (const std::string name : {"pi1", "pi2", "pi3"}) {
      facts.servers.push_back({name, "tcp://" + name + ":7510"});
      facts.masters.push_back({.machine = name, .address = "tcp://" + name + ":7500", .leads = name == "pi2"});
    }
    facts.status.up = 3;
    facts.status.chunks_total = 80;
    facts.needed_for_writing = 2;
    facts.fewest_replicas = 3;
  }
  void raise(std::initializer_list<std::string> codes) { facts.status.codes.insert(facts.status.codes.end(), codes); }
  void stop_server(std::size_t number, const std::string& state = "lost") {
    facts.servers[number].state = state;
    facts.servers[number].silence = {25s};
    --facts.status.up;
    raise({"GFS_CHUNKS_UNDER_REPLICATED", "GFS_SERVERS_LOST", "GFS_FEW_SERVERS"});
  }
  void stop_master(std::size_t number) {
    facts.masters[number].answers = false;
    facts.masters[number].silence = {5min, false};
    raise({"GFS_MASTERS_AWAY", "GFS_MASTERS_NO_SPARE"});
  }
  std::string summary() const { return diagnose(facts).summary; }

  HealthFacts facts;
};

TEST_F(DiagnosisTest, AWaitNamesTheCommandThatEndsIt) {
  stop_server(0);
  facts.only_in_doubt = facts.status.chunks_lost = 2;
  EXPECT_TRUE(summary().contains("synced data is readable, but writes to 2 chunks wait"));
  EXPECT_TRUE(diagnose(facts).advice.contains("`gfs-cli server forget pi1`"));
  facts.withheld = 78;
  EXPECT_TRUE(summary().contains("78 of 80 chunks cannot be read"));
}

TEST_F(DiagnosisTest, ADeadMachineIsOneCause) {
  EXPECT_EQ(summary(), "all machines are up; all data is readable");
  stop_server(0);
  stop_master(0);
  const Diagnosis found = diagnose(facts);
  EXPECT_EQ(found.summary,
            "pi1 has been unreachable for 25 s; all data is readable; one more failure stops the cluster");
  EXPECT_TRUE(found.advice.starts_with("Check its power"));
  ASSERT_EQ(found.findings.size(), 2u);
  EXPECT_EQ(found.findings[0].text,
            "the master on pi1 (tcp://pi1:7500) has not answered for at least 5 min; the other 2 continue");
  EXPECT_EQ(found.findings[1].text, "the chunkserver on pi1 (tcp://pi1:7510) has not answered for 25 s");
}

TEST_F(DiagnosisTest, ADaemonIsNamedIfItsMachineRuns) {
  stop_server(2, "left");
  EXPECT_EQ(summary(),
            "the chunkserver on pi3 was stopped 25 s ago; all data is readable; one more failure stops writes");
  facts.servers[2].state = "lost";
  EXPECT_TRUE(diagnose(facts).advice.contains("systemctl status gfs-chunkserver"));
}

TEST_F(DiagnosisTest, ARefusedServerThatStopsIsNotInPlannedMaintenance) {
  stop_server(2, "maint");
  facts.servers[2].maint = facts.servers[2].awaits_upgrade = true;
  EXPECT_TRUE(summary().starts_with("the chunkserver on pi3 ran another version of gfs, and has stopped"));
}

TEST_F(DiagnosisTest, AMachineThatStillAnswersPointsToAFirewall) {
  facts.status.address = "tcp://pi2:7500";
  stop_master(0);
  EXPECT_TRUE(diagnose(facts).advice.contains("no firewall blocks tcp://pi1:7500"));
  stop_server(0);
  facts.servers[0].runs = true;
  EXPECT_TRUE(diagnose(facts).advice.contains("no firewall blocks its connections to tcp://pi2:7500"));
}

TEST_F(DiagnosisTest, LostDataIsNeverCalledReadable) {
  stop_server(0, "suspect");
  facts.status.suspect = 1;
  facts.fewest_replicas = 1;
  EXPECT_FALSE(summary().contains("readable"));
  facts.servers[0].state = "lost";
  facts.status.suspect = 0;
  stop_server(2);
  facts.status.chunks_lost = 4;
  raise({"GFS_CHUNKS_LOST"});
  EXPECT_TRUE(summary().ends_with(
      "on pi3 has been unreachable for 25 s; 4 of 80 chunks cannot be read; files cannot be written"));
}

TEST_F(DiagnosisTest, AStalledDiskTakesNoWrites) {
  stop_server(2);
  facts.servers[1].stalled = true;
  EXPECT_TRUE(summary().ends_with("files cannot be written")) << summary();
}

TEST_F(DiagnosisTest, AnOutageDoesNotHideAnotherCause) {
  stop_master(0);
  facts.servers[1].disks = {{.name = "/mnt/ssd", .state = bus::DiskState::failed}};
  raise({"GFS_REPAIR_PAUSED", "GFS_DISKS_BAD"});
  EXPECT_TRUE(summary().contains("at least 5 min; the chunkserver on pi2 has a failed disk, /mnt/ssd;"));
  raise({"GFS_CLUSTER_FULL"});
  EXPECT_TRUE(summary().starts_with("too few servers have space"));
}

TEST_F(DiagnosisTest, OnlyADiskWithErrorsIsToBeReplaced) {
  facts.servers[1].disks = {{.name = "/mnt/ssd", .state = bus::DiskState::failed}};
  raise({"GFS_DISKS_BAD"});
  EXPECT_TRUE(diagnose(facts).advice.starts_with("Check that the disk is mounted"));
  facts.servers[1].disks[0].errors = 1;
  EXPECT_TRUE(diagnose(facts).advice.starts_with("Replace the disk"));
}

TEST_F(DiagnosisTest, AServerThatSaysWhyItIsDownIsNotSentToThePowerCable) {
  stop_server(0);
  stop_server(2);
  facts.servers[0].why_down = "its disk belongs to another server\nOK";
  stop_master(2);
  const Diagnosis found = diagnose(facts);
  EXPECT_TRUE(found.advice.contains("Check the power and the network of pi3.")) << found.advice;
  EXPECT_FALSE(found.summary.contains('\n'));
  for (const Diagnosis::Finding& one : found.findings) EXPECT_FALSE(one.text.contains('\n'));
}

TEST_F(DiagnosisTest, EveryCodeHasWords) {
  for (const bus::HealthCode& one : bus::kHealthCodes) {
    facts.status.codes = {std::string(one.code)};
    EXPECT_FALSE(summary().contains("GFS_") || summary().contains("all machines") || summary().contains('\n'))
        << summary();
  }
}

}  // namespace
}  // namespace gfs::master
