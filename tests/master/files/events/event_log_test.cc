// Past events are complete from oldest() to last() after any crash. Damaged or excess events are dropped, and their
// readers get an error.
#include "master/log/events/event_log.h"

#include <gtest/gtest.h>

#include "base/log.h"
#include "base/random.h"
#include "bus/codec/codec.h"
#include "tests/sanitized.h"
#include "tests/sim/environment/sim_disk.h"

namespace gfs::master {
namespace {

using bus::EventPosition;

class EventLogTest : public testing::Test {
 protected:
  EventLogTest() {
    log::set_level(log::Level::off);
    cluster.bytes[0] = 7;
    settings.block = 2000;
    settings.file = 20'000;
  }
  ~EventLogTest() override { die(); }

  // The events of entry `index`: 0 to 3 of them, the same at every replay.
  static std::vector<bus::Event> of(std::uint64_t index) {
    std::vector<bus::Event> list;
    for (std::uint32_t sub = 0; sub < index * 7 % 4; ++sub) {
      bus::Event& event = list.emplace_back();
      event.epoch = 1;
      event.index = index;
      event.sub = sub;
      event.kind = "file.created";
      event.path = fmt::format("/some/where/{}-{}", index, sub);
    }
    return list;
  }
  static EventPosition whole(std::uint64_t index) {
    return {index == 0 ? 0u : 1u, index, index == 0 ? 0u : EventPosition::kWhole};
  }

  void format(std::uint64_t seed) {
    die();
    platter = std::make_unique<SimDisk>(world, seed);
    checkpoint = last = 0;
  }
  void die(bool power_cut = false) {
    events.reset();
    disk.reset();
    if (power_cut) platter->power_cut();
  }
  // A master starts from its checkpoint and replays its log.
  Result<> begin() {
    die();
    disk = platter->mount(world);
    events = std::make_unique<EventLog>(world, *disk, settings);
    Result<> opened = world.run(events->open(cluster, whole(checkpoint)));
    for (std::uint64_t index = checkpoint + 1; opened && index <= last; ++index) events->add(of(index), whole(index));
    return opened;
  }
  void work(std::uint64_t count) {
    for (; count > 0; --count) {
      ++last;
      events->add(of(last), whole(last));
      if (last % 16 == 0) world.run_for(1ms);
    }
  }
  Result<> make_checkpoint() {
    const std::uint64_t index = last;
    events->cut();
    Result<> written = world.run(events->write());
    checkpoint = index;  // even if the events could not be written
    return written;
  }
  // Everything after `after`, as a subscriber reads it.
  Result<std::vector<std::string>> read(EventPosition after) {
    std::vector<std::string> paths;
    while (after < events->last()) {
      Result<std::shared_ptr<const EventBlock>> block = world.run(events->block_after(after));
      if (!block) return fail(std::move(block));
      for (std::size_t i = (*block)->first_after(after); i < (*block)->places.size(); ++i) {
        const std::string_view text = (*block)->event(i);
        paths.push_back(bus::decode<bus::Event>(Bytes::borrowed(text.data(), text.size())).value().path);
      }
      after = (*block)->through;
    }
    return paths;
  }
  std::vector<std::string> expected(EventPosition after) const {
    std::vector<std::string> paths;
    for (std::uint64_t index = std::max<std::uint64_t>(after.index, 1); index <= last; ++index) {
      for (const bus::Event& event : of(index))
        if (event.position() > after) paths.push_back(event.path);
    }
    return paths;
  }
  void expect_complete() {
    EXPECT_EQ(events->last(), whole(last));
    Result<std::vector<std::string>> all = read(events->oldest());
    ASSERT_TRUE(all) << all.error().text();
    ASSERT_EQ(*all, expected(events->oldest()));
  }

