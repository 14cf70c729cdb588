// A service that the cluster refuses for its protocol number waits, says why, and resumes by itself. Each test gives a
// client another number, which stands for an upgrade of one side, and then the cluster's number again.
#include <gmock/gmock.h>

#include "base/runtime/task_group.h"
#include "bus/protocol.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/job_feed.h"
#include "client_cli/client/subscriber.h"
#include "client_cli/mirror/mirror.h"
#include "client_cli/mount/connection.h"
#include "client_cli/transfer/target/target.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using testing::Contains;
using testing::HasSubstr;

constexpr Duration kRefusalTime = 10min;

struct RefusedService : ClusterTest {
  void SetUp() override {
    start(3);
    service.emplace(node, random, service_bus, client_settings(plan));
    ASSERT_TRUE(world.run(filesystem->make_directory("/in"), 60s));
  }
  static void refuse(bus::Endpoint& endpoint) { endpoint.set_protocol(bus::kProtocolVersion + 1); }
  static void admit(bus::Endpoint& endpoint) { endpoint.set_protocol(bus::kProtocolVersion); }
  static bus::Endpoint& endpoint_of(client::Filesystem& client) { return client.parts().context.endpoint; }
  // Workers and watchers repeat a call after such an error.
  static void expect_refusal(const Error& error) {
    EXPECT_TRUE(client::master_may_recover(error.code)) << error.text();
    EXPECT_EQ(error.cause, Cause::other_protocol) << error.text();
    EXPECT_THAT(error.message, HasSubstr("upgrade"));
  }

  bus::SimBus service_bus{network, node, "client1"};
  std::optional<client::Filesystem> service;
};

TEST_F(RefusedService, AMountWaitsAndSaysWhy) {
  bus::SimBus link(network, node, "client2");
  mount::Connection connection(node, random, link, client_settings(plan));
  refuse(connection.context.endpoint);
  std::optional<Result<bus::MountLook::Reply>> found;
  TaskGroup group;
  group.spawn(connection.ask(bus::MountLook{.path = "/in"}),
              [&found](Result<bus::MountLook::Reply> reply) { found = std::move(reply); });
  world.run_for(kRefusalTime);
  EXPECT_FALSE(found);
  EXPECT_THAT(connection.trouble(), HasSubstr("upgrade"));
  admit(connection.context.endpoint);
  ASSERT_TRUE(world.run_until([&found] { return found.has_value(); }, 60s));
  EXPECT_TRUE(*found);
}

TEST_F(RefusedService, AWorkerLosesNoAttempt) {
  client::JobFeed feed(*service, "/in", {.group = "workers"});
  for (const std::string path : {"/in/before_start", "/in/while_running"}) {
    refuse(endpoint_of(*service));
    ASSERT_TRUE(put(path, "x"));
    const Result<client::Job> refused = world.run(feed.next(), kRefusalTime);
    ASSERT_FALSE(refused);
    expect_refusal(refused.error());
    admit(endpoint_of(*service));
    Result<client::Job> job = world.run(feed.next(), 120s);
    ASSERT_TRUE(job) << job.error().text();
    EXPECT_EQ(job->path, path);
    EXPECT_EQ(job->tries(), 1u);
    job->done();
    ASSERT_TRUE(world.run(feed.report(), 60s));
  }
}

TEST_F(RefusedService, AWatcherMissesNoEvent) {
  client::Subscriber watcher(*service, {.filter = {.path = "/in"}, .cursor = "watcher"});
  ASSERT_TRUE(world.run(watcher.next(0s), 60s));
  refuse(endpoint_of(*service));
  ASSERT_TRUE(put("/in/file", "x"));
  const Result<std::vector<bus::Event>> refused = world.run(watcher.next(), kRefusalTime);
  ASSERT_FALSE(refused);
  expect_refusal(refused.error());
  admit(endpoint_of(*service));
  const Result<std::vector<bus::Event>> events = world.run(watcher.next(), 60s);
  ASSERT_TRUE(events) << events.error().text();
  EXPECT_THAT(*events, Contains(testing::Field(&bus::Event::path, "/in/file")));
}

// The parameter is the site that refuses the mirror.
struct RefusedMirror : RefusedService, testing::WithParamInterface<std::string> {};

TEST_P(RefusedMirror, NamesTheSiteAndResumes) {
  bus::SimBus link(network, node, "client2");
  client::Filesystem remote(node, random, link, client_settings(plan));
  const auto target = transfer::cluster_target(remote, "/copy");
  std::vector<std::string> warnings;
  mirror::Options options{.name = "copy", .source = "/in", .target = "/copy"};
  options.warn = [&warnings](const std::string& text) { warnings.push_back(text); };
  mirror::Mirror copier(*service, *target, random, options);
  bus::Endpoint& refused = endpoint_of(GetParam() == "source" ? *service : remote);
  refuse(refused);
  bool has_ended = false;
  TaskGroup group;
  group.spawn(copier.run(), [&has_ended](const Result<>& /*ended*/) { has_ended = true; });
  for (const std::string name : {"before_start", "while_running"}) {
    refuse(refused);
    ASSERT_TRUE(put("/in/" + name, name));
    world.run_for(kRefusalTime);
    ASSERT_FALSE(has_ended) << name;
    EXPECT_THAT(warnings, Contains(HasSubstr("upgrade the " + GetParam() + " site")).Times(1));
    admit(refused);
    world.run_for(5min);
    EXPECT_EQ(get("/copy/" + name).value_or(""), name);
    warnings.clear();
  }
}

INSTANTIATE_TEST_SUITE_P(Sites, RefusedMirror, testing::Values("source", "target"));

}  // namespace
}  // namespace gfs::sim
