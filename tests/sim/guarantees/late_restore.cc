#include "tests/sim/guarantees/late_restore.h"

#include <algorithm>

#include "client_cli/client/record_writer.h"
#include "tests/sim/guarantees/objects/restored_bucket.h"

namespace gfs::sim::guarantees {
namespace {

using client::Filesystem;

const std::string kOverwritten = kDirectory + "/overwritten", kAppended = kDirectory + "/appended";
const std::string kEmptied = kDirectory + "/emptied", kChangedOnce = kDirectory + "/changed-once";
const std::string kShortened = kDirectory + "/shortened", kExtended = "/extended-again";
const std::string kUnshared = "/shortened-without-snapshots", kEmptiedAlone = "/emptied-without-snapshots";
const std::string kCopied = "/copied", kRemovedCopy = "/removed-copy";
const std::string kClosedDatabase = "/closed.db", kOpenDatabase = "/open.db";
const std::string kOldText = "old text", kNewText = "new text";
constexpr std::size_t kShortSize = 3;
constexpr Duration kScheduleEvery = 10s;

std::string describe_difference(std::string_view found, std::string_view expected) {
  constexpr std::size_t kShownMax = 40;
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(found, expected).in1 - found.begin());
  return fmt::format("has '{}' instead of '{}' at byte {}", found.substr(at, kShownMax), expected.substr(at, kShownMax),
                     at);
}

class LateRestore {
 public:
  explicit LateRestore(Stage& stage) : stage_(stage), op_(stage.op) {}

  Task<std::uint64_t> run(std::function<Task<>(Instant)> lose_masters) {
    co_await op_.command("create the files", std::bind_front(&LateRestore::create, this));
    RestoredBucket bucket(stage_);
    co_await op_.command("create the objects", std::bind_front(&RestoredBucket::create, &bucket));
    TaskGroup programs;
    programs.spawn(stage_.repeat("program", std::bind_front(&LateRestore::write, this)));
    co_await op_.wait_until("the log exists, so that the backup has it", [this] { return !appended_.empty(); });
    co_await op_.pause(3 * kScheduleEvery, 20);
    // The schedule in the backup keeps all its snapshots, so they can be read at any time after the restore.
    co_await op_.command("read the snapshots", std::bind_front(&LateRestore::read_snapshots, this));
    const Instant backed_up = stage_.site.now();
    std::shared_ptr<const master::Backup> backup = co_await op_.back_up();
    co_await op_.command("shorten the schedule", [](Filesystem& filesystem) { return set_schedule(filesystem, 2); });
    co_await op_.pause(4 * kScheduleEvery, 20);
    co_await op_.command("change a file",
                         [](Filesystem& filesystem) { return overwrite(filesystem, kChangedOnce, kNewText); });
    co_await bucket.change();
    co_await op_.command("shorten files", shorten);
    co_await op_.command("remove a copy and change its source", change_copied);
    co_await op_.command("change the databases", change_databases);
    co_await take_time();
    co_await op_.command("empty files", empty);
    co_await op_.pause((stage_.site.plan().only_restores_late() ? stage_.site.plan().collect_after * 2 : 0s) +
                       4 * kScheduleEvery);

    const std::vector<Daemon*> lost = stage_.site.members(bus::kMaster);
    co_await lose_masters(backed_up);
    co_await take_time();
    co_await restore_on(stage_, stage_.random.pick(lost)->machine(), std::move(backup));
    co_await op_.command("check the objects", std::bind_front(&RestoredBucket::check, &bucket));
    co_await op_.command("end the schedule", [](Filesystem& filesystem) { return set_schedule(filesystem, 0); });
    co_await take_time();
    co_await op_.rebuild();
    programs.cancel();
    co_await op_.command("read the files of the backup", std::bind_front(&LateRestore::check, this));
    co_await op_.command("delete again what may have outlived the quarantine", delete_again);
    co_return checked_;
  }

