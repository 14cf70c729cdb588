#include "master/state/snapshot_schedules.h"

#include "base/encoding/little_endian.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/snapshots.h"

namespace gfs::master {

namespace {

auto no_such_schedule(const SnapshotSchedules::Key& key) {
  return fail(Code::not_found, "{} has no schedule{}", key.path, key.every == 0 ? "" : " with this interval");
}

}  // namespace

Result<> SnapshotSchedules::set(const Key& key, std::uint32_t keep, WallMs now) {
  if (key.every < kEveryMin || key.every > kEveryMax)
    return fail(Code::invalid_argument, "the interval of a schedule must be between 1 second and 366 days");
  if (keep == 0) return fail(Code::invalid_argument, "a schedule must keep at least one snapshot");
  if (!schedules_.contains(key) && schedules_.size() >= kMax)
    return fail(Code::too_large, "there are {} schedules already, which is the limit", kMax);
  // Each schedule creates a snapshot before it deletes its oldest one.
  std::uint64_t needed = std::uint64_t{keep} + 1;
  for (const auto& [other, schedule] : schedules_) needed += other == key ? 0 : schedule.keep + 1;
  if (needed > Snapshots::kMax) {
    return fail(Code::too_large, "the schedules would need up to {} snapshots, and the limit is {}; keep fewer", needed,
                Snapshots::kMax);
  }
  schedules_.try_emplace(key, Schedule{.due = now}).first->second.keep = keep;
  return {};
}

Result<> SnapshotSchedules::end(const Key& key) {
  if (std::erase_if(schedules_, [&key](const auto& one) { return key.selects(one.first); }) > 0) return {};
  return no_such_schedule(key);
}

Result<std::vector<InodeId>> SnapshotSchedules::set_locked(const Key& key, bool locked) {
  Result<std::vector<InodeId>> heads = no_such_schedule(key);
  for (auto& [other, schedule] : schedules_) {
    if (!key.selects(other)) continue;
    schedule.locked = locked;
    if (!heads) heads = std::vector<InodeId>();
    heads->insert(heads->end(), schedule.snapshots.begin(), schedule.snapshots.end());
  }
  return heads;
}

void SnapshotSchedules::note_created(const Key& key, InodeId head, WallMs now) {
  const auto found = schedules_.find(key);
  if (found == schedules_.end()) return;
  Schedule& schedule = found->second;
  schedule.snapshots.push_back(head);
  if (now >= schedule.due) schedule.due += ((now - schedule.due) / key.every + 1) * key.every;
}

void SnapshotSchedules::note_removed(InodeId head) {
  for (auto& [key, schedule] : schedules_) std::erase(schedule.snapshots, head);
}

std::string SnapshotSchedules::freeze() const {
  std::string piece;
  for (const auto& [key, schedule] : schedules_) {
    put_text(piece, key.path);
    put(piece, static_cast<std::uint64_t>(key.every));
    put(piece, schedule.keep);
    put(piece, static_cast<std::uint64_t>(schedule.due));
    put(piece, static_cast<std::uint32_t>(schedule.snapshots.size()));
    for (const InodeId head : schedule.snapshots) put(piece, head.value);
  }
  return piece;
}

Result<> SnapshotSchedules::load(std::string_view piece) {
  ByteReader reader(piece);
  while (!reader.done()) {
    Key key{std::string(reader.text())};
    key.every = static_cast<WallMs>(reader.number<std::uint64_t>());
    const auto keep = reader.number<std::uint32_t>();
    const auto due = static_cast<WallMs>(reader.number<std::uint64_t>());
    const auto count = reader.number<std::uint32_t>();
    const bool sound = !reader.failed() && due >= 0 && count <= Snapshots::kMaxWithLocked && split_path(key.path) &&
                       !schedules_.contains(key) && set(key, keep, due);
    if (!sound) return fail(Code::malformed, "a snapshot schedule is damaged, or comes twice");
    std::vector<InodeId>& snapshots = schedules_.at(key).snapshots;
    while (snapshots.size() < count) snapshots.push_back(InodeId{reader.number<std::uint64_t>()});
    if (reader.failed()) return fail(Code::malformed, "the last snapshot schedule is cut off");
  }
  return {};
}

std::string SnapshotSchedules::freeze_locks() const {
  std::string piece;
  for (const auto& [key, schedule] : schedules_) piece += static_cast<char>(schedule.locked);
  return piece.contains('\1') ? piece : std::string();
}

Result<> SnapshotSchedules::load_locks(std::string_view piece) {
  if (piece.size() != schedules_.size()) return fail(Code::malformed, "the locks do not match the schedules");
  ByteReader reader(piece);
  for (auto& [key, schedule] : schedules_) schedule.locked = reader.u8() != 0;
  return {};
}

std::string SnapshotSchedules::dump() const {
  std::string text;
  for (const auto& [key, schedule] : schedules_) {
    text += fmt::format("schedule {} every {} keep {} due {}:", key.path, key.every, schedule.keep, schedule.due);
    for (const InodeId head : schedule.snapshots) text += fmt::format(" {}", head);
    text += schedule.locked ? " locked\n" : "\n";
  }
  return text;
}

}  // namespace gfs::master
