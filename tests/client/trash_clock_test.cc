// The trash of a mirror's disk keeps an entry for three days, whatever the wall clock does, also with a new process each day.
#include "client_cli/mirror/disk/trash_clock.h"

#include <gtest/gtest.h>

namespace gfs::mirror {
namespace {

TEST(TrashClock, NoStepShortensThePeriod) {
  constexpr WallMs kOneDay = TrashClock::kPeriod / 3;
  for (const WallMs before : {-1000, 0, 1000}) {
    for (const WallMs after : {-1000, 0, 2, 1000}) {
      TrashClock clock("");
      WallMs removed = 0;
      for (WallMs day = 0; day <= 10; ++day) {
        clock = TrashClock(clock.text());
        clock.advance({(20'000 + day + (day < 5 ? 0 : day == 5 ? before : after)) * kOneDay, day * kOneDay});
        if (day <= 5) removed = clock.now();
        if (day != 9) EXPECT_EQ(clock.is_due(clock.now() - removed), day == 10) << before << " " << after << " " << day;
      }
    }
  }
}

}  // namespace
}  // namespace gfs::mirror