  SimExecutor world;
  std::unique_ptr<SimDisk> platter = std::make_unique<SimDisk>(world, 1);
  std::unique_ptr<Disk> disk;
  EventLog::Settings settings;
  std::unique_ptr<EventLog> events;
  ClusterId cluster;
  std::uint64_t checkpoint = 0, last = 0;
};

TEST_F(EventLogTest, ReadingContinuesAfterEveryPosition) {
  ASSERT_TRUE(begin());
  work(400);
  expect_complete();
  for (std::uint64_t index = 0; index <= last; index += 13) {
    for (std::uint32_t sub : {0u, 1u, EventPosition::kWhole}) {
      const EventPosition after{1, index, sub};
      ASSERT_EQ(read(after).value(), expected(after)) << after.text();
    }
  }
}

TEST_F(EventLogTest, NothingIsMissingAfterAnyCrash) {
  for (std::uint64_t seed = 1; seed <= (kSanitized ? 10 : 60); ++seed) {
    Random random(seed);
    format(seed);
    settings.memory = random.chance(0.5) ? 0 : 1 << 20;
    ASSERT_TRUE(begin());
    for (int life = 0; life < 6; ++life) {
      for (int step = 0; step < 4; ++step) {
        work(random.below(300));
        if (random.chance(0.5)) ASSERT_TRUE(make_checkpoint());
      }
      if (random.chance(0.5)) world.run_for(Duration(random.below(2'000'000)));
      die(random.chance(0.5));
      ASSERT_TRUE(begin()) << "seed " << seed;
      ASSERT_EQ(events->oldest(), EventPosition{}) << "seed " << seed << ": everything since the beginning is there";
      expect_complete();
    }
  }
}

// A checkpoint is made while another one is fetched.
TEST_F(EventLogTest, TwoThatWriteAtOnceBothWaitForTheDisk) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    format(seed);
    ASSERT_TRUE(begin());
    work(400);
    events->cut();
    TaskGroup other;
    other.spawn(events->write());
    world.run_for(std::chrono::microseconds(50 * seed));
    ASSERT_TRUE(make_checkpoint());
    other.cancel();
    die(true);
    ASSERT_TRUE(begin());
    ASSERT_EQ(events->oldest(), EventPosition{}) << "seed " << seed;
    expect_complete();
  }
}

// A follower fetched a checkpoint from one master, and then an earlier one from another. Whether that one is installed
// or not, nothing before its end is lost.
TEST_F(EventLogTest, CanEndAtAnyEntry) {
  for (std::uint64_t seed = 1; seed <= (kSanitized ? 10 : 60); ++seed) {
    Random random(seed);
    format(seed);
    settings.memory = random.chance(0.5) ? 0 : 1 << 20;
    ASSERT_TRUE(begin());
    for (int step = 0; step < 12; ++step) {
      work(random.below(300));
      if (random.chance(0.3)) ASSERT_TRUE(make_checkpoint());
      if (random.chance(0.5) && last > checkpoint) {
        last = random.between(std::max<std::uint64_t>(checkpoint, 1), last);
        ASSERT_TRUE(world.run(events->end_at(whole(last)))) << "seed " << seed;
        if (random.chance(0.5)) {
          events->cut();
          ASSERT_TRUE(world.run(events->write()));
        }
      }
      expect_complete();
      if (random.chance(0.8)) continue;
      die(random.chance(0.5));
      ASSERT_TRUE(begin());
      ASSERT_EQ(events->oldest(), EventPosition{}) << "seed " << seed << " step " << step;
      expect_complete();
    }
  }
}

// The log went on while the events were fetched.
TEST_F(EventLogTest, KeepsWhatTheStateHasApplied) {
  MasterState state(kChunkSize);
  ASSERT_TRUE(begin());
  events->observe(state);
  const auto apply = [&](std::uint64_t to) {
    while (state.index() < to) {
      const std::uint64_t index = state.index() + 1;
      Op op{{{}, 0, 1000, 0}, MakeDirectoryOp{fmt::format("/d{}", index), false}};
      state.apply(op, index);
      (void)events->follow();
    }
  };
  apply(400);
  ASSERT_TRUE(world.run(events->end_at(whole(297))));
  apply(410);
  const Result<std::vector<std::string>> all = read({});
  ASSERT_TRUE(all) << all.error().text();
  EXPECT_EQ(all->size(), 410u);
  events.reset();
}

TEST_F(EventLogTest, ACheckpointWithoutItsEventsHasNoPast) {
  ASSERT_TRUE(begin());
  work(200);
  checkpoint = last;  // written by a program without events, or on a full disk
  work(10);
  ASSERT_TRUE(begin());
  EXPECT_EQ(events->oldest(), whole(200));
  expect_complete();
}

