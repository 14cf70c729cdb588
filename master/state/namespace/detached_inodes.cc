#include "master/state/namespace/detached_inodes.h"

#include <algorithm>

#include "base/check.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

constexpr std::uint64_t kPlaces = 1ull << 63;
constexpr std::uint64_t kOrderMax = 1ull << 62;
constexpr std::size_t kNumber = 8;
constexpr std::size_t kPieceMax = EntryMap::kNameMax - 1;

// Big-endian, so that numbers are ordered as text.
std::string number_text(std::uint64_t number) {
  std::string text(kNumber, '\0');
  for (std::size_t i = 0; i < kNumber; ++i) text[i] = static_cast<char>(number >> (8 * (kNumber - 1 - i)) & 255);
  return text;
}

std::uint64_t number_in(std::string_view text) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < kNumber; ++i) number = number << 8 | static_cast<std::uint8_t>(text[i]);
  return number;
}

InodeId places_of(InodeId item) { return InodeId{kPlaces | item.value}; }

std::string piece_name(std::size_t number, std::string_view text) {
  return std::string(1, static_cast<char>(number)).append(text);
}

}  // namespace

void DetachedRows::add(Row item) {
  const std::uint64_t order =
      std::min<std::uint64_t>(static_cast<std::uint64_t>(std::max(item.order, kLowest)), kOrderMax);
  const bool fresh = rows_.insert(InodeId{order}, number_text(item.inode.value), item.inode);
  CHECK(fresh, "an inode is detached once");
  std::string text = number_text(static_cast<std::uint64_t>(std::max<WallMs>(item.since, 0))) + item.path;
  for (std::size_t at = 0, number = 0; at < text.size(); at += kPieceMax, ++number)
    rows_.insert(places_of(item.inode), piece_name(number, std::string_view(text).substr(at, kPieceMax)),
                 InodeId{order});
  ++size_;
}

std::optional<DetachedRows::Row> DetachedRows::find(InodeId inode) const {
  std::string text;
  Row item{.inode = inode, .path = {}, .since = 0, .order = 0};
  rows_.walk(places_of(inode), {}, [&](InodeId, std::string_view name, InodeId order) {
    text += name.substr(1);
    item.order = static_cast<std::int64_t>(order.value);
    return true;
  });
  if (text.size() < kNumber) return std::nullopt;
  item.since = static_cast<WallMs>(number_in(text));
  item.path = text.substr(kNumber);
  return item;
}

void DetachedRows::erase(InodeId inode) {
  std::vector<std::string> pieces;
  InodeId order;
  rows_.walk(places_of(inode), {}, [&](InodeId, std::string_view name, InodeId value) {
    pieces.emplace_back(name);
    order = value;
    return true;
  });
  if (pieces.empty()) return;
  for (const std::string& piece : pieces) rows_.erase(places_of(inode), piece);
  rows_.erase(order, number_text(inode.value));
  --size_;
}

void DetachedRows::walk(std::int64_t order, InodeId after, const Visit& visit) const {
  const InodeId from{static_cast<std::uint64_t>(std::max<std::int64_t>(order, 0))};
  rows_.walk_from(from, number_text(after.value), [&](InodeId key, std::string_view, InodeId item) {
    if (key.value >= kPlaces) return false;
    const std::optional<Row> found = find(item);
    CHECK(found, "every item in the order has its path");
    return visit(*found);
  });
}

std::optional<DetachedRows::Row> DetachedRows::first() const {
  std::optional<Row> found;
  walk(0, {}, [&](const Row& item) {
    found = item;
    return false;
  });
  return found;
}

Result<> DetachedRows::check_loaded() {
  std::size_t ordered = 0, placed = 0;
  Result<> sound;
  rows_.walk_all([&](InodeId key, std::string_view name, InodeId value) {
    if (key.value >= kPlaces) {
      const InodeId item{key.value & ~kPlaces};
      const bool first = !name.empty() && name[0] == '\0';
      placed += first;
      if (name.empty() || rows_.find(value, number_text(item.value)) != item) {
        sound = fail(Code::malformed, "detached inode {} has a path, but no place in the order", item);
      } else if (first && (name.size() <= kNumber + 1 || !split_path(find(item)->path))) {
        sound = fail(Code::malformed, "detached inode {} has no path", item);
      }
    } else {
      ++ordered;
      if (name != number_text(value.value) || key.value > kOrderMax || !find(value))
        sound = fail(Code::malformed, "detached inode {} is listed twice", value);
    }
    return sound.has_value();
  });
  if (sound && ordered != placed) return fail(Code::malformed, "{} detached inodes have {} paths", ordered, placed);
  size_ = ordered;
  return sound;
}

}  // namespace gfs::master
