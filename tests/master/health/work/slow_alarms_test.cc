// The alarms that take hours or days: forecasts, and an unfinished upgrade.
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "base/units.h"
#include "master/health/work/fill_forecast.h"

namespace gfs::master {
namespace {

struct SlowAlarms : testing::Test {
  SlowAlarms() {
    for (const char* path : {"/a", "/a/b"}) apply(MakeDirectoryOp{path});
  }
  Decision apply(OpBody body) {
    Decision decision = state.apply({{.time = now}, std::move(body)});
    EXPECT_TRUE(decision.ok()) << decision.text;
    return decision;
  }
  void set_quota(const std::string& path, std::uint64_t bytes) {
    apply(SetDirectoryPolicyOp{path, {.quota_bytes = static_cast<std::int64_t>(bytes)}});
  }
  void add_file(std::uint64_t bytes) {
    const InodeId file = apply(CreateFileOp{fmt::format("/a/b/{}", ++files), 3}).info.inode;
    apply(SetSizeOp{file, bytes});
  }
  // Writes this much in each ten minutes, and returns the last texts.
  std::string grow(Duration time, std::uint64_t bytes) {
    std::string texts;
    for (const WallMs end = now + to_ms(time); now < end; now += 600'000) {
      if (bytes > 0) add_file(bytes);
      WorkReview review(state, now, 24h, raised);
      forecast->review(review);
      texts.clear();
      raised.clear();
      for (const Stoppage& one : review.found) {
        texts += one.text;
        raised[one.alarm] = one.number;
      }
    }
    return texts;
  }
  void elect() {
    for (const auto& [alarm, number] : raised) apply(NoteWorkOp{.raised = {{alarm, number}}});
    forecast.emplace(state, [this] { return free; });
  }

  MasterState state;
  WallMs now = 1'800'000'000'000;
  int files = 0;
  std::optional<std::uint64_t> free;
  WorkReview::Raised raised;
  std::optional<FillForecast> forecast{std::in_place, state, [this] { return free; }};
};

TEST_F(SlowAlarms, SixHoursOfGrowthWarnOfAQuota) {
  set_quota("/a", 150 * MiB);
  EXPECT_EQ(grow(6h, MiB), "");
  EXPECT_EQ(grow(10min, MiB),
            "/a is near its quota: it has room for 113.0 MiB, and is expected to grow by 144.0 MiB within a day");
  elect();
  EXPECT_NE(grow(1h, MiB), "");
  set_quota("/a", GiB);
  EXPECT_EQ(grow(10min, MiB), "");
}

TEST_F(SlowAlarms, AQuietNightEndsNoForecast) {
  set_quota("/a", 150 * MiB);
  EXPECT_NE(grow(7h, MiB), "");
  EXPECT_NE(grow(12h, 0), "");
  EXPECT_EQ(grow(13h, 0), "");
}

TEST_F(SlowAlarms, AnImportRaisesNothing) {
  const auto raises = [this] {
    (void)grow(6h, KiB);
    std::string texts;
    for (int step = 0; step < 60; ++step) texts += grow(10min, step < 12 ? 10 * MiB : KiB);
    return !texts.empty();
  };
  free = 100 * MiB;
  EXPECT_FALSE(raises());
  const ScopedMutant bug("import_is_growth");
  EXPECT_TRUE(raises());
}

TEST_F(SlowAlarms, DataThatWillExpireFillsNothing) {
  free = 100 * MiB;
  set_quota("/a", 150 * MiB);
  apply(SetExpiryOp{.path = "/a/b", .bytes = 100 * MiB});
  EXPECT_EQ(grow(7h, MiB), "");
  apply(SetExpiryOp{.path = "/a/b", .age = to_ms(12h)});
  EXPECT_EQ(grow(20min, MiB), "");
  apply(SetExpiryOp{.path = "/a/b", .age = to_ms(30 * 24h)});
  EXPECT_TRUE(grow(20min, MiB).contains("the cluster has room for 100.0 MiB"));
}

}  // namespace
}  // namespace gfs::master
