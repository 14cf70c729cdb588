// DiskHealth: the state of a disk follows from the results of its operations.
#include "chunkserver/disks/disk_health.h"

#include <gtest/gtest.h>

namespace gfs::chunkserver {
namespace {

using Action = DiskHealth::Action;
using bus::DiskState;

class DiskHealthTest : public ::testing::Test {
 protected:
  void fails(Action action, Code code) {
    const Error error{code, fmt::format("it failed for file {}", file++), {}};
    health.note(action, &error, 1ms, now);
  }
  void syncs(Duration took, int times) {
    for (int i = 0; i < times; ++i) health.note(Action::sync, nullptr, took, now);
  }
  static Result<> error(Code code) { return gfs::fail(code, "it failed"); }

  DiskHealth health{DiskHealth::Settings{}};
  Instant now = Instant{} + 24h;
  int file = 0;
};

TEST_F(DiskHealthTest, C11_TenErrorsWithinAnHourMakeDiskReadOnly) {
  for (int i = 0; i < 9; ++i) {
    fails(i % 2 == 0 ? Action::read : Action::write, Code::io_error);
    now += 1min;
  }
  EXPECT_EQ(health.state(now), DiskState::ok);
  now += 55min;
  fails(Action::read, Code::io_error);
  EXPECT_EQ(health.state(now), DiskState::ok) << "the first error is more than an hour old";
  for (int i = 0; i < 9; ++i) fails(Action::sync, Code::io_error);
  EXPECT_EQ(health.state(now), DiskState::read_only);
  EXPECT_EQ(health.errors(), 19u);
  EXPECT_NE(health.reason(now).find("10 errors"), std::string::npos) << health.reason(now);
  health.note_probe({});
  EXPECT_EQ(health.state(now), DiskState::read_only) << "one good probe does not repair sectors";
  now += 1h;
  EXPECT_EQ(health.state(now), DiskState::ok);
}

TEST_F(DiskHealthTest, RetriesOfOneBadFileCountOnce) {
  for (int i = 0; i < 20; ++i, file = 0) fails(Action::read, Code::io_error);
  EXPECT_EQ(health.state(now), DiskState::ok);
}

TEST_F(DiskHealthTest, C13_RefusedWriteMakesDiskReadOnlyUntilGoodProbe) {
  fails(Action::look, Code::read_only);
  EXPECT_EQ(health.state(now), DiskState::ok);
  fails(Action::write, Code::read_only);
  EXPECT_EQ(health.state(now), DiskState::read_only);
  EXPECT_FALSE(health.writable(now));
  health.note_probe(error(Code::read_only));
  EXPECT_EQ(health.state(now), DiskState::read_only);
  health.note_probe({});
  EXPECT_EQ(health.state(now), DiskState::ok);
  health.note_space(Disk::Space{100, 50, true});
  EXPECT_EQ(health.state(now), DiskState::read_only);
}

TEST_F(DiskHealthTest, C10_DiskIsFullFromNoSpaceUntilProbeFindsRoom) {
  fails(Action::write, Code::no_space);
  EXPECT_TRUE(health.full());
  EXPECT_EQ(health.state(now), DiskState::ok);
  health.note_probe(error(Code::no_space));
  EXPECT_TRUE(health.full());
  health.note_probe({});
  EXPECT_FALSE(health.full());
}

TEST_F(DiskHealthTest, C14_DiskIsAbsentAfterTwoFailedProbes) {
  const Result<Disk::Space> nothing = gfs::fail(Code::not_found, "no such directory");
  health.note_space(nothing);
  EXPECT_FALSE(health.absent());
  health.note_space(Disk::Space{100, 50});
  health.note_space(nothing);
  health.note_space(Result<Disk::Space>(gfs::fail(Code::overloaded, "too many operations")));
  EXPECT_FALSE(health.absent()) << "this says nothing about the disk";
  health.note_space(nothing);
  EXPECT_TRUE(health.absent());
  health.fail({});
  EXPECT_EQ(health.state(now), DiskState::failed);
  EXPECT_EQ(health.reason(now), "no such directory");
}

TEST_F(DiskHealthTest, C14_DiskThatNeitherReadsNorWritesIsDead) {
  const Result<> bad = error(Code::io_error), good;
  health.note_probe(bad, bad);
  EXPECT_FALSE(health.absent());
  syncs(1ms, 1);
  health.note_probe(bad, bad);
  EXPECT_FALSE(health.absent()) << "something was written since the last probe";
  health.note_probe(bad, good);
  health.note_probe(bad, bad);
  health.note_probe(error(Code::no_space), bad);
  EXPECT_FALSE(health.absent());
  for (int i = 0; i < 2; ++i) {
    EXPECT_FALSE(health.absent());
    health.note_probe(bad, bad);
  }
  EXPECT_TRUE(health.absent());
  health.fail({});
  EXPECT_NE(health.reason(now).find("neither read nor written"), std::string::npos) << health.reason(now);
}

TEST_F(DiskHealthTest, SlownessIsMeasuredAgainstThePast) {
  syncs(20ms, 100);
  syncs(150ms, 20);
  EXPECT_EQ(health.state(now), DiskState::ok) << "too short to matter";
  syncs(2s, 20);
  EXPECT_EQ(health.state(now), DiskState::slow);
  EXPECT_TRUE(health.writable(now));
  syncs(2s, 5000);
  EXPECT_EQ(health.state(now), DiskState::slow);
  syncs(20ms, 40);
  EXPECT_EQ(health.state(now), DiskState::ok);
}

TEST_F(DiskHealthTest, DiskThatWasAlwaysSlowIsOk) {
  syncs(1s, 1000);
  EXPECT_EQ(health.state(now), DiskState::ok);
}

}  // namespace
}  // namespace gfs::chunkserver
