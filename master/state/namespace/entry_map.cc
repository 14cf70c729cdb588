#include "master/state/namespace/entry_map.h"

#include <cstring>

#include "base/check.h"
#include "base/encoding/little_endian.h"

namespace gfs::master {

namespace {

constexpr std::size_t kFixed = 8 + 8 + 1;
constexpr std::size_t kGrowth = 256;
constexpr std::size_t kPiece = 16 << 10;

std::uint64_t number_at(std::string_view page, std::size_t offset) {
  std::uint64_t number = 0;
  std::memcpy(&number, page.data() + offset, sizeof number);
  return number;
}

}  // namespace

EntryMap::EntryMap() { add_page({}, {}); }

EntryMap::Pages::iterator EntryMap::add_page(Border border, std::string bytes) {
  std::uint32_t number = 0;
  if (unused_.empty()) {
    number = static_cast<std::uint32_t>(numbered_.size());
    numbered_.push_back(border);
  } else {
    number = unused_.back();
    unused_.pop_back();
    numbered_[number] = border;
  }
  return pages_.emplace(std::move(border), Page{Cow<std::string>(std::move(bytes)), number}).first;
}

void EntryMap::place(std::string_view records, std::uint32_t page, const Placed& placed) {
  if (!placed) return;
  for (std::size_t offset = 0; offset < records.size();) {
    const Record record = record_at(records, offset);
    placed(record.inode, page);
    offset = record.end;
  }
}

void EntryMap::place_all(const Placed& placed) const {
  for (const auto& [border, page] : pages_) place(*page.bytes, page.number, placed);
}

std::string_view EntryMap::name_of(InodeId directory, InodeId inode, std::uint32_t page) const {
  auto found = page < numbered_.size() ? pages_.find(numbered_[page]) : pages_.end();
  if (found == pages_.end()) return {};
  for (std::size_t offset = 0; offset < found->second.bytes->size();) {
    const Record record = record_at(*found->second.bytes, offset);
    if (record.inode == inode && record.key.directory == directory) return record.key.name;
    offset = record.end;
  }
  return {};
}

EntryMap::Record EntryMap::record_at(std::string_view page, std::size_t offset) {
  const std::size_t length = static_cast<std::uint8_t>(page[offset + 16]);
  return {{InodeId{number_at(page, offset)}, page.substr(offset + kFixed, length)},
          InodeId{number_at(page, offset + 8)},
          offset + kFixed + length};
}

EntryMap::Spot EntryMap::spot(const std::string& page, const Key& key) {
  std::size_t offset = 0;
  while (offset < page.size()) {
    const Record record = record_at(page, offset);
    if (!Less()(record.key, key)) {
      if (Less()(key, record.key)) break;
      return {offset, record.end, true, record.inode};
    }
    offset = record.end;
  }
  return {.offset = offset};
}

EntryMap::Pages::iterator EntryMap::page_of(const Key& key) { return std::prev(pages_.upper_bound(key)); }
EntryMap::Pages::const_iterator EntryMap::page_of(const Key& key) const { return std::prev(pages_.upper_bound(key)); }

InodeId EntryMap::find(InodeId directory, std::string_view name) const {
  const Key key{directory, name};
  return spot(*page_of(key)->second.bytes, key).inode;
}

bool EntryMap::insert(InodeId directory, std::string_view name, InodeId inode, const Placed& placed) {
  CHECK(directory.value > 0 && inode.value > 0 && name.size() <= kNameMax, "entries have been validated");
  const Key key{directory, name};
  auto page = page_of(key);
  const Spot at = spot(*page->second.bytes, key);
  if (at.found) return false;
  std::string& bytes = page->second.bytes.change();
  char fixed[kFixed];
  std::memcpy(fixed, &directory.value, 8);
  std::memcpy(fixed + 8, &inode.value, 8);
  fixed[16] = static_cast<char>(name.size());
  const std::size_t needed = bytes.size() + kFixed + name.size();
  if (bytes.capacity() < needed) bytes.reserve((needed + kGrowth - 1) / kGrowth * kGrowth);
  bytes.insert(at.offset, name);
  bytes.insert(at.offset, fixed, kFixed);
  ++size_;
  if (placed) placed(inode, page->second.number);
  if (bytes.size() > kPageMax) split(page, at.offset, placed);
  return true;
}

void EntryMap::split(Pages::iterator page, std::size_t inserted, const Placed& placed) {
  std::string& bytes = page->second.bytes.change();
  // Names that come in order fill page after page. Other pages are split in halves.
  std::size_t at = 0;
  const bool at_end = record_at(bytes, inserted).end == bytes.size();
  if (at_end) {
    at = inserted;
  } else {
    while (at < bytes.size() / 2) at = record_at(bytes, at).end;
  }
  const Record first = record_at(bytes, at);
  Border border{first.key.directory, std::string(first.key.name)};
  const Pages::iterator next = add_page(std::move(border), std::string(bytes, at));
  place(*next->second.bytes, next->second.number, placed);
  bytes.resize(at);
  bytes.shrink_to_fit();
}

bool EntryMap::erase(InodeId directory, std::string_view name, const Placed& placed) {
  const Key key{directory, name};
  auto page = page_of(key);
  const Spot at = spot(*page->second.bytes, key);
  if (!at.found) return false;
  page->second.bytes.change().erase(at.offset, at.end - at.offset);
  --size_;
  join(page, placed);
  return true;
}

void EntryMap::join(Pages::iterator page, const Placed& placed) {
  if (page->second.bytes->size() > kPageMax / 4) return;
  auto absorb_next = [&](Pages::iterator into) {
    auto next = std::next(into);
    if (next == pages_.end() || into->second.bytes->size() + next->second.bytes->size() > kPageMax / 2) return;
    place(*next->second.bytes, into->second.number, placed);
    into->second.bytes.change() += *next->second.bytes;
    unused_.push_back(next->second.number);
    pages_.erase(next);
  };
  absorb_next(page);
  if (page != pages_.begin()) absorb_next(std::prev(page));
}

void EntryMap::walk(InodeId directory, std::string_view after, const Visit& visit) const {
  walk_from(directory, after, [&](InodeId at, std::string_view name, InodeId inode) {
    return at == directory && visit(at, name, inode);
  });
}

void EntryMap::walk_from(InodeId directory, std::string_view after, const Visit& visit) const {
  const Key key{directory, after};
  auto page = page_of(key);
  const Spot at = spot(*page->second.bytes, key);
  std::size_t offset = at.found ? at.end : at.offset;
  for (; page != pages_.end(); ++page, offset = 0) {
    const std::string& bytes = *page->second.bytes;
    while (offset < bytes.size()) {
      const Record record = record_at(bytes, offset);
      if (!visit(record.key.directory, record.key.name, record.inode)) return;
      offset = record.end;
    }
  }
}

void EntryMap::walk_back(InodeId directory, std::string_view before, const Visit& visit) const {
  const Key key = before.empty() ? Key{InodeId{directory.value + 1}, {}} : Key{directory, before};
  std::vector<Record> records;
  for (auto page = std::make_reverse_iterator(pages_.upper_bound(key)); page != pages_.rend(); ++page) {
    const std::string& bytes = *page->second.bytes;
    for (std::size_t offset = 0, end = spot(bytes, key).offset; offset < end; offset = records.back().end)
      records.push_back(record_at(bytes, offset));
    for (; !records.empty(); records.pop_back()) {
      const Record& last = records.back();
      if (last.key.directory != directory || !visit(directory, last.key.name, last.inode)) return;
    }
  }
}

void EntryMap::walk_all(const Visit& visit) const {
  for (const auto& [border, page] : pages_) {
    for (std::size_t offset = 0; offset < page.bytes->size();) {
      const Record record = record_at(*page.bytes, offset);
      if (!visit(record.key.directory, record.key.name, record.inode)) return;
      offset = record.end;
    }
  }
}

EntryMap::Frozen EntryMap::freeze() const {
  Frozen frozen;
  frozen.pages_.reserve(pages_.size());
  for (const auto& [border, page] : pages_) frozen.pages_.push_back(page.bytes.freeze());
  return frozen;
}

bool EntryMap::Frozen::next(std::string& piece) {
  if (next_ == pages_.size()) return false;
  for (const std::size_t before = piece.size(); next_ < pages_.size() && piece.size() - before < kPiece; ++next_) {
    put_text(piece, *pages_[next_]);
    pages_[next_].reset();
  }
  return true;
}

Result<> EntryMap::load(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const std::string_view bytes = taker.text();
    if (taker.failed()) return fail(Code::malformed, "the last page of entries is cut off");
    Result<> loaded = load_page(bytes);
    if (!loaded) return loaded;
  }
  return {};
}

