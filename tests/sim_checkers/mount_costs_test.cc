// The syncs and round trips that small operations on a mount need in sequence, with three masters and keys.
#include <gtest/gtest.h>

#include <cmath>

#include "bus/messages/client/group.h"
#include "client_cli/client/record_format.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct MountCosts : MountFixture {
  static constexpr Duration kUnit = 4ms;
  static constexpr int kRepeats = 8;
  using Operation = std::function<Task<>(int round)>;

  Task<> store(std::string path, std::size_t size, bool syncs = false) {
    const OpenFile made = co_await calls().open(std::move(path), Access::create_new);
    if (size > 0) co_await made->write(0, std::string(size, 'x'));
    if (syncs) co_await made->sync();
    co_await made->close();
  }
  void open_file(std::size_t size) {
    ASSERT_TRUE(world.run(store("file", size, size > 0), 60s));
    world.run_for(2s);  // the file is announced as complete
    file = world.run(calls().open("file", Access::write), 60s).value();
  }
  Task<> add_line(std::string path) {
    const OpenFile log = co_await calls().open(std::move(path), Access::create);
    co_await log->append("a line\n");
    co_await log->close();
  }
  Task<> overwrite(std::uint64_t pages) {
    for (std::uint64_t page = 0; page < pages; ++page)
      co_await file->write(page * 3 * kPageSize, std::string(kPageSize, 'y'));
    co_await file->sync();
  }

  // Takes the shortest of several runs, because the first ones locate chunks and others meet background work.
  long units_of(const Operation& operation, Duration sync, Duration round_trip) {
    const SimDisk::Faults disk{.latency_min = 1us, .latency_max = 1us, .sync_fixed = sync};
    for (int i = 0; i < 3; ++i) {
      scene.cluster.disk(i).set_faults(disk);
      scene.cluster.master_disk(i).set_faults(disk);
    }
    scene.network.set_faults({.delay_min = round_trip / 2 + 1us, .delay_max = round_trip / 2 + 2us, .slow = 0});
    Duration shortest = Duration::max();
    for (int i = 0; i < kRepeats; ++i) {
      const Instant began = world.now();
      const Result<> done = world.run(operation(rounds++), 60s);
      EXPECT_TRUE(done) << done.error().text();
      shortest = std::min(shortest, world.now() - began);
    }
    return std::lround(to_seconds(shortest) / to_seconds(kUnit));
  }
  std::string costs_of(const Operation& operation) {
    const long syncs = units_of(operation, kUnit, {});
    return fmt::format("syncs {}, round trips {}", syncs, units_of(operation, {}, kUnit));
  }

  int rounds = 0;
};

TEST_F(MountCosts, ACall) {
  const auto call = [this](int) -> Task<> { (void)co_await scene.client().exists(kTop); };
  EXPECT_EQ(costs_of(call), "syncs 0, round trips 1");
}

TEST_F(MountCosts, ReadingAPage) {
  open_file(512 << 10);
  const auto read = [this](int round) -> Task<> {
    file->inode()->drop_pages();
    (void)co_await file->read(round * 37 % 100 * kPageSize, kPageSize);
  };
  EXPECT_EQ(costs_of(read), "syncs 0, round trips 1");
}

TEST_F(MountCosts, CreatingAndRemovingAFile) {
  EXPECT_EQ(costs_of([this](int round) { return store(std::to_string(round), 4 << 10); }), "syncs 3, round trips 7");
  EXPECT_EQ(costs_of([this](int round) { return store(std::to_string(round), 100 << 10); }), "syncs 3, round trips 7");
  rounds = 0;
  EXPECT_EQ(costs_of([this](int round) { return calls().remove(std::to_string(round), false); }),
            "syncs 1, round trips 2");
}

TEST_F(MountCosts, CreatingAPhoto) {
  const auto costs_at = [this](std::size_t size) {
    return costs_of([this, size](int round) { return store(std::to_string(round), size); });
  };
  EXPECT_EQ(costs_at(200 << 10), "syncs 3, round trips 7");
  EXPECT_EQ(costs_at(300 << 10), "syncs 3, round trips 7");
  EXPECT_EQ(costs_at(1 << 20), "syncs 3, round trips 7");
  EXPECT_EQ(costs_at(2 << 20), "syncs 6, round trips 16");
  ASSERT_TRUE(world.run(store("edited", 300 << 10), 60s));
  ASSERT_TRUE(world.run(add_line("edited"), 60s));
  EXPECT_EQ(costs_at(300 << 10), "syncs 6, round trips 14") << "without a pack";
}

