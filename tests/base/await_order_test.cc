// The order of evaluation around co_await, which the standard prescribes and gfs relies on. A compiler must pass these
// tests before CMake may accept it (docs/design/toolchain.md).
#include <gtest/gtest.h>

#include <string>

#include "base/runtime/task.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs {
namespace {

// Each step appends its letter to `steps_` when it is evaluated.
class AwaitOrder : public testing::Test {
 protected:
  std::string text(char letter) {
    steps_ += letter;
    return {letter};
  }
  bool now(char letter, bool value) {
    steps_ += letter;
    return value;
  }
  Task<bool> later(char letter, bool value) { co_return now(letter, value); }

  SimExecutor world_;
  std::string steps_;
};

TEST_F(AwaitOrder, AFalseOperandSkipsTheAwait) {
  const auto both = [this]() -> Task<bool> { co_return now('a', false) && (co_await later('b', true)); };
  EXPECT_FALSE(world_.run(both()).value());
  EXPECT_EQ(steps_, "a");
}

TEST_F(AwaitOrder, OnlyTheChosenBranchIsEvaluated) {
  const auto choose = [this]() -> Task<> { co_await later(now('a', false) ? text('b').front() : 'c', true); };
  ASSERT_TRUE(world_.run(choose()));
  EXPECT_EQ(steps_, "ac");
}

TEST_F(AwaitOrder, MembersAreInitializedFromLeftToRight) {
  struct Request {
    bool first;
    char second;
  };
  const auto send = [this]() -> Task<> { co_await later('c', Request{now('a', true), text('b').front()}.first); };
  ASSERT_TRUE(world_.run(send()));
  EXPECT_EQ(steps_, "abc");
}

TEST_F(AwaitOrder, ContinueEvaluatesTheConditionOfADoLoop) {
  const auto loop = [this]() -> Task<> {
    do {
      if (now('a', steps_.empty())) continue;
      now('b', true);
    } while (co_await later('c', steps_.size() < 2));
  };
  ASSERT_TRUE(world_.run(loop()));
  EXPECT_EQ(steps_, "acabc");
}

}  // namespace
}  // namespace gfs
