// Failures that the cluster must survive without the operator's help.
#include <fmt/format.h>

#include "tests/sim/site/inspections.h"
#include "tests/sim/site/procedures/catalog.h"

namespace gfs::sim {

namespace {

constexpr std::uint64_t kDiskCapacity = std::uint64_t{1} << 40;
constexpr int kBurst = 1000;  // more changes than a master remembers of one client

// Sometimes the failure lasts longer than a put may take, so that waiting for its end does not help.
Task<> outlast(Operator& op) {
  return op.pause(op.random.chance(0.5) ? op.random.jitter(10s) : put_bound(op.site.plan()) + 5s);
}

Daemon& leader_or_any(Operator& op) { return op.random.chance(0.5) ? op.site.leader() : op.any_member(bus::kMaster); }

Task<> lose_power(Operator& op) {
  Machine& machine = leader_or_any(op).machine();
  op.site.power_off(machine);
  co_await outlast(op);
  op.site.power_on(machine);
}

Task<> lose_all_power(Operator& op) {
  std::vector<Daemon*> masters = op.site.members(bus::kMaster);
  for (Daemon* master : masters) op.site.power_off(master->machine());
  op.random.shuffle(masters);
  for (Daemon* master : masters) {
    co_await op.pause(op.random.jitter(8s));
    op.site.power_on(master->machine());
  }
}

// Cuts the hosts of the victims off from the clients, from all chunkservers, and optionally from the other masters.
Task<> cut_off(Operator& op, std::vector<Daemon*> victims, bool from_masters) {
  std::vector<std::string> near, far{kUserHost, kOperatorHost};
  for (const Machine& machine : op.site.machines()) {
    for (Daemon* daemon : machine.daemons()) {
      const bool victim = std::ranges::count(victims, daemon) > 0;
      if (victim || from_masters || !daemon->is_master()) (victim ? near : far).push_back(daemon->host());
    }
  }
  for (Daemon* victim : victims) victim->impaired = true;
  op.site.cut(near, far);
  co_await outlast(op);
  op.site.heal();
  for (Daemon* victim : victims) victim->impaired = false;
}

Task<> unplug_machine(Operator& op) { return cut_off(op, leader_or_any(op).machine().daemons(), true); }

Task<> firewall_leader(Operator& op) { return cut_off(op, {&op.site.leader()}, false); }

Task<> fill_disk(Operator& op, Daemon& daemon) {
  op.site.disturb("fill the disk of " + daemon.name());
  daemon.impaired = true;
  daemon.disk().set_capacity(daemon.disk().used());
  co_await op.pause(30s, 100);
  if (daemon.is_master()) {
    std::vector<Daemon*> others = op.site.members(bus::kMaster);
    std::erase(others, &daemon);
    co_await check_spare(op, *op.random.pick(others));
  }
  daemon.disk().set_capacity(kDiskCapacity);
  co_await check_whole(op);
  daemon.impaired = false;
}

Task<> fill_master_disk(Operator& op) { return fill_disk(op, op.any_member(bus::kMaster)); }

Task<> fill_server_disk(Operator& op) { return fill_disk(op, op.any_member(bus::kChunkserver)); }

Task<> use_spare(Operator& op) { return check_spare(op, leader_or_any(op)); }

// The leader stalls while one client has very many changes in flight, as during `put -r`.
Task<> stall_leader_in_burst(Operator& op) {
  Site& site = op.site;
  const std::string directory = fmt::format("/burst{}", to_ms(site.now().time_since_epoch()));
  const auto client = start_client(site, kUserHost, op.random.next(), op.admin_key(),
                                   addresses_of(site.members(bus::kMaster)), 3 * put_bound(site.plan()));
  (void)co_await client->run(client->filesystem.make_directory(directory, true));
  std::vector<Task<client::FileInfo>> changes;
  for (int i = 0; i < kBurst; ++i) changes.push_back(client->filesystem.create(fmt::format("{}/{}", directory, i)));
  const Duration commit = site.plan().round_trip + site.plan().sync + 2ms;
  site.world().after(op.random.jitter(commit) * op.random.between(1, 4) / 2,
                     [&site, time = 1s + 10 * commit] { site.leader().stall(time); });
  for (const Result<client::FileInfo>& created : co_await client->run(all_of(std::move(changes)))) {
    if (!created) co_return site.found("availability", "a change in a burst failed: " + created.error().text());
  }
  (void)co_await client->run(client->filesystem.remove_now(directory, true));
  co_await client->run(client->filesystem.mute("GFS_MASS_DELETION", 1s));  // the operator has meant it
  co_await op.pause(2s, 20);
}

}  // namespace

std::vector<Procedure> failure_procedures() {
  return {{"power_failure", lose_power},
          {"site_power_failure", lose_all_power},
          {"unplugged_machine", unplug_machine},
          {"firewalled_leader", firewall_leader},
          {"full_master_disk", fill_master_disk},
          {"full_server_disk", fill_server_disk},
          {"spare_master", use_spare},
          {"burst", stall_leader_in_burst}};
}

}  // namespace gfs::sim
