#include "master/state/backup/restore_point.h"

#include "base/encoding/little_endian.h"
#include "base/encoding/packing.h"
#include "base/map_lookup.h"

namespace gfs::master {

namespace {

constexpr std::uint64_t kRestoreTimeMax = 1ULL << 60;

}  // namespace

void RestorePoint::begin(Cut cut, const std::map<InodeId, std::uint64_t>& undone) {
  if (!unsettled_) cut_ = cut;
  std::map<InodeId, Repeats> queues;
  for (const auto& [queue, first] : undone)
    queues[queue] = {UINT64_MAX, first < repeats(queue).to ? repeats(queue).since : cut.time};
  queues_ = std::move(queues);
  chosen_.clear();
  unsettled_ = true;
}

void RestorePoint::settle(const std::function<std::uint64_t(InodeId)>& size_of) {
  if (!std::exchange(unsettled_, false)) return;
  for (auto& [queue, range] : queues_) range.to = size_of(queue);
}

RestorePoint::Repeats RestorePoint::repeats(InodeId queue) const { return find_or(queues_, queue); }

void RestorePoint::note_chosen(ChunkHandle handle, Version held) {
  if (cut_.epoch != 0 && chosen_.size() < kChosenMax) chosen_[handle] = held;
}

WallMs RestorePoint::append_time(WallMs time) const {
  const auto later = leads_.upper_bound(time);
  return later == leads_.begin() ? time : time + std::prev(later)->second;
}

void RestorePoint::advance_appends(WallMs now, WallMs to) {
  if (to <= append_time(now) || std::cmp_greater(to, kRestoreTimeMax)) return;
  leads_[now] = to - now;
  if (leads_.size() > kStepsMax) leads_.erase(leads_.begin());
}

std::string RestorePoint::freeze() const {
  std::string piece;
  if (cut_.epoch == 0 && leads_.empty()) return piece;
  const auto add = [&piece](auto... numbers) { (put(piece, static_cast<std::uint64_t>(numbers)), ...); };
  add(cut_.epoch, cut_.index, cut_.time, cut_.order, unsettled_, leads_.size());
  for (const auto& [from, lead] : leads_) add(from, lead);
  add(chosen_.size());
  for (const auto& [handle, version] : chosen_) add(handle.value, version.value);
  for (const auto& [queue, range] : queues_) add(queue.value, range.to, range.since);
  return piece;
}

Result<> RestorePoint::load(std::string_view piece) {
  ByteReader in(piece);
  cut_ = {in.u64(), in.u64(), static_cast<WallMs>(in.u64()), static_cast<WallMs>(in.u64())};
  unsettled_ = in.u64() != 0;
  for (std::uint64_t left = in.u64(); left > 0 && !in.failed(); --left) {
    const auto from = static_cast<WallMs>(in.u64());
    leads_[from] = static_cast<WallMs>(std::min(in.u64(), kRestoreTimeMax));
  }
  for (std::uint64_t left = in.u64(); left > 0 && !in.failed(); --left) {
    const ChunkHandle handle{in.u64()};
    chosen_[handle] = Version{in.u64()};
  }
  while (!in.failed() && !in.done()) {
    const InodeId queue{in.u64()};
    queues_[queue] = {in.u64(), static_cast<WallMs>(in.u64())};
  }
  if (in.failed()) return fail(Code::malformed, "the restore point is damaged");
  return {};
}

}  // namespace gfs::master
