// Several members of one consumer group in a whole cluster: what idle ones cost, and what operators see of them.
#include <gmock/gmock.h>

#include "client_cli/client/job_feed.h"
#include "client_cli/client/record_writer.h"
#include "master/files/queues/group_monitor.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

// The parameter is whether the queue is a directory.
class GroupMembers : public ClusterTest, public testing::WithParamInterface<bool> {
 protected:
  GroupMembers() {
    start(3);
    if (GetParam()) {
      EXPECT_TRUE(world.run(filesystem->make_directory("/q"), 10s));
    } else {
      EXPECT_TRUE(world.run(filesystem->create("/q"), 10s));
    }
  }

  Task<> produce(int count, Duration pause) {
    std::optional<client::RecordWriter> writer;
    if (!GetParam()) writer.emplace(co_await filesystem->open_appender("/q"));
    for (; count > 0; --count) {
      const std::string name = fmt::format("/q/{}", made++);
      if (writer) {
        (void)co_await writer->append(name);
      } else {
        (void)co_await filesystem->create(name);
      }
      co_await world.sleep(pause);
    }
  }
  Task<> work() {
    for (client::JobFeed feed(*filesystem, "/q", {.group = "g"});;) {
      client::Job job = co_await feed.next();
      if (fails(job.bytes.view())) {
        job.again(1h);
      } else {
        ++done;
        job.done();
      }
    }
  }
  // The requests of the client for 50 jobs that arrive one by one.
  std::uint64_t requests_with(int workers) {
    TaskGroup working;
    for (int i = 0; i < workers; ++i) working.spawn(work());
    EXPECT_TRUE(world.run(produce(1, 40s), 60s));
    const auto count = std::make_shared<std::uint64_t>(0);
    network.set_message_faults([count](const std::string& from, const std::string&, const bus::Frames&) {
      *count += from == "client0" ? 1 : 0;
      return bus::SimNetwork::Odds{};
    });
    EXPECT_TRUE(world.run(produce(50, 70ms), 60s));
    EXPECT_EQ(done, made);
    return *count;
  }
  bus::ListGroups::Group shown() { return world.run(filesystem->groups(), 10s)->groups.at(0); }

  int made = 0, done = 0;
  std::function<bool(std::string_view)> fails = [](std::string_view) { return false; };
};

TEST_P(GroupMembers, IdleOnesDoNotRace) {
  const std::uint64_t one = requests_with(1), eight = requests_with(8);
  EXPECT_LE(eight, one * 13 / 10) << one;
}

TEST_P(GroupMembers, AnotherOneTakesOverFromADeadIdleOne) {
  TaskGroup first, second, third;
  for (TaskGroup* one : {&first, &second, &third}) {
    one->spawn(work());
    world.run_for(100ms);
  }
  first.cancel();
  third.cancel();
  ASSERT_TRUE(world.run(produce(1, 0s), 10s));
  EXPECT_TRUE(world.run_until([this] { return done == 1; }, 4s));
}

TEST_P(GroupMembers, RetriesDoNotStopGoodJobs) {
  fails = [](std::string_view job) { return !job.ends_with('0'); };
  ASSERT_TRUE(world.run(produce(1300, 0s), 600s));
  TaskGroup working;
  working.spawn(work());
  EXPECT_TRUE(world.run_until([this] { return done == 130; }, 60s)) << done;
  world.run_for(1s);
  EXPECT_EQ(shown().retries, 1170u);
}

TEST_P(GroupMembers, AGroupThatFinishesNothingIsStalled) {
  const auto codes = [this] { return world.run(filesystem->status(), 10s)->codes; };
  fails = [](std::string_view) { return true; };
  TaskGroup working;
  working.spawn(work());
  ASSERT_TRUE(world.run(produce(2, 5s), 60s));
  EXPECT_THAT(codes(), testing::IsEmpty());
  world.run_for(master::GroupMonitor::kStalledAfter + 1s);
  EXPECT_THAT(codes(), testing::ElementsAre("GFS_GROUP_STALLED"));
  EXPECT_EQ(shown().consumers, 1u);
  EXPECT_GE(shown().oldest_ms, 600'000u);
  working.cancel();
  ASSERT_TRUE(world.run(produce(1, 80s), 120s));
  EXPECT_THAT(codes(), testing::IsEmpty()) << "a group without consumers is only behind";
  EXPECT_GT(shown().backlog, 0u);
}

INSTANTIATE_TEST_SUITE_P(FileAndDirectory, GroupMembers, testing::Bool());

}  // namespace
}  // namespace gfs::sim
