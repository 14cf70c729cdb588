#include "tests/sim/guarantees/guarantees_run.h"

#include "base/mutant.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/guarantees/aging.h"
#include "tests/sim/guarantees/expiry.h"
#include "tests/sim/guarantees/file_jobs.h"
#include "tests/sim/guarantees/late_restore.h"
#include "tests/sim/guarantees/objects/objects_run.h"
#include "tests/sim/guarantees/pipeline.h"
#include "tests/sim/guarantees/writers.h"
#include "tests/sim/site/inspections.h"

namespace gfs::sim::guarantees {
namespace {

class Outages {
 public:
  Outages(Stage& stage, Writers& writers, FileJobs& files)
      : stage_(stage), site_(stage.site), op_(stage.op), writers_(writers), files_(files) {}

  Task<> perform(std::string name) {
    site_.procedure = name;
    site_.note("begin " + name);
    if (name == "power_cut") co_await cut_power(0);
    if (name == "one_stays_off") co_await leave_one_off();
    if (name == "last_machine") co_await leave_one_on();
    if (name == "restore") co_await restore();
    if (name == "restart") co_await restart_servers();
    for (Machine& machine : site_.machines()) site_.power_on(machine);
    co_await check_whole(op_);
    co_await check("durability", false, site_.now());
  }

  Task<> check(std::string checker, bool stale_ok, Instant synced_by) {
    const auto client = stage_.new_client(stale_ok);
    co_await client->run(writers_.check(client->filesystem, std::move(checker), synced_by));
  }

 private:
  std::vector<Daemon*> shuffled_masters() {
    std::vector<Daemon*> masters = site_.members(bus::kMaster);
    stage_.random.shuffle(masters);
    return masters;
  }

  Task<> cut_power(std::size_t left_off) {
    const std::vector<Daemon*> masters = shuffled_masters();
    if (stage_.random.chance(0.8)) {
      stage_.only_user =
          stage_.random.chance(0.4) ? Stage::kPipeline : static_cast<int>(stage_.random.below(Stage::kWriters));
      co_await op_.pause(stage_.random.jitter(3s), 4);
    }
    for (const Daemon* master : masters) site_.power_off(master->machine());
    stage_.only_user.reset();
    co_await stage_.pause(3s);
    for (std::size_t i = left_off; i < masters.size(); ++i) site_.power_on(masters[i]->machine());
  }

  Task<> leave_one_off() {
    co_await cut_power(1);
    co_await check("readable", false, site_.now());
  }

  Task<> leave_one_on() {
    // The latest changes may not have reached the survivor.
    const Instant replicated = site_.now() - allow_for(site_.plan(), 1s, 4);
    if (stage_.random.chance(0.5)) {
      co_await cut_power(2);
    } else {
      const std::vector<Daemon*> masters = shuffled_masters();
      site_.power_off(masters[0]->machine());
      site_.power_off(masters[1]->machine());
    }
    co_await op_.pause(15s, 20);
    co_await check("survivor", true, replicated);
  }

  Task<> restore() {
    const Instant begun = site_.now();
    std::shared_ptr<const master::Backup> backup = co_await op_.back_up();
    co_await op_.pause(stage_.random.jitter(10s), 10);
    const std::vector<Daemon*> lost = shuffled_masters();
    for (Daemon* master : lost) {
      master->membership = Membership::superseded;
      master->kill();
    }
    co_await op_.pause(4s, 4);
    writers_.note_restore(begun, site_.now());
    files_.note_restore(begun, site_.now());
    co_await restore_on(stage_, lost.front()->machine(), std::move(backup));
    co_await op_.pause(15s, 40);  // servers that the backup does not know have time to register
    co_await op_.rebuild();
  }

  Task<> restart_servers() {
    for (Daemon* server : site_.members(bus::kChunkserver)) co_await server->stop();
    for (Daemon* server : site_.members(bus::kChunkserver)) server->start();
  }

