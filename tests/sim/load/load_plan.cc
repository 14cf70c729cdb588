#include "tests/sim/load/load_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "tests/sim/load/extents.h"

namespace gfs::sim {

namespace {

using Words = std::vector<std::string>;

const Words kLoadKinds = {"uploads", "writes", "large_records", "small_records", "reads", "small_files"};
// A word that is repeated is chosen more often.
const Words kBottlenecks = {"link", "link", "link", "link", "link", "disk", "disk", "one_card", "cpu", "fast"};
const Words kClusterSizes = {"three_servers", "three_servers", "three_servers", "more_servers"};
const Words kStagings = {"default_staging", "default_staging", "default_staging", "small_staging"};
const Words kRepairs = {"no_repair", "no_repair", "no_repair", "repair"};
const Words kAckModes = {"ack_all", "ack_all", "ack_all", "ack_all", "ack_all", "ack_all", "ack_primary"};
const Words kIntensities = {"heavy", "heavy", "heavy", "heavy", "heavy", "light"};
const Words kClientCounts = {"one_client",   "few_clients",  "few_clients",
                             "many_clients", "many_clients", "many_clients"};

constexpr std::uint64_t kCopies = 3;
constexpr std::uint64_t kSmallRecordBytesMax = 16 << 10;
// These limit the CPU time of a seed. Fast hardware reaches them, and then gets a shorter overload.
constexpr double kUsefulBytesMax = 1200e6;
constexpr std::uint64_t kSmallRecordsMax = 20'000, kSmallFilesMax = 1500;

// Returns the words that are traits of the plan, or all words if none is.
Words allowed_by(const Plan& plan, const Words& words) {
  Words fixed = words;
  std::erase_if(fixed, [&](const std::string& word) { return !plan.procedures.contains(word); });
  return fixed.empty() ? words : fixed;
}

std::vector<Capacity> draw_machines(Random& random, const std::string& bottleneck, std::size_t count) {
  Capacity base = generous_capacity(random);
  const SimDevice::Speed card{draw_between(random, 4 * kMegabyte, 12 * kMegabyte), draw_between(random, 300us, 2ms),
                              draw_between(random, 10ms, 150ms)};
  if (bottleneck == "link") base.link.rate = draw_between(random, 4 * kMegabit, 100 * kMegabit);
  if (bottleneck != "link") base.link.rate = draw_between(random, 100 * kMegabit, 1000 * kMegabit);
  if (bottleneck == "disk" || (bottleneck == "link" && random.chance(0.2))) base.disk = card;
  if (bottleneck == "cpu")
    base.cpu = {draw_between(random, 8 * kMegabyte, 20 * kMegabyte), draw_between(random, 50us, 300us)};
  std::vector<Capacity> machines(count, base);
  if (bottleneck == "one_card") machines[random.below(count)].disk = card;
  if (random.chance(0.5)) return machines;
  for (Capacity& machine : machines)
    machine.link.rate = draw_between(random, base.link.rate, std::min(2 * base.link.rate, 1000 * kMegabit));
  return machines;
}

std::uint64_t draw_piece(Random& random, LoadKind kind) {
  switch (kind) {
    case LoadKind::writes:
      return std::uint64_t{64 << 10} << random.below(7);
    case LoadKind::large_records:
      return draw_between(random, 256 << 10, Extent::kSliceMax);
    case LoadKind::small_records:
      return draw_between(random, 100, kSmallRecordBytesMax);
    case LoadKind::small_files:
      return draw_between(random, 4 << 10, client::Filesystem::kSmallFile);
    case LoadKind::reads:
      return 8 << 20;
    case LoadKind::uploads:
      break;
  }
  return 128 << 20;
}

std::vector<LoadPlan::Client> draw_clients(Random& random, const Plan& plan, const std::vector<Capacity>& machines) {
  const std::string how_many = random.pick(allowed_by(plan, kClientCounts));
  const std::uint64_t count = how_many == "one_client"    ? 1
                              : how_many == "few_clients" ? random.between(2, 8)
                                                          : draw_between(random, 9, 64);
  Words kinds = allowed_by(plan, kLoadKinds);
  if (kinds == kLoadKinds) {
    kinds.emplace_back("uploads");
    random.shuffle(kinds);
    kinds.resize(random.chance(0.5) ? 1 : random.between(2, kinds.size()));
  }
  Capacity capacity = generous_capacity(random);
  if (random.chance(0.5)) capacity.link = machines.front().link;
  const double on_servers = random.chance(0.3) ? 0.4 : 0;
  std::vector<LoadPlan::Client> clients;
  for (std::uint64_t i = 0; i < count; ++i) {
    const int machine =
        random.chance(on_servers) ? static_cast<int>(random.below(machines.size())) : LoadCluster::kOwnMachine;
    const auto kind =
        static_cast<LoadKind>(std::ranges::find(kLoadKinds, kinds[i % kinds.size()]) - kLoadKinds.begin());
    clients.push_back({{machine, capacity}, kind, draw_piece(random, kind)});
  }
  return clients;
}

// Returns the speeds that no machine falls below.
Capacity slowest_of(const std::vector<Capacity>& machines) {
  Capacity slowest = machines.front();
  for (const Capacity& machine : machines) {
    slowest.link.rate = std::min(slowest.link.rate, machine.link.rate);
    if (machine.disk.rate < slowest.disk.rate) slowest.disk = machine.disk;
  }
  return slowest;
}

// Sizes the jobs so that they need `factor` times the period.
void size_jobs(LoadPlan& load, double factor) {
  for (LoadPlan::Client& client : load.clients) client.job_bytes = (client.kind == LoadKind::reads ? kCopies : 1) << 20;
  const double wanted = factor * to_seconds(load.period) / load.ideal_seconds();
  const double scale = std::min(wanted, kUsefulBytesMax / static_cast<double>(load.useful_bytes()));
  // Small operations are limited by syncs rather than by bytes.
  const Duration sync = slowest_of(load.cluster.machines).disk.per_sync;
  const auto syncs = static_cast<std::uint64_t>(factor * (load.period / sync));
  load.period = std::chrono::duration_cast<Duration>(load.period * (scale / wanted));
  const std::uint64_t jobs = load.clients.size() * load.rounds;
  for (LoadPlan::Client& client : load.clients) {
    const auto bytes = static_cast<std::uint64_t>(scale * static_cast<double>(client.job_bytes)) + 1;
    std::uint64_t pieces = (bytes + client.piece - 1) / client.piece;
    if (client.kind != LoadKind::writes || pieces == 1) client.piece = bytes / pieces;
    if (client.kind == LoadKind::small_records) pieces = std::min(pieces, kSmallRecordsMax / jobs);
    if (client.kind == LoadKind::small_files) pieces = std::min(pieces, std::min(kSmallFilesMax, syncs) / jobs + 1);
    if (client.kind == LoadKind::writes) pieces = std::min(pieces, 2 * syncs / jobs + 1);
    // The larger of the small pieces grow, so that their limited number can still exceed the capacity.
    if (client.kind == LoadKind::small_records && client.piece >= 512)
      client.piece = std::min(bytes / pieces, kSmallRecordBytesMax);
    if (client.kind == LoadKind::small_files && client.piece >= 16 << 10)
      client.piece = std::min(bytes / pieces, client::Filesystem::kSmallFile);
    client.job_bytes = std::min(bytes, pieces * client.piece);
  }
}

double seconds_for(std::uint64_t bytes, std::uint64_t rate) {
  return static_cast<double>(bytes) / static_cast<double>(rate);
}

}  // namespace

const std::string& name_of(LoadKind kind) { return kLoadKinds[std::to_underlying(kind)]; }

std::set<std::string> load_traits() {
  std::set<std::string> all;
  for (const Words* words :
       {&kLoadKinds, &kBottlenecks, &kClusterSizes, &kStagings, &kRepairs, &kAckModes, &kIntensities, &kClientCounts})
    all.insert(words->begin(), words->end());
  return all;
}

// Writes are spread evenly, so the slowest machine limits them. Reads can use each machine at its own speed.
double LoadPlan::ideal_seconds() const {
  const std::uint64_t servers = cluster.machines.size();
  std::uint64_t stored = repair_bytes, loaded = repair_bytes, received = repair_bytes, sent = repair_bytes,
                appended = 0;
  double seconds = 0;
  for (const Client& client : clients) {
    const std::uint64_t bytes = client.job_bytes * rounds;
    const bool remote = client.place.machine == LoadCluster::kOwnMachine;
    if (remote) seconds = std::max(seconds, seconds_for(bytes, client.place.capacity.link.rate));
    const std::uint64_t first_hop = remote ? bytes : bytes * (servers - kCopies) / servers;
    if (client.kind == LoadKind::reads) {
      loaded += bytes;
      sent += first_hop;
      continue;
    }
    stored += kCopies * bytes;
    received += (kCopies - 1) * bytes + first_hop;
    sent += (kCopies - 1) * bytes;
    if (client.kind == LoadKind::large_records || client.kind == LoadKind::small_records) appended += first_hop;
  }
  const Capacity slowest = slowest_of(cluster.machines);
  std::uint64_t links = 0, disks = 0;
  for (const Capacity& machine : cluster.machines) {
    links += machine.link.rate;
    disks += machine.disk.rate;
  }
  const std::uint64_t handled = stored + stored * (kCopies - 1) / kCopies + loaded;
  return std::max({seconds, seconds_for(received, servers * slowest.link.rate), seconds_for(sent, links),
                   seconds_for(stored, servers * slowest.disk.rate), seconds_for(stored + loaded, disks),
                   seconds_for(handled, servers * slowest.cpu.rate), seconds_for(appended, write_rate())});
}

std::uint64_t LoadPlan::write_rate() const {
  const Capacity slowest = slowest_of(cluster.machines);
  return std::min({slowest.link.rate, slowest.disk.rate, slowest.cpu.rate / 2});
}

std::uint64_t LoadPlan::useful_bytes() const {
  std::uint64_t bytes = repair_bytes;
  for (const Client& client : clients)
    bytes += client.job_bytes * rounds * (client.kind == LoadKind::reads ? 1 : kCopies);
  return bytes;
}

std::string LoadPlan::text() const {
  std::set<std::string> work;
  for (const Client& client : clients) work.insert(name_of(client.kind));
  if (repair_bytes > 0) work.insert("repair");
  if (ack == bus::AckMode::primary) work.insert("ack_primary");
  const auto local =
      std::ranges::count_if(clients, [](const Client& one) { return one.place.machine != LoadCluster::kOwnMachine; });
  return fmt::format(
      "{}: {} servers ({}, staging {} MiB{}); {} clients ({} on servers) x {} jobs of {}, {:.1f} times the capacity "
      "for {:.0f} s",
      bottleneck, cluster.machines.size(), slowest_of(cluster.machines).text(), cluster.staging_max >> 20,
      cluster.keys ? "" : ", no keys", clients.size(), local, rounds, fmt::join(work, "+"),
      ideal_seconds() / to_seconds(period), to_seconds(period));
}

LoadPlan make_load_plan(const Plan& plan) {
  Random random(plan.seed ^ 0x10ad10ad5eed0001);
  const auto choose = [&](const Words& words) -> std::string { return random.pick(allowed_by(plan, words)); };
  LoadPlan load;
  load.cluster.seed = plan.seed;
  load.cluster.keys = plan.keys;
  load.bottleneck = choose(kBottlenecks);
  // With one card among more servers, the speed of a file would depend on its placement.
  const bool more = choose(kClusterSizes) == "more_servers" && load.bottleneck != "one_card";
  const std::size_t servers = more ? random.between(4, 8) : kCopies;
  load.cluster.machines = draw_machines(random, load.bottleneck, servers);
  if (choose(kStagings) == "small_staging") load.cluster.staging_max = 32 << 20;
  load.clients = draw_clients(random, plan, load.cluster.machines);
  load.period = draw_between(random, 35s, 50s);
  load.rounds = 1u << random.below(4);
  const bool heavy = choose(kIntensities) == "heavy";
  size_jobs(load, heavy ? 1.2 + 2.8 * random.unit() : 0.2 + 0.7 * random.unit());
  if (choose(kRepairs) == "repair") load.repair_bytes = std::min<std::uint64_t>(20 * load.write_rate(), 32 << 20);
  if (choose(kAckModes) == "ack_primary") load.ack = bus::AckMode::primary;
  return load;
}

}  // namespace gfs::sim
