#include "client_cli/mount/listing.h"

#include <sys/stat.h>

#include <utility>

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
      loaded_(services.connection.now()) {}

Task<> Listing::list(std::uint64_t position, std::function<Status(const Node&)> describe,
                     std::function<bool(const Listed&)> take) {
  const bool old = services_.connection.now() - loaded_ > kPageAgeMax;
  if (position == 0 && (used_ || old || services_.nodes.is_overtaken(directory_, page_.stamp))) {
    pages_ = {{kDots, ""}};
    co_await load(kDots);
  }
  used_ = true;
  const std::uint64_t first = std::max(position, kDots);
  if (first < page_begin_) co_await load(std::prev(pages_.upper_bound(first))->first);
  while (first >= page_end() && page_.more && !page_.entries.empty()) {
    pages_[page_end()] = page_.entries.back().name;
    co_await load(page_end());
  }
  while (position < page_end() && offer(position, describe, take)) ++position;
}

Task<> Listing::load(std::uint64_t position) {
  bus::MountList ask = position == kDots ? first_request(directory_) : bus::MountList{.directory = directory_};
  ask.after = pages_.at(position);
  page_ = co_await services_.connection.ask(std::move(ask));
  page_begin_ = position;
  loaded_ = services_.connection.now();
}

bool Listing::offer(std::uint64_t position, const std::function<Status(const Node&)>& describe,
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
  listed.name = entry.name;
  listed.counted = describe && services_.connection.now() - loaded_ <= kPageAgeMax &&
                   !nodes.is_overtaken(directory_, page_.stamp) && !nodes.is_overtaken(entry.record.inode, page_.stamp);
  if (!listed.counted) {
    listed.status.node = nodes.id_of(entry.record.inode);
    listed.status.mode = file_type_of(entry.record);
    return take(listed);
  }
  const Node& node = nodes.add({directory_, entry.name}, entry.record, page_.stamp);
  listed.status = describe(node);
  if (take(listed)) return true;
  nodes.forget(node.id, 1);
  return false;
}

}  // namespace gfs::mount