  Stage& stage_;
  Site& site_;
  Operator& op_;
  Writers& writers_;
  FileJobs& files_;
};

Task<> exercise(Stage& stage, std::string& counts) {
  const Plan& plan = stage.site.plan();
  std::vector<std::string> choices(plan.procedures.begin(), plan.procedures.end()), performed;
  const bool late_retry =
      std::erase(choices, "late_retry") > 0 || (plan.procedures.empty() && stage.random.chance(0.05));
  if (plan.procedures.empty()) choices = {"power_cut", "power_cut", "one_stays_off", "last_machine", "restore"};
  co_await stage.op.set_up();
  co_await check_whole(stage.op);
  co_await stage.op.command("mkdir", [](client::Filesystem& filesystem) -> Task<> {
    (void)co_await filesystem.make_directory(kDirectory, true);
  });

  if (plan.ages()) {
    stage.site.procedure = "aging";
    counts = "aging: " + co_await age_site(stage);
    co_return;
  }

  if (plan.restores_late()) {
    stage.site.procedure = "late_restore";
    counts = fmt::format("guarantees: {} files of a backup checked", co_await restore_late(stage));
    co_return;
  }

  if (plan.procedures.contains("expiry") || (plan.procedures.empty() && plan.seed % 10 == 7)) {
    stage.site.procedure = "expiry";
    counts = fmt::format("guarantees: {} expiring files checked", co_await expire_files(stage));
    co_return;
  }

  if (plan.procedures.contains("objects") || (plan.procedures.empty() && plan.seed % 10 == 3)) {
    stage.site.procedure = "objects";
    counts = fmt::format("guarantees: {} reads and changes of objects checked", co_await store_objects(stage));
    co_return;
  }

  Writers writers(stage);
  Pipeline pipeline(stage);
  FileJobs files(stage, writers.mount());
  Outages outages(stage, writers, files);
  TaskGroup users;
  writers.start(users);
  co_await pipeline.start(users);
  co_await files.start(users);
  for (const Instant end = stage.site.now() + plan.faulty;
       !choices.empty() && (stage.site.now() < end || performed.size() < 3);) {
    co_await stage.op.pause(stage.random.jitter(8s), 20);
    co_await outages.perform(performed.emplace_back(stage.random.pick(choices)));
  }
  stage.site.procedure = "the final check";
  co_await stage.op.pause(10s, 20);
  stage.stopping = true;
  co_await stage.op.wait_until("all users have ended", [&users] { return users.empty(); });
  co_await outages.check("durability", false, stage.site.now());
  co_await pipeline.check();
  co_await files.check();
  if (late_retry) {
    std::function<Task<>()> fault;
    if (stage.random.chance(0.5)) fault = [&outages] { return outages.perform("restart"); };
    co_await pipeline.check_late_retry(fault);
  }
  counts = fmt::format("guarantees: {} synced files, {} jobs and {} file jobs checked; {}", writers.checked(),
                       pipeline.jobs(), files.files(), fmt::join(performed, " "));
}

// A mount must be destroyed from within a task.
Task<> cancel(TaskGroup& tasks) {
  tasks.cancel();
  co_return;
}

}  // namespace

RunResult run(const Plan& plan) {
  const ScopedMutant bug(plan.mutant);
  SimExecutor world;
  bus::SimNetwork network(world, plan.seed * 31 + 19);
  network.set_faults(healthy_network(plan));
  Site site(world, network, plan);
  Users accounts(site);
  Operator op(site, accounts);
  Stage stage(op);
  RunResult result;
  TaskGroup tasks;
  tasks.spawn(exercise(stage, result.counts), [&site](const Result<>& done) {
    if (!done) site.found("procedure", done.error().text());
  });
  if (!world.run_until([&] { return tasks.empty() || !site.violations().empty(); },
                       (plan.ages() ? kAgingPeriods : 1) * plan.faulty + 3h))
    site.found("procedure", "it does not end");
  result.violations = site.violations();
  result.trace = network.trace_hash() * 1099511628211ull ^ world.steps();
  result.virtual_seconds = to_seconds(world.now().time_since_epoch());
  (void)world.run(cancel(tasks));
  return result;
}

}  // namespace gfs::sim::guarantees
