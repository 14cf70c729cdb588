// How measured syncs and round trips lengthen the timeouts of an election.
#include "master/log/consensus/raft/timing.h"

#include <gtest/gtest.h>

namespace gfs::master::raft {
namespace {

class RaftTiming : public testing::Test {
 protected:
  Timing timing{Settings{}, 10s};
  Instant now{1h};
};

TEST_F(RaftTiming, FastHardwareDelaysNoFailover) {
  timing.note_sync(1ms, now);
  timing.note_round_trip(1ms, now);
  timing.note_gap(35ms, now);
  EXPECT_EQ(timing.slack(0, now).silence, 0ms);
  EXPECT_EQ(timing.slack(0, now).election, 3ms);
}

TEST_F(RaftTiming, AnElectionGetsTimeForARoundTripAndTwoSyncs) {
  timing.note_sync(500ms, now);
  timing.note_round_trip(300ms, now);
  timing.note_sync(1ms, now + 1s);
  EXPECT_EQ(timing.slack(0, now + 1s).election, 1300ms);
  EXPECT_EQ(timing.slack(0, now + 30s).election, 650ms);
}

TEST_F(RaftTiming, LateHeartbeatsMakeAFollowerPatient) {
  timing.note_gap(200ms, now);
  EXPECT_EQ(timing.slack(0, now).silence, 400ms - Settings().election_min);
}

TEST_F(RaftTiming, FailedElectionsBackOffUpToTheLimit) {
  EXPECT_GE(timing.slack(3, now).election, 2 * timing.slack(2, now).election);
  timing.note_gap(1h, now);
  const Slack most = timing.slack(1000, now);
  EXPECT_LE(Settings().election_max + most.silence + 2 * most.election, 10s);
  EXPECT_LE(Settings().election_max + most.quorum, 10s);
}

}  // namespace
}  // namespace gfs::master::raft
