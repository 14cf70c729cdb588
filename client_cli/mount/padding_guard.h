// PaddingGuard: keeps programs from reading the zeros with which the kernel pads its pages at the end of a file.
//
// Programs see the padding whenever the kernel's size of the file lies beyond it. A mount cannot query that size, so each
// Node has an upper bound of it, and the guard keeps all padding at or above the bound:
//
//   The file grows.    The padded page is dropped first. Until then, the kernel is made to discard the new size.
//   The file shrinks.  The kernel takes a smaller size from a short read or from attributes, but not if an invalidation
//                      overlaps the request. The guard therefore holds the file's invalidations back, and waits for a
//                      request that has certainly begun since: one by the thread that has just opened the file, or the
//                      kernel's retry of a read that the guard has failed. Only the reply to it lowers the bound.
//
// A size that is too small is harmful too: lseek() and sendfile() use it, and a write beyond it zeroes the rest of its
// page. Each Node therefore also has a lower bound, and grow() gives the kernel a size that it cannot discard.
//
// The kernel applies a reply on the caller's thread. The hold ends with that thread's next request, or after kHoldTime.
//
// Owned by Volume, which sends all invalidations through it; one thread.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/runtime/wait_list.h"
#include "client_cli/mount/node_table.h"

namespace gfs::mount {

class PaddingGuard final : public Kernel {
 public:
  static constexpr Duration kHoldTime = 500ms;

  // A read into the page cache that has found the end of the file.
  struct ShortRead {
    std::uint64_t offset = 0, size = 0, end = 0;
    ThreadId thread = 0;
  };

  PaddingGuard(Executor& executor, Kernel& kernel) : executor_(executor), kernel_(kernel) {}

  void invalidate_attributes(NodeId node) override;
  void invalidate_pages(NodeId node, std::uint64_t offset) override;
  void expire_name(NodeId directory, const std::string& name) override { kernel_.expire_name(directory, name); }
  void drop_name(NodeId directory, const std::string& name) override { kernel_.drop_name(directory, name); }
  Future<void> names_drained() override { return kernel_.names_drained(); }
  Future<void> pages_drained() override;

  // Call this first for every request.
  void note_request(ThreadId thread);
  // Call this for every status that goes to the kernel. It may correct the status.
  void show(Node& node, Status& status, ThreadId thread);
  // Whether the kernel discards a status of this file, until pages_dropped() has completed.
  bool is_growing(NodeId node) const;
  Task<> pages_dropped();
  // Prepares the kernel to take this size from the next request of the thread.
  Task<> prepare_open(Node* node, std::uint64_t size, ThreadId thread);
  // The same for a thread that has got a lock, if the file has shrunk.
  Task<> prepare_lock(Node* node, std::uint64_t size, ThreadId thread);
  // The kernel has this size once the pages have drained. The file must have settled().
  void grow(Node& node, std::uint64_t size);
  // The last handle of the file has been released.
  void note_closed(NodeId node);

  // While this is true, a short read must wait for settled(), and then be repeated.
  bool is_settling(NodeId node) const;
  Task<> settled(NodeId node);
  // Fails if the kernel might keep a size beyond the end of the read. The reply must follow without a suspension.
  Result<> check(Node& node, const ShortRead& read);

  // The kernel changes its size itself after these requests, and that has the effect of an invalidation.
  Task<> prepare_change(NodeId node);
  void note_written(Node& node, std::uint64_t end);
  // Runs `work`, which gives the file this size.
  Task<> truncate(Node* node, std::uint64_t size, ThreadId thread, Task<> work);

 private:
  // A reply that the kernel may not have applied yet.
  struct Reply {
    ThreadId thread = 0;
    Instant until{};
  };
  // The time since the last invalidation of a file that has shrunk. It outlasts its hold if nothing was held back.
  struct Quiet {
    Instant held_until{};
    std::optional<ThreadId> opener = {};
    std::vector<ShortRead> failed = {};
    std::uint64_t size_shown = 0;       // the largest one
    std::optional<Reply> lowered = {};  // the bound
    bool for_lock = false;              // it does not delay pages_drained()
    bool paused = false;                // in the kernel's queue
    bool attributes_held = false;
    std::optional<std::uint64_t> pages_held = {};  // from this offset
  };
  // The page invalidations of a file that the kernel has not completed.
  struct Queued {
    int count = 0;
    bool for_growth = false;
    bool raises_size = false;  // otherwise they only drop pages
  };

  // Returns null unless the file's invalidations are being held back.
  Quiet* held(NodeId node);
  Quiet& begin_quiet(NodeId node);
  void hold(Quiet& quiet);
  // Begins a quiet time in which the thread's next request may lower the bound, unless invalidations stay queued.
  Task<> hold_for_opener(NodeId node, ThreadId thread);
  void lower(Node& node, Quiet& quiet, std::uint64_t size, ThreadId thread);
  // Ends the quiet time, and sends the invalidations that were held back.
  void release(NodeId node);
  void expire();
  void expire_later();
  void drop_padding(Node& node);
  void send_pages(NodeId node, std::uint64_t offset);
  void count_queued(NodeId node);
  Task<> own_pages_dropped(NodeId node);
  Task<> dequeued(NodeId node);
  Task<> drain_after(std::map<NodeId, Instant> holds);

  // Set once.
  Executor& executor_;
  Kernel& kernel_;

  // State.
  std::map<NodeId, Quiet> quiet_;
  std::map<NodeId, Reply> truncations_;  // by this kernel
  std::map<NodeId, Queued> queued_;
  WaitList<> changed_;
  TaskGroup group_;
};

}  // namespace gfs::mount
