// PathTable with the faults that are derived from it: a blocked port is blamed on the right server at every moment, from
// the first failed probe until the last path has opened again.
#include "master/cluster/servers/probes/path_table.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/random.h"
#include "master/cluster/servers/probes/port_faults.h"

namespace gfs::master {
namespace {

class PathTableTest : public testing::Test {
 protected:
  using Outcome = PathTable::Outcome;

  void start(std::size_t servers) {
    Random random(1);
    while (ring_.size() < servers) ring_.push_back(ServerId::random(random));
    std::ranges::sort(ring_);
    run_for(10s);
  }
  void block(const std::function<bool(ServerPath)>& blocked, Outcome outcome = Outcome::data_blocked) {
    network_ = [blocked, outcome](ServerPath path) { return blocked(path) ? outcome : Outcome::open; };
  }
  void run_for(Duration time) {
    for (const Instant end = now_ + time; now_ < end; now_ += 500ms) {
      table_.update(ring_, [this](ServerId) { return absent_may_return_; }, now_);
      faults_ = find_port_faults(table_.broken(), faults_);
      for (const PortFault& fault : faults_) ever_blamed_.insert(fault.server);
      for (const PathTable::Probe& probe : table_.take_due(32, now_)) {
        ++probes_;
        table_.note(probe.path, network_(probe.path), now_);
      }
    }
  }
  std::set<ServerId> avoided() const { return servers_to_avoid(faults_, ring_.size()); }

  PathTable table_{6s};
  Instant now_ = Instant() + 1h;
  std::vector<ServerId> ring_;
  std::function<Outcome(ServerPath)> network_ = [](ServerPath) { return Outcome::open; };
  bool absent_may_return_ = true;
  std::vector<PortFault> faults_;
  std::set<ServerId> ever_blamed_;
  std::size_t probes_ = 0;
};

TEST_F(PathTableTest, AnIdleServerCostsTwoProbesAMinute) {
  start(20);
  probes_ = 0;
  run_for(10min);
  EXPECT_EQ(probes_, 20u * 20);
}

TEST_F(PathTableTest, AnInboundBlockIsBlamedOnTheReceiver) {
  start(20);
  block([&](ServerPath path) { return path.to == ring_[7]; });
  run_for(40s);
  ASSERT_EQ(faults_.size(), 1u);
  EXPECT_TRUE(faults_[0].inbound);
  EXPECT_EQ(avoided(), std::set{ring_[7]});
  EXPECT_EQ(ever_blamed_, std::set{ring_[7]});
}

TEST_F(PathTableTest, AnOutboundBlockIsNeverBlamedOnAReceiver) {
  start(3);
  block([&](ServerPath path) { return path.from == ring_[0]; });
  run_for(40s);
  ASSERT_EQ(faults_.size(), 1u);
  EXPECT_FALSE(faults_[0].inbound);
  block([&](ServerPath path) { return path == ServerPath{ring_[0], ring_[1]}; });
  run_for(10s);
  EXPECT_EQ(avoided(), std::set{ring_[0]});
  block([](ServerPath) { return false; });
  run_for(5s);
  EXPECT_TRUE(faults_.empty());
  EXPECT_EQ(ever_blamed_, std::set{ring_[0]});
}

TEST_F(PathTableTest, AShortFailureIsNoFault) {
  start(3);
  table_.suspect({ring_[0], ring_[2]}, now_);
  block([](ServerPath) { return true; }, Outcome::control_blocked);
  run_for(5s);
  block([](ServerPath) { return false; });
  run_for(1min);
  EXPECT_TRUE(ever_blamed_.empty());
}

TEST_F(PathTableTest, BusyAndInconclusiveProbesChangeNothing) {
  start(3);
  const auto to_first = [&](ServerPath path) { return path.to == ring_[0]; };
  for (const Outcome outcome : {Outcome::busy, Outcome::unknown}) {
    block(to_first, outcome);
    run_for(2min);
  }
  EXPECT_TRUE(ever_blamed_.empty());
  block(to_first);
  run_for(40s);
  for (const Outcome outcome : {Outcome::busy, Outcome::unknown}) {
    block(to_first, outcome);
    run_for(2min);
    EXPECT_EQ(avoided(), std::set{ring_[0]});
  }
}

TEST_F(PathTableTest, DelayedWritesRevealAPathOutsideTheRing) {
  start(10);
  const ServerPath broken{ring_[1], ring_[6]};
  block([&](ServerPath path) { return path == broken || path == ServerPath{broken.to, broken.from}; });
  table_.suspect(broken, now_);
  table_.suspect({broken.to, broken.from}, now_);
  run_for(10min);
  EXPECT_EQ(table_.broken().size(), 2u);
  EXPECT_EQ(avoided().size(), 1u) << "one end is enough";
}

TEST_F(PathTableTest, OneBrokenControlPathIsOnlyReported) {
  start(3);
  block([&](ServerPath path) { return path == ServerPath{ring_[0], ring_[1]}; }, Outcome::control_blocked);
  run_for(40s);
  EXPECT_EQ(faults_, (std::vector<PortFault>{{ring_[1], true, ServerPort::control, {ring_[0]}}}));
  EXPECT_TRUE(avoided().empty());
}

TEST_F(PathTableTest, IfAllAreBlockedAllAreNamedAndNoneIsAvoided) {
  start(10);
  block([](ServerPath) { return true; });
  run_for(1min);
  EXPECT_EQ(faults_.size(), 10u);
  EXPECT_TRUE(avoided().empty());
}

TEST_F(PathTableTest, AFaultOutlastsMissedHeartbeatsButNotALoss) {
  start(3);
  const ServerId blocked = ring_.back();
  block([&](ServerPath path) { return path.to == blocked; });
  run_for(40s);
  ring_.pop_back();
  run_for(5s);
  EXPECT_EQ(faults_.size(), 1u);
  absent_may_return_ = false;
  run_for(1s);
  EXPECT_TRUE(faults_.empty());
}

}  // namespace
}  // namespace gfs::master