 private:
  static Task<> set_schedule(Filesystem& filesystem, std::uint32_t keep) {
    return filesystem.set_snapshot_schedule(kDirectory, kScheduleEvery, keep);
  }

  static Task<> overwrite(Filesystem& filesystem, std::string path, std::string text) {
    const auto file = co_await filesystem.open(std::move(path), Filesystem::Open::create);
    co_await file->write(0, Bytes::of(std::move(text)));
    co_await file->close();
  }

  static Task<> shorten(Filesystem& filesystem) {
    for (const std::string& path : {kShortened, kUnshared}) (void)co_await filesystem.truncate(path, kShortSize);
  }

  static Task<> change_copied(Filesystem& filesystem) {
    const auto removed = co_await filesystem.remove_now(kRemovedCopy).outcome();
    if (!removed && removed.error().code != Code::not_found) co_await fail(removed.error());
    co_await overwrite(filesystem, kCopied, kNewText);
  }

  static Task<> change_databases(Filesystem& filesystem) {
    if (co_await filesystem.exists(kClosedDatabase + "-wal"))
      (void)co_await filesystem.remove(kClosedDatabase + "-wal");
    for (const std::string& path : {kClosedDatabase, kOpenDatabase + "-wal", kOpenDatabase})
      co_await overwrite(filesystem, path, kNewText);
  }

  static Task<> delete_again(Filesystem& filesystem) {
    for (const std::string& path : {kEmptied, kEmptiedAlone, kRemovedCopy}) {
      if (co_await filesystem.exists(path)) (void)co_await filesystem.remove_now(path);
    }
  }

  static Task<> empty(Filesystem& filesystem) {
    for (const std::string& path : {kEmptied, kEmptiedAlone}) (void)co_await filesystem.truncate(path, 0);
  }

  static Task<std::string> read(Filesystem& filesystem, std::string path) {
    co_return co_await read_rest(co_await filesystem.open(std::move(path), Filesystem::Open::read));
  }

  // Most steps take minutes, because the virtual hours of three machines take seconds of real time.
  Task<> take_time() {
    const Duration alone = stage_.random.chance(0.03) ? Duration(2h) : Duration(90s);
    const Duration time = stage_.random.jitter(stage_.site.plan().only_restores_late() ? alone : 10s);
    pause_ = std::max<Duration>(2s, time / 50);
    co_await op_.pause(time, 4);
    pause_ = 2s;
  }

  Task<> create(Filesystem& filesystem) {
    for (const std::string& path :
         {kOverwritten, kEmptied, kEmptiedAlone, kChangedOnce, kShortened, kUnshared, kExtended, kCopied})
      co_await overwrite(filesystem, path, kOldText);
    for (const std::string& path : {kClosedDatabase, kClosedDatabase + "-wal", kOpenDatabase, kOpenDatabase + "-wal"})
      co_await overwrite(filesystem, path, kOldText);
    for (const std::size_t size : {kShortSize, kOldText.size()}) (void)co_await filesystem.truncate(kExtended, size);
    const auto copied = co_await filesystem.create_snapshot(kCopied, kRemovedCopy).outcome();
    if (!copied && copied.error().code != Code::already_exists) co_await fail(copied.error());
    for (const std::string& path : {kChangedOnce, kCopied, kOpenDatabase})
      mtimes_[path] = (co_await filesystem.stat(path)).mtime_ms;
    co_await set_schedule(filesystem, 900);
  }

  Task<> write(Filesystem& filesystem) {
    const std::string text = fmt::format("{:08}", ++attempted_);
    co_await overwrite(filesystem, kOverwritten, text);
    overwritten_ = text;
    client::RecordWriter log(co_await filesystem.open_appender(kAppended));
    (void)co_await log.append(text);
    co_await log.appender().sync();
    appended_.push_back(text);
    co_await stage_.pause(pause_);
  }

