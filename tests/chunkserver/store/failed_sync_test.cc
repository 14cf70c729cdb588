// After a failed sync, the kernel marks the unwritten pages as clean, so no later sync writes them. The next process
// can still read them, and must rewrite them before it relies on them.
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

struct FailedSyncTest : StoreTest {
  // What the first process writes when the sync fails.
  enum class Last { small, large, checkpoint };

  // A sync fails once, the process ends, the next one serves what it finds, and then the machine loses power. Returns
  // what is wrong.
  std::string play(std::uint64_t seed, Last last) {
    fresh(seed);
    EXPECT_TRUE(adopt(kChunk, 1) && write(1, 0, std::string(100, 'a')) && sync());
    // The first mutation after a sync is on record before it counts, so the second one is the first to be unsynced.
    EXPECT_TRUE(write(2, 100, "-") && write(3, 101, std::string(last == Last::large ? 200'000 : 3000, 'b')));
    platter->set_faults({.sync_error = last == Last::checkpoint ? 0.2 : 1});
    const bool failed = last == Last::checkpoint ? !world.run(store().close()) : !sync();
    EXPECT_TRUE(failed || last == Last::checkpoint);
    platter->set_faults({});
    for (const std::string& path : platter->files()) {
      if (path.ends_with(".renew") && seed % 3 != 0) platter->lose_file(path);  // the process died before that note
    }
    open();
    const std::string served = read_all().value_or("");
    EXPECT_EQ(served.size(), info().length);
    EXPECT_TRUE(write(4, info().length, "c") && sync());
    platter->power_cut();
    life = std::make_unique<Life>(world, *platter, settings);
    const Result<> opened = world.run(store().open());
    if (!opened) return opened.error().text();
    const Result<std::string> left = read_all();
    if (!left) return left.error().text();
    return *left == served + "c" ? "" : fmt::format("{} bytes are left of {}", left->size(), served.size() + 1);
  }
};

TEST_F(FailedSyncTest, C23_WhatTheNextProcessServesSurvivesPowerCut) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    for (Last last : {Last::small, Last::large, Last::checkpoint})
      ASSERT_EQ(play(seed, last), "") << "seed " << seed << ", case " << static_cast<int>(last);
  }
}

TEST_F(FailedSyncTest, SyncedBytesSurviveAFailedRecordOfTheirSync) {
  for (const bool truncates : {false, true}) {
    std::string expected(200'000, 'a');
    fresh(1);
    ASSERT_TRUE(adopt(kChunk, 1) && write(1, 0, expected));
    platter->set_faults({.write_error = 1});
    (void)sync();
    platter->set_faults({});
    ASSERT_TRUE(sync());
    ASSERT_TRUE(truncates ? put(mutation_of(MutationKind::truncate, 1, 2, 100'000)) : write(2, 0, "b"));
    expected = truncates ? expected.substr(0, 100'000) : expected.replace(0, 1, "b");
    open();
    EXPECT_EQ(info().length, expected.size());
    EXPECT_TRUE(read_all() == expected);
  }
}

TEST_F(FailedSyncTest, DoubtIsNotReportedUntilItIsOnTheDisk) {
  fresh(1);
  ASSERT_TRUE(adopt(kChunk, 1) && write(1, 0, "text") && sync());
  platter->set_faults({.write_error = 1});
  EXPECT_FALSE(world.run(store().repairs().doubt_all()));
  platter->set_faults({});
  ASSERT_TRUE(world.run(store().repairs().doubt_all()));
  open();
  EXPECT_TRUE(info().suspect);
}

#ifdef GFS_MUTANTS
TEST_F(FailedSyncTest, TrustInThePageCacheIsNoticed) {
  const ScopedMutant bug("trust_page_cache");
  for (Last last : {Last::small, Last::large}) {
    int wrong = 0;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) wrong += play(seed, last).empty() ? 0 : 1;
    EXPECT_GT(wrong, 5) << static_cast<int>(last);
  }
}
#endif

}  // namespace
}  // namespace gfs::chunkserver
