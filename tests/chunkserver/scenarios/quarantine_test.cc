// What a server does with orders to collect garbage: it refuses if it holds something newer, or if too many replicas
// would go without an operator's permission, and unlinks nothing too early.
#include <gmock/gmock.h>

#include <numeric>

#include "bus/messages/cluster/garbage_collection.h"
#include "tests/chunkserver/server_fixture.h"

namespace gfs::chunkserver {
namespace {

using Done = bus::CollectChunks::Done;
using testing::ElementsAre;

class QuarantineScenario : public ServerTest {
 protected:
  // Starts a server with this many chunks, 1, 2, ..., all of version 1.
  void start_with(int chunks, Settings settings = {}) {
    start(1, std::move(settings));
    for (int i = 1; i <= chunks; ++i) {
      chunk = ChunkHandle{static_cast<std::uint64_t>(i)};
      ASSERT_TRUE(configure(1, {0}, true));
      ASSERT_TRUE(write({0}, 1, 0, "text " + std::to_string(i)));
    }
  }
  template <class M>
  Result<typename M::Reply> order(M message) {
    bus::Peer server = master.peers.at(id_of(0));
    return world.run(master.endpoint.call(std::move(server), std::move(message)));
  }
  std::vector<Done> collect(std::vector<std::uint64_t> handles, std::uint64_t version = 1,
                            bus::Garbage why = bus::Garbage::orphan) {
    bus::CollectChunks ask;
    for (std::uint64_t handle : handles) ask.items.push_back({{handle}, {version}, {version}, why});
    Result<bus::CollectChunks::Reply> reply = order(std::move(ask));
    EXPECT_TRUE(reply) << reply.error().text();
    return reply ? reply->done : std::vector<Done>{};
  }
  std::vector<std::uint64_t> held() {
    std::vector<std::uint64_t> handles;
    for (const bus::ListHeld::Held& one : order(bus::ListHeld{}).value().chunks) handles.push_back(one.handle.value);
    return handles;
  }
  std::vector<std::uint64_t> quarantined() {
    std::vector<std::uint64_t> handles;
    for (const bus::ListQuarantine::Entry& one : order(bus::ListQuarantine{}).value().entries) {
      handles.push_back(one.handle.value);
    }
    return handles;
  }
  Result<bus::RestoreChunk::Reply> restore(std::uint64_t handle) { return order(bus::RestoreChunk{{}, {handle}, {}}); }
};

TEST_F(QuarantineScenario, CollectedReplicaIsRestored) {
  start_with(2);
  EXPECT_THAT(held(), ElementsAre(1, 2));
  EXPECT_THAT(collect({1, 7}), ElementsAre(Done::quarantined, Done::gone));
  EXPECT_THAT(collect({1}), ElementsAre(Done::gone)) << "a repeat of the order";
  EXPECT_THAT(held(), ElementsAre(2));
  EXPECT_THAT(quarantined(), ElementsAre(1));
  chunk = ChunkHandle{1};
  EXPECT_FALSE(read(0, 1));
  EXPECT_FALSE(write({0}, 1, 0, "more")) << "the version has ended, too";
  ASSERT_TRUE(until([&] { return master.last_beat.quarantined == 1; }));
  EXPECT_EQ(master.last_beat.quarantined_bytes, 6u);
  EXPECT_EQ(order(bus::RestoreChunk{{}, {1}, Version{2}}).error().code, Code::refused)
      << "as a member it would lack acknowledged writes";
  EXPECT_EQ(restore(1)->version, Version{1});
  EXPECT_EQ(inspect(0)->length, 6u);
  EXPECT_THAT(collect({1}), ElementsAre(Done::busy)) << "an operator has restored it";
  EXPECT_EQ(restore(1).error().code, Code::not_found);
  EXPECT_THAT(quarantined(), ElementsAre());
}

// I26: the order is delayed, the server becomes a member again, and then the order arrives.
TEST_F(QuarantineScenario, I26_LateOrderDoesNotCollectNewerVersion) {
  start_with(1);
  ASSERT_TRUE(configure(2, {0}, false));
  EXPECT_THAT(collect({1}, 1), ElementsAre(Done::newer));
  EXPECT_THAT(held(), ElementsAre(1));
}

// C21
TEST_F(QuarantineScenario, C21_ManyReplicasNeedAnOperatorsPermission) {
  Settings settings;
  settings.collect_limit = 3;
  start_with(8, settings);
  restart(0, settings);  // it forgets that these chunks have just come
  EXPECT_THAT(collect({1, 2, 3, 4, 5}),
              ElementsAre(Done::quarantined, Done::quarantined, Done::quarantined, Done::refused, Done::refused));
  restart(0, settings);
  EXPECT_THAT(collect({4, 5}), ElementsAre(Done::refused, Done::refused)) << "a restart does not start a new hour";
  ASSERT_TRUE(order(bus::AllowCollection{{}, 1, 60000}));
  EXPECT_THAT(collect({4, 5}), ElementsAre(Done::quarantined, Done::refused));
  ASSERT_TRUE(order(bus::AllowCollection{{}, 10, 60000}));
  world.run_for(61s);
  EXPECT_THAT(collect({5}), ElementsAre(Done::refused)) << "the permission has expired";
  EXPECT_EQ(order(bus::AllowCollection{{}, 10, 8ull * 24 * 3600 * 1000}).error().code, Code::invalid_argument);
  world.run_for(1h);
  EXPECT_THAT(collect({5}), ElementsAre(Done::refused)) << "half of the replicas are in quarantine";
}

TEST_F(QuarantineScenario, CreditSurvivesARestartThatSetsTheMastersTimeBack) {
  Settings settings;
  settings.collect_limit = 10;
  start_with(40, settings);
  world.run_for(11min);
  master.now_ms -= to_ms(Duration(1h));
  restart(0, settings);
  std::vector<std::uint64_t> handles(20);
  std::iota(handles.begin(), handles.end(), 1);
  EXPECT_THAT(collect(handles), testing::Each(Done::quarantined));
}

TEST_F(QuarantineScenario, MovedReplicasLeaveTheLimitToDeletions) {
  Settings settings;
  settings.collect_limit = 1;
  start_with(6, settings);
  restart(0, settings);
  EXPECT_THAT(collect({1, 2, 3, 4}, 1, bus::Garbage::stale),
              ElementsAre(Done::quarantined, Done::quarantined, Done::quarantined, Done::busy));
  restart(0, settings);
  EXPECT_THAT(collect({5, 6}), ElementsAre(Done::quarantined, Done::refused));
  ASSERT_TRUE(order(bus::AllowCollection{.up_to = 1, .for_ms = 60'000}));
  EXPECT_THAT(collect({4, 6}, 1, bus::Garbage::stale), ElementsAre(Done::quarantined, Done::busy));
}

TEST_F(QuarantineScenario, OrderSizeIsLimited) {
  start_with(1);
  bus::CollectChunks ask;
  ask.items.resize(65);
  EXPECT_EQ(order(std::move(ask)).error().code, Code::invalid_argument);
}

TEST_F(QuarantineScenario, OldReplicasAreUnlinked) {
  Settings settings;
  settings.quarantine_time = 100s;
  start_with(2, settings);
  ASSERT_THAT(collect({1}), ElementsAre(Done::quarantined));
  world.run_for(60s);
  ASSERT_THAT(collect({2}), ElementsAre(Done::quarantined));
  EXPECT_THAT(quarantined(), ElementsAre(1, 2));
  ASSERT_TRUE(until([&] { return quarantined().size() < 2; }, 60s));
  EXPECT_THAT(quarantined(), ElementsAre(2)) << "the older one is unlinked first";
  ASSERT_TRUE(until([&] { return quarantined().empty(); }, 100s));
  EXPECT_THAT(nodes[0]->platter.files(), testing::Not(testing::Contains(testing::HasSubstr("quarantine/"))));
}

TEST_F(QuarantineScenario, JumpOfTheMastersTimeUnlinksNothing) {
  Settings settings;
  settings.quarantine_time = 1h;
  start_with(1, settings);
  ASSERT_THAT(collect({1}), ElementsAre(Done::quarantined));
  world.run_for(10s);
  master.now_ms += 30ll * 24 * 3600 * 1000;
  world.run_for(30min);
  EXPECT_THAT(quarantined(), ElementsAre(1));
  ASSERT_TRUE(until([&] { return quarantined().empty(); }, 1h)) << "after the same time by this server's clock";
}

TEST_F(QuarantineScenario, OperatorCanPurge) {
  start_with(3);
  ASSERT_EQ(collect({1, 2, 3}).size(), 3u);
  EXPECT_EQ(order(bus::PurgeQuarantine{{}, 60000, 10})->chunks, 0u);
  Result<bus::PurgeQuarantine::Reply> some = order(bus::PurgeQuarantine{{}, 0, 2});
  ASSERT_TRUE(some);
  EXPECT_EQ(some->chunks, 2u);
  EXPECT_TRUE(some->more);
  EXPECT_FALSE(order(bus::PurgeQuarantine{{}, 0, 2})->more);
  EXPECT_TRUE(quarantined().empty());
}

// Files of a new epoch may need replicas that went into quarantine in the time that was lost.
TEST_F(QuarantineScenario, NewEpochDelaysUnlinkingAlsoAfterRestart) {
  Settings settings;
  settings.quarantine_time = 1h;
  start_with(2, settings);
  ASSERT_THAT(collect({1}), ElementsAre(Done::quarantined));
  world.run_for(50min);
  master.now_ms += to_ms(Duration(50min));
  master.position = {2, 1, 5, 7};
  world.run_for(1min);
  restart(0, settings);
  world.run_for(30min);
  master.now_ms += to_ms(Duration(30min));
  world.run_for(1min);
  EXPECT_THAT(quarantined(), ElementsAre(1)) << "although it has been there for more than an hour";
  world.run_for(30min);
  master.now_ms += to_ms(Duration(30min));
  world.run_for(1min);
  EXPECT_THAT(quarantined(), ElementsAre()) << "an hour after the epoch began";
}

TEST_F(QuarantineScenario, OnlyTheMasterMayOrderCollection) {
  start_with(1);
  const bus::Peer server = bus::Peer::at(nodes[0]->control());
  EXPECT_EQ(world.run(client.call(server, bus::RestoreChunk{{}, {1}, {}})).error().code, Code::not_allowed);
  EXPECT_EQ(world.run(client.call(server, bus::PurgeQuarantine{{}, 0, 10})).error().code, Code::not_allowed);
  EXPECT_EQ(world.run(client.call(server, bus::AllowCollection{})).error().code, Code::not_allowed);
}

// A recorder whose deleted files would fill the disk long before their time in quarantine is over.
TEST_F(QuarantineScenario, TheOldestGiveWayAsTheDiskFills) {
  Settings settings;
  settings.chunk_size = 64 << 10;
  start_with(0, settings);
  for (int i = 1; i <= 4; ++i) {
    chunk = ChunkHandle{static_cast<std::uint64_t>(i)};
    ASSERT_TRUE(configure(1, {0}, true));
    ASSERT_TRUE(write({0}, 1, 0, std::string(60 << 10, 'x')));
    ASSERT_THAT(collect({static_cast<std::uint64_t>(i)}), ElementsAre(Done::quarantined));
    world.run_for(2s);
  }
  world.run_for(10s);
  EXPECT_THAT(quarantined(), ElementsAre(1, 2, 3, 4)) << "there is room";
  SimDisk& disk = nodes[0]->platter;
  disk.set_capacity(disk.used() + 4 * settings.chunk_size - 1);  // about; the reserve counts, too
  ASSERT_TRUE(until([&] { return quarantined().size() < 4; }));
  world.run_for(10s);
  EXPECT_THAT(quarantined(), testing::AllOf(testing::Not(testing::Contains(1)), testing::Contains(4)))
      << "the oldest, and no more than it takes";
  disk.set_capacity(disk.used() + settings.chunk_size / 2);
  EXPECT_TRUE(until([&] { return quarantined().empty(); }));
}

// A new epoch of the master's log began: its files may need what was in quarantine before.
TEST_F(QuarantineScenario, ReplicasOfAnEarlierEpochGiveWayOnlyIfConfigured) {
  for (const bool configured : {false, true}) {
    Settings settings;
    settings.purge_when_full = configured;
    if (configured) {
      restart(0, settings);
    } else {
      start_with(2, settings);
      ASSERT_THAT(collect({1}), ElementsAre(Done::quarantined));
      world.run_for(5s);
      master.position = {2, 1, 5, 7};
      world.run_for(5s);
      ASSERT_THAT(collect({2}), ElementsAre(Done::quarantined));
      nodes[0]->platter.set_capacity(nodes[0]->platter.used() + (64 << 10));
    }
    world.run_for(1min);
    EXPECT_EQ(quarantined(), configured ? std::vector<std::uint64_t>{} : std::vector<std::uint64_t>{1});
  }
}

}  // namespace
}  // namespace gfs::chunkserver
