#include "tests/sim/faults/nemesis.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/log.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim {

namespace {

// Longer than any lease.
constexpr Duration kLongPause = 70s;
constexpr Duration kClockOffMax = 24h * 365 * 50;

Duration part(Random& random, Duration whole) {
  return Duration(static_cast<Duration::rep>(random.unit() * static_cast<double>(whole.count()))) + 1ms;
}

}  // namespace

Nemesis::Nemesis(SimExecutor& world, bus::SimNetwork& network, Cluster& cluster, GroupOperator* people,
                 Workload& workload, Shared& shared)
    : world_(world),
      network_(network),
      cluster_(cluster),
      people_(people),
      workload_(workload),
      shared_(shared),
      plan_(shared.plan),
      random_(shared.plan.seed + 0x51ed2701),
      odds_(shared.plan),
      files_(world, cluster, people, shared.plan, [this] { note_loss(plan_.victim); }) {
  for (const char* kind :
       {"partition", "split", "severed", "swizzle", "crash_chunkserver", "crash_master", "crash_client", "power",
        "power_chunkserver", "power_all", "pause", "clock", "disk", "old_disk", "replace_master"}) {
    if (plan_.has(kind)) kinds_.emplace_back(kind);
  }
}

void Nemesis::start() {
  bus::SimNetwork::Faults faults = healthy_network(plan_);
  faults.delay_max = plan_.round_trip / 2 + plan_.delay_max;
  faults.slow = plan_.slow;
  faults.loss = plan_.loss;
  faults.repeat = plan_.repeat;
  faults.late = plan_.late;
  network_.set_faults(faults);
  if (plan_.has("lost_grants") || plan_.has("late")) {
    network_.set_message_faults([this](const std::string& from, const std::string& to, const bus::Frames& frames) {
      return odds_.odds_of(from, to, frames);
    });
  }
  if (!kinds_.empty()) next();
  if (plan_.has("file")) files_.start();
}

void Nemesis::calm() {
  calm_ = true;
  files_.calm();
  network_.set_faults(healthy_network(plan_));
  network_.set_message_faults({});
  network_.clear_faults();
  for (const std::string& host : hosts()) {
    cluster_.resume(host, true);
    workload_.resume(host);
  }
  for (int i = 0; i < plan_.masters; ++i) cluster_.start_master(i);
  for (int i = 0; i < kChunkservers; ++i) {
    cluster_.disk(i).set_faults(healthy_disk(plan_));
    cluster_.start_chunkserver(i);
  }
  for (int i = 0; i < kClients; ++i) workload_.start_client(i);
}

void Nemesis::next() {
  const double wait = -std::log(1.0 - random_.unit()) * to_seconds(plan_.between_faults);
  in(Duration(static_cast<Duration::rep>(wait * 1e9)) + 1ms, [this] {
    strike();
    next();
  });
}

void Nemesis::in(Duration wait, std::function<void()> action) {
  world_.after(wait, [this, action = std::move(action)] {
    if (!calm_) action();
  });
}

Duration Nemesis::down_time() {
  const auto most = static_cast<std::uint64_t>(plan_.down_max.count());
  return Duration(static_cast<Duration::rep>(random_.between(most / 50, most)));
}

std::vector<std::string> Nemesis::hosts() const {
  std::vector<std::string> out;
  for (int i = 0; i < plan_.masters; ++i) out.push_back(master_host(i));
  for (int i = 0; i < kChunkservers; ++i) out.push_back("cs" + std::to_string(i));
  for (int i = 0; i < kClients; ++i) out.push_back("client" + std::to_string(i));
  return out;
}

