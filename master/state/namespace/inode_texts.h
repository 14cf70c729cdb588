// InodeTexts: one text of up to 63 KiB for each of some inodes, such as the target of a symbolic link.
//
// Rows of an EntryMap, which packs them and can be frozen: {inode, number of the piece and up to 254 bytes} -> inode.
//
// Pure: part of the state that the log rebuilds. Owned by Namespace.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/id.h"
#include "base/result.h"
#include "master/state/namespace/entry_map.h"

namespace gfs::master {

class InodeTexts {
 public:
  void add(InodeId inode, std::string_view text);
  // Empty: it has none.
  std::string find(InodeId inode) const;
  void erase(InodeId inode);

  std::size_t size() const { return rows_.size(); }  // 0: there are none
  EntryMap::Frozen freeze() const { return rows_.freeze(); }
  Result<> load(std::string_view piece) { return rows_.load(piece); }
  // Calls `visit` with each inode; it returns false to end the walk.
  template <class Visit>
  void walk(const Visit& visit) const {
    InodeId last;
    rows_.walk_all(
        [&](InodeId inode, std::string_view, InodeId) { return inode == std::exchange(last, inode) || visit(inode); });
  }

 private:
  EntryMap rows_;
};

}  // namespace gfs::master
