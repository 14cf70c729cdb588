#include "master/state/namespace/trash.h"

#include <vector>

namespace gfs::master {

void Trash::add(TrashItem item) {
  if (item.removed == kLingering) lingering_.insert(item.inode);
  DetachedInodes::add(std::move(item));
}

void Trash::erase(InodeId item) {
  lingering_.erase(item);
  DetachedInodes::erase(item);
}

Result<> Trash::check_loaded() {
  if (Result<> sound = DetachedInodes::check_loaded(); !sound) return sound;
  walk(0, {}, [this](const TrashItem& item) {
    if (item.removed == kLingering) lingering_.insert(item.inode);
    return true;
  });
  return {};
}

std::vector<std::string> Trash::freeze_barred() const {
  constexpr std::size_t kBarredPieceMin = 32 << 10;
  std::vector<std::string> pieces;
  for (const std::string& row : barred_.freeze()) {
    if (pieces.empty() || pieces.back().size() >= kBarredPieceMin) pieces.emplace_back();
    pieces.back() += row;
  }
  return pieces;
}

Result<> Trash::load_barred(std::string_view piece) {
  for (ByteReader rows(piece); !rows.done();) {
    if (!barred_.load(rows)) return fail(Code::malformed, "the barred files of the trash are damaged");
  }
  return {};
}

void Trash::extend(TrashItem item, WallMs until) {
  if (item.until >= until) return;
  erase(item.inode);
  item.until = until;
  add(std::move(item));
}

bool Trash::expire(InodeId item) {
  std::optional<TrashItem> found = find(item);
  if (!found) return false;
  erase(item);
  found->until = kNow;
  add(*std::move(found));
  return true;
}

void Trash::postpone(WallMs until) {
  std::vector<TrashItem> due_earlier;
  walk(kNow + 1, {}, [&](const TrashItem& item) {
    if (item.until >= until) return false;
    if (item.removed != kLingering) due_earlier.push_back(item);
    return true;
  });
  for (TrashItem& item : due_earlier) extend(std::move(item), until);
}

std::string Trash::dump() const {
  std::string text;
  walk(0, {}, [&](const TrashItem& item) {
    text += fmt::format("trash {} until {} removed {} {}\n", item.inode, item.until, item.removed, item.path);
    return true;
  });
  for (InodeId file = barred_.next_after({}); file.value != 0; file = barred_.next_after(file))
    text += fmt::format("barred {}\n", file);
  return text;
}

}  // namespace gfs::master
