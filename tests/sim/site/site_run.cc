#include "tests/sim/site/site_run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/mutant.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/site/inspections.h"
#include "tests/sim/site/procedures/catalog.h"

namespace gfs::sim {

namespace {

// Crashes a random process, or cuts the power of a random machine for a while, at some time in the next seconds.
Task<> interrupt(Operator& op) {
  Site& site = op.site;
  co_await op.pause(op.random.jitter(2s) * op.random.between(0, 8) / 4, static_cast<int>(op.random.below(30)));
  std::vector<Daemon*> running;
  for (const Machine& machine : site.machines()) {
    if (machine.powered && !machine.written_off) std::ranges::copy(machine.daemons(), std::back_inserter(running));
  }
  if (running.empty()) co_return;
  Daemon& victim = op.random.chance(0.4) ? site.leader() : *op.random.pick(running);
  Machine& machine = victim.machine();
  if (op.random.chance(0.5) || !machine.powered) co_return victim.crash();
  site.power_off(machine);
  const std::uint64_t changes = machine.power_changes;
  co_await op.pause(op.random.jitter(2s) * op.random.between(1, 10));
  if (machine.power_changes == changes) site.power_on(machine);
}

Task<> perform_and_rebuild(Operator& op, const Procedure& procedure) {
  co_await procedure.perform(op);
  co_await op.rebuild();
}

Task<> operate(Operator& op, std::vector<std::string>& performed) {
  Site& site = op.site;
  co_await op.set_up();
  op.users.start();
  co_await check_whole(op);
  const std::vector<const Procedure*> choices = procedures_for(site.plan());
  for (const Instant end = site.now() + site.plan().faulty; site.now() < end && !choices.empty();) {
    co_await op.pause(op.random.jitter(4s));
    const Procedure& procedure = *op.random.pick(choices);
    const bool interrupted = procedure.interruptible && op.random.chance(0.4);
    site.procedure = procedure.name + (interrupted ? " (interrupted)" : "");
    site.note("begin " + site.procedure);
    performed.push_back(procedure.name);
    TaskGroup interruption;
    if (interrupted) interruption.spawn(interrupt(op));
    co_await perform_and_rebuild(op, procedure);
    co_await interruption.idle();
    co_await check_whole(op);
    co_await check_files(op, false);
  }
  site.procedure = "the final check";
  op.users.stop();
  co_await op.wait_until("all clients have exited", [&op] { return op.users.idle(); });
  co_await check_files(op, true);
}

}  // namespace

RunResult run_site(const Plan& plan) {
  const ScopedMutant bug(plan.mutant);
  SimExecutor world;
  bus::SimNetwork network(world, plan.seed * 31 + 17);
  network.set_faults(healthy_network(plan));
  network.set_default_speeds(plan.capacity.link, plan.capacity.cpu);
  Site site(world, network, plan);
  Users users(site);
  Operator op(site, users);
  std::vector<std::string> performed;
  TaskGroup tasks;
  tasks.spawn(operate(op, performed), [&site](const Result<>& done) {
    if (!done) site.found("procedure", done.error().message);
  });
  // After a violation, the site is not in the state that the next step assumes.
  if (!world.run_until([&] { return tasks.empty() || !site.violations().empty(); }, plan.faulty + 24h))
    site.found("procedure", "it does not end");

  RunResult result;
  result.violations = site.violations();
  result.trace = network.trace_hash() * 1099511628211ull ^ world.steps();
  result.virtual_seconds = to_seconds(world.now().time_since_epoch());
  result.counts = fmt::format("site: {} files, {} puts checked, the longest {:.1f} s of {:.0f} s; {}; {} messages",
                              users.ledger().entries().size(), users.availability().checked(),
                              to_seconds(users.availability().longest()), to_seconds(put_bound(plan)),
                              fmt::join(performed, " "), network.counters().delivered);
  return result;
}

}  // namespace gfs::sim
