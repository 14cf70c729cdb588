#include "tests/sim/guarantees/guarantees_run.h"

#include <sstream>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/files/backup/restore.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/guarantees/aging.h"
#include "tests/sim/guarantees/expiry.h"
#include "tests/sim/guarantees/file_jobs.h"
#include "tests/sim/guarantees/late_restore.h"
#include "tests/sim/guarantees/mirrors.h"
#include "tests/sim/guarantees/objects/objects_run.h"
#include "tests/sim/guarantees/objects/restored_bucket.h"
#include "tests/sim/guarantees/pipeline.h"
#include "tests/sim/guarantees/versions.h"
#include "tests/sim/guarantees/writers.h"
#include "tests/sim/site/inspections.h"

namespace gfs::sim::guarantees {
namespace {

Task<> kill_masters(Stage& stage) {
  for (Daemon* master : stage.site.members(bus::kMaster)) {
    master->membership = Membership::superseded;
    master->kill();
  }
  co_await stage.op.pause(4s, 4);
}

class Outages {
 public:
  Outages(Stage& stage, Writers& writers, const Features& features)
      : stage_(stage), site_(stage.site), op_(stage.op), writers_(writers), features_(features) {}

  Task<> perform(std::string name) {
    site_.procedure = name;
    site_.note("begin " + name);
    TaskGroup beside;
    for (const auto& feature : features_) {
      if (!name.ends_with("restore")) beside.spawn(feature->during_outage());
    }
    if (name == "late_restore") {
      (void)co_await restore_late(stage_, std::bind_front(&Outages::lose_masters, this));
      co_await op_.command("check the files in doubt", std::bind_front(&Outages::confirm_doubts, this));
    }
    if (name == "continuous_restore") co_await restore_continuous();
    if (name == "power_cut") co_await cut_power(0);
    if (name == "one_stays_off") co_await leave_one_off();
    if (name == "last_machine") co_await leave_one_on();
    if (name == "restore") co_await restore();
    if (name == "restart") co_await restart_servers();
    for (Machine& machine : site_.machines()) site_.power_on(machine);
    co_await check_whole(op_);
    co_await beside.idle();
    for (const auto& feature : features_) co_await feature->after_outage();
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
    Machine& machine = shuffled_masters().front()->machine();
    co_await lose_masters(begun);
    co_await restore_group(machine, std::move(backup));
  }

  // Any of the three backups must have all but the last five seconds, and the journal of a database sooner.
  Task<> restore_continuous() {
    const Duration lag = allow_for(site_.plan(), 5s, 4);
    co_await op_.pause(2 * lag, 20);  // a master may just have joined
    const std::string journal = fmt::format("/{}-journal", stage_.random.next());
    co_await op_.command("begin a transaction", [&journal](client::Filesystem& filesystem) -> Task<> {
      (void)co_await filesystem.open(journal, client::Filesystem::Open::create);
    });
    co_await op_.pause(500ms, 8);
    const std::vector<Daemon*> lost = shuffled_masters();
    const bool cuts_power = stage_.random.chance(0.5);
    for (const Daemon* master : lost) {
      if (cuts_power) site_.power_off(master->machine());
    }
    co_await end_masters(site_.now() - lag);
    for (const Daemon* master : lost) site_.power_on(master->machine());
    co_await restore_group(lost.front()->machine(), co_await lost.front()->continuous_backup());
    co_await op_.command("find the journal", [&journal](client::Filesystem& filesystem) -> Task<> {
      (void)co_await filesystem.stat(journal);
    });
  }

  Task<> lose_masters(Instant backed_up) {
    for (const auto& feature : features_) co_await feature->after_backup();
    co_await end_masters(backed_up);
  }

  Task<> end_masters(Instant backed_up) {
    co_await kill_masters(stage_);
    writers_.note_restore(backed_up, site_.now());
    for (const auto& feature : features_) feature->note_restore(backed_up, site_.now());
  }

  Task<> restore_group(Machine& machine, std::shared_ptr<const master::Backup> backup) {
    co_await restore_on(stage_, machine, std::move(backup));
    co_await op_.pause(15s, 40);  // servers that the backup does not know have time to register
    co_await op_.rebuild();
    co_await op_.command("check the files in doubt", std::bind_front(&Outages::confirm_doubts, this));
  }

  // The warning stays, and fails the next inspection, if it names a file without a reason.
  Task<> confirm_doubts(client::Filesystem& filesystem) {
    for (const bus::Diagnose::Finding& finding : (co_await filesystem.diagnose()).findings) {
      if (finding.code != "GFS_FILES_IN_DOUBT") continue;
      log::info("files_in_doubt", {{"text", finding.text}});
      if (co_await has_reason_for_each(filesystem, finding.text)) co_await filesystem.mute(finding.code, 1s);
    }
  }

  Task<bool> has_reason_for_each(client::Filesystem& filesystem, std::string clauses) const {
    std::istringstream in(clauses);
    for (std::string path, rest; in >> path && std::getline(in, rest, ';');) {
      const auto explains = [&path](const auto& feature) { return feature->may_lack_overwrite(path); };
      if (std::ranges::any_of(features_, explains)) continue;
      if (!co_await RestoredBucket::is_intact_copy_in_doubt(filesystem, path)) co_return false;
    }
    co_return true;
  }

  Task<> restart_servers() {
    for (Daemon* server : site_.members(bus::kChunkserver)) co_await server->stop();
    for (Daemon* server : site_.members(bus::kChunkserver)) server->start();
  }

