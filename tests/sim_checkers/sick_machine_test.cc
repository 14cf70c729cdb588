// One of three machines gets a slow or hung disk, or a slow link, while a camera keeps writing. The sick machine is the
// leader's, which is the worst case.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/sim/load/extents.h"
#include "tests/sim/load/load_cluster.h"

namespace gfs::sim {
namespace {

constexpr SimDevice::Speed kGoodDisk{200 * kMegabyte, 100us, 2ms}, kWornCard{10 * kMegabyte, 1ms, 1500ms};

struct SickMachine : testing::Test {
  void SetUp() override {
    log::set_level(log::Level::off);
    ASSERT_TRUE(cluster.start());
    camera = &cluster.add_client();
    ASSERT_TRUE(world.run(cluster.admin().transfer_lead("tcp://master1:7500")));
    appender = world.run(camera->open_appender("/log")).value();
    write_for(3s);
    ASSERT_EQ(cluster.daemons().leader(), sick);
  }

  // Each round stores a photo and a packed file, and appends a synced record. Returns the time of the slowest round.
  Duration write_for(Duration time) {
    Duration slowest{};
    for (const Instant end = world.now() + time; world.now() < end; world.run_for(1s)) {
      const Instant begun = world.now();
      const Result<> written = world.run(write_round());
      EXPECT_TRUE(written) << written.error().text();
      slowest = std::max(slowest, world.now() - begun);
    }
    return slowest;
  }
  Task<> write_round() {
    for (const std::uint64_t size : {20'000, 400'000}) {
      files.push_back({fmt::format("/{}", files.size()), 0, size, files.size()});
      co_await upload_file(*camera, files.back());
    }
    (void)co_await appender->append(Bytes::of("line\n"));
    co_await appender->sync();
  }

  std::vector<std::string> codes() { return world.run(cluster.admin().status()).value().codes; }
  std::size_t replicas(const std::string& path) {
    const auto chunks = world.run(cluster.admin().chunks(path)).value();
    return std::ranges::count(chunks.back().members, true, &bus::ListChunks::Holder::member);
  }
  void expect_bypassed() {
    EXPECT_LT(write_for(2min), 1s);
    EXPECT_EQ(replicas("/log"), 2U);
    EXPECT_EQ(world.run(cluster.admin().status()).value().slow, 1U);
    EXPECT_THAT(codes(), testing::Contains(testing::HasSubstr("UNDER")));
    EXPECT_NE(cluster.daemons().leader(), sick);
  }
  void expect_recovery() {
    write_for(5min);
    EXPECT_THAT(codes(), testing::IsEmpty());
    EXPECT_EQ(replicas("/log"), 3U);
    EXPECT_TRUE(world.run(verify_extents(cluster.admin(), files)));
  }