void Nemesis::strike() {
  const std::string kind = random_.pick(kinds_);
  log::info("strike", {{"at", to_seconds(world_.now().time_since_epoch())}, {"kind", kind}});
  if (kind.starts_with("power")) {
    strike_power(kind);
  } else if (kind == "crash_master") {
    const int number = any_master();
    if (!cluster_.master_up(number)) return;
    cluster_.kill_master(number);
    return_master(number);
  } else if (kind == "crash_chunkserver") {
    const int number = static_cast<int>(random_.below(kChunkservers));
    if (!cluster_.chunkserver_up(number)) return;
    cluster_.kill_chunkserver(number);
    later([this, number] { cluster_.start_chunkserver(number); });
  } else if (kind == "crash_client") {
    const int number = static_cast<int>(random_.below(kClients));
    workload_.kill_client(number);
    later([this, number] { workload_.start_client(number); });
  } else if (kind == "pause") {
    pause();
  } else if (kind == "clock") {
    step_clock();
  } else if (kind == "split") {
    split();
  } else if (kind == "severed") {
    sever();
  } else if (kind == "swizzle") {
    swizzle();
  } else if (kind == "disk") {
    damage_disk();
  } else if (kind == "old_disk") {
    put_disk_back();
  } else if (kind == "replace_master") {
    random_.chance(0.5) ? people_->transfer() : people_->replace(any_master());
  } else {
    const std::string from = random_.pick(hosts());
    const std::string to = random_.pick(hosts());
    if (from == to) return;
    network_.block(from, to);
    later([this, from, to] { network_.unblock(from, to); });
  }
}

void Nemesis::strike_power(const std::string& kind) {
  if (kind == "power") {
    const int number = any_master();
    if (!cluster_.master_up(number)) return;
    cluster_.power_cut_master(number);
    return_master(number);
  } else if (kind == "power_chunkserver") {
    const int number = plan_.many_victims ? static_cast<int>(random_.below(kChunkservers)) : plan_.victim;
    if (!cluster_.chunkserver_up(number)) return;
    cluster_.power_cut_chunkserver(number);
    note_loss(number);
    // Often it is back before the master has noticed: its old bytes then have the current version.
    const Duration down = random_.chance(0.5) ? part(random_, 5s) : down_time();
    in(down, [this, number] { cluster_.start_chunkserver(number); });
  } else {
    if (random_.below(3) != 0) return;  // rarely, as it makes the outcome of many writes unknown
    for (int i = 0; i < plan_.masters; ++i) cluster_.power_cut_master(i);
    for (int i = 0; i < kChunkservers; ++i) cluster_.power_cut_chunkserver(i);
    shared_.power_lost(world_.now());
    for (int i = 0; i < plan_.masters; ++i) in(part(random_, 10s), [this, i] { cluster_.start_master(i); });
    const int missing = random_.chance(0.5) ? static_cast<int>(random_.below(kChunkservers)) : -1;
    for (int i = 0; i < kChunkservers; ++i) {
      const Duration down = i == missing ? 1min + part(random_, 2min) : part(random_, 10s);
      in(down, [this, i] { cluster_.start_chunkserver(i); });
    }
  }
}

// If servers lose bytes one after the other, all replicas of a chunk may be hit before the first one is resynced.
void Nemesis::note_loss(int chunkserver) {
  if (last_victim_ >= 0 && last_victim_ != chunkserver) shared_.power_lost(world_.now());
  last_victim_ = chunkserver;
}

int Nemesis::any_master() {
  if (plan_.masters == 1) return 0;
  const int leader = cluster_.leader();
  return leader >= 0 && random_.chance(0.5) ? leader : static_cast<int>(random_.below(plan_.masters));
}

void Nemesis::return_master(int number) {
  int away = 0;
  for (int i = 0; i < plan_.masters; ++i) away += cluster_.master_up(i) ? 0 : 1;
  Duration down = down_time();
  if (plan_.masters > 1 && 2 * away >= plan_.masters) down = std::min(down, part(random_, 3s));
  in(down, [this, number] { cluster_.start_master(number); });
}

void Nemesis::pause() {
  std::string host = random_.pick(hosts());
  if (plan_.masters > 1 && random_.chance(0.3)) host = master_host(any_master());
  if (!cluster_.pause(host) && !workload_.pause(host)) return;
  const bool timers_first = random_.chance(0.5);
  const Duration wait = random_.chance(plan_.long_pause) ? kLongPause + part(random_, 20s) : down_time();
  in(wait, [this, host, timers_first] {
    cluster_.resume(host, timers_first);
    workload_.resume(host);
  });
}

void Nemesis::step_clock() {
  const std::string host = random_.pick(hosts());
  Duration by = part(random_, random_.chance(0.5) ? 10min : 1h) * (random_.chance(0.5) ? 1 : -1);
  if (random_.chance(0.3)) {
    // A board without a battery, or one that is set right again.
    Duration& off = years_off_[host];
    const Duration wanted = random_.chance(0.4) ? Duration{} : part(random_, 2 * kClockOffMax) - kClockOffMax;
    by = wanted - std::exchange(off, wanted);
  }
  cluster_.step_wall(host, by);
  workload_.step_wall(host, by);
}

