#include "tests/sim/load/load_cluster.h"

#include <fmt/format.h>

#include "tests/sim/cluster/group_operator.h"

namespace gfs::sim {

namespace {

Plan plan_of(const LoadCluster::Options& options) {
  Plan plan;
  plan.seed = options.seed;
  plan.default_settings = true;
  plan.keys = options.keys;
  plan.chunkservers = static_cast<int>(options.machines.size());
  plan.masters = std::min(plan.chunkservers, kMastersMax);
  plan.staging_max = options.staging_max;
  return plan;
}

}  // namespace

LoadCluster::LoadCluster(const Options& options)
    : plan_(plan_of(options)), network_(world_, options.seed * 31 + 17), cluster_(world_, network_, plan_) {
  network_.set_faults({.slow = 0});
  for (int i = 0; i < plan_.chunkservers; ++i) {
    machine_of_[host(i)] = i;
    cluster_.disk(i).set_faults({});
    set_capacity(i, options.machines[i]);
    if (i >= plan_.masters) continue;
    machine_of_[master_host(i)] = i;
    network_.share_link(master_host(i), host(i));
    cluster_.master_disk(i).share_device(cluster_.disk(i));
  }
  leader_sync_ = options.machines.front().disk.per_sync;
  cluster_.on_lead = [this, machines = options.machines](const std::string& leader, std::uint64_t term) {
    const Duration sync = machines.at(machine_of_.at(leader.substr(0, leader.find(' ')))).disk.per_sync;
    // A leader on an SD card deliberately hands over to a master with a much faster disk.
    if (std::exchange(leader_sync_, sync) <= 4 * sync) note(fmt::format("a new leader began term {}", term));
  };
  cluster_.on_server_state = [this](ServerId server, std::string_view state, unsigned) {
    if (state != "up") note(fmt::format("server {} became {}", server, state));
  };
}

Result<> LoadCluster::start() {
  for (int i = 0; i < plan_.masters; ++i) cluster_.start_master(i);
  for (int i = 0; i < plan_.chunkservers; ++i) cluster_.start_chunkserver(i);
  if (!world_.run_until([this] { return cluster_.whole(); }, 10min))
    return fail(Code::deadline, "the daemons have not joined after 10 minutes");
  if (Result<> whole = world_.run(GroupOperator(world_, network_, cluster_, plan_).until_whole(), 10min); !whole)
    return whole;
  start_client("admin", {kOwnMachine, {}});
  world_.run_for(15s);
  incidents_.clear();
  return {};
}

client::Filesystem& LoadCluster::add_client(const ClientOptions& options) {
  CHECK(!clients_.empty(), "the cluster is started before its clients");
  return start_client(fmt::format("client{}", clients_.size() - 1), options);
}

void LoadCluster::set_capacity(int machine, const Capacity& capacity) {
  network_.set_link(host(machine), capacity.link);
  disk(machine).set_speed(capacity.disk);
  network_.set_cpu(host(machine), capacity.cpu);
  if (machine < plan_.masters) network_.set_cpu(master_host(machine), capacity.cpu);
}

void LoadCluster::set_unplugged(int machine, bool unplugged) {
  for (const auto& [source, source_machine] : machine_of_) {
    for (const auto& [target, target_machine] : machine_of_) {
      if ((source_machine == machine) == (target_machine == machine)) continue;
      unplugged ? network_.block(source, target) : network_.unblock(source, target);
    }
  }
}

Reactions LoadCluster::reactions() const {
  Reactions all = reactions_in_log(cluster_.master_logs(), plan_.chunk_size);
  all.incidents = incidents_;
  all.incidents.insert(all.incidents.end(), cluster_.broken().begin(), cluster_.broken().end());
  return all;
}

client::Filesystem& LoadCluster::start_client(const std::string& name, const ClientOptions& options) {
  machine_of_[name] = options.machine;
  network_.set_link(name, options.capacity.link);
  network_.set_cpu(name, options.capacity.cpu);
  if (options.machine != kOwnMachine) network_.share_link(name, host(options.machine));
  client::Settings settings;
  settings.master = operator_settings(plan_).master;
  const std::uint64_t seed = plan_.seed * 1000003 + 0xc11e00 + clients_.size();
  return clients_.emplace_back(world_, network_, name, seed, std::move(settings), cluster_.admin_key()).filesystem;
}

void LoadCluster::note(const std::string& incident) {
  incidents_.push_back(fmt::format("at {:.1f} s, {}", to_seconds(world_.now().time_since_epoch()), incident));
}

}  // namespace gfs::sim
