#include "master/state/packs/pack_holds.h"

#include <algorithm>
#include <ranges>

#include "base/encoding/little_endian.h"

namespace gfs::master {

void PackHolds::note_files(InodeId last, WallMs unpin_before) {
  last_inode_ = last;
  unpinned_before_ = std::max(unpinned_before_, unpin_before);
}

void PackHolds::note_move(InodeId pack, WallMs created, WallMs now) {
  if (backup_needs(created, now)) moved_[pack] = now;
}

std::vector<InodeId> PackHolds::release(WallMs moved_before) {
  std::vector<InodeId> released;
  for (const auto& [pack, moved] : moved_) {
    if (moved < moved_before) released.push_back(pack);
  }
  for (const InodeId pack : released) moved_.erase(pack);
  return released;
}

std::optional<WallMs> PackHolds::oldest() const {
  if (moved_.empty()) return std::nullopt;
  return std::ranges::min(std::views::values(moved_));
}

bool PackHolds::expired(WallMs now) const { return oldest().value_or(now) < now - kHoldMax; }

std::string PackHolds::freeze() const {
  std::string piece;
  if (last_backup_ == 0) return piece;
  put(piece, static_cast<std::uint64_t>(last_backup_));
  for (const auto& [pack, moved] : moved_) {
    put(piece, pack.value);
    put(piece, static_cast<std::uint64_t>(moved));
  }
  if (last_inode_.value != 0) {
    put(piece, std::uint64_t{0});
    put(piece, last_inode_.value);
    put(piece, static_cast<std::uint64_t>(unpinned_before_));
  }
  return piece;
}

Result<> PackHolds::load(std::string_view piece) {
  ByteReader reader(piece);
  last_backup_ = static_cast<WallMs>(reader.number<std::uint64_t>());
  while (!reader.failed() && !reader.done()) {
    const InodeId pack{reader.number<std::uint64_t>()};
    if (pack.value == 0) {
      last_inode_.value = reader.number<std::uint64_t>();
      unpinned_before_ = static_cast<WallMs>(reader.number<std::uint64_t>());
    } else {
      moved_[pack] = static_cast<WallMs>(reader.number<std::uint64_t>());
    }
  }
  if (reader.failed() || last_backup_ <= 0) return fail(Code::malformed, "the list of held packs is damaged");
  return {};
}

std::string PackHolds::dump() const {
  std::string text = last_backup_ == 0 ? "" : fmt::format("backup at {}\n", last_backup_);
  if (last_inode_.value != 0)
    text += fmt::format("backup of the inodes up to {}, pins since {}\n", last_inode_, unpinned_before_);
  for (const auto& [pack, moved] : moved_) text += fmt::format("pack {} is held since {}\n", pack, moved);
  return text;
}

}  // namespace gfs::master
