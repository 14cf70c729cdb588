// The tree of --trace: clock skew, many steps with the same name, and malformed spans.
#include "client_cli/cli/output/span_tree.h"

#include <gtest/gtest.h>

namespace gfs::cli {
namespace {

Json span_of(const std::string& id, const char* parent, const char* name, unsigned at_ms, unsigned ms,
             const char* kind = "") {
  return {{"id", id},
          {"parentId", parent},
          {"name", name},
          {"kind", kind},
          {"timestamp", 1000 * at_ms},
          {"duration", 1000 * ms},
          {"tags", Json::object()}};
}

TEST(TraceTree, AWrongClockIsMovedIntoTheCall) {
  const Json spans{span_of("1", "", "mkdir", 50, 12), span_of("2", "1", "master.mkdir", 51, 10, "CLIENT"),
                   span_of("3", "2", "master.mkdir", 90000, 6, "SERVER"), span_of("4", "3", "log.commit", 90001, 4)};
  EXPECT_EQ(span_tree(spans),
            "    at ms   took ms  there ms  step\n"
            "     0.00     12.00            mkdir\n"
            "     1.00     10.00      6.00    master.mkdir\n"
            "     4.00      4.00                log.commit\n");
}

TEST(TraceTree, OfManyStepsTheFirstAndSlowestAreShown) {
  Json spans = Json::array({span_of("root", "", "put", 0, 100)});
  for (unsigned i = 0; i < 50; ++i) spans.push_back(span_of(std::to_string(i), "root", "write", i, i == 7 ? 30 : 2));
  EXPECT_EQ(span_tree(spans),
            "    at ms   took ms  there ms  step\n"
            "     0.00    100.00            put\n"
            "     0.00      2.00              write\n"
            "     7.00     30.00              write\n"
            "                                 write: 48 more, 2.00 ms on average\n");
}

TEST(TraceTree, AFieldOfAnotherTypeIsNoSpan) {
  const Json good = span_of("1", "", "put", 0, 1);
  EXPECT_TRUE(is_span(good));
  EXPECT_FALSE(is_span(7));
  for (const auto& field : good.items()) {
    Json bad = good;
    bad[field.key()] = -1;
    EXPECT_FALSE(is_span(bad)) << field.key();
  }
}

}  // namespace
}  // namespace gfs::cli
