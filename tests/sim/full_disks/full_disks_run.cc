#include "tests/sim/full_disks/full_disks_run.h"

#include <fmt/ranges.h>

#include "base/mutant.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/full_disks/incidents.h"
#include "tests/sim/full_disks/quiet_period.h"
#include "tests/sim/site/inspections.h"

namespace gfs::sim::full_disks {

namespace {

constexpr Duration kPerIncident = 30s;  // of --minutes

class FullSite {
 public:
  explicit FullSite(Operator& op)
      : op_(op),
        site_(op.site),
        machines_(op.random.between(4, 7)),
        share_(0.6 + 0.3 * op.random.unit()),
        incidents_(op) {}

  Task<> operate() {
    co_await op_.set_up();
    watch_ = std::make_unique<ChunkWatch>(op_);
    for (std::size_t count = site_.machines().size(); count < machines_; ++count) co_await incidents_.add_machine();
    writers_ = std::make_unique<Writers>(op_);
    for (Duration left = site_.plan().faulty; left > Duration::zero(); left -= kPerIncident) {
      site_.procedure = "the filling";
      co_await writers_->fill(share_);
      co_await op_.pause(op_.random.jitter(30s));
      co_await watch_->expect_three_replicas();
      site_.procedure = performed_.emplace_back(draw_incident());
      site_.note("begin " + site_.procedure);
      co_await incidents_.perform(site_.procedure, *writers_, *watch_);
      co_await check_recovery();
    }
    site_.procedure = "the quiet period";
    co_await check_quiet_period(op_, *writers_, *watch_);
  }

  std::string counts() const {
    std::string text =
        fmt::format("full disks: {} machines at {:.0f} %; {}", machines_, 100 * share_, fmt::join(performed_, " "));
    if (writers_) text += fmt::format("; {} MiB written, {}", writers_->written() >> 20, watch_->counts());
    return text;
  }

  std::string describe_disks() const { return watch_ ? watch_->describe_space() : std::string(); }

 private:
  // The loss of a machine is the hardest incident, and so the most frequent.
  std::string draw_incident() {
    const std::set<std::string>& chosen = site_.plan().procedures;
    if (!chosen.empty()) return op_.random.pick(std::vector<std::string>(chosen.begin(), chosen.end()));
    return op_.random.chance(0.25) ? "lose_machine" : op_.random.pick(incident_names());
  }

  // Leaves the writers paused.
  Task<> check_recovery() {
    site_.note(describe_disks());
    co_await watch_->expect_three_replicas();
    co_await check_whole(op_);
    co_await writers_->pause();
    co_await writers_->read_back();
  }

  Operator& op_;
  Site& site_;
  const std::size_t machines_;
  const double share_;  // of the disks that the live files fill
  Incidents incidents_;
  std::unique_ptr<ChunkWatch> watch_;
  std::unique_ptr<Writers> writers_;
  std::vector<std::string> performed_;
};

}  // namespace

RunResult run(const Plan& plan) {
  const ScopedMutant bug(plan.mutant);
  SimExecutor world;
  bus::SimNetwork network(world, plan.seed * 31 + 17);
  network.set_faults(healthy_network(plan));
  Site site(world, network, plan);
  Users users(site);
  Operator op(site, users);
  FullSite full(op);
  TaskGroup tasks;
  tasks.spawn(full.operate(), [&site](const Result<>& done) {
    if (!done) site.found("procedure", done.error().message);
  });
  if (!world.run_until([&] { return tasks.empty() || !site.violations().empty(); }, 100 * plan.faulty + 24h))
    site.found("procedure", "it does not end");

  RunResult result;
  result.violations = site.violations();
  if (!result.violations.empty()) result.violations.front() += "; " + full.describe_disks();
  result.trace = network.trace_hash() * 1099511628211ull ^ world.steps();
  result.virtual_seconds = to_seconds(world.now().time_since_epoch());
  result.counts = full.counts();
  return result;
}

}  // namespace gfs::sim::full_disks
