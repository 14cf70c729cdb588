// A site of unequal machines grows and shrinks under load, with elections. The log shows what was placed and moved.
#include <gtest/gtest.h>

#include <cmath>

#include "base/log.h"
#include "bus/messages/client/repair.h"
#include "master/state/op.h"
#include "tests/sim/mount/scene.h"
#include "tests/sim/scenarios/liveness.h"

namespace gfs::sim::mounts {
namespace {

struct Growth : testing::Test {
  static constexpr int kMachines = 50;
  static constexpr std::uint64_t kFileSize = 128 << 10;

  static Plan site_plan() {
    log::set_level(log::Level::off);
    Plan plan = plan_liveness(7, kMachines);
    plan.masters = 3;
    plan.racks = kMachines;
    plan.keys = true;
    plan.chunk_size = 64 * kFileSize;
    plan.journal_segment = kFileSize;
    plan.trash = {};
    plan.quarantine_time = 1s;
    return plan;
  }
  void start(Plan plan, std::function<std::uint64_t(int)> capacity) {
    scene = std::make_unique<Scene>(world, std::move(plan));
    for (int i = 0; i < kMachines; ++i) scene->cluster.disk(i).set_capacity(capacity(i));
    ASSERT_TRUE(world.run(scene->start(machines), 120s));
    world.run_for(5s);
  }
  void grow_to(int count) {
    while (machines < count) scene->cluster.start_chunkserver(machines++);
    ASSERT_TRUE(world.run_until([&] { return scene->cluster.registered() == machines; }, 120s));
  }

  static std::string content_of(int file) { return fmt::format("{:*>{}}", file, kFileSize); }
  Task<> store(int count) {
    for (const int end = files + count; files < end; ++files) {
      const std::string path = in_cluster(std::to_string(files));
      const auto file = co_await scene->client().begin_file(path, 3);
      co_await file->append(Bytes::of(content_of(files)));
      (void)co_await scene->client().finish_file(file, path, {});
    }
  }
  void verify(int step) {
    for (int file = 0; file < files; file += step) {
      const Result<std::string> read = world.run(scene->read_file(std::to_string(file)), 60s);
      ASSERT_TRUE(read) << read.error().text();
      ASSERT_TRUE(*read == content_of(file)) << file;
    }
  }
  template <class Request>
  Request::Reply ask(Request request) {
    return world.run(scene->ask_master(std::move(request)), 60s).value();
  }
  void replace_leader() {
    const int leader = scene->cluster.leader();
    ASSERT_GE(leader, 0);
    scene->cluster.kill_master(leader);
    world.run_for(1s);
    scene->cluster.start_master(leader);
  }
  void rebalance_with_election() {
    for (int polls = 0; ask(bus::ShowBalance{}).moves.empty(); ++polls) {
      ASSERT_LT(polls, 3000) << "nothing moves";
      world.run_for(10ms);
    }
    replace_leader();
    for (int calm = 0, rounds = 0; calm < 8; ++rounds) {
      ASSERT_LT(rounds, 300) << "rebalancing does not end";
      ASSERT_TRUE(world.run(store(1), 60s));
      world.run_for(1s);
      calm = ask(bus::ShowBalance{}).filling ? 0 : calm + 1;
    }
  }
  std::string check_fills() {
    const bus::ShowBalance::Reply balance = ask(bus::ShowBalance{});
    const auto [least, most] = std::ranges::minmax(balance.servers, {}, &bus::ShowBalance::Server::share);
    EXPECT_LE(std::max(balance.mean - least.share, most.share - balance.mean), balance.threshold);
    return fmt::format("{:.0f} to {:.0f} % full", 100 * least.share, 100 * most.share);
  }

