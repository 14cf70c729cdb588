#include "master/state/containers/inode_set.h"

#include <bit>

namespace gfs::master {

void InodeSet::insert(InodeId id, WallMs now) {
  std::uint64_t& word =
      pages_.try_emplace(id.value / kPage, Page{{}, now}).first->second.words[id.value % kPage / kWord];
  const std::uint64_t bit = std::uint64_t{1} << (id.value % kWord);
  size_ += (word & bit) == 0 ? 1 : 0;
  word |= bit;
}

void InodeSet::erase(InodeId id) {
  const auto page = pages_.find(id.value / kPage);
  if (page == pages_.end()) return;
  std::uint64_t& word = page->second.words[id.value % kPage / kWord];
  const std::uint64_t bit = std::uint64_t{1} << (id.value % kWord);
  size_ -= (word & bit) != 0 ? 1 : 0;
  word &= ~bit;
  if (page->second.words == Page().words) pages_.erase(page);
}

InodeId InodeSet::next_after(InodeId id) const {
  const std::uint64_t from = id.value + 1;
  for (auto page = pages_.lower_bound(from / kPage); page != pages_.end(); ++page) {
    std::uint64_t base = page->first * kPage;
    for (std::uint64_t word : page->second.words) {
      if (from > base) word = from - base >= kWord ? 0 : word & (UINT64_MAX << (from - base));
      if (word != 0) return InodeId{base + static_cast<std::uint64_t>(std::countr_zero(word))};
      base += kWord;
    }
  }
  return {};
}

InodeId InodeSet::last() const {
  if (pages_.empty()) return {};
  const auto& [number, page] = *pages_.rbegin();
  std::size_t at = page.words.size() - 1;
  while (page.words[at] == 0) --at;
  return InodeId{number * kPage + at * kWord + static_cast<std::uint64_t>(std::bit_width(page.words[at])) - 1};
}

std::vector<std::string> InodeSet::freeze() const {
  std::vector<std::string> rows;
  for (const auto& [number, page] : pages_) {
    std::string& row = rows.emplace_back();
    put(row, number);
    put(row, static_cast<std::uint64_t>(page.since));
    for (const std::uint64_t word : page.words) put(row, word);
  }
  return rows;
}

bool InodeSet::load(ByteReader& row) {
  const std::uint64_t number = row.u64();
  Page page{{}, static_cast<WallMs>(row.u64())};
  std::uint64_t count = 0;
  for (std::uint64_t& word : page.words) {
    word = row.u64();
    count += static_cast<std::uint64_t>(std::popcount(word));
  }
  const bool has_zero = number == 0 && (page.words.front() & 1) != 0;
  if (row.failed() || count == 0 || has_zero || number >= UINT64_MAX / kPage || !pages_.emplace(number, page).second)
    return false;
  size_ += count;
  return true;
}

}  // namespace gfs::master
