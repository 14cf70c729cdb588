// Spans follow tasks; sampled, slow and failed traces are exported and no others; everything is bounded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/trace/tracer.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::trace {
namespace {

using testing::UnorderedElementsAre;

class TraceTest : public testing::Test {
 protected:
  struct Collector final : Sink {
    explicit Collector(std::vector<Record>& to) : records(to) {}
    void take(Record record) override { records.push_back(std::move(record)); }
    Counts counts() const override { return {}; }
    std::vector<Record>& records;
  };

  void sample(std::uint32_t one_in) {
    tracer = std::make_unique<Tracer>(clock, 1, Origin{"test"}, Settings{.one_in = one_in},
                                      std::make_unique<Collector>(exported));
  }
  Task<> step(std::string name, Duration takes, Code code = Code::ok) {
    co_await clock.sleep(1ms);
    Span span = Span::child(name);
    co_await clock.sleep(takes);
    span.end(code);
  }
  Task<> steps(std::string name, Duration second, Code code) {
    co_await step(name + "1", 1ms);
    co_await detached(group, step(name + "2", second, code));
    co_await step(name + "3", 1ms);
  }
  void request(const std::string& name, Duration second = 1ms, Code code = Code::ok) {
    group.spawn(within(Span::operation(name), steps(name, second, code)));
  }
  // Returns each exported span as "parent/name".
  std::vector<std::string> family() {
    clock.run_for(1min);
    std::vector<std::string> names;
    for (const Record& one : exported) {
      const auto parent =
          std::ranges::find(exported, one.parent, [](const Record& other) { return other.context.span; });
      names.push_back(parent == exported.end() ? one.name : parent->name + "/" + one.name);
    }
    return names;
  }

  SimExecutor clock;
  std::vector<Record> exported;
  std::unique_ptr<Tracer> tracer;
  TaskGroup group;
};

TEST_F(TraceTest, InterleavedRequestsKeepTheirOwnSteps) {
  sample(1);
  request("a");
  request("b");
  EXPECT_THAT(family(), UnorderedElementsAre("a", "a/a1", "a/a2", "a/a3", "b", "b/b1", "b/b2", "b/b3"));
  EXPECT_EQ(exported.back().took, 6ms);
}

TEST_F(TraceTest, SlowAndFailedTracesAreKeptWhole) {
  sample(0);
  request("quick");
  request("s", 500ms);
  request("f", 1ms, Code::io_error);
  request("missing", 1ms, Code::not_found);
  request("overtaken", 1ms, Code::cancelled);
  EXPECT_THAT(family(), UnorderedElementsAre("s", "s/s1", "s/s2", "s/s3", "f", "f/f1", "f/f2", "f/f3"));
}

TEST_F(TraceTest, OneInAHundredIsSampled) {
  sample(100);
  for (int i = 0; i < 20000; ++i) Span::operation("one").end(Code::ok);
  EXPECT_NEAR(exported.size(), 200, 50);
}

TEST_F(TraceTest, WorkThatOutlivesItsRequestLeavesTheTrace) {
  sample(1);
  {
    const Span root = Span::operation("a");
    const Scope scope(root.ref());
    group.spawn(step("late", 1ms));
  }
  const Span next = Span::operation("in the same slot");
  EXPECT_THAT(family(), UnorderedElementsAre("a"));
}

TEST_F(TraceTest, SpansBeyondTheLimitsAreDroppedAndCounted) {
  sample(1);
  std::vector<Span> open(Tracer::kOpenMax + 3);
  for (Span& one : open) one = Span::operation("open");
  EXPECT_EQ(tracer->counts().dropped, 3u);
  open.clear();
  const std::string unsampled = Context{{1, 2}, 3}.text();
  for (std::size_t i = 0; i <= Tracer::kKeptMax; ++i)
    Span::continued(unsampled, "bad", Kind::server).end(Code::io_error);
  EXPECT_EQ(tracer->counts().dropped, 4u);
}

TEST_F(TraceTest, InspectedSpansAreGivenOnceAndExpire) {
  tracer = std::make_unique<Tracer>(clock, 1, Origin{"test"});
  EXPECT_FALSE(Span::operation("nobody exports it"));
  const Context parent{{1, 2}, 3, Sampling::inspected};
  for (int i = 0; i < 3; ++i) Span::continued(parent.text(), "served", Kind::server).end(Code::ok);
  EXPECT_TRUE(tracer->take_inspected({1, 3}, 2).empty());
  EXPECT_EQ(tracer->take_inspected(parent.trace, 2).size(), 2u);
  EXPECT_EQ(tracer->take_inspected(parent.trace, 2).size(), 1u);
  Span::continued(parent.text(), "forgotten", Kind::server).end(Code::ok);
  clock.run_for(Tracer::kInspectedKept + 1s);
  tracer->expire();
  EXPECT_TRUE(tracer->take_inspected(parent.trace, 2).empty());
}

TEST(TraceContext, OnlyB3IsRead) {
  const std::string id = "00f1e2d3c4b5a697", pair = id + "-" + id;
  for (const std::string& good : {pair + "-1", id + pair + "-d", pair + "-0"})
    EXPECT_EQ(Context::parse(good).value_or(Context()).text(), good);
  EXPECT_EQ(Context::parse(pair + "-1-" + id).value_or(Context()).text(), pair + "-1");
  for (const std::string& bad : std::vector<std::string>{"", "t", "0", "--", id, id + "-", "0" + pair, pair + "0",
                                                         id + "-000000000000000g", "0000000000000000-" + id})
    EXPECT_FALSE(Context::parse(bad)) << bad;
}

}  // namespace
}  // namespace gfs::trace
