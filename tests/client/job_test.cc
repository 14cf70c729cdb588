// JobLedger reports each job once, with its latest result, and merges adjacent ranges.
#include "client_cli/client/job.h"

#include <gtest/gtest.h>

namespace gfs::client {
namespace {

using bus::Fate;
using bus::SettledRecords;

std::string text(const std::vector<SettledRecords>& report) {
  std::string text;
  for (const SettledRecords& one : report) {
    const char* const fates[] = {"done", "again", "keep"};
    text += fmt::format("{}{}-{} {}", text.empty() ? "" : ", ", one.range.from, one.range.to,
                        fates[static_cast<int>(one.fate)]);
    if (one.fate == Fate::again) text += fmt::format(" x{} {} ms", one.tries, one.wait_ms);
  }
  return text;
}

class Ledger : public testing::Test {
 protected:
  Ledger() {
    for (std::uint64_t i = 0; i < 6; ++i) EXPECT_EQ(ledger.open({10 * i, 10 * i + 10}, 1), i + 1);
  }
  void settle(std::uint64_t i, Fate fate, std::uint32_t tries = 0, std::uint64_t wait_ms = 0) {
    ledger.settle(i + 1, {{10 * i, 10 * i + 10}, fate, tries, wait_ms});
  }
  JobLedger ledger;
};

TEST_F(Ledger, NeighboursAreReportedTogether) {
  for (std::uint64_t i : {4, 0, 1}) settle(i, Fate::done);
  settle(2, Fate::again, 1, 1000);
  settle(3, Fate::again, 1, 1000);
  EXPECT_EQ(text(ledger.report()), "0-20 done, 20-30 again x1 1000 ms, 30-40 again x1 1000 ms, 40-50 done")
      << "each failed record counts its own tries";
  ledger.reported(ledger.report());
  EXPECT_TRUE(ledger.all_reported());
  EXPECT_EQ(ledger.size(), 1u);
  settle(1, Fate::again, 1);
  EXPECT_TRUE(ledger.all_reported()) << "it is done already";
}

TEST_F(Ledger, WhatChangedDuringAReportIsReportedNext) {
  ledger.extend_all();
  const std::vector<SettledRecords> told = ledger.report();
  EXPECT_EQ(text(told), "0-60 keep");
  settle(2, Fate::done);
  ledger.reported(told);
  EXPECT_EQ(text(ledger.report()), "20-30 done");
}

TEST_F(Ledger, UnbegunJobsGoBackAsOneRange) {
  settle(0, Fate::done);
  for (std::uint64_t i = 2; i < 6; ++i) settle(i, Fate::again, 0);
  ledger.give_back_all();
  EXPECT_EQ(text(ledger.report()), "0-10 done, 10-20 again x1 0 ms, 20-60 again x0 0 ms");
  EXPECT_EQ(ledger.size(), 0u);
}

// After a truncation or an expired lease, a late worker settles a job whose range now belongs to another job.
TEST_F(Ledger, ALateWorkerDoesNotSettleAnotherJob) {
  ledger.open({15, 35}, 1);
  EXPECT_EQ(ledger.size(), 4u);
  for (std::uint64_t i : {1, 2, 3}) settle(i, Fate::done);
  EXPECT_TRUE(ledger.all_reported());
  ledger.open({40, 50}, 1);
  settle(4, Fate::done);
  EXPECT_TRUE(ledger.all_reported());
}

}  // namespace
}  // namespace gfs::client