  LoadCluster cluster{{.machines = {3, Capacity{.link = {100 * kMegabit}, .disk = kGoodDisk}}}};
  SimExecutor& world = cluster.world();
  client::Filesystem* camera = nullptr;
  std::shared_ptr<client::Appender> appender;
  std::vector<Extent> files;
  const int sick = 1;
};

TEST_F(SickMachine, AWornCardGetsItsReplicasInTheBackground) {
  cluster.disk(sick).set_speed(kWornCard);
  write_for(40s);
  const std::string photo = files.back().path;
  EXPECT_EQ(replicas(photo), 2U);
  expect_bypassed();
  world.run_for(30min);
  EXPECT_EQ(replicas(photo), 3U);
  cluster.disk(sick).set_speed(kGoodDisk);
  expect_recovery();
}

TEST_F(SickMachine, AHungDiskIsFailedUntilItAnswers) {
  cluster.disk(sick).hang();
  EXPECT_LT(write_for(70s), 10s);
  EXPECT_THAT(codes(), testing::Contains("GFS_DISKS_BAD"));
  expect_bypassed();
  cluster.disk(sick).release();
  expect_recovery();
}

TEST_F(SickMachine, WritersThatNeedAHungDiskContinueWhenItAnswers) {
  cluster.disk(sick).hang();
  write_for(14s);
  cluster.daemons().kill_chunkserver((sick + 1) % 3);
  TaskGroup writer;
  writer.spawn(write_round(), [](const Result<>& written) { EXPECT_TRUE(written) << written.error().text(); });
  world.run_for(18s);
  cluster.disk(sick).release();
  EXPECT_TRUE(world.run_until([&] { return writer.empty(); }, 10s));
}

struct SickLink : SickMachine, testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(Megabits, SickLink, testing::Values(1, 10));

TEST_P(SickLink, WritersContinueWithoutIt) {
  cluster.set_link_rate(sick, GetParam() * kMegabit);
  write_for(1min);
  expect_bypassed();
  cluster.set_link_rate(sick, 100 * kMegabit);
  expect_recovery();
}

TEST_F(SickMachine, WritesThatItHasAcknowledgedAloneAreKept) {
  client::Filesystem& local = cluster.add_client({sick, {}});
  ASSERT_TRUE(world.run(local.set_directory_policy("/", {.ack = std::to_underlying(bus::AckMode::primary)})));
  cluster.set_link_rate(sick, 4 * kMegabit);
  TaskGroup writers;
  for (int i = 0; i < 8; ++i) {  // some of them get the sick machine as their primary
    files.push_back({fmt::format("/lone{}", i), 0, 8 << 20, files.size()});
    writers.spawn(write_in_pieces(local, files.back(), {.piece = 256 << 10, .pieces_per_sync = 16}),
                  [](const Result<>& written) { EXPECT_TRUE(written) << written.error().text(); });
  }
  ASSERT_TRUE(world.run_until([&] { return writers.empty(); }, 20min));
  EXPECT_THAT(codes(), testing::Contains("GFS_SERVERS_SLOW"));
  EXPECT_TRUE(world.run(verify_extents(cluster.admin(), files)));
}

struct SickMachineWithMinimum : SickMachine, testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(Members, SickMachineWithMinimum, testing::Values(1, 2));

TEST_P(SickMachineWithMinimum, ItIsUsedAgainWhenAnotherMachineFails) {
  ASSERT_TRUE(world.run(cluster.admin().set_directory_policy("/", {.minimum_for_writing = GetParam()})));
  cluster.disk(sick).set_speed(kWornCard);
  write_for(40s);
  cluster.set_unplugged((sick + 1) % 3, true);
  write_for(2min);
  EXPECT_EQ(replicas(files.back().path), 2U);
  EXPECT_EQ(replicas("/log"), 2U);
}

TEST_F(SickMachine, TheMinimumForWritingIsKept) {
  ASSERT_TRUE(world.run(cluster.admin().set_directory_policy("/", {.minimum_for_writing = 3})));
  cluster.disk(sick).set_speed(kWornCard);
  write_for(2min);
  EXPECT_THAT(codes(), testing::Contains("GFS_SERVERS_SLOW"));
  EXPECT_EQ(replicas(files.back().path), 3U);
  EXPECT_EQ(replicas("/log"), 3U);
}

TEST_F(SickMachine, AHealthyCardBesideTwoSsdsIsNotSick) {
  cluster.disk(sick).set_speed({5 * kMegabyte, 2ms, 150ms});
  write_for(3min);
  EXPECT_THAT(codes(), testing::Not(testing::Contains("GFS_SERVERS_SLOW")));
  EXPECT_THAT(check_overload({}, cluster.reactions(), {}), testing::Each(testing::HasSubstr("leader")));
}

TEST_F(SickMachine, ADeadMachineIsStillNoticedInSeconds) {
  cluster.set_unplugged((sick + 1) % 3, true);
  EXPECT_LT(write_for(20s), 6s);
}

}  // namespace
}  // namespace gfs::sim
