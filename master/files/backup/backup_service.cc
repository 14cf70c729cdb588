#include "master/files/backup/backup_service.h"

#include <algorithm>
#include <utility>

#include "base/encoding/crc32c.h"
#include "base/log.h"
#include "bus/security/key_file.h"
#include "bus/security/roles.h"
#include "master/files/backup/for_admins.h"

namespace gfs::master {

namespace {

constexpr std::size_t kPiece = 512 << 10;
constexpr Duration kBackupWait = 1s;  // reply after this time even if the backup is not ready
constexpr Duration kBackupPoll = 20ms;

}  // namespace

void BackupService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&BackupService::begin>(*this);
  endpoint.serve<&BackupService::read>(*this);
}

bool BackupService::is_being_written() const {
  return std::ranges::any_of(backups_, [](const auto& one) { return !one.second.file && !one.second.failed; });
}

Result<BackupService::OpenBackup*> BackupService::find(std::uint64_t number) {
  const auto found = backups_.find(number);
  if (found == backups_.end())
    return fail(Code::not_found, "backup {:x} is not kept here: its reader was silent, or another master leads now",
                number);
  if (found->second.failed) return fail(Error(*found->second.failed));
  found->second.used = now();
  return &found->second;
}

Task<bus::BeginBackup::Reply> BackupService::begin(bus::BeginBackup ask, bus::Caller caller) {
  co_await check_admin(state_.keys(), caller);
  std::uint64_t number = ask.backup;
  if (number == 0) {
    if (backups_.size() >= kMost) std::erase_if(backups_, [](const auto& one) { return one.second.stored; });
    if (backups_.size() >= kMost) co_await fail(Code::overloaded, "{} backups are being read already", backups_.size());
    do number = endpoint_->random().next();
    while (number == 0 || backups_.contains(number));
    backups_[number].used = now();
    backups_[number].begun = journal_.now();
    group_.spawn(make(number));
    group_.spawn(expire_when_idle(number));
  }
  for (const Instant end = now() + kBackupWait;;) {
    const OpenBackup* kept = co_await find(number);
    if (kept->file || now() >= end) {
      bus::BeginBackup::Reply reply = kept->about;
      reply.backup = number;
      reply.ready = kept->file != nullptr;
      co_return reply;
    }
    co_await endpoint_->executor().sleep(kBackupPoll);
  }
}

Task<> BackupService::make(std::uint64_t number) {
  Result<> made = co_await write(number).outcome();
  const auto kept = backups_.find(number);
  if (!made && kept != backups_.end()) kept->second.failed = std::move(made).error();
}

Task<BackupService::Source> BackupService::open_source() {
  const Checkpointer::Written written = co_await checkpointer_.now();
  if (written.index == 0) co_await fail(Code::unavailable, "nothing has ever been changed in this cluster");
  std::shared_ptr<File> file = co_await checkpoints_.file(written.index);
  BackupAbout about;
  about.cluster = endpoint_->cluster();
  about.epoch = state_.epoch();
  about.index = written.index;
  about.size = co_await checkpoints_.check(written.index);
  about.time_ms = endpoint_->executor().wall_now();
  about.program = "gfs-master " GFS_VERSION;
  about.key = key_for_backup(state_, keys_, directory_, about.cluster);
  if (endorsements_ && !about.key.empty()) about.endorsements = endorsements_();
  co_return Source{std::move(about), std::move(file)};
}

Task<> BackupService::write(std::uint64_t number) {
  co_await hold_packs(0);
  Source source = co_await open_source();
  const auto kept = backups_.find(number);
  if (kept == backups_.end()) co_return;
  bus::BeginBackup::Reply& reply = kept->second.about;
  reply.cluster = source.about.cluster;
  reply.epoch = source.about.epoch;
  reply.index = source.about.index;
  reply.size = source.about.size;
  reply.time_ms = source.about.time_ms;
  reply.program = std::move(source.about.program);
  reply.key = std::move(source.about.key);
  reply.endorsements = std::move(source.about.endorsements);
  kept->second.file = std::move(source.checkpoint);
  log::info("backup_begins", {{"index", reply.index}, {"bytes", reply.size}});
}

Task<> BackupService::expire_when_idle(std::uint64_t number) {
  while (true) {
    const auto kept = backups_.find(number);
    if (kept == backups_.end()) co_return;
    const Duration left = kept->second.used + kSilenceMax - now();
    if (left <= Duration::zero()) {
      backups_.erase(kept);
      co_return;
    }
    co_await endpoint_->executor().sleep(left);
  }
}

Task<> BackupService::hold_packs(WallMs release_before) {
  if (state_.chunks().size() == 0) co_return;
  const HoldPacksOp op{true, release_before};
  const Result<Decision> held = co_await journal_.commit(op).outcome();
  if (!held) log::warn("packs_not_held", {{"why", held.error().text()}});
}

std::string key_for_backup(const MasterState& state, const bus::Keyring* keys, const KeyDirectory& directory,
                           ClusterId cluster) {
  if (keys == nullptr || !keys->used() || state.keys().empty()) return {};
  bus::KeyFile file;
  file.cluster = cluster;
  file.role = file.name = bus::name_of(bus::kMaster);
  file.pair = keys->own();
  file.beside = state.keys().open();
  for (bus::MasterKey& one : directory.masters()) {
    if (one.key == file.pair.key) file.masters.push_back({std::move(one.address), one.key});
  }
  return file.text();
}

Task<bus::ReadBackup::Reply> BackupService::read(bus::ReadBackup ask, bus::Caller caller) {
  co_await check_admin(state_.keys(), caller);
  const OpenBackup* kept = co_await find(ask.backup);
  const std::shared_ptr<File> file = kept->file;
  if (!file) co_await fail(Code::unavailable, "backup {:x} is still being written", ask.backup);
  const std::uint64_t size = kept->about.size;
  const WallMs begun = kept->begun;
  bus::ReadBackup::Reply reply;
  reply.payload = co_await file->read(ask.offset, kPiece);
  reply.crc = crc32c(reply.payload.view());
  // A read at the very end confirms that the client has stored the backup. Only then are older backups dispensable.
  if (ask.offset + reply.payload.size() == size) co_await hold_packs(reply.payload.empty() ? begun : 0);
  if (ask.offset == size && backups_.contains(ask.backup)) backups_.at(ask.backup).stored = true;
  co_return reply;
}

}  // namespace gfs::master
