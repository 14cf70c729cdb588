#include "tests/sim/deletion/deletion_run.h"

#include <filesystem>

#include "base/log.h"
#include "base/mutant.h"
#include "client_cli/client/directory_consumer.h"
#include "client_cli/client/objects/objects.h"
#include "client_cli/client/snapshots.h"
#include "client_cli/mirror/fetch/fetch_back.h"
#include "tests/sim/deletion/size_checker.h"
#include "tests/sim/mirror/sides.h"

namespace gfs::sim {

namespace {

const std::string kBySize = "/cameras/sized", kByAge = "/cameras/aged";
constexpr std::uint64_t kSizeAllowed = 2000;
constexpr Duration kAgeAllowed = 2min;

Plan plan_for_deletion(const Plan& given, Random& random) {
  Plan plan{.seed = random.below(1'000'000'000), .keys = given.keys};
  plan.limited_client = plan.keys;
  plan.masters = random.chance(0.4) ? 3 : 1;
  plan.chunkservers = 3;
  plan.chunk_size = 256 << 10;
  plan.deadline = 60s;
  plan.trash = 72h;
  plan.collect_after = 1h;
  return plan;
}

class DeletionScenario {
 public:
  DeletionScenario(SimExecutor& world, const Plan& plan)
      : world_(world),
        random_(plan.seed ^ 0x64656c657465),
        source_(world, plan_for_deletion(plan, random_), "/cameras"),
        target_(world, plan_for_deletion(plan, random_), "/yard") {}

  Task<> run() {
    using Self = DeletionScenario;
    const std::vector<Task<> (Self::*)()> actions{
        &Self::record, &Self::record,  &Self::store_object, &Self::make_sparse, &Self::commit,
        &Self::commit, &Self::remove,  &Self::undelete,     &Self::undelete,    &Self::clone,
        &Self::fetch,  &Self::process, &Self::step_clocks,  &Self::cut_power};
    co_await set_up();
    for (int step = 0; step < 32; ++step) {
      co_await std::invoke(step < 6 ? &Self::record : random_.pick(actions), this);
      co_await judge();
    }
    co_await overtake_readers();
    co_await remove_in_bulk();
    if (source_.plan.masters == 1) co_await restore();
    if (!source_.cluster.broken().empty()) co_await fail(Code::internal, "{}", source_.cluster.broken().front());
  }

  // Runs as a task, so that no other task can continue while these are destroyed.
  Task<> end(TaskGroup& tasks) {
    tasks.cancel();
    mirror_.reset();
    co_return;
  }
  std::uint64_t trace() const { return source_.network.trace_hash(); }
  std::uint64_t deletions() const { return sized_.deletions() + aged_.size(); }

 private:
  using Names = SizeChecker::Names;

  client::Filesystem& admin() { return source_.admin(); }
  std::string new_path(const std::string& top, std::string_view kind) {
    return fmt::format("{}/{}.{}", top, ++files_, kind);
  }

  Task<> set_up() {
    if (random_.chance(0.7)) target_.use_disk();
    for (Side* side : {&source_, &target_}) co_await side->start();
    for (const std::string& top : {kBySize, kByAge}) co_await admin().make_directory(top);
    co_await admin().set_expiry({.path = kBySize, .bytes = kSizeAllowed});
    co_await admin().set_expiry({.path = kByAge, .age_ms = to_ms(kAgeAllowed)});
    co_await client::lock_snapshots(admin(), {.locked = true, .path = kBySize, .every_ms = 40'000, .keep = 3});
    mirror_.emplace(source_, target_, random_.next(), options_);
    for (const char* version : {"goes to the trash of the target", "replaces it"}) {
      co_await put("/cameras/notes", version);
      co_await world_.sleep(8s);
    }
    co_await process();
  }

  // The mtime says nothing about the order.
  Task<> put(std::string path, std::string text) {
    log::info("deletion_simulation", {{"put", path}, {"bytes", text.size()}});
    if (path.starts_with(kBySize)) sized_.note_written(path, text.size());
    if (path.starts_with(kByAge)) aged_[path] = world_.now();
    const client::Filesystem::Finish finish{true, {.mtime_ms = static_cast<WallMs>(random_.below(1ULL << 42))}};
    std::vector<client::Filesystem::SmallFile> one{{path, Bytes::of(std::move(text)), finish}};
    co_await std::move((co_await admin().store_small(std::move(one))).front());
  }

  Task<> record() { return put(new_path(kBySize, "clip"), std::string(random_.between(100, 500), 'c')); }

  Task<> store_object() {
    const std::string path = new_path(kBySize, "object.clip");
    sized_.note_written(path, 300);
    client::Objects objects(admin());
    const bus::CommitFile ask{kBySize, path.substr(kBySize.size() + 1), "etag"};
    co_await objects.commit(ask, Bytes::of(std::string(300, 'o')));
  }

  Task<> make_sparse() {
    const std::string path = new_path(kBySize, "sparse");
    if (random_.chance(0.5)) {
      co_await put(path, "");
      co_await admin().truncate(path, random_.between(500, 2 * kSizeAllowed));
      co_return;
    }
    // The chunk has a hole before its last block.
    sized_.note_written(path, 300);
    const std::uint64_t offset = random_.between(1, 7) << 16;
    const std::shared_ptr<client::File> file = co_await admin().open(path, client::Filesystem::Open::create);
    co_await file->write(offset, Bytes::of(std::string(300, 's')));
    co_await file->close();
  }

  Task<> commit() {
    if (sized_.present().contains(database_))
      co_return co_await put(database_ + "-wal", std::string(random_.between(50, 200), 'w'));
    database_ = new_path(kBySize, "db");
    co_await put(database_, std::string("SQLite format 3").append(200, '\0'));
  }

  // Returns "" if there is none.
  std::string pick_clip(const Names& names, bool present) {
    std::vector<std::string> clips;
    for (const std::string& name : names) {
      if (name.ends_with(".clip") && sized_.present().contains(name) == present) clips.push_back(name);
    }
    return clips.empty() ? "" : random_.pick(clips);
  }

  Task<> remove() {
    const std::string path = pick_clip(sized_.present(), true);
    sized_.note_removed(path);
    if (!path.empty()) co_await admin().remove(path);
  }

  template <class T>
  Task<> bring_back(std::string path, Task<T> attempt) {
    Result<T> done = co_await std::move(attempt).outcome();
    if (!done && done.error().code != Code::refused) co_await fail(done.error());
    co_await sized_.check_return(path, done.has_value());
  }

  Task<> undelete() {
    const bus::ListTrash::Reply trash = co_await admin().trash_page();
    Names names;
    for (const bus::ListTrash::Item& item : trash.items) names.insert(item.path);
    const auto item = std::ranges::find(trash.items, pick_clip(names, false), &bus::ListTrash::Item::path);
    if (item != trash.items.end()) co_await bring_back(item->path, admin().restore_trash(item->item, item->path));
  }

  Task<> clone() {
    const std::string snapshot = "/.snapshots/" + (co_await admin().snapshot_schedules()).front().newest;
    Names names;
    for (const std::string& name : co_await list(snapshot)) names.insert(kBySize + name.substr(snapshot.size()));
    const std::string path = pick_clip(names, false);
    if (!path.empty()) co_await bring_back(path, admin().create_snapshot(snapshot + path.substr(kBySize.size()), path));
  }

  // A small copy has no holes, and the files with an age limit would be jobs again.
  Task<> fetch() {
    mirror_.reset();
    const auto copy = target_.target(world_, target_.disk.empty() ? &target_.admin() : nullptr);
    const mirror::Page page = co_await copy->list("", "");
    for (const mirror::Entry& entry : page.entries) {
      if (entry.name.ends_with(".sparse") || entry.name.ends_with(".job")) co_await copy->discard(entry.name);
    }
    mirror::Totals totals;
    co_await mirror::fetch_back(options_, admin(), *copy, totals);
    mirror_.emplace(source_, target_, random_.next(), options_);
    co_await world_.sleep(6s);
    Names fetched = co_await list(kBySize);
    for (const std::string& name : sized_.present()) fetched.erase(name);
    if (totals.failed > 0 || fetched.size() != totals.files)
      co_await fail(Code::internal, "rule 1: {} of {} fetched files have stayed, and {} failed", fetched.size(),
                    totals.files, totals.failed);
  }

  Task<> process() {
    co_await put(new_path(kByAge, "job"), "picture");
    client::DirectoryConsumer worker(admin(), kByAge, {.group = "detector"});
    for (client::Job& job : co_await worker.jobs()) job.done();
    co_await worker.leave();
  }

  // A second cluster cannot keep an order that is later than its own clock.
  Task<> step_clocks() {
    const Duration step = random_.jitter(30 * 24h) * (target_.disk.empty() || random_.chance(0.5) ? -1 : 1);
    for (int i = 0; i < source_.plan.masters; ++i) source_.cluster.step_wall(master_host(i), step);
    mirror_->step_wall(step);
    co_return;
  }

  Task<> cut_power() {
    const int leader = std::max(source_.cluster.leader(), 0);
    source_.cluster.power_cut_master(leader);
    co_await world_.sleep(3s);
    source_.cluster.start_master(leader);
    co_await world_.sleep(35s);
  }

  Task<Names> list(std::string directory) {
    Names names;
    for (const bus::FileInfo& file : co_await admin().list(directory)) names.insert(file.path);
    co_return names;
  }

  Task<> judge() {
    co_await world_.sleep(6s);
    for (const Instant end = world_.now() + 1min; !sized_.fits(co_await list(kBySize)); co_await world_.sleep(2s)) {
      if (world_.now() > end) co_await fail(Code::internal, "the size limit is not enforced");
    }
    co_await sized_.check(co_await list(kBySize));
    const Names young = co_await list(kByAge);
    for (const auto& [path, written] : aged_) {
      if (!young.contains(path) && world_.now() - written < kAgeAllowed)
        co_await fail(Code::internal, "rule 3: {} has expired early", path);
    }
    if (!target_.disk.empty() && !has_old_notes())
      co_await fail(Code::internal, "rule 3: the trash of the disk was purged early");
    for (const char* words : {"expired", "purged"}) co_await expect_health(words, false);
  }

  bool has_old_notes() const {
    std::error_code missing;
    return std::ranges::any_of(std::filesystem::directory_iterator(target_.disk + "/" + mirror::kTrashName, missing),
                               [](const auto& entry) { return exists(entry.path() / "notes"); });
  }

  Task<> expect_health(std::string words, bool expected = true) {
    std::string text;
    const bus::Diagnose::Reply health = co_await admin().diagnose();
    for (const bus::Diagnose::Finding& finding : health.findings) text += finding.text + "; ";
    if (text.contains(words) != expected)
      co_await fail(Code::internal, "rule 6: health {} \"{}\": {}", expected ? "lacks" : "says", words, text);
  }

  Task<> overtake_readers() {
    mirror_.reset();
    co_await world_.sleep(1s);
    co_await put(new_path(kByAge, "job"), "picture");
    co_await world_.sleep(kAgeAllowed * 7 / 8);
    for (const std::string reader : {"mirror", "consumer group"})
      co_await expect_health("about to expire before the " + reader);
    co_await world_.sleep(kAgeAllowed / 4);
    co_await cut_power();
    for (const std::string reader : {"mirror", "consumer group"})
      co_await expect_health("1 file from /cameras/aged expired before the " + reader);
  }

  Task<> remove_in_bulk() {
    co_await admin().make_directory("/photos");
    std::vector<client::Filesystem::SmallFile> photos(120);
    for (auto& photo : photos) photo.path = new_path("/photos", "jpg");
    co_await admin().store_small(std::move(photos));
    const bus::Remove::Reply removed = co_await admin().remove("/photos", true);
    co_await expect_health("120 files in /photos");
    co_await admin().restore_trash(removed.item, "/photos");
    co_await expect_health("/photos", false);
  }

  // The restore brings back a policy that the operator has ended.
  Task<> restore() {
    const std::string path = new_path(kByAge, "job");
    co_await put(path, "evidence");
    Cluster& cluster = source_.cluster;
    cluster.kill_master();
    const std::map<std::string, std::string> backup = cluster.copy_master();
    cluster.start_master();
    co_await admin().set_expiry({.path = kByAge});
    cluster.kill_master();
    co_await world_.sleep(5s);
    co_await cluster.put_back_master(backup);
    cluster.adopt_epoch = 0;
    cluster.start_master();
    mirror_.emplace(source_, target_, random_.next(), options_);
    co_await world_.sleep(kAgeAllowed + 30s);
    if (!co_await admin().exists(path))
      co_await fail(Code::internal, "rule 4: {} has expired right after a restore", path);
  }

  SimExecutor& world_;
  Random random_;
  Side source_, target_;
  const mirror::Options options_{.name = "yard", .source = source_.top, .target = target_.top};
  SizeChecker sized_{kSizeAllowed};
  std::map<std::string, Instant> aged_;  // with the start of their writes
  std::string database_;
  std::uint64_t files_ = 0;
  std::optional<MirrorProcess> mirror_;
};

}  // namespace

RunResult run_deletion(const Plan& plan) {
  const ScopedMutant bug(plan.mutant);
  SimExecutor world;
  DeletionScenario scenario(world, plan);
  std::vector<std::string> violations;
  TaskGroup tasks;
  tasks.spawn(scenario.run(), [&violations](const Result<>& done) {
    if (!done) violations.push_back("deletion: " + done.error().message);
  });
  if (!world.run_until([&tasks] { return tasks.empty(); }, 2h))
    violations.emplace_back("deletion: the run does not end");
  RunResult result{violations, scenario.trace() ^ world.steps(), to_seconds(world.now().time_since_epoch()),
                   fmt::format("deletion: {} files judged", scenario.deletions())};
  (void)world.run(scenario.end(tasks));
  return result;
}

}  // namespace gfs::sim
