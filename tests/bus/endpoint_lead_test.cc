// A node that serves some requests only as the leader: what happens to them when it steps down, and to unknown
// requests.
#include <gtest/gtest.h>

#include <optional>

#include "base/log.h"
#include "bus/endpoint.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::bus {
namespace {

struct Service {
  explicit Service(Endpoint& e) : endpoint(e) {}
  Task<FileInfo> stat(Stat ask, Caller) {
    if (ask.path == "/slow") co_await endpoint.executor().sleep(1s);
    FileInfo info;
    info.path = name;
    co_return info;
  }
  Endpoint& endpoint;
  std::string name;
};

class EndpointLead : public testing::Test {
 protected:
  struct Node {
    Node(EndpointLead& test, const std::string& host, Role role)
        : bus(test.network, test.world, host),
          endpoint(test.world, test.random, bus, {.role = role, .program = host}),
          service(endpoint) {
      service.name = host;
      EXPECT_TRUE(bus.listen({"sim://" + host, {}, {}}));
    }
    ~Node() { endpoint.stop(); }
    SimBus bus;
    Endpoint endpoint;
    Service service;
  };

  EndpointLead() { log::set_level(log::Level::off); }
  void ask(const std::string& path, const Address& to = "sim://a") {
    answer.reset();
    Stat message{path};
    group.spawn(client.endpoint.call(Peer::at(to), std::move(message)),
                [this](Result<FileInfo> result) { answer = std::move(result); });
  }

  SimExecutor world;
  Random random{3};
  SimNetwork network{world, 4};
  Node a{*this, "a", kMaster}, b{*this, "b", kMaster}, client{*this, "client", kClient};
  std::optional<Result<FileInfo>> answer;
  TaskGroup group;
};

TEST_F(EndpointLead, EndsWhatRunsWhenItLeadsNoMore) {
  a.endpoint.leader().begin();
  a.endpoint.serve<&Service::stat>(a.service);
  ask("/slow");
  world.run_for(100ms);
  EXPECT_FALSE(answer);
  a.endpoint.leader().end(Error{Code::lost_link, "it is over", {}});
  world.run_for(100ms);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->error().code, Code::lost_link);
  ask("/later");
  world.run_for(100ms);
  ASSERT_TRUE(answer);
  EXPECT_FALSE(*answer) << "it is not served any more";
}

TEST_F(EndpointLead, KeepsAnswersBackWhileItIsNotSure) {
  bool unsure = true;
  a.endpoint.leader().delay_while([&unsure] { return unsure; });
  a.endpoint.leader().begin();
  a.endpoint.serve<&Service::stat>(a.service);
  ask("/a");
  world.run_for(100ms);
  EXPECT_FALSE(answer);
  unsure = false;
  a.endpoint.leader().release();
  world.run_for(100ms);
  ASSERT_TRUE(answer);
  EXPECT_TRUE(*answer);
}

TEST_F(EndpointLead, AnswersWhatArrivedBeforeItsLeadWasConfirmed) {
  a.endpoint.leader().delay_while([] { return true; });
  a.endpoint.leader().begin();
  a.endpoint.serve<&Service::stat>(a.service);
  const Instant before = world.now();
  ask("/a");
  world.run_for(100ms);
  a.endpoint.leader().confirm(before);
  world.run_for(100ms);
  EXPECT_FALSE(answer) << "another leader may have acknowledged a change since then";
  a.endpoint.leader().confirm(world.now());
  world.run_for(100ms);
  EXPECT_TRUE(answer);
}

TEST_F(EndpointLead, AHoldDelaysRepliesAndOtherOutput) {
  LeaderRequests& leader = a.endpoint.leader();
  leader.begin();
  a.endpoint.serve<&Service::stat>(a.service);
  leader.hold();
  int sent = 0;
  leader.after_hold([&sent] { ++sent; });
  ask("/a");
  world.run_for(100ms);
  leader.confirm(world.now());
  leader.release();
  world.run_for(100ms);
  EXPECT_FALSE(answer);
  EXPECT_EQ(sent, 0);
  leader.resume();
  world.run_for(100ms);
  EXPECT_TRUE(answer && *answer);
  EXPECT_EQ(sent, 1);
}

TEST_F(EndpointLead, PassesOnWhatItDoesNotServe) {
  b.endpoint.serve<&Service::stat>(b.service);
  a.endpoint.set_elsewhere([this](const Peer& from, const Envelope& header, const Frames& frames) {
    a.endpoint.pass_on("sim://b", from, header, frames);
    return true;
  });
  ask("/a");
  world.run_for(100ms);
  ASSERT_TRUE(answer && *answer);
  EXPECT_EQ((*answer)->path, "b");
}

}  // namespace
}  // namespace gfs::bus
