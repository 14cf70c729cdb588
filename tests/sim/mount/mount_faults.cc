#include "tests/sim/mount/mount_faults.h"

#include "bus/codec/codec.h"
#include "bus/envelope.h"
#include "tests/sim/cluster/hardware.h"

namespace gfs::sim::mounts {

Task<> MountFaults::run() {
  const Plan& plan = scene_.plan;
  bus::SimNetwork::Faults faults = healthy_network(plan);
  faults.delay_max = plan.round_trip / 2 + plan.delay_max;
  faults.slow = plan.slow;
  faults.loss = plan.loss;
  faults.repeat = plan.repeat;
  faults.late_max = 300ms;
  scene_.network.set_faults(faults);
  scene_.network.set_message_faults(std::bind_front(&MountFaults::observe, this));
  std::vector<std::string> kinds;
  for (const char* kind : {"partition", "split", "crash_master", "power", "crash_chunkserver", "power_chunkserver",
                           "crash_client", "pause", "power_all"}) {
    if (plan.has(kind)) kinds.emplace_back(kind);
  }
  for (const Instant end = scene_.world.now() + plan.faulty;;) {
    co_await scene_.world.sleep_until(std::min(end, scene_.world.now() + random_.jitter(plan.between_faults)));
    if (scene_.world.now() == end) break;
    if (!kinds.empty()) faults_.spawn(strike(random_.pick(kinds)));
  }
  calm_ = true;
  scene_.network.set_faults(healthy_network(plan));
  co_await faults_.idle();
}

// Late replies to a mount let events overtake them.
bus::SimNetwork::Odds MountFaults::observe(const std::string& from, const std::string& to, const bus::Frames& frames) {
  if (to.starts_with("mount") && from.starts_with("master"))
    return {.late = scene_.plan.has("late") && !calm_ ? 0.1 : 0};
  if (!from.starts_with("mount") || !to.starts_with("master")) return {};
  const Result<bus::Envelope> header = bus::decode<bus::Envelope>(frames.envelope);
  const std::unique_ptr<MountProcess>& process = mounts_[from.back() - '0'];
  if (!process || !header || header->kind != bus::MountWait::kind) return {};
  if (const Result<bus::MountWait> wait = bus::decode<bus::MountWait>(frames.body)) process->saw_term(wait->term);
  return {};
}

Task<> MountFaults::strike(std::string kind) {
  // A long fault outlasts the lease of a mount.
  const Duration time = random_.chance(scene_.plan.long_pause) ? 11s + random_.jitter(8s) : random_.jitter(4s);
  ++struck_[kind];
  scene_.note("fault", fmt::format("{} for {} ms", kind, to_ms(time)));
  if (kind == "partition" || kind == "split") return partition(kind == "split", time);
  if (kind == "crash_master" || kind == "power") return crash_master(kind == "power", time);
  if (kind == "crash_client") return crash_mount(any_mount(), time);
  if (kind == "pause") return pause(time);
  if (kind == "power_all") return black_out();
  // Only one chunkserver loses power alone, so that no acknowledged write is lost.
  const bool power = kind == "power_chunkserver";
  return crash_chunkserver(power ? 0 : static_cast<int>(random_.below(scene_.plan.chunkservers)), power, time);
}

Task<> MountFaults::crash_master(bool power, Duration time) {
  const int number = any_master();
  power ? scene_.cluster.power_cut_master(number) : scene_.cluster.kill_master(number);
  co_await scene_.world.sleep(time);
  scene_.cluster.start_master(number);
}

Task<> MountFaults::crash_chunkserver(int number, bool power, Duration time) {
  power ? scene_.cluster.power_cut_chunkserver(number) : scene_.cluster.kill_chunkserver(number);
  co_await scene_.world.sleep(time);
  scene_.cluster.start_chunkserver(number);
}

// The next life starts only when no step of this one can be applied any more.
Task<> MountFaults::crash_mount(int number, Duration time) {
  if (!mounts_[number]) co_return;
  const std::string host = mounts_[number]->host;
  scene_.note(host, "crashes");
  mounts_[number].reset();
  scene_.network.resume(host);
  co_await scene_.world.sleep(time);
  while (!co_await evict_dead().outcome()) co_await scene_.world.sleep(1s);
  start_mount(number);
}

Task<> MountFaults::wait_for(WaitList<>& moment, Duration shortly) {
  const auto next = [](WaitList<>& list) -> Task<> { co_await list.wait(); };
  (void)co_await with_deadline(scene_.world, scene_.world.now() + 3s, "the next notification", next(moment)).outcome();
  co_await scene_.world.sleep(random_.jitter(shortly));
}

// All machines lose power, if possible while a small file is being stored.
Task<> MountFaults::black_out() {
  co_await wait_for(scene_.closing, allow_for(scene_.plan, 8ms, 2));
  scene_.note("fault", "all machines lose power");
  restart_client();
  for (int i = 0; i < kMounts; ++i) faults_.spawn(crash_mount(i, 1s));
  for (int i = 0; i < scene_.plan.chunkservers; ++i) faults_.spawn(crash_chunkserver(i, true, random_.jitter(2s)));
  for (int i = 0; i < scene_.plan.masters; ++i) scene_.cluster.power_cut_master(i);
  co_await scene_.world.sleep(random_.jitter(2s));
  for (int i = 0; i < scene_.plan.masters; ++i) scene_.cluster.start_master(i);
}

// A process resumes in a timer of its own, as it must not run inside this task.
Task<> MountFaults::pause(Duration time) {
  const bool timers_first = random_.chance(0.5);
  const bool in_read = scene_.plan.procedures.contains("paused_reads");
  if (in_read) co_await wait_for(scene_.locked, 1ms);
  if (in_read || random_.chance(0.6)) {
    const int number = any_mount();
    if (!mounts_[number]) co_return;
    mounts_[number]->note("is paused");
    mounts_[number]->pause();
    scene_.world.after(time, [this, number, timers_first] {
      if (mounts_[number]) mounts_[number]->resume(timers_first);
    });
  } else {
    const std::string host = random_.chance(0.5) ? master_host(any_master()) : random_.pick(servers());
    if (!scene_.cluster.pause(host)) co_return;
    scene_.note(host, "is paused");
    scene_.world.after(time, [this, host, timers_first] { scene_.cluster.resume(host, timers_first); });
  }
  co_await scene_.world.sleep(time);
}

// A mount that loses only the masters can still write to chunkservers.
Task<> MountFaults::partition(bool isolates_mount, Duration time) {
  const std::string mount_host = fmt::format("mount{}", any_mount());
  const std::string host = isolates_mount || random_.chance(0.5) ? mount_host : random_.pick(servers());
  const bool all = random_.chance(0.5), both_ways = random_.chance(0.7);
  std::vector<std::pair<std::string, std::string>> links;
  for (const std::string& other : servers()) {
    if (other == host || !(isolates_mount ? all || other.starts_with("master") : random_.chance(0.5))) continue;
    links.emplace_back(other, host);
    if (both_ways) links.emplace_back(host, other);
  }
  scene_.note(host, fmt::format("loses {} links", links.size()));
  for (const auto& [from, to] : links) scene_.network.block(from, to);
  co_await scene_.world.sleep(time);
  for (const auto& [from, to] : links) scene_.network.unblock(from, to);
}

Task<> MountFaults::evict_dead() {
  const bus::ListMounts::Reply sessions = co_await scene_.ask_master(bus::ListMounts{});
  for (const bus::ListMounts::Mount& session : sessions.mounts) {
    const std::unique_ptr<MountProcess>& process = mounts_[session.host.back() - '0'];
    if (!process || process->mountpoint != session.mountpoint)
      (void)co_await scene_.ask_master(bus::MountClose{.mount = session.mount, .evict = true});
  }
}

std::string MountFaults::counts() const {
  std::string text;
  for (const auto& [kind, count] : struck_) text += fmt::format(" {} {}", count, kind);
  return text.empty() ? " no outages" : text;
}

int MountFaults::any_master() {
  const int leader = scene_.cluster.leader();
  return leader >= 0 && random_.chance(0.7) ? leader : static_cast<int>(random_.below(scene_.plan.masters));
}

int MountFaults::any_mount() {
  return random_.chance(0.7) ? scene_.lock_holder : static_cast<int>(random_.below(kMounts));
}

std::vector<std::string> MountFaults::servers() const {
  std::vector<std::string> hosts;
  for (int i = 0; i < scene_.plan.masters; ++i) hosts.push_back(master_host(i));
  for (int i = 0; i < scene_.plan.chunkservers; ++i) hosts.push_back(fmt::format("cs{}", i));
  return hosts;
}

}  // namespace gfs::sim::mounts
