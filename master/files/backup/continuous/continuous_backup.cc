#include "master/files/backup/continuous/continuous_backup.h"

#include "base/check.h"
#include "base/disk/scrub_interval.h"
#include "base/disk/small_file.h"
#include "base/encoding/crc32c.h"
#include "base/log.h"
#include "base/probe.h"
#include "base/runtime/scoped_timer.h"
#include "bus/files/database_files.h"
#include "master/files/backup/backup_service.h"

namespace gfs::master {

namespace {

constexpr const char* kNextBackup = "next.tmp";
constexpr Duration kBackupEvery = 2s, kBackupLagMax = 5s;
constexpr Duration kBackupRetryMax = 1min;

// The master runs on an old copy of its directory. Until an operator adopts that, the backup is the one to restore.
Result<> refuse_newer(const GrowingBackup& backup) {
  return fail(Code::refused, "it is newer than this master, with entry {} of epoch {}; restore it, or move {} away",
              backup.last_index(), backup.about().epoch, kCurrentBackup);
}

}  // namespace

ContinuousBackup::ContinuousBackup(LogPart& log, const KeyDirectory& keys)
    : log_(log),
      keys_(keys),
      executor_(log.executor),
      directory_(log.disk, log.settings.backup),
      entries_(executor_, log.disk, log.store, log.recent, {log.identity.epoch}),
      complete_at_(executor_.now()) {}

Task<> ContinuousBackup::run() {
  TaskGroup reports;
  reports.spawn(report_faults());
  while (true) {
    const Instant began = executor_.now();
    const Result<> ended = co_await keep().outcome();
    current_ = next_ = nullptr;
    if (std::exchange(failure_, ended.error().message) != failure_) log::error("backup_fails", {{"why", failure_}});
    // Each attempt reads the whole file, so one that stored nothing is not repeated soon.
    const Duration wasted = complete_at_ > began ? Duration::zero() : executor_.now() - began;
    co_await executor_.sleep(std::clamp<Duration>(10 * wasted, kBackupEvery, kBackupRetryMax));
  }
}

Task<> ContinuousBackup::flush() {
  for (const Instant end = executor_.now() + 1s;
       current_ && current_->last_index() < log_.recent.last() && executor_.now() < end;) {
    wake_.tell();
    co_await executor_.sleep(5ms);
  }
}

void ContinuousBackup::note(const std::vector<bus::Event>& events) {
  const auto locates_journal = [this](const bus::Event& event) {
    if (!main_file_of(event.path) || !is_copied_companion(event.path)) return false;
    const bool is_write = event.kind == "file.grown" || event.kind == "file.changed";
    return !is_write || log_.state.chunks().part(event.inode).has_value();
  };
  // The new bytes of an overwritten file survive the loss of the masters, so the backup has to know of them.
  const std::uint64_t rewrites = log_.state.claims().rewrites_begun();
  if (std::exchange(rewrites_seen_, rewrites) == rewrites && std::ranges::none_of(events, locates_journal)) return;
  is_urgent_ = true;
  wake_.tell();
}

Task<> ContinuousBackup::keep() {
  co_await directory_.lock();
  // Until then, a member of a group does not know how much of its log is committed.
  while (!log_.group->current() || log_.state.index() == 0) {
    complete_at_ = executor_.now();
    co_await executor_.sleep(250ms);
  }
  co_await adopt();
  if (!current_) next_ = co_await build_next();
  TaskGroup maintenance;
  maintenance.spawn(maintain());
  for (const auto reader = std::make_shared<EntryReader>();;) {
    const Instant began = executor_.now();
    is_urgent_ = false;
    if (current_) co_await current_->check_present();
    const Shared newest = next_ ? next_ : current_;
    co_await catch_up(newest, reader);
    if (newest != current_) {
      if (!foreign_.empty()) co_await directory_.set_aside(std::exchange(foreign_, {}));
      if (current_ && newest->last_index() < current_->last_index())
        co_await fail(Code::corrupt, "its replacement ends with the earlier entry {}", newest->last_index());
      CHECK(newest == next_ && foreign_.empty(), "only a backup that the new one continues is overwritten");
      co_await newest->rename(kCurrentBackup);
      current_ = std::exchange(next_, nullptr);
      log::info("backup_renewed", {{"index", newest->last_index()}, {"bytes", newest->size()}});
    }
    complete_at_ = began;
    failure_.clear();
    const ScopedTimer alarm(executor_, began + kBackupEvery, [this] { wake_.tell(); });
    if (!is_urgent_) co_await wake_.wait();
  }
}

Task<> ContinuousBackup::adopt() {
  foreign_.clear();
  renewal_failure_.clear();
  co_await remove_if_there(*log_.settings.backup.disk, kNextBackup);
  const Result<Shared> found = co_await GrowingBackup::read(place(kCurrentBackup), 0).outcome();
  if (!found) {
    if (!is_damage(found.error()) && found.error().code != Code::wrong_version) co_await fail(found.error());
    foreign_ = found.error().message;
  } else if (!co_await continues(*found)) {
    foreign_ = fmt::format("this master's log does not continue it; it ends with entry {} of epoch {}",
                           (*found)->last_index(), (*found)->about().epoch);
  } else if ((*found)->about().epoch == log_.state.epoch() && entries_.reaches((*found)->last_index())) {
    PROBE("a master continued its backup after a restart");
    co_await (*found)->trim();
    current_ = *found;
  }
}

// Within one epoch, the chunkservers refuse a second log. So entries that the log no longer has need no comparison.
Task<bool> ContinuousBackup::continues(Shared found) {
  const BackupAbout& about = found->about();
  if (about.cluster != log_.identity.cluster) co_return false;
  if (about.epoch > log_.state.epoch()) co_await refuse_newer(*found);
  // A new leader may need a moment to commit what its predecessor had committed.
  for (const Instant end = executor_.now() + kBackupLagMax; found->last_index() > log_.recent.last();) {
    if (about.epoch != log_.state.epoch()) co_return false;
    if (log_.alone() || executor_.now() >= end) co_await refuse_newer(*found);
    co_await executor_.sleep(250ms);
  }
  const auto [digest, index] = found->last_op();
  const RestorePoint::Cut& cut = log_.state.restored().cut();
  const bool was_kept = about.epoch == cut.epoch && found->last_index() <= cut.index;
  if (index == 0 || !entries_.reaches(index - 1)) co_return was_kept || about.epoch == log_.state.epoch();
  const Bytes own = co_await entries_.entry(index, std::make_shared<EntryReader>());
  co_return crc32c(own.view()) == digest;
}

Task<> ContinuousBackup::catch_up(Shared backup, std::shared_ptr<EntryReader> reader) {
  for (const std::uint64_t end = log_.recent.last(); backup->last_index() < end;) {
    if (!entries_.reaches(backup->last_index())) co_await fail(Code::unavailable, "it has fallen behind the log");
    LogEntries::Piece piece = co_await entries_.read_after(backup->last_index(), kRecordMax, reader);
    co_await backup->append(std::move(piece), log_.store.term());
  }
}

Task<> ContinuousBackup::maintain() {
  bool damaged = false;
  for (Instant verified = executor_.now();;) {
    co_await executor_.sleep(kBackupEvery);
    if (next_) continue;
    if (executor_.now() >= verified + scrub_interval(current_->size())) {
      damaged = !co_await is_intact();
      verified = executor_.now();
    }
    if (!damaged && !is_outdated()) {
      renewal_failure_.clear();
      continue;
    }
    const Result<Shared> built = co_await build_next().outcome();
    renewal_failure_ = built ? "" : "it cannot be renewed: " + built.error().message;
    damaged = damaged && !built;
    next_ = built.value_or(nullptr);
    if (!built) co_await executor_.sleep(kBackupRetryMax);
  }
}

Task<bool> ContinuousBackup::is_intact() {
  const std::uint64_t written = current_->last_index();
  const Result<Shared> found = co_await GrowingBackup::read(place(kCurrentBackup), 3).outcome();
  if (found && (*found)->last_index() >= written) co_return true;
  renewal_failure_ = "it is damaged, and is being replaced";
  log::error("backup_damaged", {{"why", found ? "its last entries are unreadable" : found.error().message}});
  co_return false;
}

// A checkpoint is only worth copying if it is smaller than the log that it replaces.
bool ContinuousBackup::is_outdated() const {
  const BackupAbout now = describe(), &then = current_->about();
  if (now.key != then.key || now.endorsements != then.endorsements) return true;
  return log_.checkpointer.last().index > then.index && current_->log_size() > then.size;
}

Task<ContinuousBackup::Shared> ContinuousBackup::build_next() {
  CHECK(!next_, "a finished replacement is not overwritten");
  std::uint64_t index = log_.checkpointer.last().index;
  if (current_) checkpoint_of_epoch_ = current_->about().index;
  if (index < checkpoint_of_epoch_) checkpoint_of_epoch_ = index = (co_await log_.checkpointer.now()).index;
  BackupAbout about = describe();
  about.index = index;
  const std::shared_ptr<File> checkpoint = co_await log_.checkpoints.file(index);
  about.size = co_await checkpoint->size();
  const std::uint64_t salt = log_.random.next();
  Result<Shared> built =
      co_await GrowingBackup::create(place(kNextBackup), std::move(about), checkpoint, salt).outcome();
  if (built) {
    Result<> filled = co_await catch_up(*built, std::make_shared<EntryReader>()).outcome();
    if (!filled) built = fail(std::move(filled));
  }
  if (!built) (void)co_await log_.settings.backup.disk->remove(kNextBackup).outcome();
  co_return built;
}

Task<> ContinuousBackup::report_faults() {
  for (bool reported = false;;) {
    co_await executor_.sleep(kBackupEvery);
    std::string why = failure_.empty() ? renewal_failure_ : failure_;
    if (const Duration lag = executor_.now() - complete_at_; why.empty() && lag > kBackupLagMax)
      why = fmt::format("it is {} s behind", to_ms(lag) / 1000);
    if (!std::exchange(reported, !why.empty()) && why.empty()) continue;
    const bus::ReportDirectoryFault fault{.node = hex(log_.group->raft().self()),
                                          .why = why.empty() ? why : log_.settings.backup.path + ": " + why,
                                          .of_backup = true};
    co_await log_.report_fault(fault);
  }
}

BackupAbout ContinuousBackup::describe() const {
  BackupAbout about{log_.identity.cluster,
                    log_.state.epoch(),
                    0,
                    executor_.wall_now(),
                    "gfs-master " GFS_VERSION,
                    key_for_backup(log_.state, log_.settings.keys, keys_, log_.identity.cluster)};
  if (!about.key.empty()) about.endorsements = log_.trust->endorser.texts();
  return about;
}

GrowingBackup::Place ContinuousBackup::place(std::string path) const {
  return {executor_, *log_.settings.backup.disk, std::move(path)};
}

}  // namespace gfs::master
