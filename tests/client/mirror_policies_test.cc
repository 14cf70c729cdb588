// The pure rules of a mirror: which removals count, and when a file is copied again.
#include <gtest/gtest.h>

#include "client_cli/mirror/copy/database_copy.h"
#include "client_cli/mirror/copy/pacer.h"
#include "client_cli/mirror/state/turnover.h"

namespace gfs::mirror {
namespace {

TEST(Turnover, TemporaryFilesDoNotAddUp) {
  Turnover turnover;
  for (int i = 0; i < 1000; ++i) {
    turnover.note_created();
    turnover.note_removed({.recent = 1}, Instant(i * 1s));
  }
  EXPECT_EQ(turnover.removals(Instant(1000s)), 1U);
}

TEST(Turnover, NewFilesDoNotExcuseTheRemovalOfOldOnes) {
  Turnover turnover;
  for (int i = 0; i < 1000; ++i) {
    turnover.note_created();
    turnover.note_removed({.old = 1}, Instant(i * 1s));
  }
  EXPECT_EQ(turnover.removals(Instant(1000s)), 1000U);
  EXPECT_EQ(turnover.removals(Instant(2h)), 0U);
}

TEST(Turnover, AFileIsEmptiedOnlyOnce) {
  Turnover turnover;
  EXPECT_EQ(turnover.note_emptied("a", Instant(1s)), 1U);
  EXPECT_EQ(turnover.note_emptied("a", Instant(2s)), 1U);
  EXPECT_EQ(turnover.note_emptied("b", Instant(3s)), 2U);
  EXPECT_EQ(turnover.note_emptied("c", Instant(2h)), 1U);
}

TEST(Pacer, TheIntervalGrowsToTheCostAndEndsWithAPause) {
  Pacer pacer;
  Instant now(1h);
  for (const Duration interval : {1s, 2s, 4s, 8s, 16s, 20s, 20s}) {
    pacer.note_copied("image", false, {.rewritten = 20 << 20}, now);
    EXPECT_EQ(pacer.due("image", false, now), now + interval);
    now += interval;
  }
  now += 10min;
  EXPECT_LE(pacer.due("image", false, now), now);
  pacer.note_copied("image", false, {.rewritten = 20 << 20}, now);
  EXPECT_EQ(pacer.due("image", false, now), now + 1s);
}

TEST(Pacer, AnOpenFileWaitsUntilItIsClosed) {
  Pacer pacer;
  const Instant now(1h);
  EXPECT_EQ(pacer.due("clip", true, now), now + Pacer::kFirstOfOpen);
  EXPECT_EQ(pacer.due("clip", true, now + 1s), now + Pacer::kFirstOfOpen);
  EXPECT_LE(pacer.due("clip", false, now + 1s), now + 1s);
}

TEST(DatabaseNames, CompanionsLeadToTheirMainFile) {
  for (const std::string& companion : companions_of("a/db")) EXPECT_EQ(main_file_of(companion), "a/db");
  EXPECT_FALSE(main_file_of("a/-wal"));
  EXPECT_TRUE(companions_of(std::string(255, 'x')).empty());
}

}  // namespace
}  // namespace gfs::mirror
