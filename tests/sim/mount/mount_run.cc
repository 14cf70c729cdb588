#include "tests/sim/mount/mount_run.h"

#include "base/mutant.h"
#include "tests/sim/checkers/masters/group.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/mount/cache_checker.h"
#include "tests/sim/mount/mount_faults.h"
#include "tests/sim/mount/users/common_tree.h"
#include "tests/sim/mount/users/counters.h"
#include "tests/sim/mount/users/dead_writer.h"
#include "tests/sim/mount/users/documents.h"
#include "tests/sim/mount/users/images.h"
#include "tests/sim/mount/users/photos.h"
#include "tests/sim/mount/users/private_tree.h"
#include "tests/sim/mount/users/quiet_trees.h"
#include "tests/sim/mount/users/removed_files.h"
#include "tests/sim/mount/users/rotated_log.h"
#include "tests/sim/mount/users/shared_log.h"

namespace gfs::sim {

namespace mounts {

namespace {

// Far below the time for which the kernel may cache an item.
constexpr Duration kTimeToInvalidate = 10s;

// Small chunks let files cross their borders, and give logs gaps.
Plan plan_with_mounts(Plan plan) {
  Random random(plan.seed ^ 0x6d6f756e74);
  plan.masters = random.chance(0.6) ? 3 : 1;
  plan.one_address = false;
  plan.chunkservers = random.chance(0.8) ? 3 : 4;
  plan.chunk_size = random.pick<std::uint64_t>({256 << 10, 256 << 10, 1 << 20});
  plan.between_faults = std::clamp<Duration>(plan.between_faults, 4s, 15s);
  plan.sync /= 4;
  plan.round_trip /= 4;
  plan.loss = std::min(plan.loss, 0.01);
  plan.lease = 60s;
  plan.heartbeat = 1s;
  plan.deadline = std::max<Duration>(plan.deadline, 4s);
  if (random.chance(0.2)) plan.events_kept = plan.checkpoint_after = 4 << 10;
  if (plan.procedures.contains("photos")) plan.chunk_size = Photos::kChunkSizeMin;
  if (!plan.procedures.empty()) return plan;
  for (const char* user : {"tree", "log", "counters", "documents", "common", "races", "snapshots", "removed",
                           "truncations", "dead_writer", "images", "quiet"}) {
    if (random.chance(0.55)) plan.procedures.insert(user);
  }
  if (plan.chunk_size >= Photos::kChunkSizeMin && random.chance(0.7)) plan.procedures.insert("photos");
  return plan;
}

class MountScenario {
 public:
  MountScenario(SimExecutor& world, const Plan& plan) : scene(world, plan_with_mounts(plan)), random_(plan.seed + 77) {
    for (int i = 0; i < kMounts; ++i) trees_.emplace_back(scene, fmt::format("tree{}", i), random_.next());
    for (int i = 0; i < kMounts; ++i) images_.emplace_back(scene, i, plan.seed * kMounts + i);
    faults_.start_mount = [this](int number) { start_mount(number); };
    faults_.restart_client = [this] { start_client(); };
  }

  Task<> run();
  // Runs as a task, so that no other task can continue while these are destroyed.
  Task<> end(TaskGroup& tasks);
  std::string counts() const;

  Scene scene;
  std::uint64_t committed = 0;  // the log index when the users ended; every master must reach it

 private:
  bool runs(const std::string& user) const {
    return scene.plan.procedures.empty() || scene.plan.procedures.contains(user);
  }
  Task<> set_up();
  void start_mount(int number);
  void start_client();
  // Faults make the ordinary client fail, so its errors are ignored.
  Task<> repeat(Duration pause, std::function<Task<>()> round);
  // Runs a step of the calm phase, which must succeed soon.
  Task<> step(std::string checker, std::string what, Task<> work, Duration time = 3min);
  Task<> stop_users();
  Task<> check_caches();
  Task<> check_files();
  Task<> unmount();