TEST_F(EventLogTest, ExcessEventsGoFromTheOldEnd) {
  settings.kept = 50'000;
  settings.kept_for_cursors = 150'000;
  ASSERT_TRUE(begin());
  for (int i = 0; i < 20; ++i) {
    work(200);
    world.run_for(10ms);
    events->trim({});
  }
  EXPECT_GT(events->oldest().index, 0u);
  EXPECT_GE(events->bytes(), settings.kept);
  EXPECT_LT(events->bytes(), settings.kept + 2 * settings.file);
  expect_complete();
  const EventPosition slowest = events->oldest();
  for (int i = 0; i < 4; ++i) {
    work(50);
    world.run_for(10ms);
    events->trim(slowest);
  }
  EXPECT_EQ(events->oldest(), slowest) << "a cursor still needs it";
  for (int i = 0; i < 40; ++i) {
    work(200);
    world.run_for(10ms);
    events->trim(slowest);
  }
  EXPECT_GT(events->oldest(), slowest) << "but there is a limit for cursors, too";
  ASSERT_TRUE(make_checkpoint());
  ASSERT_TRUE(begin());
  expect_complete();
}

TEST_F(EventLogTest, ReadingDroppedEventsIsAnError) {
  settings.kept = settings.kept_for_cursors = 10'000;
  settings.memory = 0;
  ASSERT_TRUE(begin());
  for (int i = 0; i < 5; ++i) {
    work(500);
    world.run_for(10ms);
  }
  const EventPosition oldest = events->oldest();
  events->trim({});
  ASSERT_GT(events->oldest(), oldest);
  EXPECT_EQ(world.run(events->block_after(oldest)).error().code, Code::events_lapsed);
  world.run_for(10ms);
  ASSERT_TRUE(make_checkpoint());
  std::size_t files = 0;
  for (const std::string& path : platter->files()) files += path.starts_with("events/") ? 1 : 0;
  EXPECT_LE(files, 3u) << "the files of dropped events are removed";
}

TEST_F(EventLogTest, DamageDropsPastEventsWithAnError) {
  settings.memory = 0;
  ASSERT_TRUE(begin());
  work(2000);
  ASSERT_TRUE(make_checkpoint());
  std::string file;
  for (const std::string& path : platter->files())
    if (file.empty() && path.starts_with("events/")) file = path;
  die();
  disk = platter->mount(world);
  ASSERT_TRUE(world.run([](Disk& at, std::string path) -> Task<> {
    std::shared_ptr<File> damaged = co_await at.open(path, Disk::Mode::write);
    co_await damaged->write(5000, Bytes::of("rot"));
  }(*disk, file)));
  ASSERT_TRUE(begin());
  Result<std::vector<std::string>> all = read(events->oldest());
  if (!all) {
    EXPECT_EQ(all.error().code, Code::events_lapsed) << "the damage was found by reading";
  }
  EXPECT_GT(events->oldest(), EventPosition{});
  expect_complete();
}

Task<> put_file(Disk& where, std::string path, std::string text) {
  const std::shared_ptr<File> file = co_await where.open(std::move(path), Disk::Mode::write);
  co_await file->write(0, Bytes::of(std::move(text)));
}

// A power cut in the middle of a file's first write leaves any part of its header.
TEST_F(EventLogTest, AnUnfinishedFileIsNoOtherVersion) {
  for (std::size_t cut = 0; cut < kEventsHeaderSize; ++cut) {
    ASSERT_TRUE(begin());
    std::string header = encode_events_header(cluster).substr(0, cut);
    header.resize(kEventsHeaderSize);
    ASSERT_TRUE(world.run(put_file(*disk, "events/00000000000000ff.events", std::move(header))));
    const Result<> again = begin();
    ASSERT_TRUE(again) << cut << " bytes: " << again.error().text();
  }
}

TEST_F(EventLogTest, AnotherClustersEventsAreRefused) {
  ASSERT_TRUE(begin());
  work(100);
  ASSERT_TRUE(make_checkpoint());
  cluster.bytes[0] = 8;
  EXPECT_EQ(begin().error().code, Code::wrong_cluster);
}

}  // namespace
}  // namespace gfs::master
