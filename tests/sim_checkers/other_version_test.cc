// Machines that are refused for their protocol number are waited for, and health names them. The daemons of another
// version are imitated by giving them another number.
#include <gmock/gmock.h>

#include "client_cli/client/filesystem_parts.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

struct OtherVersions : ClusterTest {
  static constexpr std::uint32_t kOlder = bus::kProtocolVersion - 1, kOwn = bus::kProtocolVersion, kNewer = kOwn + 1;
  static constexpr std::uint64_t kMiB = 1 << 20;

  OtherVersions() { plan.keys = false; }

  void restart_server(int number, std::uint32_t protocol) {
    cluster->protocol = protocol;
    cluster->kill_chunkserver(number);
    cluster->start_chunkserver(number);
  }
  void restart_master(int number, std::uint32_t protocol) {
    cluster->protocol = protocol;
    cluster->kill_master(number);
    cluster->start_master(number);
  }
  void upgrade_machine(int number) {
    restart_master(number, kNewer);
    restart_server(number, kNewer);
  }
  void start_three_machines() {
    plan.masters = plan.chunkservers = 3;
    plan.one_address = false;
    plan.default_settings = true;
    cluster.emplace(world, network, plan);
    cluster->start_master();
    world.run_for(5s);
    for (int i = 1; i < 3; ++i) cluster->start_master(i);
    for (int i = 0; i < 3; ++i) cluster->start_chunkserver(i);
    ASSERT_TRUE(world.run_until([this] { return cluster->whole(); }, 60s));
    filesystem.emplace(node, random, bus, operator_settings(plan));
    world.run_for(20s);
  }
  bus::ClusterStatus::Reply status() { return world.run(filesystem->status(), 60s).value(); }
  bus::Diagnose::Reply diagnose() { return world.run(filesystem->diagnose(), 60s).value(); }
  Result<> finalize() { return world.run(filesystem->finish_upgrade(), 60s); }
  std::vector<std::string> differences() {
    std::vector<std::string> texts;
    for (const bus::Diagnose::Finding& one : diagnose().findings) {
      if (one.code == "GFS_VERSIONS_DIFFER") texts.push_back(one.text);
    }
    return texts;
  }
  std::ptrdiff_t servers_in(std::string_view state) {
    return std::ranges::count(world.run(filesystem->servers()).value(), state, &bus::ServerInfo::state);
  }
  std::ptrdiff_t replicas_on(int server) {
    return std::ranges::count_if(cluster->disk(server).files(),
                                 [](const auto& path) { return path.ends_with(".data"); });
  }
  // Appends numbered lines, and remembers those that were acknowledged.
  Task<> keep_appending(std::shared_ptr<client::Appender> log) {
    for (int number = 0;; ++number) {
      const std::string line = fmt::format("<{}>", number);
      Bytes bytes = Bytes::of(line);
      const auto appended = co_await log->append(std::move(bytes)).outcome();
      if (appended) acknowledged.push_back(line);
      co_await node.sleep(500ms);
    }
  }

  std::vector<std::string> acknowledged;
};

TEST_F(OtherVersions, RefusedServersStartNoRepairAndNoPurge) {
  plan.racks = 4;
  plan.chunk_size = plan.fragment = plan.window = kMiB;
  plan.journal_segment = 64 << 10;
  plan.disk_capacity = 40 * kMiB;
  plan.quarantine_time = plan.trash = 72h;
  start(4);
  const std::string clip(kMiB / 2, 'x');
  for (int i = 0; i < 82; ++i, world.run_for(300ms)) ASSERT_TRUE(put(fmt::format("/{}", i), clip));
  world.run_for(1min);  // the trash would make room for recent writers
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(world.run(filesystem->remove(fmt::format("/{}", i))));
  world.run_for(1min);
  ASSERT_EQ(status().trash_items, 10U);
  const std::pair before(replicas_on(0), replicas_on(1));

  // Half of the chunks have a single replica on the servers that remain.
  for (const int server : {2, 3}) restart_server(server, kOlder);
  world.run_for(15min);
  restart_master(0, kOwn);
  world.run_for(5min);
  EXPECT_EQ(std::pair(replicas_on(0), replicas_on(1)), before);
  EXPECT_EQ(status().trash_items, 10U);
  EXPECT_EQ(servers_in("maint"), 2);
  EXPECT_THAT(status().codes, AllOf(Contains("GFS_VERSIONS_DIFFER"), Not(Contains("GFS_SERVERS_LOST")),
                                    Not(Contains("GFS_REPAIR_NEEDS_SPACE"))));
  EXPECT_THAT(differences(), testing::UnorderedElementsAre(HasSubstr("cs2"), HasSubstr("cs3")));
  EXPECT_THAT(diagnose().summary, HasSubstr("run an older version of gfs"));

  for (const int server : {2, 3}) cluster->kill_chunkserver(server);
  world.run_for(20s);
  for (const int server : {2, 3}) cluster->start_chunkserver(server);
  world.run_for(2min);
  EXPECT_EQ(std::pair(replicas_on(0), replicas_on(1)), before);
  EXPECT_EQ(status().health, "OK");
  EXPECT_THAT(cluster->broken(), IsEmpty());
}

