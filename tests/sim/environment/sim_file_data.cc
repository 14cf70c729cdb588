#include <algorithm>
#include <utility>

#include "tests/sim/environment/sim_platter.h"

namespace gfs {

namespace {

constexpr std::uint64_t kBlock = 4096;  // the unit of allocation
constexpr std::uint64_t blocks(std::uint64_t size) { return (size + kBlock - 1) / kBlock * kBlock; }

}  // namespace

void SimFileData::resize(SimPage& page, std::uint64_t size) {
  allocated_ -= blocks(page.size());
  page.resize(size);
  allocated_ += blocks(size);
}

std::uint64_t SimFileData::growth(std::uint64_t offset, std::uint64_t size) const {
  std::uint64_t grows = 0;
  while (size > 0) {
    std::uint64_t inside = offset % kPage;
    std::uint64_t piece = std::min(size, kPage - inside);
    auto found = pages_.find(offset / kPage);
    std::uint64_t has = found == pages_.end() ? 0 : blocks(found->second.size());
    std::uint64_t wants = blocks(inside + piece);
    if (wants > has) grows += wants - has;
    offset += piece;
    size -= piece;
  }
  return grows;
}

std::string SimFileData::read(std::uint64_t offset, std::uint64_t size) const {
  if (offset >= size_) return {};
  size = std::min(size, size_ - offset);
  const SimPage hole;
  std::string bytes;
  bytes.resize_and_overwrite(size, [&](char* to, std::size_t) {
    for (std::uint64_t done = 0; done < size;) {
      std::uint64_t inside = (offset + done) % kPage;
      std::uint64_t piece = std::min(size - done, kPage - inside);
      auto found = pages_.find((offset + done) / kPage);
      (found == pages_.end() ? hole : found->second).read(inside, piece, to + done);
      done += piece;
    }
    return size;
  });
  return bytes;
}

std::string SimFileData::read_stored(std::uint64_t offset, std::uint64_t size) const {
  std::string bytes = read(offset, size);
  for (const auto& [number, old] : abandoned_) {
    const std::uint64_t begin = std::max(offset, number * kPage);
    const std::uint64_t end = std::min(offset + bytes.size(), (number + 1) * kPage);
    if (begin < end) old.read(begin - number * kPage, end - begin, &bytes[begin - offset]);
  }
  for (auto rot = rotten_.lower_bound(offset); rot != rotten_.end() && rot->first - offset < bytes.size(); ++rot)
    bytes[rot->first - offset] = static_cast<char>(bytes[rot->first - offset] ^ rot->second);
  return bytes;
}

// The page is about to change, so all of it will be written.
void SimFileData::save(std::uint64_t number) {
  rotten_.erase(rotten_.lower_bound(number * kPage), rotten_.lower_bound((number + 1) * kPage));
  uncached_.erase(number);
  if (saved_.contains(number)) return;
  auto given_up = abandoned_.find(number);
  if (given_up != abandoned_.end()) {
    saved_.emplace(number, std::move(given_up->second));
    abandoned_.erase(given_up);
    return;
  }
  auto found = pages_.find(number);
  saved_.emplace(number, found == pages_.end() ? SimPage{} : found->second);
}

void SimFileData::write(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    std::uint64_t inside = offset % kPage;
    std::uint64_t piece = std::min<std::uint64_t>(bytes.size(), kPage - inside);
    save(offset / kPage);
    SimPage& page = pages_[offset / kPage];
    if (page.size() < inside + piece) resize(page, inside + piece);
    page.write(inside, bytes.substr(0, piece));
    offset += piece;
    bytes.remove_prefix(piece);
    size_ = std::max(size_, offset);
  }
}

void SimFileData::set_cached(std::uint64_t offset, std::uint64_t size, bool cached) {
  if (offset >= size_ || size == 0) return;
  const std::uint64_t end = offset + std::min(size, size_ - offset);
  if (cached) {
    uncached_.erase(uncached_.lower_bound(offset / kPage), uncached_.upper_bound((end - 1) / kPage));
    return;
  }
  for (std::uint64_t number = (offset + kPage - 1) / kPage; number < end / kPage; ++number) uncached_.insert(number);
}

std::uint64_t SimFileData::uncached(std::uint64_t offset, std::uint64_t size) const {
  if (offset >= size_ || size == 0) return 0;
  const std::uint64_t last = offset + std::min(size, size_ - offset) - 1;
  return kPage *
         static_cast<std::uint64_t>(uncached_.upper_bound(last / kPage) - uncached_.lower_bound(offset / kPage));
}

void SimFileData::share(const SimFileData& source, std::uint64_t size) {
  pages_.reserve((size + kPage - 1) / kPage);
  for (std::uint64_t number = 0; number * kPage < size; ++number) {
    auto found = source.pages_.find(number);
    if (found == source.pages_.end() || found->second.size() == 0) continue;
    save(number);
    SimPage& page = pages_[number] = found->second;
    page.resize(std::min(kPage, size - number * kPage));
    allocated_ += blocks(page.size());
  }
  size_ = std::max(size_, size);
}

void SimFileData::cut_pages(std::uint64_t size) {
  for (auto page = pages_.lower_bound(size / kPage); page != pages_.end(); ++page) {
    const std::uint64_t first = page->first * kPage;
    const std::uint64_t keep = size > first ? size - first : 0;
    if (page->second.size() > keep) resize(page->second, keep);
  }
  pages_.erase(pages_.lower_bound((size + kPage - 1) / kPage), pages_.end());
}

