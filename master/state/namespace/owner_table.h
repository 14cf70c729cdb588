// OwnerTable: the pairs of user and group that own inodes, each stored once. An inode has the number of its pair, which
// costs it 4 bytes instead of 8.
//
// Numbers are not part of the state: the same inodes may have others after a restart. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/check.h"

namespace gfs::master {

struct Owner {
  static constexpr std::uint32_t kNone = UINT32_MAX;  // not set
  std::uint32_t uid = kNone, gid = kNone;
  auto operator<=>(const Owner&) const = default;
};

class OwnerTable {
 public:
  // Adds a reference to the pair, and returns its number. The number is 0 if neither user nor group is set.
  std::uint32_t hold(Owner owner) {
    if (owner == Owner()) return 0;
    auto [found, fresh] = numbers_.emplace(owner, 0);
    if (fresh) found->second = take_number(owner);
    ++rows_[found->second - 1].inodes;
    return found->second;
  }
  // Add and remove a reference to the pair with this number.
  void hold(std::uint32_t number) {
    if (number > 0) ++rows_.at(number - 1).inodes;
  }
  void release(std::uint32_t number) {
    if (number == 0) return;
    Row& row = rows_.at(number - 1);
    CHECK(row.inodes > 0, "an owner is released as often as it is held");
    if (--row.inodes > 0) return;
    numbers_.erase(row.owner);
    unused_.push_back(number);
  }
  Owner at(std::uint32_t number) const { return number == 0 ? Owner() : rows_.at(number - 1).owner; }
  std::size_t size() const { return numbers_.size(); }

 private:
  struct Row {
    Owner owner;
    std::uint64_t inodes = 0;
  };

  std::uint32_t take_number(Owner owner) {
    if (unused_.empty()) {
      rows_.push_back({owner});
      return static_cast<std::uint32_t>(rows_.size());
    }
    const std::uint32_t number = unused_.back();
    unused_.pop_back();
    rows_[number - 1] = {owner};
    return number;
  }

  std::vector<Row> rows_;  // by number - 1
  std::vector<std::uint32_t> unused_;
  std::map<Owner, std::uint32_t> numbers_;
};

}  // namespace gfs::master
