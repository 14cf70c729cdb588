#include "tests/sim/cluster/cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/disk/zero_padding.h"
#include "base/encoding/crc32c.h"
#include "bus/listen_address.h"
#include "bus/machines.h"
#include "gossip/gossip_service.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/keys/invitations.h"

namespace gfs::sim {

namespace {

constexpr std::size_t kDamagedMin = 8 << 10;

// A failed sync ends a process with read_only, because the disk accepts no more writes.
bool is_disk_error(const Error& error) { return error.code == Code::io_error || error.code == Code::read_only; }

// Not every version of the chunkserver has this hook.
template <class Settings, class Hook>
void set_on_acknowledged(Settings& settings, Hook hook) {
  if constexpr (requires { settings.on_acknowledged; }) settings.on_acknowledged = std::move(hook);
}

void apply_plan(const Plan& plan, master::Settings& settings) {
  settings.log_segment = plan.log_segment;
  settings.checkpoint_after = plan.checkpoint_after;
  settings.trash = plan.trash;
  if (plan.events_kept > 0) settings.events_kept = settings.events_kept_for_cursors = plan.events_kept;
  settings.chunk_size = plan.chunk_size;
  settings.cut_max = plan.cut_max;
  settings.snapshot_step = plan.snapshot_step;
  settings.let_go_every = 3s;
  settings.collect_after = plan.collect_after;
  settings.lease = plan.lease;
  settings.heartbeat = plan.heartbeat;
  settings.suspect_after = plan.heartbeat * 3;
  settings.lost_after = plan.heartbeat * 10;
  // Short, so that repairs happen during the faults.
  settings.repair_after = plan.heartbeat * 2;
  settings.repair_after_leaving = plan.heartbeat * 10;
  settings.mass_loss_pause = plan.heartbeat * 15;
}

void apply_plan(const Plan& plan, int number, chunkserver::Settings& settings) {
  settings.rack = "r" + std::to_string(number % plan.racks);
  settings.chunk_size = plan.chunk_size;
  settings.journal_segment = plan.journal_segment;
  settings.data_wait = plan.data_wait;
  settings.quarantine_time = plan.quarantine_time;
  settings.collect_limit = plan.collect_limit;
  settings.scrub_pass = plan.damages_disks() ? 30s : 0s;
  settings.disk_errors_max = 0;                        // injected read errors must not retire the disk
  if (plan.seed % 4 != 0) settings.direct_io_min = 1;  // the workloads have few large aligned writes
  if (plan.seed % 2 == 0) settings.commit_marks = 2;   // then they are forgotten all the time
}

}  // namespace

std::string master_host(int number) { return number == 0 ? "master" : "master" + std::to_string(number); }

bus::Address master_address(int number) { return "tcp://" + master_host(number) + ":7500"; }

std::vector<bus::Address> known_masters(const Plan& plan) {
  std::vector<bus::Address> all;
  for (int i = 0; i < (plan.one_address ? 1 : plan.masters); ++i) all.push_back(master_address(i));
  return all;
}

client::Settings operator_settings(const Plan& plan) {
  client::Settings settings;
  for (int i = 0; i < plan.masters; ++i) settings.master += (i == 0 ? "" : ",") + master_address(i);
  settings.deadline = allow_for(plan, 5s, 20);
  return settings;
}

// One life of a process. Members are destroyed from the last to the first.
struct Cluster::Life {
  Life(SimExecutor& world, bus::SimNetwork& network, const Machine& machine, std::uint64_t seed)
      : node(world, machine.clock.up),
        random(seed),
        disk(machine.disk->mount(node)),
        bus(network, node, machine.host),
        gossip(network, node, machine.host, gossip::bus_limits()) {
    start_clock(node, machine.clock);
  }

  void use_key(bus::KeyFile file, KeyFiles& files) {
    keys.emplace(std::move(file), files);
    keys->secure(bus);
    keys->secure(gossip);
  }

