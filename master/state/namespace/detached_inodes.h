// Tables of inodes that are in no directory: the trash, unfinished files and packs. Each inode has a path, a time, and a
// number by which its table is ordered.
//
// They are stored as rows of an EntryMap, which packs them and can be frozen:
//   {order, inode as 8 bytes}                        -> inode     the order
//   {inode with the highest bit, 0, since, path}     -> order     the path; one of more than 246 bytes
//   {inode with the highest bit, 1, rest of the path} -> order    continues in the next rows
//
// Pure: part of the state that the log rebuilds. Owned by Namespace.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"
#include "master/state/namespace/entry_map.h"

namespace gfs::master {

class DetachedRows {
 public:
  struct Row {
    InodeId inode;
    std::string path;
    WallMs since = 0;
    std::int64_t order = 0;
  };
  // A lower `order` is stored as this one.
  static constexpr std::int64_t kLowest = 1;

  void add(Row item);
  std::optional<Row> find(InodeId inode) const;
  void erase(InodeId inode);

  // Visits the rows by order, then by inode, starting after {order, after}. `visit` returns false to stop.
  using Visit = std::function<bool(const Row& item)>;
  void walk(std::int64_t order, InodeId after, const Visit& visit) const;
  std::optional<Row> first() const;
  std::size_t size() const { return size_; }

  EntryMap::Frozen freeze() const { return rows_.freeze(); }
  Result<> load(std::string_view piece) { return rows_.load(piece); }
  // Checks that the loaded rows belong together; malformed.
  Result<> check_loaded();

 private:
  EntryMap rows_;
  std::size_t size_ = 0;
};

// The same table for an `Item` that has the four fields of a row under its own names.
template <class Item>
class DetachedInodes : private DetachedRows {
 public:
  void add(Item item) {
    auto& [inode, path, since, order] = item;
    DetachedRows::add({inode, std::move(path), since, order});
  }
  std::optional<Item> find(InodeId inode) const { return DetachedRows::find(inode).transform(item_of); }
  std::optional<Item> first() const { return DetachedRows::first().transform(item_of); }
  void walk(std::int64_t order, InodeId after, const std::function<bool(const Item&)>& visit) const {
    DetachedRows::walk(order, after, [&](const Row& row) { return visit(item_of(row)); });
  }
  bool contains(InodeId inode) const { return size() > 0 && DetachedRows::find(inode).has_value(); }

  using DetachedRows::check_loaded, DetachedRows::erase, DetachedRows::freeze, DetachedRows::load, DetachedRows::size;

 private:
  static Item item_of(Row row) { return {row.inode, std::move(row.path), row.since, row.order}; }
};

}  // namespace gfs::master