// A network partition: two groups of hosts, with the master and the clients in any of them.
void Nemesis::split() {
  std::vector<std::string> all = hosts();
  random_.shuffle(all);
  const std::uint64_t near = random_.between(2, all.size() - 2);
  std::vector<std::pair<std::string, std::string>> links;
  for (std::size_t i = 0; i < near; ++i) {
    for (std::size_t j = near; j < all.size(); ++j) links.emplace_back(all[i], all[j]);
  }
  cut(links);
}

// A chunkserver that clients can reach, but neither the master nor other chunkservers can.
void Nemesis::sever() {
  const std::string host = "cs" + std::to_string(random_.below(kChunkservers));
  std::vector<std::pair<std::string, std::string>> links;
  for (const std::string& other : hosts()) {
    if (other != host && !other.starts_with("client")) links.emplace_back(host, other);
  }
  cut(links);
}

void Nemesis::cut(const std::vector<std::pair<std::string, std::string>>& links) {
  for (const auto& [one, other] : links) {
    network_.block(one, other);
    network_.block(other, one);
  }
  later([this, links] {
    for (const auto& [one, other] : links) {
      network_.unblock(one, other);
      network_.unblock(other, one);
    }
  });
}

// Several links of a host fail one after the other, and return in another order: for a while other hosts disagree about
// its state.
void Nemesis::swizzle() {
  std::vector<std::string> others = hosts();
  const std::string host = random_.pick(others);
  std::erase(others, host);
  random_.shuffle(others);
  others.resize(random_.between(2, others.size()));
  Duration when = 0s;
  for (const std::string& other : others) {
    when += part(random_, 1s);
    const bool there = random_.chance(0.8);
    const bool back = !there || random_.chance(0.8);
    in(when, [this, host, other, there, back] {
      if (there) network_.block(host, other);
      if (back) network_.block(other, host);
    });
  }
  random_.shuffle(others);
  when += down_time();
  for (const std::string& other : others) {
    when += part(random_, 1s);
    in(when, [this, host, other] {
      network_.unblock(host, other);
      network_.unblock(other, host);
    });
  }
}

// The disk of one server only, so that there is always a good replica elsewhere. An image counts as older once the master
// has registered a later process.
void Nemesis::put_disk_back() {
  const int number = plan_.victim;
  if (!cluster_.registered(number)) return;
  if (!image_) {
    image_ = cluster_.disk(number).image();
    image_life_ = cluster_.lives(number);
    return;
  }
  cluster_.kill_chunkserver(number);
  if (cluster_.lives(number) > image_life_) {
    cluster_.disk(number).restore(*std::exchange(image_, std::nullopt));
    if (random_.chance(0.5)) cluster_.power_cut_chunkserver(number);  // loses nothing: the machine was restarted, too
    note_loss(number);
  }
  in(part(random_, 5s), [this, number] { cluster_.start_chunkserver(number); });
}

// Damages the disk of one server only, so that there is always a good replica elsewhere.
void Nemesis::damage_disk() {
  SimDisk& disk = cluster_.disk(plan_.victim);
  std::vector<std::string> data = disk.files();
  std::erase_if(data, [](const std::string& path) { return !path.ends_with(".data"); });
  if (random_.chance(0.5) || data.empty()) {
    SimDisk::Faults faults = healthy_disk(plan_);
    if (random_.chance(0.5)) {
      faults.read_error = 0.05;
    } else {
      faults.sync_error = 0.05;
    }
    disk.set_faults(faults);
    later([this, &disk] { disk.set_faults(healthy_disk(plan_)); });
    return;
  }
  const std::string path = random_.pick(data);
  const std::uint64_t size = disk.read_now(path).value_or("").size();
  if (size == 0) return;
  const std::uint64_t byte = random_.below(size);
  const auto bit = static_cast<unsigned>(random_.below(8));
  (void)(random_.chance(0.5) ? disk.flip_bit(path, byte, bit) : disk.rot_bit(path, byte, bit));
}

}  // namespace gfs::sim
