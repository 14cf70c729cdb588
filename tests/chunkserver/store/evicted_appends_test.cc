#include "chunkserver/store/evicted_appends.h"

#include <gtest/gtest.h>

#include "base/random.h"

namespace gfs::chunkserver {
namespace {

// Each job comes more than an hour after the previous one, and so evicts it.
class EvictedAppendsTest : public testing::Test {
 protected:
  AppendRecords::Ask run_job(std::uint64_t chunk) {
    now_ += AppendRecords::kKeptMs + 1;
    const ClientId job = ClientId::random(random_);
    table_.add({chunk}, records_[chunk], job, {.first = 1, .count = 1, .size = 5, .time_ms = now_});
    return {.id = {job, 1}, .count = 1, .size = 5, .asked_ms = now_};
  }
  std::string retry(std::uint64_t chunk, const AppendRecords::Ask& ask) {
    const auto known = table_.check({chunk}, records_[chunk], ask, 0);
    if (!known) return name_of(known.error().code);
    return known->has_value() ? "repeat" : "new";
  }

  Random random_{1};
  std::int64_t now_ = 1000;
  EvictedAppends table_{4};
  std::map<std::uint64_t, AppendRecords> records_;
};

TEST_F(EvictedAppendsTest, ARetryIsRecognizedAndThenRefused) {
  const AppendRecords::Ask first = run_job(1);
  for (int i = 0; i < 4; ++i) run_job(1);
  EXPECT_EQ(retry(1, first), "repeat");
  run_job(1);
  EXPECT_EQ(retry(1, first), "record_expired");
}

TEST_F(EvictedAppendsTest, AnOldJobThatStoredNothingMayStillRun) {
  const AppendRecords::Ask elsewhere = run_job(2);
  for (const std::uint64_t chunk : {2, 1, 1}) run_job(chunk);
  EXPECT_EQ(retry(1, elsewhere), "new");
  table_.forget({1});
  run_job(1);
  EXPECT_EQ(retry(1, elsewhere), "record_expired");
}

TEST_F(EvictedAppendsTest, TheNextChunkInheritsTheEntries) {
  const AppendRecords::Ask first = run_job(1);
  run_job(1);
  table_.note_sealed({1}, records_[1]);
  table_.import({2}, records_[2], records_[1], now_);
  EXPECT_EQ(retry(2, first), "repeat");
}

TEST_F(EvictedAppendsTest, TheEntriesMoveToAnotherDiskWithTheirChunk) {
  const AppendRecords::Ask first = run_job(1);
  run_job(1);
  EvictedAppends other;
  other.copy_from(table_, {1});
  const auto known = other.check({1}, records_[1], first, 0);
  EXPECT_TRUE(known && known->has_value());
}

TEST_F(EvictedAppendsTest, AForkInheritsOnlyEarlierEntries) {
  const AppendRecords::Ask before = run_job(1);
  run_job(1);
  records_[2] = records_[1];
  table_.note_forked({1}, {2});
  const AppendRecords::Ask after = run_job(1);
  run_job(1);
  EXPECT_EQ(retry(2, before), "repeat");
  EXPECT_EQ(retry(2, after), "new");
}

}  // namespace
}  // namespace gfs::chunkserver
