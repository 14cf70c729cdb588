#include "client_cli/mount/listing.h"

#include <sys/stat.h>

#include <utility>

#include "base/encoding/hash64.h"
#include "client_cli/mount/status.h"

namespace gfs::mount {

namespace {

constexpr std::uint32_t kFirstPage = 128;  // many directories are opened without being listed
constexpr Duration kPageAgeMax = 1s;       // for the statuses in a page

}  // namespace

bus::MountList Listing::first_request(InodeId directory) { return {.directory = directory, .limit = kFirstPage}; }

Listing::Listing(Services& services, Node& directory, bus::MountList::Reply first)
    : services_(services),
      directory_(directory.record.inode),
      page_(std::move(first)),
      loaded_(services.connection.now()) {
  note_page("");
}

Task<> Listing::list(std::uint64_t position, std::function<Status(Node&)> describe,
                     std::function<bool(const Listed&)> take) {
  const bool old = services_.connection.now() - loaded_ > kPageAgeMax;
  if (position == 0 && (used_ || old || services_.nodes.is_overtaken(directory_, page_.stamp))) {
    page_ = co_await services_.connection.ask(first_request(directory_));
    pages_.clear();
    known_end_ = kDots;
    note_page("");
  }
  used_ = true;
  for (std::uint64_t first = std::max(position, kDots);; position = ++first) {
    while (first >= known_end_ && pages_.rbegin()->second.more) co_await load_next();
    if (first >= known_end_) break;
    if (first < page_begin_ || first >= page_end()) co_await load_again(first);
    if (position < kDots || !page_.entries[first - page_begin_].name.empty()) break;
  }
  while (position < page_end() && offer(position, describe, take)) ++position;
}

Task<> Listing::load_next() {
  const bus::MountList ask{.directory = directory_, .after = pages_.rbegin()->second.last};
  page_ = co_await services_.connection.ask(ask);
  note_page(ask.after);
}

void Listing::note_page(std::string after) {
  Page& page = pages_[known_end_];
  page.after = std::move(after);
  page.more = page_.more && !page_.entries.empty();
  if (!page_.entries.empty()) page.last = page_.entries.back().name;
  for (const bus::MountList::Entry& entry : page_.entries)
    page.hashes.push_back(hash64(entry.name.data(), entry.name.size()));
  page_begin_ = known_end_;
  known_end_ = page_end();
  loaded_ = services_.connection.now();
}

Task<> Listing::load_again(std::uint64_t position) {
  const auto [begin, page] = *std::prev(pages_.upper_bound(position));
  const Instant asked = services_.connection.now();
  bus::MountList::Reply found{.stamp = UINT64_MAX};
  found.entries.resize(page.hashes.size());
  for (bus::MountList ask{.directory = directory_, .after = page.after}; ask.after < page.last;) {
    const bus::MountList::Reply reply = co_await services_.connection.ask(ask);
    found.stamp = std::min(found.stamp, reply.stamp);
    found.record = reply.record;
    for (const bus::MountList::Entry& entry : reply.entries) {
      const auto place = std::ranges::find(page.hashes, hash64(entry.name.data(), entry.name.size()));
      if (place != page.hashes.end()) found.entries[place - page.hashes.begin()] = entry;
    }
    ask.after = reply.more && !reply.entries.empty() ? reply.entries.back().name : page.last;
  }
  page_ = std::move(found);
  page_begin_ = begin;
  loaded_ = asked;
}

bool Listing::offer(std::uint64_t position, const std::function<Status(Node&)>& describe,
                    const std::function<bool(const Listed&)>& take) {
  NodeTable& nodes = services_.nodes;
  Listed listed{.next = position + 1};
  if (position < kDots) {
    const bool up = position == 1 && directory_ != nodes.root() && page_.record.parent.value != 0;
    listed.name = position == 0 ? "." : "..";
    listed.status.node = nodes.id_of(up ? page_.record.parent : directory_);
    listed.status.mode = S_IFDIR;
    return take(listed);
  }
  const bus::MountList::Entry& entry = page_.entries[position - page_begin_];
  if (entry.name.empty()) return true;
  listed.name = entry.name;
  listed.counted = describe && services_.connection.now() - loaded_ <= kPageAgeMax &&
                   !nodes.is_overtaken(directory_, page_.stamp) && !nodes.is_overtaken(entry.record.inode, page_.stamp);
  if (!listed.counted) {
    listed.status.node = nodes.id_of(entry.record.inode);
    listed.status.mode = file_type_of(entry.record);
    return take(listed);
  }
  Node& node = nodes.add({directory_, entry.name}, entry.record, page_.stamp);
  nodes.confirm_name({directory_, entry.name}, node, page_.stamp);
  listed.status = describe(node);
  if (take(listed)) return true;
  nodes.forget(node.id, 1);
  return false;
}

}  // namespace gfs::mount
