// A firewall blocks one port while heartbeats continue. Writers avoid the server, health names it and the port, and both
// end by themselves when the port opens again.
#include <gmock/gmock.h>

#include <algorithm>
#include <functional>

#include "bus/messages/monitoring.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct BlockedPort : ClusterTest {
  using Hosts = std::function<bool(const std::string& from, const std::string& to)>;
  BlockedPort() {
    plan.deadline = 30s;
    plan.data_wait = 1s;
  }

  void start_with_three_masters() {
    plan.masters = 3;
    plan.chunkservers = 3;
    cluster.emplace(world, network, plan);
    for (int i = 0; i < 3; ++i) cluster->start_master(i);
    for (int i = 0; i < 3; ++i) cluster->start_chunkserver(i);
    ASSERT_TRUE(world.run_until([this] { return cluster->whole(); }, 60s));
    filesystem.emplace(node, random, bus, operator_settings(plan));
  }
  void block_data(Hosts blocked) {
    network.set_message_faults([blocked](const std::string& from, const std::string& to, const bus::Frames& frames) {
      const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
      const bool lost = envelope && envelope->type == bus::MessageType::data && blocked(from, to);
      return bus::SimNetwork::Odds{.loss = lost ? 1.0 : 0.0, .black_hole = true};
    });
  }
  void block_data_port_of(const std::string& server) {
    block_data([server](const std::string&, const std::string& to) { return to == server; });
  }
  static Task<> overwrite(client::Filesystem& to, std::string path, std::string text) {
    std::shared_ptr<client::File> file = co_await to.open(path, client::Filesystem::Open::write);
    Bytes bytes = Bytes::of(std::move(text));
    co_await file->write(0, std::move(bytes));
    co_await file->close();
  }
  // Writes a new file each second, and returns the longest time that one took.
  Duration write_for(Duration time) {
    Duration longest{};
    for (const Instant end = world.now() + time; world.now() < end; world.run_for(1s)) {
      const Instant begun = world.now();
      const Result<> written = put(fmt::format("/f{}", ++files), content);
      EXPECT_TRUE(written) << written.error().text();
      longest = std::max(longest, world.now() - begun);
    }
    return longest;
  }
  bus::ClusterStatus::Reply status() { return world.run(filesystem->status(), 30s).value(); }
  bus::Diagnose::Reply diagnosis() {
    const bus::Peer leader = bus::Peer::at(master_address(cluster->leader()));
    asker.set_cluster(status().cluster);
    return world.run(asker.call(leader, bus::Diagnose()), 30s).value();
  }
  // The findings about chunkservers.
  std::vector<std::string> findings() {
    std::vector<std::string> texts;
    for (const bus::Diagnose::Finding& one : diagnosis().findings) {
      if (one.code.starts_with("GFS_SERVERS")) texts.push_back(one.code + ": " + one.text);
    }
    return texts;
  }
  static auto names(const std::string& server, const std::string& what) {
    return ElementsAre(AllOf(HasSubstr("GFS_SERVERS_UNREACHABLE"), HasSubstr("(tcp://" + server + ":7510) " + what)));
  }
  void expect_recovery() {
    world.run_for(15s);
    EXPECT_THAT(findings(), IsEmpty());
    for (int i = 0; i < 30 && !status().codes.empty(); ++i) world.run_for(10s);
    EXPECT_THAT(status().codes, IsEmpty());
    for (int i = 1; i <= files; ++i) ASSERT_TRUE(get(fmt::format("/f{}", i)).value_or("") == content) << i;
  }

  const std::string content = std::string(100 << 10, 'x');
  int files = 0;
  bus::SimBus asker_bus{network, node, "operator"};
  bus::Endpoint asker{node, random, asker_bus, {.role = bus::kClient, .program = "test"}};
};

