// The checkers of the load simulation accept a healthy cluster, and fail when a test breaks its hardware.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/sim/load/offered_load.h"
#include "tests/sim/load/speed_probe.h"

namespace gfs::sim {
namespace {

struct LoadCheckers : testing::Test {
  void SetUp() override {
    log::set_level(log::Level::off);
    ASSERT_TRUE(cluster.start());
  }
  std::vector<std::string> violations() const { return check_overload({}, cluster.reactions(), {}); }
  static auto mentions(const char* text) { return testing::Contains(testing::HasSubstr(text)); }

  LoadCluster cluster{{.machines = {3, Capacity{.link = {100 * kMegabit}}}}};
  SimExecutor& world = cluster.world();
  const Extent file{.path = "/a", .size = 1 << 20};
};

TEST_F(LoadCheckers, AnUploadSendsEachByteOncePerReplica) {
  const std::uint64_t before = cluster.network().bytes_on_wire();
  ASSERT_TRUE(world.run(upload_file(cluster.add_client(), file)));
  WireUse wire{.sent = cluster.network().bytes_on_wire() - before, .useful = 3 * file.size, .operations = 1};
  EXPECT_NEAR(wire.per_useful_byte(), 1, 0.05);
  EXPECT_THAT(check_overload({}, cluster.reactions(), wire), testing::IsEmpty());
  wire.sent += file.size;
  EXPECT_THAT(check_overload({}, {}, wire), mentions("useful bytes"));
}

TEST_F(LoadCheckers, AFailedJobIsAViolation) {
  const LoadPlan plan{.clients = {{.place = {LoadCluster::kOwnMachine, {}}, .job_bytes = 1 << 20}}};
  OfferedLoad load(cluster, plan);
  for (int machine = 0; machine < 3; ++machine) cluster.set_unplugged(machine, true);
  ASSERT_TRUE(world.run(load.offer()));
  EXPECT_THAT(check_overload(load.failures(), {}, {}), mentions("the uploads of client0 failed"));
}

TEST_F(LoadCheckers, ADroppedMemberIsAViolation) {
  const auto appender = world.run(cluster.add_client().open_appender("/log"));
  ASSERT_TRUE(world.run(appender.value()->append(file.contents())));
  cluster.disk((cluster.daemons().leader() + 1) % 3).hang();
  (void)world.run(appender.value()->append(file.contents()));
  EXPECT_THAT(violations(), mentions("was dropped from chunk"));
}

TEST_F(LoadCheckers, ASuspectedServerAndAShortChunkAreViolations) {
  cluster.set_unplugged((cluster.daemons().leader() + 1) % 3, true);
  world.run_for(20s);
  ASSERT_TRUE(world.run(upload_file(cluster.admin(), file)));
  EXPECT_THAT(violations(), mentions("became suspect"));
  EXPECT_THAT(violations(), mentions("only 2 members"));
}

TEST_F(LoadCheckers, ANewLeaderIsAViolation) {
  ASSERT_TRUE(world.run(cluster.admin().transfer_lead("")));
  world.run_for(1s);
  EXPECT_THAT(violations(), mentions("a new leader"));
}

TEST_F(LoadCheckers, WrongOrMissingBytesAreFound) {
  ASSERT_TRUE(world.run(upload_file(cluster.admin(), file)));
  EXPECT_TRUE(world.run(verify_extents(cluster.admin(), {file})));
  for (const Extent& other : {Extent{"/a", 0, file.size, 1}, Extent{"/a", 0, file.size + 1, 0}}) {
    EXPECT_EQ(world.run(verify_extents(cluster.admin(), {other})).error().code, Code::corrupt);
    EXPECT_EQ(world.run(download_file(cluster.admin(), other)).error().code, Code::corrupt);
  }
}

TEST_F(LoadCheckers, OnlyALastingSlowdownFailsRecovery) {
  SpeedProbe probe(world, {&cluster.add_client()}, kMegabyte);
  const ClientSpeed before = world.run(probe.measure()).value();
  cluster.network().set_rate("client0", 10 * kMegabit);
  EXPECT_NE(check_recovery(before, world.run(probe.wait_for(before)).value()), "");
  world.after(20s, [this] { cluster.network().set_rate("client0", 0); });
  EXPECT_EQ(check_recovery(before, world.run(probe.wait_for(before)).value()), "");
}

TEST(RecoveryChecker, LatencyAndThroughputMustBothReturn) {
  EXPECT_EQ(check_recovery({100ms, 1e6}, {120ms, 0.8e6}), "");
  EXPECT_NE(check_recovery({100ms, 1e6}, {200ms, 1e6}), "");
  EXPECT_NE(check_recovery({100ms, 1e6}, {100ms, 0.5e6}), "");
}

}  // namespace
}  // namespace gfs::sim