void SimFileData::truncate(std::uint64_t size) {
  if (size < size_) {
    for (auto page = pages_.lower_bound(size / kPage); page != pages_.end(); ++page) save(page->first);
    cut_pages(size);
  }
  size_ = size;
}

void SimFileData::punch(std::uint64_t offset, std::uint64_t size) {
  const std::uint64_t end = offset + size;
  for (auto at = pages_.lower_bound(offset / kPage); at != pages_.end() && at->first * kPage < end; ++at) {
    SimPage& page = at->second;
    const std::uint64_t first = at->first * kPage;
    const std::uint64_t from = std::max(offset, first) - first, to = end - first;
    if (from >= page.size()) continue;
    save(at->first);
    if (to >= page.size()) {
      resize(page, from);
    } else {
      page.write(from, std::string(to - from, '\0'));
    }
  }
}

std::vector<bool> SimFileData::holes(std::uint64_t unit) const {
  std::vector<bool> holes((size_ + unit - 1) / unit, true);
  for (const auto& [number, page] : pages_) {
    if (page.size() == 0) continue;
    const std::uint64_t last = (number * kPage + page.size() - 1) / unit;
    for (std::uint64_t one = number * kPage / unit; one <= last && one < holes.size(); ++one) holes[one] = false;
  }
  return holes;
}

void SimFileData::sync() {
  for (const auto& [number, old] : saved_) {
    if (auto page = pages_.find(number); page != pages_.end()) page->second.share_equal();
  }
  saved_.clear();
  saved_size_ = size_;
}

void SimFileData::sync_failed(Random& random) {
  Pages still_saved;
  for (auto& [number, old] : saved_) {
    // Only a cached page can be marked as clean. The device already has the others.
    (random.chance(0.5) || uncached_.contains(number) ? still_saved : abandoned_).emplace(number, std::move(old));
  }
  saved_ = std::move(still_saved);
}

void SimFileData::power_cut(Random& random) {
  // To keep or lose all sectors must be frequent: independent sectors would almost never give these two cases.
  enum class Fate { all_kept, all_lost, each } fate = Fate::each;
  if (random.chance(0.25))
    fate = Fate::all_kept;
  else if (random.chance(0.33))
    fate = Fate::all_lost;

  std::uint64_t size = fate == Fate::all_kept ? size_ : saved_size_;
  if (fate == Fate::each && size_ != saved_size_) {
    std::uint64_t low = std::min(size_, saved_size_);
    std::uint64_t high = std::max(size_, saved_size_);
    std::uint64_t choices[] = {size_, saved_size_, random.between(low, high)};
    size = choices[random.below(3)];
  }

  auto restore = [&](std::uint64_t number, const SimPage& old, Fate how) {
    if (how == Fate::all_kept) return;
    SimPage& page = pages_[number];
    if (how == Fate::all_lost) {
      resize(page, old.size());
      page = old;
      return;
    }
    std::uint64_t length = std::max(page.size(), old.size());
    resize(page, length);
    if (length == 0) return;
    std::uint8_t* bytes = page.change();
    std::uint64_t first = number * kPage;
    for (std::uint64_t sector = 0; sector < length; sector += kSector) {
      std::uint64_t end = std::min(sector + kSector, length);
      std::uint64_t old_from = end;  // [sector, old_from) stays as it is now
      std::uint64_t old_to = end;
      if (random.chance(0.1)) {
        std::uint64_t tear = random.between(sector, end);
        if (random.chance(0.5)) {
          old_from = tear;
        } else {
          old_from = sector;
          old_to = tear;
        }
      } else if (random.chance(0.5)) {
        old_from = sector;
      }
      for (std::uint64_t i = old_from; i < old_to; ++i) bytes[i] = old.at(i);
    }
    // If a truncation is lost, the bytes beyond it are there again.
    for (std::uint64_t i = size_ > first ? size_ - first : 0; i < length; ++i) bytes[i] = old.at(i);
  };
  for (const auto& [number, old] : saved_) restore(number, old, fate);
  for (const auto& [number, old] : abandoned_) restore(number, old, Fate::all_lost);
  saved_.clear();
  abandoned_.clear();
  uncached_.clear();
  cut_pages(size);
  size_ = size;
  saved_size_ = size;
  for (const auto& [at, bits] : std::exchange(rotten_, {})) {
    auto found = pages_.find(at / kPage);
    if (found != pages_.end() && at % kPage < found->second.size()) found->second.change()[at % kPage] ^= bits;
  }
}

bool SimFileData::rot_bit(std::uint64_t offset, unsigned bit) {
  if (uncached_.contains(offset / kPage)) return flip_bit(offset, bit);
  auto found = pages_.find(offset / kPage);
  if (found == pages_.end() || offset % kPage >= found->second.size()) return false;
  rotten_[offset] |= static_cast<std::uint8_t>(1u << (bit % 8));
  return true;
}

bool SimFileData::flip_bit(std::uint64_t offset, unsigned bit) {
  auto flip = [&](Pages& pages) {
    auto found = pages.find(offset / kPage);
    if (found == pages.end() || offset % kPage >= found->second.size()) return false;
    found->second.change()[offset % kPage] ^= static_cast<std::uint8_t>(1u << (bit % 8));
    return true;
  };
  flip(saved_);
  flip(abandoned_);
  return flip(pages_);
}

}  // namespace gfs
