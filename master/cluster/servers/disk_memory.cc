#include "master/cluster/servers/disk_memory.h"

#include <algorithm>

#include "base/log.h"

namespace gfs::master {

bool is_older(const SeenDisk& known, const bus::DiskProgress& reported) {
  if (reported.doubted) return false;
  if (known.generation != reported.generation && known.generation != reported.before) return true;
  // After a reboot, records that were written but not synced may legitimately be missing.
  return reported.written < (reported.same_boot ? known.written : known.synced);
}

std::optional<SeenDisk> DiskMemory::known(ServerId server, DiskId disk) const {
  const SeenDisk* logged = state_.seen_disk(server, disk);
  if (logged == nullptr) return std::nullopt;
  auto later = latest_.find({server, disk});
  return later != latest_.end() && later->second.seen.generation == logged->generation ? later->second.seen : *logged;
}

std::vector<DiskId> DiskMemory::older(ServerId server, const std::vector<bus::DiskProgress>& reported) const {
  std::vector<DiskId> older;
  for (const bus::DiskProgress& one : reported) {
    const std::optional<SeenDisk> before = known(server, one.disk);
    if (before && is_older(*before, one)) older.push_back(one.disk);
  }
  return older;
}

Task<std::vector<DiskId>> DiskMemory::accept(ServerId server, std::vector<bus::DiskProgress> reported, Instant now) {
  reported.resize(std::min(reported.size(), MasterState::kDisksMax));
  std::vector<SeenDisk> begun;
  for (const bus::DiskProgress& one : reported) {
    if (one.doubted) latest_.erase({server, one.disk});  // accept the disk's current position as the new baseline
    const std::optional<SeenDisk> before = known(server, one.disk);
    if (!before || before->generation != one.generation || one.doubted)
      begun.push_back({one.disk, one.generation, one.written, one.synced});
  }
  // If the log is full, the master continues with what it knows, and confirms no new generation.
  if (!begun.empty()) (void)co_await commit(server, std::move(begun), now).outcome();
  std::vector<DiskId> confirmed;
  for (const bus::DiskProgress& one : reported) {
    const SeenDisk* logged = state_.seen_disk(server, one.disk);
    if (logged != nullptr && logged->generation == one.generation) confirmed.push_back(one.disk);
  }
  co_return confirmed;
}

Task<> DiskMemory::note(ServerId server, std::vector<bus::DiskProgress> reported, Instant now) {
  reported.resize(std::min(reported.size(), MasterState::kDisksMax));
  std::vector<SeenDisk> due;
  for (const bus::DiskProgress& one : reported) {
    const SeenDisk* logged = state_.seen_disk(server, one.disk);
    if (logged == nullptr || logged->generation != one.generation) continue;
    auto [at, fresh] = latest_.try_emplace({server, one.disk}, Latest{*logged, now});
    SeenDisk& seen = at->second.seen;
    if (seen.generation != logged->generation) seen = *logged;
    seen.written = std::max(seen.written, one.written);
    seen.synced = std::max(seen.synced, one.synced);
    if (seen != *logged && now - at->second.logged >= kLogEvery) due.push_back(seen);
  }
  if (!due.empty()) co_await commit(server, std::move(due), now);
}

Task<> DiskMemory::commit(ServerId server, std::vector<SeenDisk> disks, Instant now) {
  // Also limits the rate of failed attempts.
  for (const SeenDisk& one : disks) latest_[{server, one.disk}].logged = now;
  NoteDisksOp op{server, std::move(disks)};
  Result<Decision> noted = co_await journal_.commit(std::move(op)).outcome();
  std::erase_if(latest_, [this](const auto& one) {
    return state_.seen_disk(one.first.first, one.first.second) == nullptr;  // its server was forgotten
  });
  if (!noted) log::write_limited(log::Level::warn, "disks_not_noted", {{"why", noted.error().text()}});
  co_await std::move(noted);
}

}  // namespace gfs::master
