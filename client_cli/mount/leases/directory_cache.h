// DirectoryCache: the names that directories lacked at some stamp, and the first pages of their listings.
//
// It follows the mount's own changes of names. Only a lease can tell whether another client has made any, so each query
// takes the stamp from which on there were none.
//
// Pure. Owned by LeasedCache.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "client_cli/mount/node_table.h"

namespace gfs::mount {

class DirectoryCache {
 public:
  // It forgets everything when it has more than `items_max` names and records.
  explicit DirectoryCache(std::size_t items_max) : items_max_(items_max) {}

  bool is_missing(const DirectoryEntry& name, Stamp since) const;
  // Returns null if it has none.
  const bus::MountList::Reply* first_page(InodeId directory, Stamp since) const;

  void note_first_page(const bus::MountList::Reply& page);
  void note_empty(InodeId directory, Stamp stamp);
  void note_missing(const DirectoryEntry& name, Stamp stamp, Stamp since);
  // The mount itself has added or removed the name.
  void note_own_change(const DirectoryEntry& name, bool exists);

 private:
  struct Directory {
    Stamp stamp = 0;           // of the oldest fact in `names`
    bool is_complete = false;  // `names` has all existing names; otherwise it has some missing ones
    std::set<std::string> names = {};
    std::optional<bus::MountList::Reply> first_page = {};
    std::size_t items() const { return 1 + names.size() + (first_page ? first_page->entries.size() : 0); }
    void set(const std::string& name, bool exists);
  };

  // Changes a directory, which is created if necessary, and keeps the cache within its limit.
  template <class Change>
  void change(InodeId directory, const Change& apply);

  const std::size_t items_max_;
  std::map<InodeId, Directory> directories_;
  std::size_t items_ = 0;
};

}  // namespace gfs::mount
