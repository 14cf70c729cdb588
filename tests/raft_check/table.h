// Tables of the search: values known by their hashes, and sets that cover one another.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

namespace gfs::master::raft {

// From 64-bit hashes to numbers that are not 0; 16 bytes each.
class HashMap {
 public:
  // 0 if it is new.
  std::uint64_t& operator[](std::uint64_t hash) {
    if (size_ * 3 >= slots_.size() * 2) grow();
    Slot& slot = find(hash == 0 ? 1 : hash);
    if (slot.number == 0) ++size_;
    return slot.number;
  }
  std::uint64_t size() const { return size_; }

 private:
  struct Slot {
    std::uint64_t hash = 0, number = 0;
  };

  Slot& find(std::uint64_t hash) {
    const std::uint64_t mask = slots_.size() - 1;
    std::uint64_t at = hash & mask;
    while (slots_[at].hash != 0 && slots_[at].hash != hash) at = (at + 1) & mask;
    slots_[at].hash = hash;
    return slots_[at];
  }
  void grow() {
    const std::vector<Slot> before = std::exchange(slots_, std::vector<Slot>(slots_.size() * 2));
    for (const Slot& slot : before) {
      if (slot.hash != 0) find(slot.hash) = slot;
    }
  }

  std::vector<Slot> slots_ = std::vector<Slot>(1 << 10);
  std::uint64_t size_ = 0;
};

// Numbers for values, from 0 on.
template <class T>
class Index {
 public:
  // The number of the value with this hash. `make` is called if there is none.
  template <class Make>
  std::uint32_t number(std::uint64_t hash, Make make) {
    if (const std::uint64_t known = numbers_[hash]; known != 0) return static_cast<std::uint32_t>(known - 1);
    values_.push_back(make());
    numbers_[hash] = values_.size();
    return static_cast<std::uint32_t>(values_.size() - 1);
  }
  const T& operator[](std::uint32_t number) const { return values_[number]; }

 private:
  HashMap numbers_;
  std::deque<T> values_;  // a deque keeps references valid
};

struct NamedSet {
  std::uint64_t hash = 0;
  std::vector<std::uint32_t> set;  // sorted
};

// Sets of numbers under hashes.
class Covers {
 public:
  // Adds a set, unless a superset is stored under the same hash.
  bool insert(const NamedSet& named) {
    const std::vector<std::uint32_t>& set = named.set;
    std::uint64_t& newest = newest_[named.hash];
    for (std::uint64_t at = newest; at != 0; at = before(at)) {
      const auto begin = sets_.begin() + static_cast<std::ptrdiff_t>(at) + 3;
      if (sets_[at + 2] >= set.size() && std::includes(begin, begin + sets_[at + 2], set.begin(), set.end()))
        return false;
    }
    const std::uint64_t older = std::exchange(newest, sets_.size());
    // Each record has the offset of the previous set, the size, and the elements.
    sets_.push_back(static_cast<std::uint32_t>(older));
    sets_.push_back(static_cast<std::uint32_t>(older >> 32));
    sets_.push_back(static_cast<std::uint32_t>(set.size()));
    sets_.insert(sets_.end(), set.begin(), set.end());
    return true;
  }
  // The number of distinct hashes.
  std::uint64_t size() const { return newest_.size(); }

 private:
  std::uint64_t before(std::uint64_t at) const { return sets_[at] | std::uint64_t{sets_[at + 1]} << 32; }

  HashMap newest_;
  std::vector<std::uint32_t> sets_{0};
};

}  // namespace gfs::master::raft
