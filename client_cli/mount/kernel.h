// Kernel: the caches above a Volume, which it must invalidate. Real: fuse/notifier.h. Simulated: tests/sim/mount.
//
// A real kernel blocks an invalidation while it waits for the reply to a request about the same directory or page. The
// calls therefore only queue their work, in one queue for names and one for pages. All are made on the Volume's thread.
#pragma once

#include <cstdint>
#include <string>

#include "base/runtime/task.h"

namespace gfs::mount {

// An inode number, except that the top of the mount is kRootNode.
using NodeId = std::uint64_t;
inline constexpr NodeId kRootNode = 1;

class Kernel {
 public:
  virtual ~Kernel() = default;

  // This one never blocks, and has taken effect when it returns.
  virtual void invalidate_attributes(NodeId node) = 0;
  // Drops the attributes, and the pages from `offset` on.
  virtual void invalidate_pages(NodeId node, std::uint64_t offset) = 0;
  // Drops the pages, and raises the size to at least `size`.
  virtual void raise_size(NodeId /*node*/, std::uint64_t /*size*/) {}
  // If the queue for pages is waiting for another node, it does not begin with this one until resume_pages(). Returns
  // whether that is so.
  virtual bool pause_pages(NodeId /*node*/) { return false; }
  virtual void resume_pages(NodeId /*node*/) {}
  // Makes the kernel look the name up again at its next use. What is mounted below it stays.
  virtual void expire_name(NodeId directory, const std::string& name) = 0;
  // Drops the name, so that the kernel can forget its inode.
  virtual void drop_name(NodeId directory, const std::string& name) = 0;
  // Each becomes ready when everything that was in its queue before has been done.
  virtual Future<void> names_drained() = 0;
  virtual Future<void> pages_drained() = 0;
};

}  // namespace gfs::mount
