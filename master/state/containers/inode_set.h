// InodeSet: an ordered set of inode numbers, as a bitmap in pages. Neighbouring numbers cost two bits each.
//
// Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/encoding/little_endian.h"
#include "base/id.h"
#include "base/time.h"

namespace gfs::master {

class InodeSet {
 public:
  void insert(InodeId id, WallMs now);
  void erase(InodeId id);
  bool contains(InodeId id) const { return size_ > 0 && id.value != 0 && next_after(InodeId{id.value - 1}) == id; }
  std::uint64_t size() const { return size_; }
  // The smallest member above `id`, and the largest member; {0}: there is none.
  InodeId next_after(InodeId id) const;
  InodeId last() const;
  // The member was not inserted before this time.
  WallMs not_before(InodeId member) const { return pages_.at(member.value / kPage).since; }

  // One row for each page.
  std::vector<std::string> freeze() const;
  // Returns false if the row is damaged.
  bool load(ByteReader& row);

 private:
  static constexpr std::uint64_t kWord = 64, kPage = 512;
  struct Page {
    std::array<std::uint64_t, kPage / kWord> words{};
    WallMs since = 0;
  };

  std::map<std::uint64_t, Page> pages_;  // none is empty
  std::uint64_t size_ = 0;
};

}  // namespace gfs::master