  Random random_;
  std::deque<PrivateTree> trees_;
  std::deque<Images> images_;
  SharedLog log_{scene, random_.next()};
  Counters counters_{scene, random_.next()};
  Documents documents_{scene, random_.next()};
  CommonTree common_{scene, random_.next()};
  RemovedFiles removed_{scene, random_.next()};
  RotatedLog rotated_{scene, random_.next()};
  Photos photos_{scene, scene.plan.seed};
  std::uint64_t lives_ = 0, cached_items_ = 0;
  Mounts mounts_;
  MountFaults faults_{scene, mounts_};
  QuietTrees quiet_{scene, mounts_, scene.plan.seed + 78};
  TaskGroup client_tasks_;
};

Task<> MountScenario::run() {
  co_await step("liveness", "starting", set_up());
  for (int i = 0; i < kMounts; ++i) start_mount(i);
  start_client();
  co_await faults_.run();
  scene.note("fault", "calm");
  co_await step("liveness", "ending the calls", stop_users());
  committed = committed_index(scene.cluster.master_logs());
  co_await scene.world.sleep(allow_for(scene.plan, kTimeToInvalidate, 10));
  co_await step("caches", "reading the caches", check_caches());
  co_await step("posix", "reading the files", check_files());
  if (runs("dead_writer")) co_await step("claims", "losing a writer", check_dead_writer(scene, mounts_, faults_), 9min);
  co_await step("leaks", "unmounting", unmount());
  // This can take ten minutes.
  if (random_.chance(0.04)) co_await removed_.check_deleted();
  for (const std::string& what : scene.cluster.broken()) scene.found("recovery", what);
}

Task<> MountScenario::end(TaskGroup& tasks) {
  tasks.cancel();
  faults_.cancel();
  client_tasks_.cancel();
  scene.network.set_message_faults({});
  mounts_ = {};
  co_return;
}

std::string MountScenario::counts() const {
  std::uint64_t calls = 0;
  for (const PrivateTree& tree : trees_) calls += tree.calls_checked();
  int changes = 0;
  for (const Images& images : images_) changes += images.changes();
  return fmt::format(
      "mount: {} statuses, {} records, {} increments, {} opens, {} changes of images and {} cached items checked;{}",
      calls, log_.records(), counters_.increments(), documents_.reads() + quiet_.checks(), changes, cached_items_,
      faults_.counts());
}

Task<> MountScenario::set_up() {
  scene.note("plan", scene.plan.text());
  co_await scene.start();
  for (int i = 0; i < kMounts; ++i) co_await scene.client().make_directory(in_cluster(fmt::format("tree{}", i)));
  co_await scene.client().create(in_cluster(SharedLog::kPath));
  co_await scene.client().create(in_cluster(RotatedLog::kPath));
  co_await counters_.create();
  co_await documents_.create();
  co_await common_.create();
  if (runs("quiet")) co_await quiet_.create();
}

void MountScenario::start_mount(int number) {
  MountProcess& process = *(mounts_[number] = std::make_unique<MountProcess>(scene, number, ++lives_));
  process.note("starts");
  if (runs("tree")) process.run("posix", 1s, std::bind_front(&PrivateTree::round, &trees_[number]));
  if (runs("images")) process.run("posix", 4s, std::bind_front(&Images::round, &images_[number]));
  if (runs("photos")) process.run("posix", 3s, std::bind_front(&Photos::round, &photos_));
  if (runs("log")) process.run("append", 3s, std::bind_front(&SharedLog::round, &log_));
  if (runs("documents")) process.run("caches", 2s, std::bind_front(&Documents::round, &documents_));
  if (runs("common")) process.run("caches", 1s, std::bind_front(&CommonTree::round, &common_));
  if (runs("removed")) process.run("posix", 3s, std::bind_front(&RemovedFiles::round, &removed_));
  for (int i = 0; runs("truncations") && i < 2; ++i)
    process.run("reads", 3s, std::bind_front(&RotatedLog::round, &rotated_));
  // Two programs of the first mount compete with each other, too.
  for (int i = 0; runs("counters") && i < (number == 0 ? 2 : 1); ++i)
    process.run("locks", 3s, std::bind_front(&Counters::round, &counters_));
}

void MountScenario::start_client() {
  client_tasks_.cancel();
  if (runs("log")) client_tasks_.spawn(repeat(5s, [this] { return log_.client_round(); }));
  if (runs("documents")) client_tasks_.spawn(repeat(2s, [this] { return documents_.client_round(); }));
  if (runs("truncations")) client_tasks_.spawn(repeat(1s, [this] { return rotated_.client_round(); }));
  for (Images& images : images_) {
    if (runs("images")) client_tasks_.spawn(repeat(3s, [&images] { return images.client_round(); }));
  }
  if (runs("snapshots")) client_tasks_.spawn(repeat(20s, [this] { return documents_.snapshot_round(); }));
  if (runs("common")) client_tasks_.spawn(repeat(2s, [this] { return common_.client_round(); }));
  if (runs("quiet")) client_tasks_.spawn(repeat(1500ms, [this] { return quiet_.round(); }));
  if (runs("races")) client_tasks_.spawn(repeat(3s, [this] { return common_.race(mounts_); }));
  if (scene.plan.procedures.contains("slow_opens"))
    client_tasks_.spawn(repeat(2s, [this] { return documents_.race(mounts_); }));
}

Task<> MountScenario::repeat(Duration pause, std::function<Task<>()> round) {
  for (Instant next = scene.world.now() + random_.jitter(pause); !scene.stopping;) {
    co_await scene.world.sleep(std::min<Duration>(next - scene.world.now(), 1s));
    if (scene.world.now() < next) continue;
    if (const Result<> done = co_await round().outcome(); !done) scene.note("client", done.error().text());
    next = scene.world.now() + random_.jitter(pause);
  }
}

Task<> MountScenario::step(std::string checker, std::string what, Task<> work, Duration time) {
  const Instant limit = scene.world.now() + allow_for(scene.plan, time, 2000);
  Result<> done = co_await with_deadline(scene.world, limit, what, std::move(work)).outcome();
  if (!done) scene.found(checker, fmt::format("{}: {}", what, done.error().text()));
  co_await std::move(done);
}

Task<> MountScenario::stop_users() {
  scene.stopping = true;
  while (!scene.cluster.whole()) co_await scene.world.sleep(100ms);
  co_await client_tasks_.idle();
  for (const std::unique_ptr<MountProcess>& process : mounts_) {
    co_await process->programs_ended();
    co_await process->calls.idle();
    co_await trees_[process->number].recover(*process);
    co_await images_[process->number].recover(*process);
  }
}

Task<> MountScenario::check_caches() {
  for (const std::unique_ptr<MountProcess>& process : mounts_)
    cached_items_ += co_await check_cached_items(scene, *process);
}

Task<> MountScenario::check_files() {
  std::vector<Task<>> checks;
  for (int i = 0; i < kMounts; ++i) {
    checks.push_back(trees_[i].check_all(*mounts_[(i + 1) % kMounts]));
    checks.push_back(trees_[i].check_from_outside());
    checks.push_back(images_[i].check_all(*mounts_[(i + 1) % kMounts]));
    checks.push_back(images_[i].check_from_outside());
    checks.push_back(check_contents(scene, *mounts_[i], "common"));
  }
  checks.push_back(photos_.check_from_outside());
  checks.push_back(log_.check_from_outside());
  checks.push_back(counters_.check_from_outside());
  for (Result<>& done : co_await all_of(std::move(checks))) co_await std::move(done);
  co_await removed_.outlast_lingering();
  for (const std::unique_ptr<MountProcess>& process : mounts_) co_await removed_.check_usable(*process);
}

Task<> MountScenario::unmount() {
  co_await faults_.evict_dead();
  for (std::unique_ptr<MountProcess>& process : mounts_) {
    if (process) co_await process->unmount();
    process.reset();
  }
  const bus::ListMounts::Reply sessions = co_await scene.ask_master(bus::ListMounts{});
  for (const bus::ListMounts::Mount& session : sessions.mounts)
    scene.found("leaks",
                fmt::format("the session of {} stays, with {} locked files", session.host, session.locked_files));
}

}  // namespace

}  // namespace mounts

RunResult run_mount(const Plan& plan) {
  const ScopedMutant bug(plan.mutant);
  SimExecutor world;
  mounts::MountScenario scenario(world, plan);
  mounts::Scene& scene = scenario.scene;
  TaskGroup tasks;
  tasks.spawn(scenario.run());
  if (!world.run_until([&] { return tasks.empty() || !scene.violations.empty(); }, plan.faulty + 2h))
    scene.found("liveness", "the run does not end");
  if (scene.violations.empty()) {
    const std::string wrong = check_group(scene.cluster.master_logs(), scene.plan.chunk_size, scenario.committed);
    if (!wrong.empty()) scene.found("group", wrong);
  }
  RunResult result{scene.violations, scene.network.trace_hash() * 1099511628211ull ^ world.steps(),
                   to_seconds(world.now().time_since_epoch()), scenario.counts()};
  (void)world.run(scenario.end(tasks));
  return result;
}

}  // namespace gfs::sim
