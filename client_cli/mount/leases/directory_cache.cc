#include "client_cli/mount/leases/directory_cache.h"

#include "base/map_lookup.h"

namespace gfs::mount {

void DirectoryCache::Directory::set(const std::string& name, bool exists) {
  if (exists == is_complete) {
    names.insert(name);
  } else {
    names.erase(name);
  }
}

template <class Change>
void DirectoryCache::change(InodeId directory, const Change& apply) {
  const auto [entry, is_new] = directories_.try_emplace(directory);
  if (!is_new) items_ -= entry->second.items();
  apply(entry->second);
  items_ += entry->second.items();
  if (items_ <= items_max_) return;
  directories_.clear();
  items_ = 0;
}

bool DirectoryCache::is_missing(const DirectoryEntry& name, Stamp since) const {
  const Directory* known = find_or_null(directories_, name.directory);
  return known != nullptr && known->stamp >= since && known->names.contains(name.name) != known->is_complete;
}

const bus::MountList::Reply* DirectoryCache::first_page(InodeId directory, Stamp since) const {
  const Directory* known = find_or_null(directories_, directory);
  return known != nullptr && known->first_page && known->first_page->stamp >= since ? &*known->first_page : nullptr;
}

void DirectoryCache::note_first_page(const bus::MountList::Reply& page) {
  change(page.record.inode, [&page](Directory& known) {
    if (!page.more) {
      known = {page.stamp, true};
      for (const bus::MountList::Entry& entry : page.entries) known.names.insert(entry.name);
    }
    known.first_page = page;
  });
}

void DirectoryCache::note_empty(InodeId directory, Stamp stamp) {
  change(directory, [stamp](Directory& known) { known = {stamp, true}; });
}

void DirectoryCache::note_missing(const DirectoryEntry& name, Stamp stamp, Stamp since) {
  change(name.directory, [&](Directory& known) {
    if (known.stamp < since) known = {stamp, false, {}, std::move(known.first_page)};
    known.stamp = std::min(known.stamp, stamp);
    known.set(name.name, false);
  });
}

void DirectoryCache::note_own_change(const DirectoryEntry& name, bool exists) {
  if (!directories_.contains(name.directory)) return;
  change(name.directory, [&](Directory& known) {
    known.set(name.name, exists);
    known.first_page.reset();
  });
}

}  // namespace gfs::mount