// Keeps the page as it was frozen.
Result<> EntryMap::load_page(std::string_view bytes) {
  if (bytes.size() > kPageMax) return fail(Code::malformed, "a page of entries of {} bytes", bytes.size());
  if (bytes.empty()) return {};
  std::string page(bytes);
  std::size_t count = 0;
  Key before{last_loaded_.directory, last_loaded_.name};
  for (std::size_t offset = 0; offset < page.size(); ++count) {
    const bool whole = page.size() - offset >= kFixed &&
                       page.size() - offset - kFixed >= static_cast<std::uint8_t>(page[offset + kFixed - 1]);
    if (!whole) return fail(Code::malformed, "the last entry of a page is cut off");
    const Record record = record_at(page, offset);
    if (record.key.directory.value == 0 || record.inode.value == 0 || !Less()(before, record.key)) {
      return fail(Code::malformed, "the entry {}/{} is out of order", record.key.directory, record.key.name);
    }
    before = record.key;
    offset = record.end;
  }
  last_loaded_ = {before.directory, std::string(before.name)};
  const Key begin = record_at(page, 0).key;
  Border first{begin.directory, std::string(begin.name)};
  if (size_ == 0) {
    pages_.clear();
    numbered_.clear();
    unused_.clear();
  }
  add_page(size_ == 0 ? Border{} : std::move(first), std::move(page));
  size_ += count;
  return {};
}

}  // namespace gfs::master