// The mount's next photos then get their own chunks right away.
TEST_F(MountCosts, TheFirstOverwriteOfAPackedPhoto) {
  for (int i = 0; i < 4 * kRepeats; ++i) ASSERT_TRUE(world.run(store(std::to_string(i), 512 << 10), 60s));
  world.run_for(2s);
  const auto edit = [this](int round) -> Task<> {
    file = co_await calls().open(std::to_string(round + 1), Access::write);
    co_await overwrite(1);
    co_await file->close();
  };
  EXPECT_EQ(costs_of(edit), "syncs 13, round trips 19");
}

TEST_F(MountCosts, CreatingALog) {
  EXPECT_EQ(costs_of([this](int round) { return add_line(std::to_string(round)); }), "syncs 6, round trips 13");
}

TEST_F(MountCosts, TheFirstAppendToAPackedFile) {
  for (int i = 0; i < 4 * kRepeats; ++i) ASSERT_TRUE(world.run(store(std::to_string(i), 10), 60s));
  EXPECT_EQ(costs_of([this](int round) { return add_line(std::to_string(round)); }), "syncs 12, round trips 17");
}

// The mount saves round trips by reading the start of a packed file itself.
TEST_F(MountCosts, APackedCopyOfRecordsStillRefusesALine) {
  const auto copy = [this]() -> Task<> {
    const OpenFile made = co_await calls().open("copy", Access::create_new);
    co_await made->write(0, client::framed("a job"));
    co_await made->close();
  };
  ASSERT_TRUE(world.run(copy(), 60s));
  file = world.run(calls().open("copy", Access::write), 60s).value();
  const Result<> appended = world.run(file->append("a line\n"), 60s);
  ASSERT_FALSE(appended);
  EXPECT_EQ(appended.error().code, Code::invalid_argument);
}

TEST_F(MountCosts, ASmallFileAfterItsPackWasClosed) {
  const auto both = [this](int round) -> Task<> {
    co_await store(std::to_string(round), 10);
    co_await add_line(std::to_string(round));
  };
  EXPECT_EQ(costs_of(both), "syncs 18, round trips 32");
}

// The writes and syncs of SQLite for a new database, 20 commits, and the checkpoint when it is closed.
TEST_F(MountCosts, ANewDatabaseWithAWriteAheadLog) {
  const auto use = [this](int round) -> Task<> {
    const std::string name = std::to_string(round), page(kPageSize, 'p');
    const OpenFile database = co_await calls().open(name, Access::create_new);
    co_await store(name + "-journal", 512, true);
    co_await database->write(0, std::string("SQLite format 3") + std::string(kPageSize - 15, '\0'));
    co_await database->sync();
    co_await calls().remove(name + "-journal", false);
    const OpenFile log = co_await calls().open(name + "-wal", Access::create_new);
    for (std::uint64_t commit = 0; commit < 20; ++commit) {
      co_await log->write(commit * kPageSize, page);
      co_await log->sync();
    }
    co_await database->write(kPageSize, page);
    co_await database->close();
    co_await log->close();
    co_await calls().remove(name + "-wal", false);
  };
  EXPECT_EQ(costs_of(use), "syncs 67, round trips 132");
}

// The size and the lease share a commit.
TEST_F(MountCosts, AddingAndTakingAJob) {
  bus::TakeRecords ask{.inode = world.run(scene.client().create("/jobs"), 60s)->inode, .group = "workers"};
  ask.generation = world.run(scene.client().take_records(ask), 60s)->generation;
  const auto appender = world.run(scene.client().open_appender("/jobs"), 60s).value();
  const auto job = [&](int) -> Task<> {
    const client::Appended added = co_await appender->append(Bytes::of("job"));
    ask.range = {added.offset, added.offset + 3};
    EXPECT_TRUE((co_await scene.client().take_records(ask)).taken);
  };
  EXPECT_EQ(costs_of(job), "syncs 2, round trips 6");
}