  Task<> read_snapshots(Filesystem& filesystem) {
    std::vector<std::string> paths;
    for (const bus::ListSnapshots::Snapshot& snapshot : co_await filesystem.snapshots()) {
      if (!snapshot.name.starts_with("guarantees-10s")) continue;  // other features delete theirs before the backup
      const std::string top = "/.snapshots/" + snapshot.name;
      bus::ListTree::Reply page;
      do {
        page = co_await filesystem.tree_page(top, page.next);
        for (const bus::ListTree::Entry& entry : page.entries) {
          if (entry.info.type != bus::FileType::directory) paths.push_back(entry.info.path);
        }
      } while (!page.next.empty());
    }
    if (paths.empty()) co_await fail(Code::not_found, "there is no snapshot yet");
    co_await check_each(paths.size(), [&](std::size_t number) -> Task<> {
      in_snapshots_[paths[number]] = co_await read(filesystem, paths[number]);
    });
  }

  Task<> check(Filesystem& filesystem) {
    std::map<std::string, std::string> expected = in_snapshots_;
    expected[kChangedOnce] = expected[kCopied] = kNewText;
    expected[kClosedDatabase] = expected[kOpenDatabase + "-wal"] = kNewText;
    if (co_await filesystem.exists(kClosedDatabase + "-wal")) stage_.site.found("backup", "a deleted journal is back");
    expected[kShortened] = expected[kUnshared] = kOldText.substr(0, kShortSize);
    expected[kExtended] = expected[kShortened] + std::string(kOldText.size() - kShortSize, '\0');
    // A user has deleted these bytes, so they last only as long as the quarantine.
    if (stage_.site.plan().quarantine_time >= 24h)
      expected[kEmptied] = expected[kEmptiedAlone] = expected[kRemovedCopy] = kOldText;
    checked_ = expected.size() + 2;
    const std::vector<std::pair<std::string, std::string>> files(expected.begin(), expected.end());
    co_await check_each(files.size(), [&](std::size_t number) -> Task<> {
      const auto& [path, text] = files[number];
      const std::string found = co_await read(filesystem, path);
      if (found != text) stage_.site.found("backup", path + " " + describe_difference(found, text));
    });
    for (const auto& [path, mtime] : mtimes_) {
      if ((co_await filesystem.stat(path)).mtime_ms == mtime)
        stage_.site.found("backup", path + " has new bytes with the mtime of the backup");
    }
    if (const std::string found = co_await read(filesystem, kOverwritten); found < overwritten_)
      stage_.site.found("backup", fmt::format("{} has {}, but {} was synced", kOverwritten, found, overwritten_));
    const std::vector<std::string> records = co_await read_records(filesystem, kAppended);
    for (const std::string& record : appended_) {
      if (std::ranges::find(records, record) == records.end())
        co_return stage_.site.found("backup", "the log has lost " + record);
    }
  }

  Stage& stage_;
  Operator& op_;
  Duration pause_ = 2s;
  std::uint64_t attempted_ = 0, checked_ = 0;
  std::string overwritten_;
  std::vector<std::string> appended_;
  std::map<std::string, std::string> in_snapshots_;  // by path
  std::map<std::string, WallMs> mtimes_;             // before the files are overwritten
};

}  // namespace

Task<std::uint64_t> restore_late(Stage& stage, std::function<Task<>(Instant)> lose_masters) {
  LateRestore procedure(stage);
  co_return co_await procedure.run(std::move(lose_masters));
}

Task<> restore_on(Stage& stage, Machine& machine, std::shared_ptr<const master::Backup> backup) {
  const StartFlags flags{.restore = std::move(backup)};
  Daemon& restored = stage.site.install(machine, bus::kMaster);
  restored.membership = Membership::member;
  while (!restored.up()) {
    restored.start(flags);
    co_await stage.op.wait_until("the master starts or exits", [&] { return restored.up() || restored.exit_error(); });
    co_await stage.op.pause(1s);
  }
  for (Daemon* server : stage.site.members(bus::kChunkserver)) co_await stage.op.wait_for_server(*server);
}

}  // namespace gfs::sim::guarantees
