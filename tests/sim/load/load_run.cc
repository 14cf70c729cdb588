#include "tests/sim/load/load_run.h"

#include <fmt/format.h>

#include "base/log.h"
#include "base/mutant.h"
#include "tests/sim/load/offered_load.h"
#include "tests/sim/load/speed_probe.h"

namespace gfs::sim {

namespace {

constexpr Duration kIdleSample = 5s;
// The bytes of an overload need less than four minutes, and those of a repair at most 20 s.
constexpr Duration kPhaseLimit = 30min, kRepairLimit = 5min;

class LoadRun {
 public:
  LoadRun(LoadCluster& cluster, const LoadPlan& plan)
      : cluster_(cluster),
        world_(cluster.world()),
        plan_(plan),
        load_(cluster, plan),
        probe_(world_, load_.clients(), plan.write_rate()) {}

  RunResult run() {
    if (measure_baseline() && overload()) recover();
    const Reactions reactions = cluster_.reactions();
    for (const std::string& what : check_overload(load_.failures(), reactions, wire_)) found("overload", what);
    for (std::size_t i = 0; i < plan_.cluster.machines.size(); ++i) cluster_.set_capacity(static_cast<int>(i), {});
    (void)phase("durability", "reading the acknowledged data", verify_extents(cluster_.admin(), load_.acknowledged()));
    return {.violations = violations_, .counts = summary(reactions)};
  }

 private:
  bool measure_baseline() {
    if (!phase("overload", "the preparation", load_.prepare())) return false;
    // The first measurement opens connections and creates chunks.
    if (!phase("overload", "the warm-up", probe_.measure())) return false;
    // A single measurement may be lucky in its placement.
    const auto measure = [this] { return phase("overload", "the light load before the overload", probe_.measure()); };
    const Result<ClientSpeed> first = measure(), second = measure();
    if (!first || !second) return false;
    before_ = {std::max(first->latency, second->latency), std::min(first->throughput, second->throughput)};
    return true;
  }

  bool overload() {
    const std::uint64_t before_idle = cluster_.network().bytes_on_wire();
    world_.run_for(kIdleSample);
    const std::uint64_t before_load = cluster_.network().bytes_on_wire();
    const Instant began = world_.now();
    bool ended = phase("overload", "the overload", load_.offer()).has_value();
    took_ = world_.now() - began;
    ended = ended && phase("recovery", "the rest of the repair", load_.wait_for_repair(), kRepairLimit);
    wire_ = {.sent = cluster_.network().bytes_on_wire() - before_load,
             .idle = (before_load - before_idle) * to_ms(world_.now() - began) / to_ms(kIdleSample),
             .useful = plan_.useful_bytes(),
             .operations = load_.operations(),
             .records = load_.records()};
    return ended;
  }

  void recover() {
    const Result<ClientSpeed> speed = phase("recovery", "the light load after the overload", probe_.wait_for(before_));
    if (!speed) return;
    after_ = *speed;
    if (const std::string slower = check_recovery(before_, after_); !slower.empty()) found("recovery", slower);
  }

  // Runs the task, and reports its error as a violation.
  template <class T>
  Result<T> phase(const char* checker, const char* name, Task<T> task, Duration limit = kPhaseLimit) {
    log::info("load", {{"at", fmt::format("{:.3f}", to_seconds(world_.now().time_since_epoch()))}, {"phase", name}});
    Result<T> result = world_.run(std::move(task), limit);
    if (!result) found(checker, fmt::format("{} failed: {}", name, result.error().text()));
    return result;
  }

  void found(const std::string& checker, const std::string& what) { violations_.push_back(checker + ": " + what); }

  std::string summary(const Reactions& reactions) const {
    const std::string outcome =
        load_.failures().empty() && took_ > 0s
            ? fmt::format("{:.0f} % of the bottleneck", 100 * plan_.ideal_seconds() / to_seconds(took_))
            : fmt::format("{} jobs failed", load_.failures().size());
    return fmt::format("{}; took {:.0f} s, {}, {:.2f} bytes per useful byte, {} reconfigurations; before {}, after {}",
                       plan_.text(), to_seconds(took_), outcome, wire_.per_useful_byte(), reactions.reconfigurations,
                       before_.text(), after_.text());
  }

  LoadCluster& cluster_;
  SimExecutor& world_;
  const LoadPlan& plan_;
  OfferedLoad load_;
  SpeedProbe probe_;
  ClientSpeed before_, after_;
  Duration took_{};
  WireUse wire_;
  std::vector<std::string> violations_;
};

}  // namespace

RunResult run_load(const Plan& plan) {
  const ScopedMutant bug(plan.mutant);
  const LoadPlan load = make_load_plan(plan);
  LoadCluster cluster(load.cluster);
  RunResult result{.counts = load.text()};
  if (const Result<> started = cluster.start()) {
    result = LoadRun(cluster, load).run();
  } else {
    result.violations.push_back("liveness: the cluster does not start: " + started.error().text());
  }
  result.trace = cluster.network().trace_hash() * 1099511628211ull ^ cluster.world().steps();
  result.virtual_seconds = to_seconds(cluster.world().now().time_since_epoch());
  return result;
}

}  // namespace gfs::sim