TEST_F(MountCosts, OverwritingPages) {
  open_file(512 << 10);
  EXPECT_EQ(costs_of([this](int) { return overwrite(1); }), "syncs 2, round trips 4");
  EXPECT_EQ(costs_of([this](int) { return overwrite(32); }), "syncs 2, round trips 4");
}

TEST_F(MountCosts, ThePagesOfASyncShareARequest) {
  open_file(512 << 10);
  std::map<std::string, int> requests;
  scene.network.set_message_faults([&](const std::string&, const std::string&, const bus::Frames& frames) {
    const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
    if (envelope && envelope->type != bus::MessageType::reply && envelope->kind.starts_with("chunk."))
      ++requests[envelope->kind];
    return bus::SimNetwork::Odds{};
  });
  EXPECT_TRUE(world.run(overwrite(32), 60s));
  scene.network.set_message_faults({});
  EXPECT_EQ(requests, (std::map<std::string, int>{{"chunk.write_batch", 1}}));
}

TEST_F(MountCosts, Appending) {
  open_file(0);
  const auto append = [this](int) -> Task<> {
    co_await file->append("a line\n");
    co_await file->sync();
  };
  EXPECT_EQ(costs_of(append), "syncs 2, round trips 4");
}

TEST_F(MountCosts, AppendingSynchronously) {
  open_file(0);
  const auto append = [this](int) {
    return process->volume.write(file->handle(), 0, "a line\n",
                                 {.appends = true, .direct = true, .syncs_data = true, .syncs_all = true});
  };
  EXPECT_EQ(costs_of(append), "syncs 2, round trips 4");
}

TEST_F(MountCosts, ACommitToAWriteAheadLog) {
  open_file(512 << 10);
  const auto commit = [this](int round) -> Task<> {
    const std::uint64_t end = (512 << 10) + round * (24 + kPageSize);
    co_await file->write(end, std::string(24, 'h'));
    co_await file->write(end + 24, std::string(kPageSize, 'p'));
    co_await file->sync();
  };
  EXPECT_EQ(costs_of(commit), "syncs 2, round trips 4");
}

// The calls of SQLite, without its locks and its checks for other journals.
TEST_F(MountCosts, ACommitWithARollbackJournal) {
  open_file(512 << 10);
  const auto commit = [this](int) -> Task<> {
    const OpenFile journal = co_await calls().open("file-journal", Access::create);
    co_await journal->write(0, std::string(512 + 2 * (kPageSize + 8), 'j'));
    co_await journal->sync();
    co_await calls().sync_directory("");
    co_await journal->write(0, std::string(12, 'h'));
    co_await journal->sync();
    for (const std::uint64_t page : {0, 5}) co_await file->write(page * kPageSize, std::string(kPageSize, 'p'));
    co_await process->volume.sync(file->handle(), true);
    co_await journal->close();
    co_await calls().remove("file-journal", false);
  };
  EXPECT_EQ(costs_of(commit), "syncs 8, round trips 17");
}

// The first write after a sync reaches the disk by itself, so another client makes that one.
TEST_F(MountCosts, ACarriedSyncSurvivesAPowerCut) {
  std::string expected(512 << 10, 'x');
  open_file(expected.size());
  const auto write_both = [&]() -> Task<> {
    const auto other = co_await scene.client().open(in_cluster("file"), client::Filesystem::Open::create);
    co_await other->write(0, Bytes::of("x"));
    co_await file->write(expected.size(), std::string(20'000, 'y'));
    co_await file->sync();
  };
  for (int round = 0; round < 8; ++round) {
    ASSERT_TRUE(world.run(write_both(), 60s));
    expected += std::string(20'000, 'y');
    for (int i = 0; i < 3; ++i) scene.cluster.power_cut_chunkserver(i);
    for (int i = 0; i < 3; ++i) scene.cluster.start_chunkserver(i);
    world.run_for(20s);
    ASSERT_TRUE(world.run(scene.read_file("file"), 60s) == expected) << round;
  }
}

}  // namespace
}  // namespace gfs::sim::mounts
