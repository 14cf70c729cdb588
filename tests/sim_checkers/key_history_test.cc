// The checker of an S3 key accepts exactly the histories that some order explains.
#include "tests/sim/guarantees/objects/key_history.h"

#include <gtest/gtest.h>

namespace gfs::sim::guarantees {
namespace {

KeyEvent read_at(Duration time, const std::string& etag) { return {"GET", Instant(time), Instant(time + 1ms), {etag}}; }

TEST(KeyHistory, AnUnknownChangeHappensLateOrNever) {
  const KeyEvent put{.begun = Instant(2s), .writes = "a"};
  EXPECT_TRUE(is_linearizable({put, read_at(3s, "")}));
  EXPECT_TRUE(is_linearizable({put, read_at(3s, ""), read_at(4s, "a")}));
  EXPECT_FALSE(is_linearizable({put, read_at(3s, "a"), read_at(4s, "")}));
  EXPECT_FALSE(is_linearizable({put, read_at(1s, "a")}));
}

TEST(KeyHistory, ExactlyOneConditionalPutWins) {
  const KeyEvent won{"PUT", Instant(1s), Instant(2s), {""}, false, "a"};
  const KeyEvent lost{"PUT", Instant(1s), Instant(2s), {""}, true, "b"};
  EXPECT_TRUE(is_linearizable({lost, won, read_at(3s, "a")}));
  EXPECT_FALSE(is_linearizable({lost, won, read_at(3s, "b")}));
  EXPECT_FALSE(is_linearizable({won, won}));
  EXPECT_FALSE(is_linearizable({lost, lost}));
}

}  // namespace
}  // namespace gfs::sim::guarantees
