// Notifier: the real Kernel.
//
// Names and pages have separate queues. A write may wait for its pages to be dropped, while the invalidation of a name
// waits for a process that in turn waits for that write.
//
// All methods are for the loop's thread.
#pragma once

#include "client_cli/mount/fuse/notice_queue.h"

namespace gfs::mount::fuse {

class Notifier final : public Kernel {
 public:
  explicit Notifier(EventLoop& loop) : names_(loop), pages_(loop) {}

  // As in NoticeQueue.
  void start(fuse_session* session);
  Task<> stop();

  void invalidate_attributes(NodeId node) override;
  void invalidate_pages(NodeId node, std::uint64_t offset) override;
  void raise_size(NodeId node, std::uint64_t size) override;
  bool pause_pages(NodeId node) override { return pages_.pause(node); }
  void resume_pages(NodeId node) override { pages_.resume(node); }
  void expire_name(NodeId directory, const std::string& name) override;
  void drop_name(NodeId directory, const std::string& name) override;
  Future<void> names_drained() override { return names_.drained(); }
  Future<void> pages_drained() override { return pages_.drained(); }

 private:
  fuse_session* session_ = nullptr;
  NoticeQueue names_, pages_;
};

}  // namespace gfs::mount::fuse
