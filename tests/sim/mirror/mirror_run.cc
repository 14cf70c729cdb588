#include "tests/sim/mirror/mirror_run.h"

#include <fmt/ranges.h>

#include "base/log.h"
#include "base/mutant.h"
#include "client_cli/mirror/state/marker.h"
#include "tests/sim/mirror/in_place_writers.h"
#include "tests/sim/mirror/mirror_checker.h"
#include "tests/sim/mirror/source_users.h"

namespace gfs::sim {

namespace {

const std::string kSimulatedMirror = "yard";
const std::string kFullDirectory = "full";  // a quota in the target makes its files fail
constexpr Duration kTimeToConverge = 4min;
constexpr Duration kRecordLatency = 2s;

// Small chunks let short logs have gaps.
Plan plan_of_side(const Plan& given, Random& random, bool lapses) {
  Plan plan{.seed = random.below(1'000'000'000), .keys = given.keys};
  plan.limited_client = plan.keys && random.chance(0.7);
  plan.masters = random.chance(0.4) ? 3 : 1;
  plan.chunkservers = 3;
  plan.chunk_size = 256 << 10;
  plan.deadline = random.chance(0.5) ? 30s : 6s;
  plan.trash = 72h;
  plan.collect_after = 1h;
  if (lapses) plan.checkpoint_after = plan.events_kept = 4 << 10;
  return plan;
}

class MirrorScenario {
 public:
  MirrorScenario(SimExecutor& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        random_(plan.seed ^ 0x6d6972726f72),
        lapses_(random_.chance(0.35) || plan.procedures.contains("lapse")),
        source_(world, plan_of_side(plan, random_, lapses_), "/cameras"),
        target_(world, plan_of_side(plan, random_, false), "/sites/yard"),
        users_(source_, random_.next()) {}

  Task<> run();
  // Runs as a task, so that no other task can continue while these are destroyed.
  Task<> end(TaskGroup& tasks) {
    tasks.cancel();
    mirror_.reset();
    programs_.reset();
    co_return;
  }
  MirrorChecker& checker() { return checker_; }
  std::uint64_t trace() const { return source_.network.trace_hash() * 1099511628211ull ^ target_.network.trace_hash(); }
  std::string counts() const {
    return fmt::format("mirror: {} changes, {} files and {} records checked; {}", users_.changes,
                       checker_.files_checked(), checker_.records_checked(), fmt::join(faults_, " "));
  }

 private:
  Task<> set_up();
  Task<> inject_fault();
  Task<> run_twin(Duration time);
  Task<> crash_node(Side& side, bool master, Duration time);
  Task<> restore(Side& side, Duration age);
  Task<std::set<std::uint64_t>> ids_in_target(bool with_kept);
  Task<> check_kept();
  Task<> calm_down();
  Task<> converge(std::string ignored);
  // Plays the operator, who confirms everything.
  Task<> allow_if_held();
  Task<> check_latency();
  Task<> set_quota(std::int64_t files);
  void start_mirror();
  void stop_mirror();
  void note(const std::string& what) const {
    log::info("mirror_simulation",
              {{"at", fmt::format("{:.3f}", to_seconds(world_.now().time_since_epoch()))}, {"what", what}});
  }

  SimExecutor& world_;
  const Plan& plan_;
  Random random_;
  const bool lapses_;
  Side source_, target_;
  SourceUsers users_;
  MirrorChecker checker_{source_, target_};
  mirror::Options options_;
  bool has_full_directory_ = false;
  bool may_restore_ = false;
  std::vector<std::string> faults_;
  std::set<std::uint64_t>
      newer_than_backup_;  // the ids of files that only the target had after a restore of the source
  std::optional<InPlaceWriters> programs_;
  std::optional<MirrorProcess> mirror_;
};

Task<> MirrorScenario::run() {
  co_await set_up();
  target_.before_replacing = [this] { checker_.inspect_database_on_disk(); };
  TaskGroup watching, users;
  watching.spawn(checker_.watch());
  users.spawn(users_.change_tree());
  users.spawn(users_.record());
  users.spawn(programs_->rewrite());
  users.spawn(programs_->commit());
  for (const Instant end = world_.now() + plan_.faulty; world_.now() < end;) {
    co_await world_.sleep(random_.jitter(6s));
    if (has_full_directory_)
      (void)co_await users_.put(fmt::format("{}/{}/f{}", source_.top, kFullDirectory, faults_.size())).outcome();
    co_await inject_fault();
  }
  users_.stopping = programs_->stopping = true;
  co_await users.idle();
  co_await check_kept();
  co_await calm_down();
  checker_.check_offsets(users_.acknowledged);
  for (const Side* side : {&source_, &target_}) {
    for (const std::string& what : side->cluster.broken()) checker_.found(what);
  }
}

Task<> MirrorScenario::set_up() {
  if ((random_.chance(0.4) || plan_.procedures.contains("disk")) && !plan_.procedures.contains("quota") &&
      !plan_.procedures.contains("cluster"))
    target_.use_disk();
  std::vector<Task<>> starts;
  for (Side* side : {&source_, &target_}) starts.push_back(side->start());
  for (Result<>& started : co_await all_of(std::move(starts))) co_await std::move(started);
  if (random_.chance(0.5)) {
    target_.network.set_rate(kMirrorHost, 1'250'000);
    target_.network.set_message_faults([](const std::string& from, const std::string& to, const bus::Frames&) {
      return bus::SimNetwork::Odds{.delay = from == kMirrorHost || to == kMirrorHost ? 50ms : 0ms};
    });
  }
  options_ = {.name = kSimulatedMirror,
              .source = source_.top,
              .target = target_.top,
              .remove = random_.chance(0.7),
              .due = 15min};
  if (random_.chance(0.2)) options_.rate = 1 << 20;
  if (random_.chance(0.15)) options_.every = 8s;
  if (random_.chance(0.3)) options_.free_removals = 5;
  const bool overflows = random_.chance(0.3);
  if (overflows) options_.backlog_bytes = 4 << 10;
  options_.warn = [this](const std::string& text) { note("the mirror warns: " + text); };
  checker_.may_show_open_file = options_.every > Duration::zero();
  may_restore_ = random_.chance(0.4) || plan_.procedures.contains("restore");
  users_.same_times = !lapses_ && !overflows && !may_restore_;
  has_full_directory_ = (random_.chance(0.25) && target_.disk.empty()) || plan_.procedures.contains("quota");
  if (has_full_directory_) co_await source_.admin().make_directory(source_.top + "/" + kFullDirectory);
  if (!may_restore_ && random_.chance(0.3))
    co_await source_.admin().set_retention({.path = source_.top, .bytes = 128 << 10});
  if (random_.chance(0.3)) co_await source_.admin().set_snapshot_schedule(source_.top, 7s, 2);
  co_await users_.put(source_.top + "/f0");
  programs_.emplace(source_, random_.next());
  note(fmt::format("delete {}, every {} ms, overflows {}, lapses {}, full {}", options_.remove, to_ms(options_.every),
                   overflows, lapses_, has_full_directory_));
  start_mirror();
  co_await converge("");
  if (has_full_directory_) co_await set_quota(1);
}

Task<> MirrorScenario::inject_fault() {
  std::string fault = random_.pick<std::string>(
      {"cut", "cut", "kill", "kill", "kill", "twin", "leader", "leader", "server", "power", "restore"});
  Side& side = random_.chance(fault == "cut" ? 0.2 : 0.5) ? source_ : target_;
  const Duration time = random_.jitter(random_.chance(0.3) ? 24s : 4s);
  if (may_restore_ && plan_.procedures.contains("restore") && world_.now() > Instant(30s)) fault = "restore";
  if (!target_.disk.empty() && (fault == "twin" || fault == "power" || (&side == &target_ && fault != "kill")))
    co_return;
  if (fault == "restore" && (!may_restore_ || side.plan.masters > 1)) co_return;
  const bool has_side = fault != "kill" && fault != "twin" && fault != "power";
  faults_.push_back(!has_side ? fault : fault + (&side == &source_ ? "-source" : "-target"));
  note(fmt::format("{} for {} ms", faults_.back(), to_ms(time)));
  if (fault == "cut") {
    side.cut_link(true);
    co_await world_.sleep(time);
    side.cut_link(false);
  } else if (fault == "kill") {
    stop_mirror();
    co_await world_.sleep(time);
    start_mirror();
  } else if (fault == "twin") {
    co_await run_twin(time);
  } else if (fault == "power") {
    for (int i = 0; i < target_.plan.chunkservers; ++i) target_.cluster.power_cut_chunkserver(i);
    co_await world_.sleep(1s);
    for (int i = 0; i < target_.plan.chunkservers; ++i) target_.cluster.start_chunkserver(i);
  } else if (fault == "restore") {
    co_await restore(side, time);
  } else {
    co_await crash_node(side, fault == "leader", time);
  }
}

// A second mirror runs by mistake. Only logs are protected against it, so nothing else changes meanwhile.
Task<> MirrorScenario::run_twin(Duration time) {
  const Semaphore::Held pause = co_await users_.tree_turn.take(1);
  const Semaphore::Held closed = co_await programs_->turns.take(2);
  users_.one_log = true;
  co_await world_.sleep(5s);
  const Result<std::string> differs = co_await checker_.difference(options_.remove, "l0").outcome();
  if (differs == std::string() && options_.every == Duration::zero()) {
    const MirrorProcess twin(source_, target_, random_.next(), options_);
    co_await world_.sleep(time);
  }
  users_.one_log = false;
}

Task<> MirrorScenario::crash_node(Side& side, bool master, Duration time) {
  const int number = master ? std::max(0, side.cluster.leader()) : static_cast<int>(random_.below(3));
  master ? side.cluster.kill_master(number) : side.cluster.kill_chunkserver(number);
  co_await world_.sleep(time);
  master ? side.cluster.start_master(number) : side.cluster.start_chunkserver(number);
}

// The master continues from an older copy of its directory, in a new epoch.
Task<> MirrorScenario::restore(Side& side, Duration age) {
  may_restore_ = false;
  users_.spare_chunks = true;
  (void)co_await users_.tree_turn.take(1);
  const Semaphore::Held closed = co_await programs_->turns.take(&side == &source_ ? 2 : 0);
  co_await world_.sleep(2s);
  side.cluster.kill_master();
  const std::map<std::string, std::string> copy = side.cluster.copy_master();
  const std::uint64_t last_in_backup = users_.last_id();
  side.cluster.start_master();
  co_await world_.sleep(age + 2s);
  side.cluster.kill_master();
  if (&side == &source_) {
    co_await world_.sleep(5s);
    newer_than_backup_ = co_await ids_in_target(false);
    std::erase_if(newer_than_backup_, [&](std::uint64_t id) { return id <= last_in_backup; });
  }
  co_await side.cluster.put_back_master(copy);
  side.cluster.adopt_epoch = 0;
  side.cluster.start_master();
  while (!side.cluster.whole()) co_await world_.sleep(100ms);
  checker_.forget_inodes();
  users_.spare_chunks = false;
}

Task<std::set<std::uint64_t>> MirrorScenario::ids_in_target(bool with_kept) {
  while (true) {
    Result<std::set<std::uint64_t>> ids = co_await checker_.ids_in_target(with_kept).outcome();
    if (ids) co_return *std::move(ids);
    co_await world_.sleep(1s);
  }
}

// No operator has confirmed anything so far. A file that the mirror renames can escape one listing.
Task<> MirrorScenario::check_kept() {
  for (int attempt = 0; attempt < 3 && !newer_than_backup_.empty(); ++attempt) {
    co_await world_.sleep(3s);
    for (const std::uint64_t id : co_await ids_in_target(true)) newer_than_backup_.erase(id);
  }
  if (!newer_than_backup_.empty())
    checker_.found(fmt::format("the restore has cost the only copy of file {}", *newer_than_backup_.begin()));
}

Task<> MirrorScenario::calm_down() {
  note("calm");
  if (has_full_directory_) {
    co_await users_.put(source_.top + "/f0");
    co_await converge(kFullDirectory);
    co_await set_quota(bus::Policy::kInherit);
    stop_mirror();
    start_mirror();
  }
  co_await converge("");
  if (options_.every == Duration::zero()) co_await check_latency();
  stop_mirror();
}

Task<> MirrorScenario::converge(std::string ignored) {
  for (const Instant end = world_.now() + kTimeToConverge;;) {
    co_await world_.sleep(2s);
    const Result<std::string> differs = co_await checker_.difference(options_.remove, ignored).outcome();
    if (differs == std::string()) co_return;
    (void)co_await allow_if_held().outcome();
    if (mirror_->exit_error()) co_await fail(Code::internal, "the mirror exited: {}", mirror_->exit_error()->text());
    if (world_.now() > end)
      co_await fail(Code::internal, "the trees stay different: {}", differs ? *differs : differs.error().text());
  }
}

Task<> MirrorScenario::allow_if_held() {
  const bus::ListCursors::Reply all = co_await source_.admin().cursors();
  for (const bus::ListCursors::Cursor& cursor : all.cursors) {
    note(cursor.note);
    const bus::SetCursor allow{.name = cursor.name, .from = bus::ReadFrom::cursor, .allow = true};
    if (mirror::Report::parse(cursor.note).state == "held") co_await source_.admin().set_cursor(allow);
  }
}

// The first record makes the mirror follow a new log.
Task<> MirrorScenario::check_latency() {
  co_await users_.append(source_.top + "/latency");
  co_await converge("");
  co_await world_.sleep(random_.jitter(4s));
  if (random_.chance(0.5)) {  // the log continues in a copy of its chunk
    (void)co_await source_.admin().create_snapshot(source_.top + "/latency", "latency");
    co_await world_.sleep(random_.jitter(2s));
  }
  const auto tree = target_.target(world_, target_.disk.empty() ? &target_.admin() : nullptr);
  for (int record = 0; record < 2; ++record) {  // an event may announce the first one
    const std::uint64_t end = co_await users_.append(source_.top + "/latency");
    co_await world_.sleep(kRecordLatency);
    if ((co_await tree->open("latency", false))->size() != end) checker_.found("a record took more than 2 s to arrive");
  }
}

Task<> MirrorScenario::set_quota(std::int64_t files) {
  return target_.admin().set_directory_policy(target_.top + "/" + kFullDirectory, {.quota_files = files});
}

void MirrorScenario::start_mirror() { mirror_.emplace(source_, target_, random_.next(), options_); }

void MirrorScenario::stop_mirror() {
  if (mirror_->exit_error()) checker_.found("the mirror exited: " + mirror_->exit_error()->text());
  mirror_.reset();
}

}  // namespace

RunResult run_mirror(const Plan& plan) {
  const ScopedMutant bug(plan.mutant);
  SimExecutor world;
  MirrorScenario scenario(world, plan);
  MirrorChecker& checker = scenario.checker();
  TaskGroup tasks;
  tasks.spawn(scenario.run(), [&checker](const Result<>& done) {
    if (!done) checker.found(done.error().message);
  });
  if (!world.run_until([&] { return tasks.empty() || !checker.violations().empty(); }, plan.faulty + 1h))
    checker.found("the run does not end");
  RunResult result{checker.violations(), scenario.trace() ^ world.steps(), to_seconds(world.now().time_since_epoch()),
                   scenario.counts()};
  (void)world.run(scenario.end(tasks));
  return result;
}

}  // namespace gfs::sim