TEST_F(OtherVersions, ARefusedServerThatStaysOffIsRepaired) {
  start(4);
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(put(fmt::format("/{}", i), "text"));
  restart_server(3, kNewer);
  world.run_for(1min);
  EXPECT_EQ(diagnose().advice, "Upgrade gfs on the masters.");
  cluster->kill_chunkserver(3);
  world.run_for(3min);
  EXPECT_EQ(servers_in("lost"), 1);
  EXPECT_EQ(status().chunks_under, 0U);
  EXPECT_THAT(differences(), IsEmpty());
}

TEST_F(OtherVersions, ThreeMachinesAreUpgradedUnderAWriter) {
  start_three_machines();
  ASSERT_TRUE(put("/log", ""));
  ASSERT_TRUE(put("/idle", "before"));
  TaskGroup writer;
  writer.spawn(keep_appending(world.run(filesystem->open_appender("/log")).value()));
  const auto continues = [this] {
    const std::size_t wanted = acknowledged.size() + 10;
    return world.run_until([&] { return acknowledged.size() >= wanted; }, 1min);
  };
  ASSERT_TRUE(continues());

  upgrade_machine(0);
  ASSERT_TRUE(continues());
  ASSERT_TRUE(put("/missed", "while the first machine waits"));
  world.run_for(1min);
  EXPECT_THAT(differences(), Contains(HasSubstr("runs a newer version")));

  upgrade_machine(1);
  filesystem->parts().context.endpoint.set_protocol(kNewer);
  ASSERT_TRUE(continues());
  world.run_for(2min);
  EXPECT_EQ(status().by_sound.at(1), 0U) << "the first machine has caught up with the second";
  EXPECT_THAT(diagnose().summary, HasSubstr("cs2"));
  EXPECT_THAT(status().codes, AllOf(Not(Contains("GFS_SERVERS_LOST")), Not(Contains("GFS_MASTERS_AWAY"))));
  const Result<> early = finalize();
  ASSERT_FALSE(early);
  EXPECT_EQ(early.error().code, Code::conflict);
  EXPECT_THAT(early.error().message, AllOf(HasSubstr("the chunkserver on cs2 runs"), HasSubstr("the master on")));

  upgrade_machine(2);
  ASSERT_TRUE(continues());
  writer.cancel();
  world.run_for(2min);
  EXPECT_EQ(status().health, "OK");
  EXPECT_TRUE(finalize());
  const std::string log = get("/log").value();
  for (const std::string& line : acknowledged) ASSERT_THAT(log, HasSubstr(line));
  EXPECT_EQ(get("/missed").value(), "while the first machine waits");
  EXPECT_THAT(cluster->broken(), IsEmpty());
}

TEST_F(OtherVersions, TheFirstUpgradedMasterDoesNotSuggestARecovery) {
  start_three_machines();
  cluster->kill_master(0);
  ASSERT_TRUE(put("/missed", "by the first master, but not by its chunkserver"));
  world.run_for(2min);
  cluster->protocol = kNewer;
  cluster->start_master(0);
  restart_server(0, kNewer);
  world.run_for(1min);
  filesystem->parts().context.endpoint.set_protocol(kNewer);
  const std::string text = world.run(filesystem->status(), 2min).error().text();
  EXPECT_THAT(text, AllOf(HasSubstr("run an older version"), Not(HasSubstr("--recover-alone"))));
}

TEST_F(OtherVersions, FinalizeNeedsEveryAnswerAndCommitsNothing) {
  start(3);
  const std::uint64_t index = status().index;
  EXPECT_TRUE(finalize());
  EXPECT_EQ(status().index, index);
  cluster->kill_chunkserver(1);
  const Result<> checked = finalize();
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().code, Code::conflict);
  EXPECT_THAT(checked.error().message, AllOf(HasSubstr("cs1"), HasSubstr("does not answer"), Not(HasSubstr("cs0"))));
  EXPECT_THAT(checked.error().message, Not(HasSubstr("Install")));
  EXPECT_EQ(checked.error().outcome(), Outcome::did_not_happen);
}

TEST_F(OtherVersions, ARefusedClientIsNamedUntilItStops) {
  start(3);
  bus::SimBus other_bus(network, node, "laptop");
  bus::Endpoint other(node, random, other_bus, {.role = bus::kClient, .program = "gfs-mount", .protocol = kNewer});
  EXPECT_FALSE(world.run(other.call(bus::Peer::at(kMasterAddress), bus::Hello{"gfs-mount 9.0.0"})));
  other.stop();
  EXPECT_THAT(differences(), ElementsAre("the client runs a newer version of gfs, and is refused"));
  EXPECT_THAT(diagnose().older_clients, ElementsAre("the client"));
  world.run_for(1min);
  EXPECT_EQ(status().health, "OK");
}

}  // namespace
}  // namespace gfs::sim
