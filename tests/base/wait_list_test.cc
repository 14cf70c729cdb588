// WaitList: all waiting tasks get the same result, new ones wait for the next time, and cancelled ones leave nothing.
#include "base/runtime/wait_list.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "base/runtime/task_group.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs {
namespace {

Task<> wait_for(WaitList<int>* list, int number, std::vector<int>* seen) {
  const int value = co_await list->wait();
  seen->push_back(number * 100 + value);
}

TEST(WaitList, AllGetTheResultInTheOrderOfWaiting) {
  WaitList<int> list;
  std::vector<int> seen;
  TaskGroup group;
  EXPECT_TRUE(list.empty());
  for (int i = 1; i <= 3; ++i) group.spawn(wait_for(&list, i, &seen));
  EXPECT_FALSE(list.empty());
  EXPECT_TRUE(seen.empty());
  list.tell(7);
  EXPECT_EQ(seen, (std::vector<int>{107, 207, 307}));
  EXPECT_TRUE(list.empty());
  list.tell(8);
  EXPECT_EQ(seen.size(), 3u);
}

TEST(WaitList, AnErrorReachesAll) {
  WaitList<> list;
  std::vector<Code> codes;
  TaskGroup group;
  auto wait = [](WaitList<>* waits) -> Task<> { co_await waits->wait(); };
  for (int i = 0; i < 2; ++i) {
    group.spawn(wait(&list), [&codes](Result<> result) { codes.push_back(result ? Code::ok : result.error().code); });
  }
  list.tell(fail(Code::corrupt, "torn"));
  EXPECT_EQ(codes, (std::vector<Code>{Code::corrupt, Code::corrupt}));
}

Task<> wait_twice(WaitList<>* list, int* times) {
  co_await list->wait();
  ++*times;
  co_await list->wait();
  ++*times;
}

TEST(WaitList, ATaskThatWaitsAgainWaitsForTheNextTime) {
  WaitList<> list;
  int times = 0;
  TaskGroup group;
  group.spawn(wait_twice(&list, &times));
  list.tell();
  EXPECT_EQ(times, 1);
  EXPECT_FALSE(list.empty());
  list.tell();
  EXPECT_EQ(times, 2);
}

TEST(WaitList, ItsEndCancelsThoseThatWait) {
  auto list = std::make_unique<WaitList<int>>();
  SimExecutor world;
  auto wait = [](std::unique_ptr<WaitList<int>>* waits) -> Task<int> {
    Future<int> future = (*waits)->wait();
    waits->reset();
    co_return co_await std::move(future);
  };
  Result<int> result = world.run(wait(&list));
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Code::cancelled);
}

TEST(WaitList, AWaitingTaskMayDestroyIt) {
  auto list = std::make_unique<WaitList<int>>();
  int reached = 0;
  TaskGroup group;
  auto wait = [](std::unique_ptr<WaitList<int>>* waits, int* count) -> Task<> {
    co_await (*waits)->wait();
    waits->reset();
    ++*count;
  };
  for (int i = 0; i < 3; ++i) group.spawn(wait(&list, &reached));
  list->tell(1);
  EXPECT_EQ(reached, 3);
  EXPECT_EQ(list, nullptr);
}

// tell() copies the result once for each place in the list.
struct Counted {
  Counted() = default;
  Counted(const Counted&) { ++copies; }
  Counted(Counted&&) noexcept {}
  static inline int copies = 0;
};

TEST(WaitList, CancelledTasksDoNotPileUp) {
  WaitList<Counted> list;
  std::vector<Future<Counted>> kept;
  for (int i = 0; i < 10'000; ++i) {
    Future<Counted> future = list.wait();
    if (i % 1000 == 0) kept.push_back(std::move(future));  // the others are dropped at once
  }
  Counted::copies = 0;
  list.tell(Counted());
  for (const Future<Counted>& future : kept) EXPECT_TRUE(future.ready());
  EXPECT_GE(Counted::copies, 10);
  EXPECT_LT(Counted::copies, 100);
}

}  // namespace
}  // namespace gfs
