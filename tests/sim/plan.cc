#include "tests/sim/plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <sstream>

#include "base/random.h"

namespace gfs::sim {

namespace {

double between_log(Random& random, double low, double high) {
  return low * std::exp(random.unit() * std::log(high / low));
}

// Apart from the other draws, so that these are the same with one master and with several.
void choose_masters(Plan& plan, int masters, bool may_replace, bool always) {
  Random random(plan.seed ^ 0x3a57e25c0ffee123);
  const bool group = random.chance(0.5);
  const bool replace = random.chance(0.5);
  plan.one_address = random.below(4) == 0;
  plan.masters = masters != 0 ? masters : group && plan.mutant.empty() ? kMastersMax : 1;
  if (may_replace && plan.masters == kMastersMax && (replace || always)) plan.faults.insert("replace_master");
}

// Also apart from the other draws. Data that only the primary has acknowledged would be lost with its file.
void choose_file_faults(Plan& plan, bool always) {
  if (always) plan.lone = 0;
  if (always || (plan.lone == 0 && Random(plan.seed ^ 0xf11efa175eed0001).chance(0.5))) plan.faults.insert("file");
}

// The shorter times that a seed can choose are below the defaults, and are meant for fast hardware.
void use_default_times(Plan& plan) {
  plan.lease = 60s;
  plan.heartbeat = plan.data_wait = 1s;
  plan.deadline = 30s;
}

void choose_capacity(Plan& plan, bool may_be_tight) {
  Random random(plan.seed ^ 0xca9ac1775eed0001);
  const bool tight = random.below(5) == 0 && may_be_tight;
  plan.capacity = tight ? tight_capacity(random) : generous_capacity(random);
  if (tight) use_default_times(plan);
}

}  // namespace

Plan make_plan(std::uint64_t seed, double minutes, std::set<std::string> faults, bool exactly, std::string mutant,
               int masters) {
  Random random(seed ^ 0x9a1b2c3d4e5f6071);
  Plan plan;
  plan.seed = seed;
  plan.mutant = std::move(mutant);
  plan.faulty = Duration(static_cast<Duration::rep>(minutes * 60e9));
  const bool none = random.below(10) == 0 && !exactly;
  const bool may_replace = faults.erase("replace_master") > 0 && !none;
  const bool may_damage_files = faults.erase("file") > 0 && !none;
  for (const std::string& fault : faults) {
    const bool on = random.chance(0.5);
    if (exactly || (on && !none)) plan.faults.insert(fault);
  }
  plan.loss = between_log(random, 0.0005, 0.05);
  plan.repeat = between_log(random, 0.0005, 0.1);
  plan.late = between_log(random, 0.00005, 0.005);
  plan.late_writes = between_log(random, 0.0005, 0.05);
  plan.slow = between_log(random, 0.001, 0.1);
  plan.delay_max = Duration(static_cast<Duration::rep>(between_log(random, 1e6, 50e6)));
  plan.between_faults = Duration(static_cast<Duration::rep>(between_log(random, 2e9, 30e9)));
  plan.down_max = Duration(static_cast<Duration::rep>(between_log(random, 0.5e9, 60e9)));
  if (!plan.has("loss")) plan.loss = 0;
  if (!plan.has("repeat")) plan.repeat = 0;
  if (!plan.has("late")) plan.late = 0;
  if (!plan.has("delay")) {
    plan.slow = 0.001;
    plan.delay_max = 400us;
  }
  plan.think = Duration(static_cast<Duration::rep>(between_log(random, 200e6, 2e9)));
  plan.clock_drift = between_log(random, 1e-6, 1e-2);
  plan.grant_loss = between_log(random, 0.02, 0.5);
  plan.grant_repeat = between_log(random, 0.02, 0.5);
  plan.victim = static_cast<int>(random.below(5));
  plan.many_victims = random.below(4) == 0;
  plan.linger = random.pick(std::vector<Duration>{0s, 0s, 8s});
  for (std::uint32_t* weight : {&plan.names, &plan.writes, &plan.appends, &plan.reads, &plan.kept, &plan.records,
                                &plan.scans, &plan.truncates}) {
    if (random.below(4) == 0) *weight /= 10;
  }
  plan.deadline = random.pick(std::vector<Duration>{1s, 4s, 30s});
  // Small chunks have many borders, and are soon full.
  plan.chunk_size = random.pick(std::vector<std::uint64_t>{1 << 20, 1 << 20, 1 << 20, 4 << 20, 4 << 20, 64 << 20});
  plan.groups = static_cast<std::uint32_t>(random.between(2, 6));
  plan.data_files = static_cast<std::uint32_t>(random.between(2, 6));
  plan.bytes_max = random.pick(std::vector<std::uint64_t>{4 << 10, 64 << 10, 192 << 10});
  plan.log_segment = random.pick(std::vector<std::uint64_t>{4 << 10, 64 << 10, 64 << 20});
  plan.log_reserve = random.pick(std::vector<std::uint64_t>{0, 64 << 10});
  plan.trash = random.pick(std::vector<Duration>{0s, 5s, 60s, 72h});
  plan.checkpoint_after = random.pick(std::vector<std::uint64_t>{4 << 10, 32 << 10, 256 << 10, 256 << 20});
  plan.journal_segment = random.pick(std::vector<std::uint64_t>{2 << 20, 8 << 20, 64 << 20});
  plan.window = random.pick(std::vector<std::uint64_t>{64 << 10, 1 << 20, 8 << 20});
  plan.fragment = random.pick(std::vector<std::uint64_t>{16 << 10, 64 << 10, 1 << 20});
  if (plan.fragment > plan.window) plan.fragment = plan.window;
  plan.shared_groups = static_cast<std::uint32_t>(random.between(1, 3));
  plan.append_files = static_cast<std::uint32_t>(random.between(1, 4));
  plan.append_room = static_cast<std::uint64_t>(between_log(random, 2 << 10, static_cast<double>(plan.chunk_size) / 2));
  plan.record_max = random.pick(std::vector<std::uint64_t>{64, 1 << 10, 8 << 10, 64 << 10});
  plan.record_large = random.below(4) == 0 && plan.chunk_size >= 4 << 20 ? 0.02 : 0;
  plan.append_batch = random.pick(std::vector<std::uint64_t>{1, 4 << 10, 64 << 10, 1 << 20});
  plan.append_batch = std::min(plan.append_batch, plan.chunk_size / 4);
  plan.append_in_flight = random.pick(std::vector<std::uint64_t>{1, 2, 16, 64});
  plan.staging_max = random.pick(std::vector<std::uint64_t>{16 << 20, 64 << 20, 256 << 20});
  plan.data_wait = random.pick(std::vector<Duration>{50ms, 1s});
  plan.lease = random.pick(std::vector<Duration>{2s, 10s, 60s, 60s});
  plan.heartbeat = std::clamp<Duration>(plan.lease / 10, 200ms, 1s);
  plan.layout_age = random.pick(std::vector<Duration>{1s, 30s});
  plan.lone = random.below(3) == 0 ? 1 : 0;
  // After a power cut of all machines every replica is in doubt, and the old one may be taken for the best.
  if (plan.has("power_all")) plan.faults.erase("old_disk");
  if (plan.has("old_disk")) plan.lone = 0;  // what one server alone has acknowledged goes with its disk
  plan.cut_max = random.pick(std::vector<std::uint32_t>{1, 2, 4096});
  plan.collect_after = random.pick(std::vector<Duration>{2s, 20s, 60s});
  plan.quarantine_time = random.pick(std::vector<Duration>{60s, 72h});
  // A mutant is found sooner without unrelated operations; those about snapshots switch them on again.
  if (random.below(4) == 0 || !plan.mutant.empty()) plan.snapshots = 0;
  if (random.below(3) == 0 && plan.mutant.empty()) plan.append_kept = plan.chunk_size / 2;
  choose_masters(plan, masters, may_replace, exactly);
  if (may_damage_files) choose_file_faults(plan, exactly);
  plan.snapshot_step = random.pick(std::vector<std::uint32_t>{1, 2, 5, 2000});
  return plan;
}

void choose_deployment(Plan& plan, const Deployment& fixed) {
  Random random(plan.seed ^ 0x51de5eed0badcafe);
  plan.site = fixed.site.value_or(random.below(5) < 2);
  plan.keys = fixed.keys.value_or(random.chance(plan.site ? 0.85 : 0.6));
  // A master that is still joining cannot prove its identity, so a client that knows no other master fails.
  if (plan.keys && plan.has("replace_master")) plan.one_address = false;
  plan.limited_client = random.chance(0.5) && plan.keys;
  if (fixed.finite) choose_capacity(plan, fixed.slow.value_or(true));
  if (!fixed.slow.value_or(random.chance(plan.site ? 0.4 : 0.25))) return;
  const auto up_to = [&random](Duration most) {
    const auto count = static_cast<double>(most.count());
    return random.below(3) == 0 ? most : Duration(static_cast<Duration::rep>(between_log(random, count / 25, count)));
  };
  const std::uint64_t slow_parts = random.below(3);
  if (slow_parts != 0) plan.sync = up_to(500ms);
  if (slow_parts != 1) plan.round_trip = up_to(600ms);
  use_default_times(plan);
}

Result<std::set<std::string>> parse_faults(const std::string& text) {
  if (text == "all") return kFaultClasses;
  std::set<std::string> out;
  if (text == "none") return out;
  std::istringstream list(text);
  for (std::string name; std::getline(list, name, ',');) {
    if (!kFaultClasses.contains(name)) {
      return fail(Code::invalid_argument, "unknown fault \"{}\": all, none, or some of {}", name,
                  fmt::join(kFaultClasses, ","));
    }
    out.insert(name);
  }
  return out;
}

std::string Plan::text() const {
  const std::string deployment = fmt::format("{}, syncs {} ms, round trips {} ms, {}", keys ? "keys" : "no keys",
                                             to_ms(sync), to_ms(round_trip), capacity.text());
  if (site) return fmt::format("seed {}: site, {}{}", seed, deployment, mutant.empty() ? "" : "; mutant " + mutant);
  std::string out = fmt::format(
      "seed {}: faults [{}] every {:.1f} s down {:.1f} s loss {:.4f} repeat {:.4f} late {:.5f}/{:.4f} slow {:.3f} "
      "delay "
      "{:.1f} ms",
      seed, fmt::join(faults, " "), to_seconds(between_faults), to_seconds(down_max), loss, repeat, late, late_writes,
      slow, to_seconds(delay_max) * 1e3);
  if (has("clock")) out += fmt::format(" drift {:.6f}", clock_drift);
  if (has("lost_grants")) out += fmt::format(" grants lost {:.2f} repeated {:.2f}", grant_loss, grant_repeat);
  if (has("power_chunkserver") || damages_disks() || has("old_disk"))
    out += many_victims ? " victims: any" : fmt::format(" victim cs{}", victim);
  out += fmt::format(
      "; think {:.0f} ms linger {:.0f} s deadline {:.0f} s names {} writes {} appends {} reads {} kept {} records {} "
      "scans {} truncates {} snapshots {} (step {}) packs {}",
      to_seconds(think) * 1e3, to_seconds(linger), to_seconds(deadline), names, writes, appends, reads, kept, records,
      scans, truncates, snapshots, snapshot_step, packs);
  out += fmt::format(
      "; chunks {} groups {}+{} files {} bytes {}; append files {} room {} record {} large {} batch {} in flight {} "
      "kept {}",
      chunk_size, groups, shared_groups, data_files, bytes_max, append_files, append_room, record_max, record_large,
      append_batch, append_in_flight, append_kept);
  out += fmt::format(
      "; log {} journal {} window {} fragment {} staging {} wait {} ms lease {} s heartbeat {} ms layouts {} s cut {} "
      "lone {} collect {} s quarantine {} s",
      log_segment, journal_segment, window, fragment, staging_max, to_ms(data_wait), to_seconds(lease),
      to_ms(heartbeat), to_seconds(layout_age), cut_max, lone, to_seconds(collect_after), to_seconds(quarantine_time));
  out += fmt::format("; {} masters{}", masters, masters > 1 && one_address ? ", one address" : "");
  out += "; " + deployment + (limited_client ? ", one restricted key" : "");
  if (!mutant.empty()) out += "; mutant " + mutant;
  return out;
}

std::set<std::string> Plan::features() const {
  std::set<std::string> drawn;
  Random random(seed * 7919 + 3);
  for (const char* feature : kFeatures) {
    if (guarantees && (procedures.empty() ? random.chance(0.35) : procedures.contains(feature))) drawn.insert(feature);
  }
  if (guarantees && drawn.empty()) drawn.insert("queues");
  return drawn;
}

}  // namespace gfs::sim
