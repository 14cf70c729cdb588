// OpenInodes: the files that mounts have open, as far as the leader has heard. Expiry leaves them alone.
//
// Soft state, so that opening a file costs no log entry. An entry lapses unless its mount renews it.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <algorithm>
#include <map>

#include "base/id.h"
#include "base/runtime/executor.h"
#include "master/state/namespace/namespace.h"

namespace gfs::master {

class OpenInodes {
 public:
  static constexpr std::size_t kMax = 1 << 17;
  // A mount reports a file that stays open before this time is over.
  static constexpr Duration kJustOpened = 5s;

  explicit OpenInodes(Executor& executor) : executor_(executor) {}

  // Holding a directory holds the files below it.
  void hold(InodeId file, Duration time, bool written = false) {
    Instant& until = until_.size() >= kMax && !until_.contains(file) ? overflowed_until_ : until_[file];
    until = std::max(until, executor_.now() + time);
    if (written && contains(file)) written_until_[file] = executor_.now() + time;
  }
  bool contains(InodeId file) const { return until_.contains(file); }
  bool holds(const Namespace& names, InodeId file) const {
    if (until_.empty() || names.inode(file) == nullptr) return contains(file);
    for (InodeId at = file; at.value != 0; at = names.inode(names.main_name(at))->parent) {
      if (contains(at)) return true;
    }
    return false;
  }
  // Whether it has a writer that has not claimed it.
  bool is_written(InodeId file) const { return written_until_.contains(file); }
  // False while there are open files that did not fit. Nothing may expire then.
  bool is_complete() const { return executor_.now() >= overflowed_until_; }
  void forget_lapsed() {
    for (auto* files : {&until_, &written_until_})
      std::erase_if(*files, [now = executor_.now()](const auto& one) { return one.second <= now; });
  }

 private:
  Executor& executor_;
  std::map<InodeId, Instant> until_, written_until_;
  Instant overflowed_until_{};
};

}  // namespace gfs::master