TEST_F(BlockedPort, AServerWithABlockedDataPortIsAvoidedAndNamed) {
  start(3);
  ASSERT_TRUE(put("/old", content));
  block_data_port_of("cs2");
  EXPECT_GT(write_for(25s), 1s);
  for (int i = 0; i < 6; ++i) {
    EXPECT_THAT(findings(), names("cs2", "cannot be reached on its data port 7511"));
    EXPECT_LT(write_for(5s), 500ms);
  }
  EXPECT_THAT(diagnosis().advice, HasSubstr("Allow TCP connections to port 7511"));
  const Instant begun = world.now();
  EXPECT_TRUE(world.run(overwrite(*filesystem, "/old", content), 30s));
  EXPECT_LT(world.now() - begun, 500ms) << "existing chunks do without the server too";
  network.set_message_faults({});
  expect_recovery();
}

TEST_F(BlockedPort, AServerThatCannotForwardIsAvoidedAndNamed) {
  start(3);
  block_data([](const std::string& from, const std::string&) { return from == "cs0"; });
  EXPECT_GT(write_for(50s), 1s);
  EXPECT_THAT(findings(), names("cs0", "cannot connect to the data port"));
  EXPECT_LT(write_for(10s), 500ms);
  network.set_message_faults({});
  expect_recovery();
}

TEST_F(BlockedPort, AServerThatOnlyTheMasterReachesIsAvoidedAndNamed) {
  start(3);
  for (const int other : {1, 2}) network.block(host(other), "cs0");
  world.run_for(50s);
  EXPECT_THAT(findings(), names("cs0", "cannot be reached on its control port 7510"));
  EXPECT_LT(write_for(10s), 500ms);
  network.clear_faults();
  expect_recovery();
}

TEST_F(BlockedPort, ANewLeaderFindsTheBlockWithoutAnyWrite) {
  start_with_three_masters();
  block_data_port_of("cs1");
  world.run_for(50s);
  EXPECT_THAT(findings(), names("cs1", "cannot be reached on its data port 7511"));
  cluster->kill_master(cluster->leader());
  world.run_for(20s);
  EXPECT_THAT(findings(), names("cs1", "cannot be reached on its data port 7511"));
}

TEST_F(BlockedPort, NoFirewallIsBlamedForAServerThatFailedWithTheLeader) {
  start_with_three_masters();
  world.run_for(10s);
  cluster->power_cut_chunkserver(0);
  cluster->power_cut_master(cluster->leader());
  world.run_for(15s);
  EXPECT_THAT(findings(), ElementsAre(HasSubstr("GFS_SERVERS_LOST")));
  EXPECT_THAT(diagnosis().advice, testing::Not(HasSubstr("It is running")));
}

TEST_F(BlockedPort, OneOfTwoServersIsNamedButStaysInUse) {
  start(2);
  block_data_port_of("cs1");
  write_for(30s);
  EXPECT_THAT(findings(), names("cs1", "cannot be reached on its data port 7511"));
  write_for(10s);
  EXPECT_EQ(status().by_sound.at(2), status().chunks_total);
}

TEST_F(BlockedPort, AClientsOwnFirewallBlamesNoServer) {
  start(3);
  auto first_hop = std::make_shared<std::string>();
  block_data([first_hop](const std::string& from, const std::string& to) {
    if (from == "client0" && first_hop->empty()) *first_hop = to;
    return from == "client0" && to == *first_hop;
  });
  EXPECT_GT(write_for(1s), 1s);
  EXPECT_LT(write_for(25s), 500ms);
  write_for(1min);
  EXPECT_THAT(status().codes, IsEmpty());
}

TEST_F(BlockedPort, AClientThatReachesNoDataPortStillWrites) {
  start(3);
  block_data([](const std::string& from, const std::string&) { return from == "client0"; });
  EXPECT_GT(write_for(1s), 1s);
  EXPECT_LT(write_for(10s), 500ms);
  expect_recovery();
}

}  // namespace
}  // namespace gfs::sim
