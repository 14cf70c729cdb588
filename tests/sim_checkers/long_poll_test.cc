// Idle subscribers and workers during an election. Three masters with keys, in virtual time.
#include <gtest/gtest.h>

#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/client/job_feed.h"
#include "client_cli/client/subscriber.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

TEST(LongPoll, AnElectionDoesNotFailAnIdleSubscriberOrWorker) {
  SimExecutor world;
  Scene scene{world, MountFixture::site_plan()};
  ASSERT_TRUE(world.run(scene.start(), 200s));
  ASSERT_TRUE(world.run(scene.client().make_directory("/a"), 200s));
  client::JobFeed feed(scene.client(), "/a", {.group = "g"});
  ASSERT_TRUE(world.run(feed.begin(), 200s));
  client::Subscriber subscriber(scene.client(), {.filter = {.path = "/b"}});
  ASSERT_TRUE(world.run(subscriber.next(0s), 200s));

  std::vector<std::string> errors;
  const auto note_error = [&errors](const auto& result) {
    if (!result) errors.push_back(result.error().message);
  };
  TaskGroup waiting;
  waiting.spawn(feed.next(), note_error);
  waiting.spawn(subscriber.next(client::kIdlePoll), note_error);
  world.run_for(10s);
  scene.cluster.kill_master(scene.cluster.leader());
  world.run_for(1min);
  EXPECT_EQ(errors, std::vector<std::string>());
}

}  // namespace
}  // namespace gfs::sim::mounts
