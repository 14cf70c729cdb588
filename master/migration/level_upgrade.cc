#include "master/migration/level_upgrade.h"

#include <string>
#include <utility>

#include "base/log.h"
#include "master/files/backup/backup_file.h"

namespace gfs::master {

namespace {

const std::string kTemporaryBackup = std::string(kUpgradeBackup) + ".tmp";
constexpr std::size_t kBackupPiece = 512 << 10;
constexpr Duration kUpgradePoll = 1s, kUpgradeAgain = 5s;
constexpr int kFailuresPerLeader = 3;

// The first op of an empty log sets the level by itself (OpHeader::level).
bool needs_upgrade(const MasterState& state) { return state.index() > 0 && state.level() < kLevel; }

Task<> write_backup_file(Disk& disk, std::string path, BackupService::Source source) {
  const std::shared_ptr<File> file = co_await disk.open(std::move(path), Disk::Mode::create_private);
  BackupEncoder encoder;
  std::string header = encoder.begin(source.about);
  const std::uint64_t begin = header.size();
  co_await file->write(0, Bytes::of(std::move(header)));
  for (std::uint64_t at = 0; at < source.about.size;) {
    Bytes piece = co_await source.checkpoint->read(at, kBackupPiece);
    if (piece.empty()) co_await fail(Code::corrupt, "the checkpoint ends after {} of {} bytes", at, source.about.size);
    encoder.add(piece.view());
    const std::uint64_t offset = begin + at;
    at += piece.size();
    co_await file->write(offset, std::move(piece));
    co_await file->sync();  // the log's syncs never wait for more than a piece
  }
  co_await file->write(begin + source.about.size, Bytes::of(encoder.end()));
  co_await file->sync();
}

}  // namespace

LevelUpgrade::LevelUpgrade(Parts parts) : parts_(parts) {
  parts_.faults.note_upgrade_fault({});  // of an earlier term
  if (!needs_upgrade(parts_.state)) return;
  parts_.journal.filter([this](const OpBody& body) {
    return has_backup_ && std::holds_alternative<SetLevelOp>(body) ? Result<>() : check_done();
  });
}

Result<> LevelUpgrade::check_done() const {
  if (!needs_upgrade(parts_.state)) return {};
  if (failure_) return fail(Code::unavailable, "{}", failure_->message);
  return fail(Code::unavailable, "the master is writing a backup before it upgrades its log to version " GFS_VERSION);
}

Task<> LevelUpgrade::run() {
  for (int failures = 0; needs_upgrade(parts_.state);) {
    const Result<> done = co_await attempt().outcome();
    if (done) break;
    failure_ = done.error();
    log::write_limited(log::Level::error, "upgrade_waits", {{"why", failure_->message}});
    // A refusal of the guard or of the group is no fault of this directory.
    if (has_backup_ || !parts_.journal.check_guard()) {
      co_await parts_.executor.sleep(kUpgradePoll);
      continue;
    }
    parts_.faults.note_upgrade_fault(failure_->message);
    const MasterId heir = parts_.group.followers().best_heir();
    if (++failures >= kFailuresPerLeader && heir.value != 0) (void)parts_.group.hand_over(heir);
    co_await parts_.executor.sleep(kUpgradeAgain);
  }
  parts_.faults.note_upgrade_fault({});
}

Task<> LevelUpgrade::attempt() {
  co_await parts_.journal.check_guard();
  if (!has_backup_) {
    const Result<> written = co_await write_backup().outcome();
    if (!written) {
      (void)co_await remove_if_there(parts_.disk, kTemporaryBackup).outcome();
      co_await fail(written.error().code,
                    "the master cannot write {} before it upgrades its log: {}. Free space on the disk of its data "
                    "directory or repair that disk, or install the previous version again",
                    kUpgradeBackup, written.error().message);
    }
    has_backup_ = true;
  }
  const std::uint32_t before = parts_.state.level();
  const OpBody op = SetLevelOp{kLevel};
  (void)co_await parts_.journal.commit(op);
  log::info("level_raised", {{"from", before}, {"to", kLevel}});
}

Task<> LevelUpgrade::write_backup() {
  co_await remove_if_there(parts_.disk, kTemporaryBackup);
  BackupService::Source source = co_await parts_.backups.open_source();
  const std::uint64_t index = source.about.index;
  co_await write_backup_file(parts_.disk, kTemporaryBackup, std::move(source));
  const std::string name(kUpgradeBackup);
  co_await parts_.disk.rename(kTemporaryBackup, name);
  co_await parts_.disk.sync_directory("");
  log::info("upgrade_backup_written", {{"file", name}, {"index", index}});
}

Task<> conclude_upgrade(Executor& executor, Disk& disk, const MasterState& state, Checkpointer& checkpointer) {
  if (!needs_upgrade(state)) co_return;
  while (needs_upgrade(state)) co_await executor.sleep(kUpgradePoll);
  (void)co_await remove_if_there(disk, kTemporaryBackup).outcome();  // an election may have interrupted this master
  while (true) {
    const Result<Checkpointer::Written> written = co_await checkpointer.now().outcome();
    if (written) co_return;
    co_await executor.sleep(kUpgradeAgain);
  }
}

}  // namespace gfs::master
