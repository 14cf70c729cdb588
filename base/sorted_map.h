// SortedMap: an ordered map for millions of small rows, which are stored in sorted pages without a node for each.
//
// Pure. Any insertion or removal invalidates pointers to values.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace gfs {

// Key{} must be the lowest key.
template <class Key, class Value>
class SortedMap {
 public:
  using Row = std::pair<Key, Value>;

  std::size_t size() const { return size_; }
  bool contains(Key key) const { return find(key) != nullptr; }

  // nullptr: there is no such row.
  auto* find(this auto& self, Key key) {
    decltype(&self.pages_.begin()->second.front().second) value = nullptr;
    auto page = self.pages_.upper_bound(key);
    if (page == self.pages_.begin()) return value;
    auto& rows = (--page)->second;
    const auto row = std::ranges::lower_bound(rows, key, {}, &Row::first);
    return row != rows.end() && row->first == key ? &row->second : value;
  }

  Value& operator[](Key key) {
    if (Value* found = find(key)) return *found;
    auto page = pages_.upper_bound(key);
    page = page == pages_.begin() ? pages_.try_emplace(Key{}).first : std::prev(page);
    if (page->second.size() == kRowsMax) page = split(page, key);
    Page& rows = page->second;
    if (rows.size() == rows.capacity()) rows.reserve(std::min(rows.size() + kGrowth, kRowsMax));
    ++size_;
    return rows.emplace(std::ranges::lower_bound(rows, key, {}, &Row::first), key, Value{})->second;
  }

  void erase(Key key) {
    if (!contains(key)) return;
    const auto page = std::prev(pages_.upper_bound(key));
    page->second.erase(std::ranges::lower_bound(page->second, key, {}, &Row::first));
    --size_;
    trim(page);
  }

  // Erases each Row that is `gone`, among about `rows` rows from `from` on. Returns where to continue, unless it is done.
  std::optional<Key> erase_some(Key from, std::size_t rows, const auto& gone) {
    auto page = pages_.lower_bound(from);
    for (std::size_t seen = 0; page != pages_.end() && seen < rows; trim(page++)) {
      seen += page->second.size();
      size_ -= std::erase_if(page->second, gone);
    }
    return page == pages_.end() ? std::nullopt : std::optional(page->first);
  }

  void clear() {
    pages_.clear();
    size_ = 0;
  }

  // Calls visit(key, value) for the keys above `after` in order, until it returns false.
  void walk(Key after, const auto& visit) const {
    auto page = pages_.upper_bound(after);
    if (page != pages_.begin()) --page;
    for (; page != pages_.end(); ++page) {
      const Page& rows = page->second;
      for (auto row = std::ranges::upper_bound(rows, after, {}, &Row::first); row != rows.end(); ++row) {
        if (!visit(row->first, row->second)) return;
      }
    }
  }

 private:
  using Page = std::vector<Row>;
  using Pages = std::map<Key, Page>;  // by the lowest key that a page may hold
  static constexpr std::size_t kRowsMax = 128, kGrowth = 16;

  // Returns the page for the key. Ascending keys leave full pages behind.
  Pages::iterator split(Pages::iterator page, Key key) {
    Page& rows = page->second;
    if (rows.back().first < key) return pages_.try_emplace(key).first;
    const auto middle = rows.begin() + kRowsMax / 2;
    const auto upper = pages_.try_emplace(middle->first, middle, rows.end()).first;
    rows.erase(middle, rows.end());
    rows.shrink_to_fit();
    return key < upper->first ? page : upper;
  }

  void trim(Pages::iterator page) {
    Page& rows = page->second;
    if (rows.empty()) {
      pages_.erase(page);
    } else if (rows.capacity() > rows.size() + 2 * kGrowth) {
      rows.shrink_to_fit();
    }
  }

  Pages pages_;
  std::size_t size_ = 0;
};

}  // namespace gfs
