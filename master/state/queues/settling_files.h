// SettlingFiles: the changed files of a group that have not been quiet for long enough, with the times at which they arrive.
//
// Pure. Owned by DirectoryGroup.
#pragma once

#include <map>
#include <set>

#include "bus/messages/types.h"

namespace gfs::master {

class SettlingFiles {
 public:
  static constexpr WallMs kNever = INT64_MAX;  // the file is open

  void set(InodeId file, WallMs due) {
    erase(file);
    due_[file] = due;
    by_time_.emplace(due, file);
  }
  void erase(InodeId file) {
    if (const auto found = due_.extract(file)) by_time_.erase({found.mapped(), file});
  }
  const std::map<InodeId, WallMs>& all() const { return due_; }
  std::pair<WallMs, InodeId> first() const {
    return by_time_.empty() ? std::pair(kNever, InodeId()) : *by_time_.begin();
  }

 private:
  std::map<InodeId, WallMs> due_;
  std::set<std::pair<WallMs, InodeId>> by_time_;
};

}  // namespace gfs::master