  Stage& stage_;
  Site& site_;
  Operator& op_;
  Writers& writers_;
  const Features& features_;
};

// One probe for each pair of features.
class Meetings {
 public:
  Meetings() {
    for (const std::string one : Plan::kFeatures) {
      for (const std::string other : Plan::kFeatures) {
        if (one < other)
          probes_.try_emplace({one, other}, names_.emplace_back(fmt::format("{} met {}", one, other)).c_str());
      }
    }
  }

  void count(const std::set<std::string>& features) {
    for (auto& [pair, probe] : probes_) {
      if (features.contains(pair.first) && features.contains(pair.second)) probe.hit();
    }
  }

 private:
  std::deque<std::string> names_;
  std::map<std::pair<std::string, std::string>, Probe> probes_;
} meetings;

// Alone, these features have faults of their own, which are aimed at them.
Task<std::string> exercise_alone(Stage& stage, std::string feature) {
  stage.site.procedure = feature;
  if (feature == "late_restore") {  // without a mount, for which removed files would linger
    const auto lose_masters = [&stage](Instant) { return kill_masters(stage); };
    co_return fmt::format("guarantees: {} files of a backup checked", co_await restore_late(stage, lose_masters));
  }
  if (feature == "aging") co_return "aging: " + co_await age_site(stage);
  if (feature == "expiry") co_return fmt::format("guarantees: {} expiring files checked", co_await expire_files(stage));
  co_return fmt::format("guarantees: {} reads and changes of objects checked", co_await store_objects(stage));
}

Task<> exercise(Stage& stage, std::string& counts) {
  const Plan& plan = stage.site.plan();
  std::vector<std::string> choices(plan.procedures.begin(), plan.procedures.end()), performed;
  const bool late_retry =
      std::erase(choices, "late_retry") > 0 || (plan.procedures.empty() && stage.random.chance(0.05));
  if (plan.procedures.empty())
    choices = {"power_cut", "power_cut", "one_stays_off", "last_machine", "restore", "continuous_restore"};
  const bool versions = plan.procedures.contains("versions");
  if (versions) choices = {"power_cut", "one_stays_off", "restart"};
  co_await stage.op.set_up();
  co_await check_whole(stage.op);
  co_await stage.op.command("mkdir", [](client::Filesystem& filesystem) -> Task<> {
    (void)co_await filesystem.make_directory(kDirectory, true);
  });

  const std::set<std::string> drawn = versions ? std::set<std::string>{"versions"} : plan.features();
  if (drawn.size() == 1 &&
      (plan.ages() || plan.only_restores_late() || drawn.contains("expiry") || drawn.contains("objects"))) {
    counts = co_await exercise_alone(stage, *drawn.begin());
    co_return;
  }

  Writers writers(stage);
  Features features;
  if (drawn.contains("queues")) {
    features.push_back(std::make_unique<Pipeline>(stage));
    features.push_back(std::make_unique<FileJobs>(stage, writers.mount()));
  }
  if (drawn.contains("expiry")) features.push_back(expiring_files(stage));
  if (drawn.contains("aging")) features.push_back(aging_programs(stage));
  if (drawn.contains("objects")) features.push_back(buckets_in_use(stage, writers.mount()));
  if (drawn.contains("mirrors")) features.push_back(mirrored_files(stage));
  if (versions) {
    features.push_back(rewritten_files(stage, writers.mount()));
    features.push_back(settling_uploads(stage, writers.mount()));
    features.push_back(unclaimed_writes(stage));
    features.push_back(split_files(stage));
  }
  Outages outages(stage, writers, features);
  TaskGroup users;
  writers.start(users);
  for (const auto& feature : features) co_await feature->start(users);
  const std::size_t fewest = drawn.contains("late_restore") ? 1 : 3;
  for (const Instant end = stage.site.now() + plan.faulty;
       !choices.empty() && (stage.site.now() < end || performed.size() < fewest);) {
    co_await stage.op.pause(stage.random.jitter(8s), 20);
    co_await outages.perform(performed.emplace_back(stage.random.pick(choices)));
  }
  if (drawn.contains("late_restore")) co_await outages.perform(performed.emplace_back("late_restore"));
  stage.site.procedure = "the final check";
  co_await stage.op.pause(10s, 20);
  stage.stopping = true;
  co_await stage.op.wait_until("all users have ended", [&users] { return users.empty(); });
  co_await outages.check("durability", false, stage.site.now());
  for (const auto& feature : features) co_await feature->check();
  meetings.count(drawn);
  if (late_retry && drawn.contains("queues")) {
    Pipeline pipeline(stage);
    std::function<Task<>()> fault;
    if (stage.random.chance(0.5)) fault = [&outages] { return outages.perform("restart"); };
    co_await pipeline.check_late_retry(fault);
  }
  counts = fmt::format("guarantees: {} synced files checked beside {}; {}", writers.checked(), fmt::join(drawn, ", "),
                       fmt::join(performed, " "));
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
                       (plan.ages() ? kAgingPeriods : 1) * plan.faulty + 9h))
    site.found("procedure", "it does not end");
  result.violations = site.violations();
  result.trace = network.trace_hash() * 1099511628211ull ^ world.steps();
  result.virtual_seconds = to_seconds(world.now().time_since_epoch());
  (void)world.run(cancel(tasks));
  return result;
}

}  // namespace gfs::sim::guarantees
