// Overwrites that arrive together share a sync, and are as safe as if each had its own.
#include <span>

#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

struct SharedSync : StoreTest {
  static constexpr Duration kSync = 100ms;
  static constexpr std::uint64_t kPages = 32, kPage = 4096, kLength = 2 * kBlockSize + 5000;

  // Starts overwrites that overlap, share blocks and cross their borders.
  void begin(std::uint64_t seed) {
    Random random(seed);
    fresh(seed);
    states = {text_of(random, kLength)};
    acknowledged = 0;
    ASSERT_TRUE(adopt(kChunk, 1) && write(1, 0, states[0]) && sync());
    platter->set_faults({.sync_max = kSync});
    for (std::uint64_t page = 0; page < kPages; ++page) {
      const std::uint64_t offset = random.next() % (kLength - kPage);
      const std::string text = text_of(random, kPage);
      states.push_back(states.back());
      put_into(states.back(), offset, text);
      writers.spawn(store().writes().write(mutation(kChunk, 1, page + 2, offset, text)),
                    [this](const Result<std::uint64_t>& done) { acknowledged += done ? 1 : 0; });
    }
  }

  bool run_until_written(std::uint64_t pages) {
    return world.run_until([&] { return platter->read_now(data_path(kChunk)) == states.at(pages); }, 10s);
  }

  std::vector<std::string> states;  // of the chunk after each overwrite
  std::size_t acknowledged = 0;
  TaskGroup writers;
};

TEST_F(SharedSync, PagesOfOneBlockAreAppliedInOrder) {
  begin(1);
  world.run_for(3 * kSync);
  ASSERT_EQ(acknowledged, kPages);
  EXPECT_TRUE(read_all() == states.back());
}

TEST_F(SharedSync, APowerCutLeavesAPrefixOfThePages) {
  for (std::uint64_t seed = 1; seed <= kPages; ++seed) {
    begin(seed);
    ASSERT_TRUE(world.run_until([&] { return acknowledged >= seed; }, 10s));
    world.run_for(seed % 2 == 0 ? 200us : 30ms);
    writers.cancel();
    life.reset();
    platter->power_cut();
    open(seed);
    const Result<std::string> found = read_all();
    ASSERT_TRUE(found) << seed << ": " << found.error().text();
    EXPECT_EQ(std::ranges::count(std::span(states).subspan(acknowledged), *found), 1) << seed;
  }
}

TEST_F(SharedSync, ARecordIsNotReplayedWithoutTheOneBeforeIt) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    begin(seed);
    platter->set_faults({.write_error = 0.4});
    ASSERT_TRUE(world.run_until([this] { return writers.empty(); }, 10s));
    world.run_for(1s);
    platter->set_faults({});
    life.reset();
    open(seed);
    EXPECT_TRUE(read_all() == states.at(info().serial.value - 1)) << seed;
  }
}

TEST_F(SharedSync, AfterAFailedOverwriteNoLaterOneIsApplied) {
  begin(1);
  ASSERT_TRUE(run_until_written(kPages / 2));
  platter->set_faults({.read_only = true});
  world.run_for(1ms);
  platter->set_faults({});
  ASSERT_TRUE(world.run_until([this] { return writers.empty(); }, 10s));
  EXPECT_EQ(acknowledged, kPages / 2);
  EXPECT_TRUE(read_all() == states[acknowledged]);
}

TEST_F(SharedSync, AReaderWaitsForAllPagesThatAreWrittenTogether) {
  begin(1);
  ASSERT_TRUE(run_until_written(kPages / 2));
  EXPECT_EQ(acknowledged, 0);
  EXPECT_TRUE(read_all() == states.back());
  EXPECT_FALSE(info().damaged);
}

}  // namespace
}  // namespace gfs::chunkserver
