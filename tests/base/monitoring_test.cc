// The building blocks of metrics and alerts: quantiles, the Prometheus text format, the buffer pool and child
// processes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/disk/buffer_pool.h"
#include "base/monitoring/sheet_text.h"
#include "base/runtime/child_process.h"
#include "base/units.h"

namespace gfs {
namespace {

TEST(LatencyClasses, AQuantileLiesInItsClass) {
  Latencies times;
  EXPECT_FALSE(times.quantile(0.5));
  for (int i = 0; i < 98; ++i) times.add(700us);
  times.add(30ms);
  times.add(1h);
  EXPECT_EQ(times.quantile(0.49), 750us);
  EXPECT_EQ(times.quantile(0.985), 37500us);
  EXPECT_EQ(times.quantile(1), 10s);
}

TEST(SheetText, ANameComesOnceAndLabelsAreUtf8) {
  Sheet sheet;
  sheet.gauge("a", "First.", 1, {{"disk", "caf\xe9"}});
  sheet.counter("b_total", "Second.", Duration(1500ms));
  sheet.gauge("a", {}, false, {{"disk", "\""}});
  EXPECT_EQ(text_of(sheet),
            "# HELP a First.\n# TYPE a gauge\na{disk=\"caf\\\\xe9\"} 1\na{disk=\"\\\"\"} 0\n"
            "# HELP b_total Second.\n# TYPE b_total counter\nb_total 1.5\n");
}

TEST(Buffers, ThePoolFollowsTheLoadBetweenItsLimits) {
  const std::shared_ptr<BufferPool> pool = BufferPool::create(2 * MiB);
  const auto round_with = [&pool](std::size_t count) {
    std::vector<std::shared_ptr<std::uint8_t>> taken(count);
    for (auto& one : taken) one = pool->take(64 * KiB);
    EXPECT_EQ(pool->figures().used, count * 64 * KiB);
    taken.clear();
    pool->shrink();
    return pool->figures().idle;
  };
  EXPECT_EQ(round_with(100), 2 * MiB);
  EXPECT_EQ(round_with(16), MiB);
  EXPECT_EQ(round_with(16), MiB);
  EXPECT_EQ(round_with(0), BufferPool::kKeptMin);
  EXPECT_EQ(pool->figures().allocated, 100u);
}

TEST(OtherPrograms, AFailureSaysWhatWasPrinted) {
  EXPECT_TRUE(run_child({{"true"}}));
  const Error error = run_child({{"sh", "-c", "echo $(cat) $NAME >&2; exit 3"}, {"NAME=value"}, "input"}).error();
  EXPECT_EQ(error.message, "the command ended with exit code 3");
  EXPECT_EQ(error.why.at(0).reason, "input value");
  EXPECT_EQ(run_child({{"/nowhere"}}).error().code, Code::io_error);
}

TEST(OtherPrograms, OneThatNeverEndsIsKilled) {
  EXPECT_EQ(run_child({.words = {"yes"}, .patience = 50ms}).error().code, Code::deadline);
  const std::atomic<bool> stop = true;
  EXPECT_EQ(run_child({.words = {"yes"}, .patience = 1h, .stop = &stop}).error().code, Code::deadline);
}

}  // namespace
}  // namespace gfs
