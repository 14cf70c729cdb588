// LockTable: the locks that the processes of one mount hold on one file, with the rules of fcntl(). Pure.
#pragma once

#include <optional>
#include <vector>

#include "client_cli/mount/requests.h"

namespace gfs::mount {

class LockTable {
 public:
  // A lock of another owner that stands in the way.
  std::optional<LockConflict> conflict(const LockRequest& request) const;
  // Replaces what the owner holds in the request's range. It does not look for conflicts.
  void apply(HandleId handle, const LockRequest& request);
  // Removes the locks that were taken through this handle.
  void release(HandleId handle);

  bool has_owner(std::uint64_t owner) const;
  bool has_handle(HandleId handle) const;
  bool empty() const { return held_.empty(); }
  std::size_t size() const { return held_.size(); }
  // All locks, in order and without duplicates.
  std::vector<bus::FileLock> locks() const;

 private:
  struct Held {
    std::uint64_t owner = 0;
    HandleId handle = 0;
    std::uint32_t pid = 0;
    bus::FileLock lock;
  };

  std::vector<Held> held_;
};

}  // namespace gfs::mount
