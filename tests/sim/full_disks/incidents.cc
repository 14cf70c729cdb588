#include "tests/sim/full_disks/incidents.h"

#include <algorithm>

#include "base/probe.h"
#include "client_cli/client/operations/machine_removal.h"
#include "tests/sim/full_disks/stored_replicas.h"

namespace gfs::sim::full_disks {

namespace {

constexpr std::size_t kMachinesMax = 7, kDisksMax = 3;

bool has_master(const Machine& machine) {
  return machine.master != nullptr && machine.master->membership == Membership::member;
}

}  // namespace

std::vector<std::string> incident_names() {
  return {"lose_machine", "remove_machine", "replace_machine", "add_machine", "add_disk",
          "power_cut",    "site_power_cut", "election",        "burst"};
}

Incidents::Incidents(Operator& op) : op_(op), site_(op.site) {
  site_.choose_disks = [this] { return ordered_.empty() ? draw_disks() : std::exchange(ordered_, {}); };
}

Task<> Incidents::add_machine() {
  if (remaining_disks(site_).size() < kMachinesMax) co_await op_.add_server(site_.add_machine());
}

Task<> Incidents::perform(std::string name, Writers& writers, const ChunkWatch& watch) {
  writers_ = &writers;
  watch_ = &watch;
  if (name == "burst" || op_.random.chance(0.15)) writers.begin_burst();
  if (name == "burst") co_await dwell(150s);
  if (name == "lose_machine") co_await lose_machine(false);
  if (name == "remove_machine") co_await remove_machine(false);
  if (name == "replace_machine") co_await remove_machine(true);
  if (name == "add_machine") co_await add_machine();
  if (name == "add_disk") co_await add_disk();
  if (name == "power_cut") co_await cut_power();
  if (name == "site_power_cut") co_await cut_all_power();
  if (name == "election") co_await change_leader();
}

Task<> Incidents::lose_machine(bool is_second) {
  Daemon* server = dispensable_server();
  if (server == nullptr) co_return;
  if (is_second) PROBE("a second machine of a full site was lost");
  Machine& machine = server->machine();
  machine.written_off = true;
  site_.power_off(machine);
  co_await dwell(80s);
  if (has_master(machine)) co_await op_.remove_master(*machine.master);
  co_await op_.forget_server(*server);
  co_await restore_three_masters();
  co_await dwell(80s);
  if (!is_second && op_.random.chance(0.4)) co_await (op_.random.chance(0.5) ? lose_machine(true) : cut_power());
  co_await add_successor(*server);
}

Task<> Incidents::remove_machine(bool has_successor) {
  Daemon* server = dispensable_server();
  if (server == nullptr) co_return;
  if (has_successor) co_await add_successor(*server);
  Machine& machine = server->machine();
  co_await (site_.plan().keys ? take_out(machine) : take_out_in_steps(machine));
  machine.written_off = true;
  site_.power_off(machine);
  co_await restore_three_masters();
  if (has_successor) co_return;
  co_await dwell(80s);
  co_await add_successor(*server);
}

// Runs `machine remove`, and adds --force if it is refused.
Task<> Incidents::take_out(Machine& machine) {
  std::vector<Daemon*> leaving{machine.server};
  if (has_master(machine)) leaving.push_back(machine.master);
  for (Daemon* daemon : leaving) daemon->membership = Membership::leaving;
  client::MachineRemoval::Options options{.name = machine.server->name()};
  options.progress = [&](const std::string& step) {
    site_.note(step);
    if (step.starts_with("revoking")) site_.power_off(machine);
  };
  const Operator::Command remove = [&](client::Filesystem& filesystem) -> Task<> {
    client::MachineRemoval removal(filesystem, filesystem.executor(), options);
    Result<> done = co_await removal.remove().outcome();
    if (!done && done.error().code == Code::refused) {
      PROBE("a machine of a full site was removed by force");
      options.force = true;
    }
    if (!done && done.error().code != Code::not_found) co_await std::move(done);
  };
  co_await op_.command("machine remove " + options.name, remove);
  for (Daemon* daemon : leaving) daemon->membership = Membership::removed;
}

// The operator does not wait for a drain that lacks room.
Task<> Incidents::take_out_in_steps(Machine& machine) {
  Daemon& server = *machine.server;
  if (has_master(machine)) co_await op_.remove_master(*machine.master);
  server.membership = Membership::leaving;
  const Operator::Command drain = [&server](client::Filesystem& filesystem) {
    return filesystem.mark_server({server.id, bus::ServerMark::drain, 0, {}});
  };
  co_await op_.command("server drain " + server.name(), drain);
  co_await dwell(80s);
  co_await server.stop();
  co_await op_.forget_server(server);
}

// The power often fails just after the new disk has grown, when a chunk may be on its way there.
Task<> Incidents::add_disk() {
  Daemon* server = dispensable_server();
  if (server == nullptr || server->disk_sizes().size() == kDisksMax) co_return;
  co_await server->stop();
  server->add_disk(op_.random.between(40, 80) * kChunk);
  server->start();
  const SimDisk& added = *server->disks().back();
  const auto is_up = [server] { return server->up(); };
  for (std::uint64_t cuts = op_.random.below(4); cuts > 0; --cuts) {
    co_await op_.wait_until("the server starts", is_up);
    const std::uint64_t grown = added.used() + kChunk / 2;
    for (const Instant end = site_.now() + 20s; added.used() < grown && site_.now() < end;) co_await op_.pause(2ms);
    co_await op_.pause(op_.random.jitter(2ms) * op_.random.below(8));
    site_.power_off(server->machine());
    co_await boot(server->machine(), 4s);
  }
  co_await dwell(60s);
}

Task<> Incidents::cut_power() {
  Daemon* server = dispensable_server();
  if (server == nullptr) co_return;
  site_.power_off(server->machine());
  co_await boot(server->machine(), draw_between(op_.random, Duration(4s), Duration(120s)));
}

Task<> Incidents::cut_all_power() {
  const std::vector<Daemon*> servers = site_.members(bus::kChunkserver);
  for (const Daemon* server : servers) site_.power_off(server->machine());
  std::vector<Task<>> boots;
  for (const Daemon* server : servers) boots.push_back(boot(server->machine(), 10s));
  co_await all_of(std::move(boots));
}

Task<> Incidents::change_leader() {
  Daemon& follower = op_.any_follower();
  if (follower.up() && op_.random.chance(0.5)) co_return co_await op_.transfer_lead(follower);
  site_.leader().crash();
  co_await op_.pause(5s);
}

Task<> Incidents::boot(Machine& machine, Duration delay) {
  co_await op_.pause(op_.random.jitter(delay));
  site_.power_on(machine);
  while (!machine.server->up()) co_await op_.pause(10ms);
  const std::string wrong = check_stored_replicas(*machine.server, *watch_, writers_->files());
  if (!wrong.empty()) site_.found("replicas", wrong);
}

DiskSizes Incidents::draw_disks() {
  if (op_.random.chance(0.7)) return {draw_between(op_.random, 40 * kChunk, 150 * kChunk)};
  return {draw_between(op_.random, 40 * kChunk, 80 * kChunk), draw_between(op_.random, 40 * kChunk, 80 * kChunk)};
}

Task<> Incidents::add_successor(const Daemon& server) {
  ordered_ = server.disk_sizes();
  co_await op_.add_server(site_.add_machine());
}

Task<> Incidents::restore_three_masters() {
  for (const Daemon* server : site_.members(bus::kChunkserver)) {
    if (site_.members(bus::kMaster).size() < 3 && !has_master(server->machine()))
      co_await op_.add_master(server->machine());
  }
}

Task<> Incidents::dwell(Duration time) {
  co_await op_.pause(op_.random.jitter(time / 2));
  if (op_.random.chance(0.15)) co_await change_leader();
  co_await op_.pause(op_.random.jitter(time / 2));
}

Daemon* Incidents::dispensable_server() {
  std::vector<Daemon*> servers = site_.members(bus::kChunkserver);
  std::erase_if(servers, [this](const Daemon* server) {
    const std::vector<DiskSizes> others = remaining_disks(site_, server);
    return others.size() < 3 || bytes_that_fit(others, 2) < writers_->budget();
  });
  return servers.empty() ? nullptr : op_.random.pick(servers);
}

}  // namespace gfs::sim::full_disks