  struct Changes {
    int copied = 0, needed = 0;         // replicas; `needed` would have given each server the same number in the end
    std::set<std::set<ServerId>> sets;  // of new chunks
  };
  Changes take_changes() {
    Changes changes;
    std::map<ServerId, int> gains;
    for (const master::LogRecord& record : master_log(scene->cluster.master_logs())) {
      const Result<master::Op> op = master::decode_op(record.op);
      if (!op || record.header.index <= seen) continue;
      seen = record.header.index;
      if (const auto* added = std::get_if<master::AllocateChunkOp>(&op->body))
        changes.sets.insert(members[added->handle] = {added->members.begin(), added->members.end()});
      const auto* change = std::get_if<master::ReconfigureOp>(&op->body);
      if (change == nullptr) continue;
      const auto before = std::exchange(members[change->handle], {change->members.begin(), change->members.end()});
      for (const ServerId server : before) --gains[server];
      for (const ServerId server : change->members) {
        ++gains[server];
        changes.copied += before.contains(server) ? 0 : 1;
      }
    }
    for (const auto& [server, gain] : gains) changes.needed += std::max(gain, 0);
    return changes;
  }
  // The bytes that must move before all servers are equally full.
  double unevenness() {
    double used = 0, capacity = 0, excess = 0;
    const std::vector<bus::ServerInfo> servers = ask(bus::ListServers{}).servers;
    for (const bus::ServerInfo& one : servers) {
      used += static_cast<double>(one.used);
      capacity += static_cast<double>(one.used + one.free);
    }
    for (const bus::ServerInfo& one : servers)
      excess +=
          std::max(0.0, static_cast<double>(one.used) - used / capacity * static_cast<double>(one.used + one.free));
    return excess;
  }
  std::string check_moves(double most = HUGE_VAL) {
    const Changes changes = take_changes();
    EXPECT_GT(changes.needed, 0);
    EXPECT_LE(changes.copied, 1.1 * changes.needed);
    EXPECT_LE(changes.copied * kFileSize, 1.1 * most);
    return fmt::format("{} KiB moved, at least {} needed", changes.copied * kFileSize >> 10,
                       changes.needed * kFileSize >> 10);
  }

  // Drains a server of rack r0, with a throttle that keeps the targets busy. Returns the racks of all servers.
  std::map<ServerId, std::string> drain_one() {
    ask(bus::SetRepair{.per_server = kFileSize, .balance = 0});
    std::map<ServerId, std::string> racks;
    for (const bus::ServerInfo& one : ask(bus::ListServers{}).servers) racks[one.server] = one.rack;
    const ServerId leaving = std::ranges::find_if(racks, [](const auto& one) { return one.second == "r0"; })->first;
    ask(bus::MarkServer{leaving, bus::ServerMark::drain});
    world.run_for(3s);
    EXPECT_LE(take_changes().copied, 3 * machines);
    world.run_for(120s);
    EXPECT_GT(take_changes().copied, 0);
    EXPECT_TRUE(std::ranges::none_of(members, [&](const auto& chunk) { return chunk.second.contains(leaving); }));
    return racks;
  }

