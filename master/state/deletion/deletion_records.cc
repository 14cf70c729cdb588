#include "master/state/deletion/deletion_records.h"

#include <algorithm>
#include <ranges>

#include "base/encoding/little_endian.h"
#include "base/mutant.h"

namespace gfs::master {

namespace {

constexpr WallMs kUsualFor = 32 * DeletionRecords::kDay;  // covers a monthly cleanup

}  // namespace

std::string_view DeletionRecords::health_code(Kind kind) {
  if (kind == Kind::mass_deletion) return "GFS_MASS_DELETION";
  if (kind >= Kind::restored_outdated) return "GFS_FILES_IN_DOUBT";
  return kind == Kind::purged_early ? "GFS_TRASH_PURGED" : "GFS_EXPIRY_OVERTAKES";
}

void DeletionRecords::Area::advance(std::uint64_t present_bytes, WallMs now) {
  const std::uint64_t replaced = std::min(unreplaced, present_bytes - std::min(present_bytes, bytes));
  const WallMs days = std::clamp<WallMs>(now / kDay - time / kDay, 0, 63);
  turnover = (turnover >> days) + replaced;
  unreplaced = (unreplaced - replaced) >> days;
  bytes = present_bytes;
  time = now;
}

void DeletionRecords::Area::begin_hour(WallMs now) {
  if (decline >= usual / 2 || now - usual_at > kUsualFor) {
    usual = now - hour_began > kUsualFor ? 0 : decline;
    usual_at = hour_began;
  }
  hour_began = now;
  peak = removed = decline = 0;
}

void DeletionRecords::note_removal(const std::string& path, Usage before, Usage removed, bool replaced, WallMs now) {
  if (areas_.size() >= kAreasMax && !areas_.contains(path))
    areas_.erase(std::ranges::min_element(areas_, {}, [](const auto& one) { return one.second.time; }));
  Area& area = areas_[path];
  // A deletion that is still in progress must not be judged in two halves.
  const bool continues = now - area.time < kHour && now - area.hour_began < kDay && area.decline >= kMassMin / 4 &&
                         before.files + area.decline / 2 < area.peak;
  if (now - area.hour_began >= kHour && !continues) area.begin_hour(now);
  area.advance(before.bytes, now);
  area.bytes -= removed.bytes;
  area.unreplaced += removed.bytes;
  if (replaced) return;

  area.peak = std::max(area.peak, before.files);
  area.removed += removed.files;
  // Files that were moved away are not lost, and neither are those whose place new files have taken.
  const std::uint64_t decline = std::min(area.removed, area.peak - before.files + removed.files);
  if (decline <= area.decline) return;
  area.decline = decline;
  if (decline < kMassMin || 2 * decline < area.peak || decline <= 2 * area.usual || MUTANT("silent_mass_deletion"))
    return;
  loss_of({Kind::mass_deletion, path}, now) = {now, decline, area.peak};
}

void DeletionRecords::note_return(const std::string& path, std::uint64_t files) {
  const auto loss = losses_.find({Kind::mass_deletion, path});
  if (loss != losses_.end() && files >= loss->second.files_before - loss->second.files / 10) losses_.erase(loss);
  if (const auto area = areas_.find(path); area != areas_.end()) area->second.decline = 0;
}

std::uint64_t DeletionRecords::turnover(const std::string& path, std::uint64_t bytes, WallMs now) const {
  const auto found = areas_.find(path);
  if (found == areas_.end()) return 0;
  Area area = found->second;
  area.advance(bytes, now);
  return area.turnover >= area.unreplaced / 2 ? area.turnover : 0;
}

DeletionRecords::Loss& DeletionRecords::loss_of(Subject subject, WallMs now) {
  std::erase_if(losses_, [now](const auto& one) { return !is_reported(one.first, one.second, now); });
  // The first losses stay, so that later ones cannot push them out.
  const auto others = std::ranges::count(std::views::keys(losses_), subject.kind, &Subject::kind);
  if (std::cmp_greater_equal(others, kLossesMax) && !losses_.contains(subject)) subject = {subject.kind, "/"};
  Loss& loss = losses_[std::move(subject)];
  loss.time = now;
  return loss;
}

void DeletionRecords::note_kept_versions(const Namespace& names, std::string path, WallMs now) {
  const InodeId directory = names.find(path).value_or(InodeId{});
  std::erase_if(losses_, [&](const auto& one) {
    const Subject& subject = one.first;
    if (subject.directory.value == 0) return false;
    const bool is_purged = names.inode(subject.directory) == nullptr;
    return subject.directory == directory || (is_purged && (subject.path == path || !names.find(subject.path)));
  });
  note_loss({.kind = Kind::kept_by_fetch, .path = std::move(path), .directory = directory}, 1, now);
}

void DeletionRecords::dismiss(std::string_view code) {
  std::erase_if(losses_, [code](const auto& one) { return health_code(one.first.kind) == code; });
}

std::string DeletionRecords::freeze() const {
  std::string piece;
  if (areas_.empty() && losses_.empty()) return piece;
  const auto put_all = [&piece](auto... numbers) { (put(piece, static_cast<std::uint64_t>(numbers)), ...); };
  put_all(areas_.size());
  for (const auto& [path, area] : areas_) {
    put_text(piece, path);
    put_all(area.time, area.bytes, area.unreplaced, area.turnover, area.hour_began, area.peak, area.removed,
            area.decline, area.usual_at, area.usual);
  }
  for (const auto& [subject, loss] : losses_) {
    put(piece, static_cast<std::uint8_t>(subject.kind));
    put_text(piece, subject.path);
    put_text(piece, subject.reader);
    put_all(loss.time, loss.files, loss.files_before);
    if (subject.kind == Kind::kept_by_fetch) put_all(subject.directory.value);
  }
  return piece;
}

Result<> DeletionRecords::load(std::string_view piece) {
  ByteReader in(piece);
  const auto time = [&in] { return static_cast<WallMs>(in.u64() & INT64_MAX); };
  for (std::uint64_t left = in.u64(); left > 0 && !in.failed(); --left) {
    Area& area = areas_[std::string(in.text())];
    area = {time(), in.u64(), in.u64(), in.u64(), time(), in.u64(), in.u64(), in.u64(), time(), in.u64()};
  }
  while (!in.failed() && !in.done()) {
    Subject subject{static_cast<Kind>(in.u8()), std::string(in.text()), std::string(in.text())};
    if (subject.kind > Kind::kept_by_fetch) return fail(Code::malformed, "a record of a loss has an unknown kind");
    const Loss loss{time(), in.u64(), in.u64()};
    if (subject.kind == Kind::kept_by_fetch) subject.directory = InodeId{in.u64()};
    losses_[subject] = loss;
  }
  if (in.failed()) return fail(Code::malformed, "the records of deletions are cut off");
  return {};
}

}  // namespace gfs::master
