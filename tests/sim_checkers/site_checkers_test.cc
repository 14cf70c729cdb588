// The availability checker and the file ledger of the site simulation reject the histories that they must reject.
#include <gtest/gtest.h>

#include "tests/sim/checkers/site/availability.h"
#include "tests/sim/checkers/site/file_ledger.h"

namespace gfs::sim {
namespace {

constexpr Instant kZero{};

TEST(AvailabilityChecker, PutMustSucceedWithinTheBound) {
  AvailabilityChecker checker(30s);
  for (std::uint64_t put = 1; put <= 4; ++put) checker.begin(put, kZero);
  EXPECT_NE(checker.end(1, kZero + 1s, fail(Code::unreachable, "no master")), "");
  EXPECT_EQ(checker.end(2, kZero + 30s, {}), "");
  EXPECT_NE(checker.end(3, kZero + 31s, {}), "");
  EXPECT_NE(checker.check_running(4, kZero + 31s), "");
  EXPECT_EQ(checker.check_running(4, kZero + 32s), "") << "it was reported already";
}

TEST(AvailabilityChecker, DisturbanceRestartsTheBoundOnly) {
  AvailabilityChecker checker(30s);
  for (std::uint64_t put = 1; put <= 3; ++put) checker.begin(put, kZero);
  checker.disturbed(kZero + 20s);
  EXPECT_NE(checker.end(1, kZero + 21s, fail(Code::lost_link, "the leader died")), "");
  EXPECT_EQ(checker.end(2, kZero + 50s, {}), "");
  EXPECT_NE(checker.end(3, kZero + 51s, {}), "");
}

TEST(AvailabilityChecker, ExcusedPutIsNotJudged) {
  AvailabilityChecker checker(30s);
  checker.begin(1, kZero);
  checker.excuse(1);
  EXPECT_EQ(checker.end(1, kZero + 1h, fail(Code::deadline, "no quorum")), "");
  EXPECT_EQ(checker.checked(), 0u);
}

TEST(FileLedger, OnlyFilesOfALossyPeriodMayBeMissing) {
  FileLedger ledger;
  ledger.allow_loss(kZero + 10s, kZero + 20s);
  const FileLedger::Entry before{"/a", 1, kZero + 9s}, during{"/b", 2, kZero + 15s}, after{"/c", 3, kZero + 21s};
  const Result<Bytes> missing = fail(Code::not_found, "no such file");
  EXPECT_NE(ledger.check(before, missing), "");
  EXPECT_EQ(ledger.check(during, missing), "");
  EXPECT_NE(ledger.check(after, missing), "");
  EXPECT_EQ(ledger.check(before, file_content(1)), "");
  EXPECT_NE(ledger.check(during, file_content(1)), "") << "a file that survived must have its own content";
}

}  // namespace
}  // namespace gfs::sim
