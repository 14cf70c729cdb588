// A waiting service reports an outage once, and once more if it turns into a refusal.
#include "client_cli/client/cluster/outage_notice.h"

#include <gtest/gtest.h>

namespace gfs::client {
namespace {

TEST(OutageNotice, ARefusalIsReportedDuringAnOutage) {
  const Error down{Code::unreachable, "", {}, Cause::connection_refused};
  const Error refused{Code::unreachable, "", {}, Cause::other_protocol};
  OutageNotice notice;
  for (int outage = 0; outage < 2; ++outage) {
    EXPECT_FALSE(notice.note_success());
    EXPECT_TRUE(notice.note_failure(down));
    EXPECT_FALSE(notice.note_failure(down));
    EXPECT_TRUE(notice.note_failure(refused));
    EXPECT_FALSE(notice.note_failure(down));
    EXPECT_FALSE(notice.note_failure(refused));
    EXPECT_TRUE(notice.note_success());
  }
}

}  // namespace
}  // namespace gfs::client