  NodeExecutor node;
  Random random;
  std::optional<NodeKeys> keys;
  std::unique_ptr<Disk> disk;
  bus::SimBus bus;
  bus::SimBus gossip;
  std::unique_ptr<master::Master> master;
  std::unique_ptr<chunkserver::ChunkServer> server;
  bool ready = false;
  TaskGroup tasks;
};

Cluster::Cluster(SimExecutor& world, bus::SimNetwork& network, const Plan& plan)
    : world_(world), network_(network), plan_(plan) {
  for (int i = 0; i < plan.masters; ++i) {
    Machine machine;
    machine.host = master_host(i);
    machine.clock = clock_of(plan, machine.host);
    give_disk(machine, i == 0 ? 1 : 10'000 + static_cast<std::uint64_t>(i));
    masters_.push_back(std::move(machine));
  }
  for (int i = 0; i < plan.chunkservers; ++i) {
    Machine machine;
    machine.host = "cs" + std::to_string(i);
    machine.clock = clock_of(plan, machine.host);
    machine.disk = std::make_unique<SimDisk>(world, plan.seed * 1000003 + 2 + static_cast<std::uint64_t>(i));
    machine.disk->set_faults(healthy_disk(plan));
    machine.disk->device().set_speed(plan.capacity.disk);
    if (plan.disk_capacity > 0) machine.disk->set_capacity(plan.disk_capacity);
    servers_.push_back(std::move(machine));
  }
}

Cluster::~Cluster() {
  for (Machine& machine : servers_) machine.life.reset();
  for (Machine& machine : masters_) machine.life.reset();
}

void Cluster::give_disk(Machine& machine, std::uint64_t seed) {
  machine.disk = std::make_unique<SimDisk>(world_, plan_.seed * 1000003 + seed);
  machine.disk->set_faults({.latency_max = plan_.master_disk, .sync_max = plan_.sync});
  machine.disk->device().set_speed(plan_.capacity.disk);
  machine.log = std::make_unique<KeptLog>(*machine.disk);
  ++machine.disks;
}

std::uint64_t Cluster::seed_of(const Machine& machine) const {
  return plan_.seed * 0x9e3779b97f4a7c15 + machine.lives * 0x100000001b3 + crc32c(machine.host);
}

std::string Cluster::name_of_life(const Machine& machine) {
  return machine.host + ", life " + std::to_string(machine.lives);
}

void Cluster::master_started(const std::string& life, const Result<>& result) {
  if (!result) broken_.push_back(life + ": " + result.error().text());
}

void Cluster::ended(int number, std::uint64_t life, const Error& error) {
  if (!plan_.damages_disks() || !is_disk_error(error)) {
    broken_.push_back(fmt::format("{}, life {}, gave up: {}", servers_[number].host, life, error.text()));
    return;
  }
  world_.after(1s, [this, number, life] {
    if (!servers_[number].life || servers_[number].lives != life) return;
    kill_chunkserver(number);
    start_chunkserver(number);
  });
}

void Cluster::launch(Machine& machine, bus::Role role, std::function<void()> run) {
  ++machine.lives;
  machine.life = std::make_unique<Life>(world_, network_, machine, seed_of(machine));
  const bool founder = &machine == masters_.data() && machine.disks == 1;
  if (!plan_.keys || founder || machine.keys.own) return run();
  machine.life->tasks.spawn(get_key(machine, role), [run = std::move(run)](Result<>) { run(); });
}

Task<> Cluster::get_key(Machine& machine, bus::Role role) {
  Life& life = *machine.life;
  if (!machine.keys.next) machine.keys.next = key_pair(life.random);
  while (!machine.keys.own) {
    co_await life.node.sleep(100ms);
    if (admin_key_ && !machine.token) {
      ClientProcess admin(world_, network_, "operator", life.random.next(), operator_settings(plan_), admin_key_);
      Invitation invitation{fmt::format("{}-{}", machine.host, machine.disks), role};
      if (plan_.default_settings && role == bus::kMaster)  // as `machine invite` names it
        invitation.name = fmt::format("cs{}{}", machine.host.back(), bus::kMasterKeySuffix);
      Result<bus::Token> token = co_await admin.run(invite(admin.filesystem, admin.random, invitation)).outcome();
      if (token) machine.token = std::move(*token);
      co_await life.node.sleep(Duration::zero());  // the node may be paused, unlike the operator
    }
    if (!machine.token) continue;
    Result<bus::KeyFile> key =
        co_await redeem(network_, life.node, life.random, machine.host, *machine.token, *machine.keys.next, role)
            .outcome();
    if (key) machine.keys.own = std::move(*key);
  }
}

void Cluster::start_master(int number) {
  Machine& machine = masters_[number];
  if (!machine.life && !machine.lost) launch(machine, bus::kMaster, [this, number] { run_master(number); });
}

void Cluster::run_master(int number) {
  Machine& machine = masters_[number];
  Life& life = *machine.life;
  master::Settings settings;
  settings.listen.control = master_address(number);
  settings.gossip = *bus::gossip_at(settings.listen.control);
  const bool founder = number == 0 && machine.disks == 1;
  // An earlier life may have written the identity and died before start() returned.
  settings.format = founder && !formatted_ && !machine.disk->read_now("identity");
  if (!founder) settings.join = master_address(leader() >= 0 ? leader() : number == 0 ? 1 : 0);
  if (plan_.keys) {
    life.use_key(settings.format ? create_first_keys(machine.keys, life.random, settings) : *machine.keys.own,
                 machine.keys);
    life.keys->configure(settings);
  }
  settings.log_reserve = plan_.log_reserve;
  settings.send_alert = send_alert;
  settings.protocol = protocol;
  if (!plan_.default_settings) apply_plan(plan_, settings);
  if (number == 0) settings.adopt_epoch = std::exchange(adopt_epoch, std::nullopt);
  settings.on_server_state = on_server_state;
  settings.on_lead = [this, machine = fmt::format("{} with disk {}", machine.host, machine.disks)](std::uint64_t term) {
    if (on_lead) on_lead(machine, term);
  };
  settings.fatal = [this, number, of = machine.lives, life = name_of_life(machine)](const Error& error) {
    masters_[number].life->ready = false;
    // The next start must repair the damage; master_started() reports it otherwise.
    const bool of_bad_file = is_disk_error(error) || error.code == Code::corrupt;
    if (masters_[number].had_bad_file && of_bad_file) return start_again(number, of);
    broken_.push_back(life + ", gave up: " + error.text());
  };
  life.master =
      std::make_unique<master::Master>(life.node, life.random, life.bus, *life.disk, std::move(settings), &life.gossip);
  life.tasks.spawn(life.master->start(),
                   [this, founder, number, of = machine.lives, life = name_of_life(machine)](Result<> result) {
                     if (result && founder) {
                       formatted_ = true;
                       admin_key_ = masters_[0].keys.admin;
                     }
                     masters_[number].life->ready = result.has_value();
                     if (!result && masters_[number].had_bad_file && is_disk_error(result.error()))
                       return start_again(number, of);
                     if (result) masters_[number].damaged = false;
                     if (masters_[number].damaged && result.error().code == Code::corrupt)
                       return start_again(number, of);
                     master_started(life, result);
                   });
}

void Cluster::start_again(int master, std::uint64_t life) {
  world_.after(1s, [this, master, life] {
    if (!masters_[master].life || masters_[master].lives != life) return;
    kill_master(master);
    start_master(master);
  });
}

void Cluster::start_chunkserver(int number) {
  Machine& machine = servers_[number];
  if (!machine.life) launch(machine, bus::kChunkserver, [this, number] { run_chunkserver(number); });
}

void Cluster::run_chunkserver(int number) {
  Machine& machine = servers_[number];
  Life& life = *machine.life;
  chunkserver::Settings settings;
  settings.masters = known_masters(plan_);
  if (plan_.keys) {
    life.use_key(*machine.keys.own, machine.keys);
    settings.keys = &life.keys->keyring();
    settings.keep_key = life.keys->keep();
  }
  const std::string& host = listen_host.empty() ? machine.host : listen_host;
  settings.listen.control = "tcp://" + host + ":7510";
  settings.listen.data = "tcp://" + host + ":7511";
  settings.gossip = *bus::gossip_at(settings.listen.control);
  settings.staging_max = plan_.staging_max;
  settings.protocol = protocol;
  if (plan_.default_settings) {
    settings.name = machine.host;
  } else {
    apply_plan(plan_, number, settings);
  }
  settings.on_collected = [this](ServerId server, ChunkHandle handle, Version version, bool orphan,
                                 std::uint64_t index) {
    if (on_collected) on_collected(server, handle, version, orphan, index);
  };
  settings.on_applied = [this, number, of = machine.lives](ServerId, ChunkHandle handle, Version version, Serial serial,
                                                           RequestId id) {
    if (on_applied) on_applied(number, of, handle, version, serial, id);
  };
  set_on_acknowledged(settings, [this, number, of = machine.lives](ServerId, ChunkHandle handle, Version version,
                                                                   Serial serial, RequestId id) {
    if (on_acknowledged) on_acknowledged(number, of, handle, version, serial, id);
  });
  life.server = std::make_unique<chunkserver::ChunkServer>(life.node, life.random, life.bus, *life.disk,
                                                           std::move(settings), &life.gossip);
  life.tasks.spawn(life.server->fatal(), [this, number, of = machine.lives](Result<Error> error) {
    if (error) ended(number, of, *error);
  });
  life.tasks.spawn(life.server->start(), [this, number, of = machine.lives](Result<> result) {
    if (!result) ended(number, of, result.error());
  });
}

void Cluster::kill(Machine& machine) {
  machine.life.reset();
  network_.resume(machine.host);  // a stopped process can be killed, too
}

void Cluster::kill_master(int number) { kill(masters_[number]); }

void Cluster::kill_chunkserver(int number) { kill(servers_[number]); }

void Cluster::power_cut_master(int number) {
  kill(masters_[number]);
  masters_[number].disk->power_cut();
}

void Cluster::lose_master(int number) {
  Machine& machine = masters_[number];
  kill(machine);
  lost_.emplace_back(std::move(machine.disk), std::move(machine.log));
  give_disk(machine, 20'000 + lost_.size());
  machine.keys = {};
  machine.token.reset();
  machine.lost = true;
}

void Cluster::damage_master(int number) {
  Machine& machine = masters_[number];
  const SimPlatter::Image image = machine.disk->image();
  const KeyFiles keys = machine.keys;
  lose_master(number);
  machine.disk->restore(image);
  machine.keys = keys;
  std::string longest;
  std::size_t size = 0;
  for (const std::string& path : machine.disk->files()) {
    const std::size_t has = path.starts_with("log/") ? unpadded_size(*machine.disk->read_now(path)) : 0;
    if (has > size) longest = path;
    size = std::max(size, has);
  }
  // Not near the end, where it would look like a write that a power cut interrupted.
  if (size > kDamagedMin) machine.damaged = machine.disk->flip_bit(longest, size / 2, 5);
  replace_master(number);
}

void Cluster::replace_master(int number) {
  masters_[number].lost = false;
  start_master(number);
}

void Cluster::expect_bad_file(int number) {
  auto copy = std::make_unique<SimDisk>(world_, plan_.seed);
  copy->restore(masters_[number].disk->image());
  auto log = std::make_unique<KeptLog>(*copy);
  lost_.emplace_back(std::move(copy), std::move(log));
  masters_[number].had_bad_file = true;
}

bool Cluster::master_ready(int number) const { return master_up(number) && masters_[number].life->ready; }

void Cluster::power_cut_chunkserver(int number) {
  kill(servers_[number]);
  servers_[number].disk->power_cut();
}

Cluster::Machine* Cluster::find(const std::string& host) {
  for (std::vector<Machine>* machines : {&masters_, &servers_}) {
    for (Machine& machine : *machines) {
      if (machine.host == host) return &machine;
    }
  }
  return nullptr;
}

bool Cluster::pause(const std::string& host) {
  Machine* machine = find(host);
  if (machine == nullptr || !machine->life || machine->life->node.paused()) return false;
  machine->life->node.pause();
  network_.pause(host);
  return true;
}

void Cluster::resume(const std::string& host, bool timers_first) {
  Machine* machine = find(host);
  if (machine == nullptr || !machine->life || !machine->life->node.paused()) return;
  if (timers_first) machine->life->node.resume();
  network_.resume(host);
  if (!timers_first) machine->life->node.resume();
}

void Cluster::move_chunkserver(int number, const std::string& address) {
  servers_[number].life->bus.move_to(address);
  servers_[number].life->gossip.move_to(address);
}

void Cluster::step_wall(const std::string& host, Duration by) {
  Machine* machine = find(host);
  if (machine == nullptr) return;
  machine->clock.wall += by;
  if (machine->life) machine->life->node.step_wall(by);
}

bus::BusCounters Cluster::gossip_counters(int chunkserver) const {
  return servers_[chunkserver].life->gossip.counters();
}

bool Cluster::registered(int number) const {
  const Machine& machine = servers_[number];
  return machine.life && machine.life->server && machine.life->server->registered();
}

int Cluster::registered() const {
  int count = 0;
  for (int i = 0; i < plan_.chunkservers; ++i) count += registered(i) ? 1 : 0;
  return count;
}

int Cluster::leader() const {
  const auto leads = [](const Machine& one) { return one.life && one.life->master && one.life->master->leads(); };
  const auto found = std::ranges::find_if(masters_, leads);
  return found == masters_.end() ? -1 : static_cast<int>(found - masters_.begin());
}

bool Cluster::whole() const {
  const bool all = std::ranges::all_of(masters_, [](const Machine& one) { return one.life && one.life->master; });
  return all && (plan_.masters == 1 || leader() >= 0) && registered() == plan_.chunkservers;
}

MasterLogs Cluster::master_logs() const {
  MasterLogs all;
  for (const Machine& machine : masters_) all.members.push_back(machine.log.get());
  for (const auto& [disk, log] : lost_) all.lost.push_back(log.get());
  return all;
}

std::map<std::string, std::string> Cluster::copy_master() const {
  std::map<std::string, std::string> copy;
  const SimDisk& disk = *masters_[0].disk;
  for (const std::string& path : disk.files()) copy[path] = disk.read_now(path).value_or("");
  return copy;
}

void Cluster::restore_master(const std::map<std::string, std::string>& copy) {
  master_started(name_of_life(masters_[0]), world_.run(put_back_master(copy)));
}

Task<> Cluster::put_back_master(std::map<std::string, std::string> copy) {
  const std::unique_ptr<Disk> disk = masters_[0].disk->mount(world_);
  for (const std::string& path : masters_[0].disk->files()) co_await disk->remove(path);
  for (const auto& [path, text] : copy) {
    std::shared_ptr<File> file = co_await disk->open(path, Disk::Mode::write);
    Bytes all = Bytes::of(text);
    co_await file->write(0, std::move(all));
    co_await file->sync();
  }
  for (const char* folder : {"", "log"}) co_await disk->sync_directory(folder);
  co_await world_.sleep(Duration::zero());  // the mount must not be destroyed while it delivers a result
}

}  // namespace gfs::sim
