// Chunks move between the disks of a server: when they need room, in the background, and through crashes and faults.
#include <gmock/gmock.h>

#include <array>

#include "chunkserver/disks/disk_set.h"
#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

// The first disk is too small for any chunk, so that each of the other two may be missing at a start.
class ChunkMoves : public StoreTest {
 protected:
  static constexpr std::size_t kOld = 1, kNew = 2, kNone = 3;
  static constexpr std::uint64_t kMiB = 1 << 20;

  struct Process {
    explicit Process(SimExecutor& world) : node(world) {}
    NodeExecutor node;
    std::vector<std::unique_ptr<Disk>> mounts;
    std::unique_ptr<DiskSet> disks;
    TaskGroup tasks;
  };

  ChunkMoves() { begin_with_empty_disks(1); }

  // New chunks go to the old disk.
  void begin_with_empty_disks(std::uint64_t seed) {
    process.reset();
    for (std::size_t i = 0; i < platters.size(); ++i) platters[i] = std::make_unique<SimDisk>(world, 3 * seed + i);
    platters[0]->set_capacity(200'000);
    platters[kOld]->set_capacity(100 * kMiB);
    platters[kNew]->set_capacity(50 * kMiB);
    start();
  }
  void start(std::size_t missing = kNone, bool registered = true) {
    process.reset();
    process = std::make_unique<Process>(world);
    std::vector<DataDisk> given;
    for (std::size_t i = 0; i < platters.size(); ++i) {
      process->mounts.push_back(i == missing ? nullptr : platters[i]->mount(process->node));
      given.push_back({fmt::format("disk{}", i), process->mounts.back().get(), i == missing ? "missing" : ""});
    }
    DiskSet::Settings small;
    small.chunk_size = kMiB;
    process->disks = std::make_unique<DiskSet>(process->node, std::move(given), small);
    const Result<> opened = world.run(disks().open({ServerId{{7}}, ClusterId{{8}}}, random));
    ASSERT_TRUE(opened) << opened.error().text();
    if (registered) ASSERT_TRUE(world.run(disks().note_compared(disks().progress(), {})));
    process->tasks.spawn(disks().run());
  }
  void cut_power() {
    process.reset();
    for (const std::unique_ptr<SimDisk>& one : platters) one->power_cut();
  }
  void balance() {
    process->tasks.spawn(disks().balance([](std::uint64_t, Duration) -> Duration { return 100ms; }));
  }
  DiskSet& disks() { return *process->disks; }
  ChunkInfo held(ChunkHandle handle = kChunk) { return disks().find(handle).value_or(ChunkInfo()); }

  // Version 2 with one synced append.
  std::string make_chunk(std::size_t size, ChunkHandle handle = kChunk) {
    std::string text = text_of(random, size);
    Mutation append = append_of(2, 1, 0, text, 1);
    append.handle = handle;
    EXPECT_TRUE(world.run(disks().adopt(handle, Version{2}, kPrimary, true)));
    EXPECT_TRUE(world.run(disks().write(std::move(append))));
    EXPECT_TRUE(world.run(disks().store_of(handle).syncs().sync(handle)));
    return text;
  }
  void leave_free(std::size_t disk, std::uint64_t bytes) {
    platters[disk]->set_capacity(platters[disk]->used() + bytes);
    world.run_for(1100ms);
  }
  Task<std::uint64_t> grow(std::uint64_t serial, std::uint64_t offset, std::string text) {
    return disks().write(mutation(kChunk, 2, serial, offset, std::move(text)));
  }
  std::string content(ChunkHandle handle = kChunk) {
    const Result<ReadBytes> got = world.run(disks().store_of(handle).reads().read(handle, 0, 8 * kMiB));
    return got ? got->bytes.str() : got.error().text();
  }
  bool lies_on(std::size_t disk, ChunkHandle handle = kChunk) {
    return platters[disk]->read_now(data_path(handle)).has_value();
  }
  std::size_t chunk_files(std::size_t disk) {
    const auto of_chunk = [](const std::string& path) {
      return path.starts_with("chunks/") || path.starts_with("quarantine/");
    };
    return static_cast<std::size_t>(std::ranges::count_if(platters[disk]->files(), of_chunk));
  }
  void tidy_and_purge() {
    ASSERT_TRUE(world.run(disks().tidy(1000)));
    ASSERT_TRUE(world.run(disks().purge(2000, 100)));
  }

  // Starts a move by a promise on the full old disk, and stops the world after `steps`. False: the move had ended.
  bool interrupt_move(std::uint64_t steps, bool after_checkpoint, std::uint64_t free_bytes = 100'000) {
    begin_with_empty_disks(steps);
    model = make_chunk(150'000);
    if (after_checkpoint) {
      EXPECT_TRUE(world.run(disks().close()));
      start();
    }
    leave_free(kOld, free_bytes);
    process->tasks.spawn(disks().promise(kChunk, Version{2}, kPrimary));
    for (std::uint64_t i = 0; i < steps; ++i) world.step();
    platters[kOld]->set_capacity(100 * kMiB);
    return chunk_files(kOld) > 0;
  }
  void expect_intact() {
    ASSERT_TRUE(content() == model) << content().substr(0, 100);
    const ChunkInfo info = held();
    EXPECT_EQ(std::tuple(info.version, info.serial, info.primary, info.fenced_primary),
              std::tuple(Version{2}, Serial{1}, kPrimary, kPrimary));
    EXPECT_FALSE(info.suspect || info.damaged);
    EXPECT_EQ(world.run(disks().store_of(kChunk).reads().records(kChunk)).value().size(), 1u);
  }
  void expect_no_stale_copy() {
    for (const std::size_t missing : {kOld, kNew}) {
      start(missing);
      EXPECT_TRUE(held().version.value == 0 || content() == model) << "without disk " << missing;
    }
  }
  // Like interrupt_move(), but the disk fails for a moment at that step.
  bool fail_during_move(std::size_t disk, std::uint64_t steps) {
    const bool running = interrupt_move(steps, true);
    platters[disk]->set_faults({.fail_all = true});
    world.run_for(100ms);
    platters[disk]->set_faults({});
    return running;
  }

  static constexpr ServerId kPrimary{{5}};
  Random random{4};
  std::string model;
  std::array<std::unique_ptr<SimDisk>, 3> platters;
  std::unique_ptr<Process> process;
};

TEST_F(ChunkMoves, WritesThatFindNoRoomAreAppliedInOrderElsewhere) {
  model = make_chunk(300'000);
  leave_free(kOld, 0);
  EXPECT_TRUE(disks().room_for(kChunk, kMiB));
  std::vector<Task<std::uint64_t>> writes;
  for (std::uint64_t serial = 2; serial < 10; ++serial) {
    const std::string text = text_of(random, 200'000);
    writes.push_back(grow(serial, model.size(), text));
    model += text;
  }
  const auto lengths = world.run(all_of(std::move(writes)));
  for (const Result<std::uint64_t>& length : *lengths) ASSERT_TRUE(length) << length.error().text();
  EXPECT_TRUE(content() == model);
  EXPECT_FALSE(held().returned);
  world.run_for(1s);
  EXPECT_EQ(chunk_files(kOld), 0u);
  EXPECT_EQ(disks().count(), 1u);
  EXPECT_EQ(disks().made(), 1u);
  start();
  EXPECT_TRUE(content() == model);
}

TEST_F(ChunkMoves, WithoutRoomAnywhereTheChunkStays) {
  model = make_chunk(300'000);
  leave_free(kOld, 100'000);
  leave_free(kNew, 400'000);
  EXPECT_FALSE(disks().room_for(kChunk, 200'000));
  EXPECT_EQ(world.run(grow(2, model.size(), std::string(200'000, 'x'))).error().code, Code::no_space);
  EXPECT_EQ(chunk_files(kNew), 0u);
  expect_intact();
}

TEST_F(ChunkMoves, AForkMovesItsSourceAndCanBeRepeatedApart) {
  model = make_chunk(600'000);
  leave_free(kOld, 400'000);
  const ChunkHandle copy{0xcd};
  const ForkSource source{kChunk, Version{2}, {}};
  const Result<bus::ReplicaState> forked = world.run(disks().fork(source, copy));
  ASSERT_TRUE(forked) << forked.error().text();
  EXPECT_TRUE(lies_on(kNew) && lies_on(kNew, copy));
  leave_free(kOld, 50 * kMiB);
  leave_free(kNew, 100'000);
  ASSERT_TRUE(world.run(disks().promise(kChunk, Version{2}, kPrimary)));
  ASSERT_TRUE(lies_on(kOld));
  EXPECT_EQ(world.run(disks().fork(source, copy)).value().digest, forked->digest);
  EXPECT_EQ(world.run(disks().fork({kChunk, Version{2}, {{0, 10}}}, copy)).error().code, Code::conflict);
  cut_power();
  start();
  expect_intact();
  EXPECT_TRUE(content(copy) == model);
}

TEST_F(ChunkMoves, APowerCutAtAnyStepLosesNothing) {
  for (const auto& [after_checkpoint, free_bytes] : {std::pair(false, 100'000U), {false, 0U}, {true, 0U}}) {
    std::uint64_t steps = 0, on_both = 0;
    for (bool running = true; running && !HasFailure(); ++steps) {
      SCOPED_TRACE(fmt::format("after {} steps", steps));
      ASSERT_LT(steps, 1000u);
      running = interrupt_move(steps, after_checkpoint, free_bytes);
      cut_power();
      start();
      on_both += disks().count() == 2 ? 1 : 0;
      expect_intact();
      tidy_and_purge();
      EXPECT_EQ(disks().count(), 1u);
      ASSERT_TRUE(world.run(disks().close()));
      EXPECT_EQ(chunk_files(kOld) + chunk_files(kNew), 2u) << "no file is left behind";
      cut_power();
      start();
      expect_intact();
    }
    EXPECT_GT(on_both, 0u);
  }
}

TEST_F(ChunkMoves, ADiskThatReturnsAfterAnInterruptedMoveUndoesNoWrite) {
  for (const std::size_t missing : {kOld, kNew}) {
    bool running = true;
    for (std::uint64_t steps = 0; running && !HasFailure(); ++steps) {
      SCOPED_TRACE(fmt::format("after {} steps, without disk {}", steps, missing));
      running = interrupt_move(steps, steps % 2 == 0);
      start(missing);
      if (disks().find(kChunk)) {
        expect_intact();
        ASSERT_TRUE(world.run(grow(2, 0, "new")));
        model.replace(0, 3, "new");
      }
      start();
      EXPECT_TRUE(content() == model);
      tidy_and_purge();
      EXPECT_EQ(disks().count(), 1u);
      EXPECT_TRUE(content() == model);
    }
  }
}

TEST_F(ChunkMoves, ADiskThatFailsAtAnyStepLeavesNoWrongReplica) {
  for (const std::size_t failing : {kOld, kNew}) {
    bool running = true;
    for (std::uint64_t steps = 0; running && !HasFailure(); ++steps) {
      SCOPED_TRACE(fmt::format("after {} steps, disk {}", steps, failing));
      running = fail_during_move(failing, steps);
      if (world.run(grow(2, 0, "new"))) model.replace(0, 3, "new");
      EXPECT_TRUE(std::ranges::none_of(disks().page({}, 10), &ChunkInfo::superseded));
      EXPECT_TRUE(content() == model) << content().substr(0, 100);
      start();
      EXPECT_TRUE(content() == model) << content().substr(0, 100);
    }
  }
}

TEST_F(ChunkMoves, ACopyLeftByAFailedMoveNeverPassesForCurrent) {
  for (const std::size_t failing : {kOld, kNew}) {
    bool running = true;
    for (std::uint64_t steps = 0; running && !HasFailure(); ++steps) {
      SCOPED_TRACE(fmt::format("after {} steps, disk {}", steps, failing));
      running = fail_during_move(failing, steps);
      if (!world.run(grow(2, 0, "new"))) continue;
      model.replace(0, 3, "new");
      expect_no_stale_copy();
    }
  }
}

TEST_F(ChunkMoves, ACopyLeftByARestartNeverPassesForCurrent) {
  for (std::uint64_t steps = 0; interrupt_move(steps, true) && !HasFailure(); ++steps) {
    SCOPED_TRACE(fmt::format("after {} steps", steps));
    start();
    if (!world.run(grow(2, 0, "new"))) {
      tidy_and_purge();
      ASSERT_TRUE(world.run(grow(2, 0, "new")));
    }
    model.replace(0, 3, "new");
    expect_no_stale_copy();
  }
}

TEST_F(ChunkMoves, WritesInAnyOrderCountTheChunksLengthAsGrowth) {
  make_chunk(1000);
  process->tasks.spawn(grow(2, 200'000, std::string(100'000, 'b')));
  process->tasks.spawn(grow(3, 1000, std::string(199'000, 'a')));
  world.run_for(1s);
  EXPECT_EQ(disks().grown(), 300'000U);
}

TEST_F(ChunkMoves, AWriteAtAnyStepOfABackgroundMoveIsKept) {
  bool moved = false;
  for (std::uint64_t steps = 0; !moved && !HasFailure(); ++steps) {
    SCOPED_TRACE(fmt::format("after {} steps", steps));
    begin_with_empty_disks(steps);
    model = make_chunk(150'000);
    leave_free(kOld, 2 * kMiB);
    balance();
    const std::size_t before = chunk_files(kNew);
    ASSERT_TRUE(world.run_until([&] { return chunk_files(kNew) > before; }, 1min));
    for (std::uint64_t i = 0; i < steps; ++i) world.step();
    moved = chunk_files(kOld) == 0;
    EXPECT_EQ(disks().page({}, 10).size(), 1u);
    process->tasks.spawn(disks().store_of(kChunk).reads().verify(kChunk));
    ASSERT_TRUE(world.run(grow(2, 0, "new")));
    model.replace(0, 3, "new");
    world.run_for(1s);
    start();
    EXPECT_TRUE(content() == model);
    EXPECT_FALSE(held().damaged);
  }
}

TEST_F(ChunkMoves, ADamagedReplicaIsReportedAndStays) {
  make_chunk(300'000);
  ASSERT_TRUE(platters[kOld]->flip_bit(data_path(kChunk), 70'000, 1));
  std::vector<std::uint32_t> bad;
  disks().on_damage = [&bad](ChunkHandle, std::uint32_t block, const std::string&) { bad.push_back(block); };
  leave_free(kOld, 100'000);
  EXPECT_EQ(world.run(grow(2, 300'000, std::string(200'000, 'x'))).error().code, Code::no_space);
  world.run_for(1s);
  EXPECT_THAT(bad, testing::ElementsAre(1));
  EXPECT_TRUE(held().damaged);
  EXPECT_EQ(chunk_files(kNew), 0u);
}

TEST_F(ChunkMoves, DoubtAndPromiseMoveWithTheReplica) {
  make_chunk(300'000);
  ASSERT_TRUE(world.run(disks().promise(kChunk, Version{5}, ServerId{{6}})));
  ASSERT_TRUE(world.run(disks().store_of(kChunk).repairs().doubt_all()));
  leave_free(kOld, 100'000);
  EXPECT_TRUE(world.run(disks().make_room_for_copy(kChunk, kMiB)).value());
  cut_power();
  start();
  ASSERT_TRUE(lies_on(kNew));
  EXPECT_TRUE(held().suspect);
  EXPECT_EQ(std::pair(held().fence, held().fenced_primary), std::pair(Version{5}, ServerId{{6}}));
}

TEST_F(ChunkMoves, AnEqualReplicaDoesNotHideDoubt) {
  for (std::uint64_t steps = 0; disks().count() != 2; ++steps) {
    ASSERT_TRUE(interrupt_move(steps, true));
    start();
  }
  ASSERT_TRUE(world.run(disks().doubt({disks().disks()[kNew].disk})));
  EXPECT_TRUE(held().suspect);
}

TEST_F(ChunkMoves, NothingMovesBeforeAMasterHasSeenTheDisks) {
  make_chunk(300'000);
  start(kNone, false);
  leave_free(kOld, 100'000);
  balance();
  world.run_for(1min);
  EXPECT_EQ(chunk_files(kNew), 0u);
}

TEST_F(ChunkMoves, ATargetThatHangsDoesNotStopTheChunk) {
  model = make_chunk(300'000);
  leave_free(kOld, 200'000);
  platters[kNew]->device().hang();
  ASSERT_TRUE(world.run(grow(2, 0, "new"), 7s));
  model.replace(0, 3, "new");
  platters[kNew]->device().release();
  world.run_for(5s);
  EXPECT_EQ(chunk_files(kNew), 0u);
  EXPECT_TRUE(content() == model);
}

TEST_F(ChunkMoves, ASlowTargetDelaysAChunkWithRoomOnlyOnce) {
  model = make_chunk(900'000);
  leave_free(kOld, 200'000);
  platters[kNew]->device().set_speed({.rate = 20'000});
  ASSERT_TRUE(world.run(grow(2, 0, "new"), 40s));
  ASSERT_TRUE(lies_on(kOld));
  for (std::uint64_t serial = 3; serial < 8; ++serial) {
    world.run_for(20s);
    ASSERT_TRUE(world.run(grow(serial, 0, "new"), 1s)) << serial;
  }
  EXPECT_TRUE(content() == model.replace(0, 3, "new"));
}

TEST_F(ChunkMoves, AnAddedDiskTakesItsShareAndThenNothingMoves) {
  platters[kNew]->set_capacity(kMiB);
  world.run_for(2s);
  for (std::uint64_t i = 1; i <= 24; ++i) make_chunk(kMiB / 2, ChunkHandle{i});
  platters[kOld]->set_capacity(20 * kMiB);
  platters[kNew]->set_capacity(20 * kMiB);
  balance();
  world.run_for(2min);
  const std::vector<std::string> files = platters[kNew]->files();
  const std::uint64_t share = disks().disks()[kNew].chunks;
  EXPECT_THAT(share, testing::AllOf(testing::Ge(8u), testing::Le(12u)));
  world.run_for(10min);
  EXPECT_EQ(platters[kNew]->files(), files);
  EXPECT_EQ(disks().count(), 24u);
  EXPECT_EQ(disks().quarantined().size(), 0u);
}

TEST_F(ChunkMoves, BackgroundMovesLeaveRoomForWriters) {
  platters[kNew]->set_capacity(6 * kMiB);
  world.run_for(2s);
  for (std::uint64_t i = 1; i <= 12; ++i) make_chunk(kMiB / 2, ChunkHandle{i});
  leave_free(kOld, 300'000);
  balance();
  world.run_for(2min);
  const bus::DiskInfo target = disks().disks()[kNew];
  EXPECT_GT(target.chunks, 0u);
  EXPECT_GE(target.free, 4 * kMiB - 300'000) << "four chunks, less what its journal keeps ahead";
}

TEST_F(ChunkMoves, OnlyTheQuarantineOfTheFullDiskIsPurged) {
  const ChunkHandle other{0xcd};
  make_chunk(300'000);
  leave_free(kOld, kMiB);
  make_chunk(300'000, other);
  for (const ChunkHandle handle : {other, kChunk}) {
    QuarantineMoves& moves = disks().store_of(handle).moves();
    ASSERT_TRUE(world.run(moves.quarantine(handle, Version{2}, Version{2}, Garbage::orphan, 1000)));
  }
  EXPECT_EQ(world.run(disks().make_room(DiskSet::Below::low, 0)).value().chunks, 1u);
  EXPECT_TRUE(disks().quarantined().newest(other));
  EXPECT_FALSE(disks().quarantined().newest(kChunk));
}

}  // namespace
}  // namespace gfs::chunkserver