  SimExecutor world;
  std::unique_ptr<Scene> scene;
  int machines = 3, files = 0;
  std::uint64_t seen = 0;
  std::map<ChunkHandle, std::set<ServerId>> members;
};

TEST_F(Growth, FromThreeToFiftyMachinesAndBack) {
  Plan plan = site_plan();
  plan.chunk_size = kFileSize;
  start(plan, [](int number) { return std::uint64_t{16} << 20 << (number < 4 ? 1 : number % 3); });
  for (const auto& [count, more] : {std::pair{4, 130}, {10, 40}, {20, 200}, {kMachines, 400}}) {
    ASSERT_TRUE(world.run(store(more), 600s));
    ask(bus::SetRepair{.balance = 0});
    grow_to(count);
    world.run_for(60s);  // the replicas of earlier moves are collected
    (void)take_changes();
    const double to_even = unevenness();
    ask(bus::SetRepair{.balance = 1});
    rebalance_with_election();
    fmt::print("{} machines: {}; {}, {:.0f} for equal fills\n", count, check_fills(), check_moves(to_even),
               to_even / 1024);
  }
  ASSERT_TRUE(world.run(store(1000), 600s));
  world.run_for(15s);
  const std::size_t sets = take_changes().sets.size(), triples = kMachines * (kMachines - 1) * (kMachines - 2) / 6;
  fmt::print("1000 new chunks: {} of {} triples; {}\n", sets, triples, check_fills());
  EXPECT_LE(sets, triples / 50);
  verify(1);

  constexpr int kKept = 20;
  for (int file = 0; file < files; ++file) {
    if (file % kKept != 0) ASSERT_TRUE(world.run(scene->client().remove_now(in_cluster(std::to_string(file))), 60s));
  }
  world.run_for(90s);
  (void)take_changes();
  const std::set<std::string> staying{"r0", "r1", "r2"};
  for (const bus::ServerInfo& server : ask(bus::ListServers{}).servers) {
    if (!staying.contains(server.rack)) ask(bus::MarkServer{server.server, bus::ServerMark::drain});
  }
  for (int round = 0; round < 30; ++round) {
    ASSERT_TRUE(world.run(store(1), 60s));
    if (round == 2) replace_leader();
    world.run_for(5s);
  }
  fmt::print("3 machines: {}\n", check_moves());
  for (int file = 0; file < files; file += kKept) {
    const auto chunks = world.run(scene->client().chunks(in_cluster(std::to_string(file))), 60s).value();
    EXPECT_EQ(members[chunks.at(0).handle], members.rbegin()->second) << file;
  }
  while (machines > 1) scene->cluster.kill_chunkserver(--machines);
  world.run_for(5s);
  verify(kKept);
}

TEST_F(Growth, ADrainKeepsEachChunkInThreeRacks) {
  Plan plan = site_plan();
  plan.racks = 3;
  machines = 6;
  start(plan, [](int) { return std::uint64_t{200} << 20; });
  ASSERT_TRUE(world.run(store(60), 600s));
  const std::map<ServerId, std::string> racks = drain_one();
  for (const auto& [handle, servers] : members) {
    std::set<std::string> used;
    for (const ServerId server : servers) used.insert(racks.at(server));
    ASSERT_EQ(used.size(), 3U) << handle.value;
  }
}

TEST_F(Growth, ADrainDoesNotFillASmallDisk) {
  Plan plan = site_plan();
  plan.chunk_size = kFileSize;
  machines = 5;
  start(plan, [](int number) { return std::uint64_t{number < 4 ? 200U : 8U} << 20; });
  ASSERT_TRUE(world.run(store(240), 600s));
  (void)drain_one();
  for (const bus::ShowBalance::Server& server : ask(bus::ShowBalance{}).servers) EXPECT_LT(server.share, 0.5);
}

TEST_F(Growth, RepairOfSmallChunksRespectsTheThrottle) {
  machines = 4;
  start(site_plan(), [](int) { return std::uint64_t{200} << 20; });
  ASSERT_TRUE(world.run(store(80), 600s));
  ask(bus::SetRepair{.per_server = kFileSize, .balance = 0});
  scene->cluster.kill_chunkserver(0);
  int total = 0;
  for (int step = 0; step < 40; ++step) {
    world.run_for(4s);
    const int copied = take_changes().copied;
    EXPECT_LE(copied, (4 + 2) * 3) << "each of three servers gets a chunk a second, two at a time";
    total += copied;
  }
  EXPECT_GT(total, 40);
}

TEST_F(Growth, SmallChunksMoveAtTheSpeedOfTheThrottle) {
  constexpr double kThrottle = 8 << 20;
  start(site_plan(), [](int) { return std::uint64_t{200} << 20; });
  ASSERT_TRUE(world.run(store(1200), 600s));
  ask(bus::SetRepair{.per_server = static_cast<std::int64_t>(kThrottle)});
  for (int i = 0; i < 4; ++i) scene->cluster.disk(i).set_faults({.sync_fixed = 10ms});
  for (int i = 0; i < 3; ++i) scene->cluster.master_disk(i).set_faults({.sync_fixed = 10ms});
  scene->network.set_faults({.delay_min = 1ms, .delay_max = 1001us, .slow = 0});
  grow_to(4);
  world.run_for(4s);
  const std::uint64_t before = ask(bus::ShowBalance{}).moved;
  world.run_for(5s);
  const double rate = static_cast<double>((ask(bus::ShowBalance{}).moved - before) * kFileSize) / 5;
  fmt::print("{:.2f} of the throttle\n", rate / kThrottle);
  EXPECT_NEAR(rate / kThrottle, 0.95, 0.1);
}

}  // namespace
}  // namespace gfs::sim::mounts
