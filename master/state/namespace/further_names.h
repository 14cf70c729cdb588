// FurtherNames: the hard links of each file.
//
// Every entry of a directory has an inode of its own. The second and later names of a file are therefore inodes that
// only refer to the file (Special::further_name). This table is the reverse of these references.
//
// Pure. Owned by Namespace, and derived from the inodes when a checkpoint is loaded.
#pragma once

#include <algorithm>
#include <map>
#include <span>
#include <vector>

#include "base/id.h"

namespace gfs::master {

class FurtherNames {
 public:
  // Ordered by inode. Valid until the next change.
  std::span<const InodeId> of(InodeId file) const {
    const auto found = names_.find(file);
    return found == names_.end() ? std::span<const InodeId>() : found->second;
  }
  const std::map<InodeId, std::vector<InodeId>>& all() const { return names_; }
  bool empty() const { return names_.empty(); }

  void add(InodeId file, InodeId name) {
    std::vector<InodeId>& names = names_[file];
    names.insert(std::ranges::upper_bound(names, name), name);
  }
  void erase(InodeId file, InodeId name) {
    std::vector<InodeId>& names = names_.at(file);
    std::erase(names, name);
    if (names.empty()) names_.erase(file);
  }

 private:
  std::map<InodeId, std::vector<InodeId>> names_;
};

}  // namespace gfs::master
