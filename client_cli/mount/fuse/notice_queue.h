// NoticeQueue: sends invalidations to the kernel from a thread of its own, because the kernel blocks one while a request
// about the same directory or page waits for the loop's reply.
//
// An invalidation that is already queued is not queued again. Before start() and after stop() the kernel caches nothing,
// and the calls have no effect. All methods are for the loop's thread.
#pragma once

#include <compare>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>

#include "base/runtime/event_loop.h"
#include "client_cli/mount/kernel.h"

struct fuse_session;

namespace gfs::mount::fuse {

class NoticeQueue {
 public:
  struct Notice {
    enum class Kind : std::uint8_t { pages, size, expire, drop };
    Kind kind = Kind::pages;
    NodeId node = 0;
    std::string name;
    std::uint64_t size = 0;
    auto operator<=>(const Notice&) const = default;
  };

  explicit NoticeQueue(EventLoop& loop);
  ~NoticeQueue();

  void start(fuse_session* session);
  // Drops the queue and ends the thread. The loop must answer the kernel's requests meanwhile. Required after start().
  Task<> stop();

  void enqueue(Notice notice, std::uint64_t offset = 0);
  // Becomes ready when everything that was queued before has been sent.
  Future<void> drained();
  // As Kernel::pause_pages() and resume_pages().
  bool pause(NodeId node);
  void resume(NodeId node);

 private:
  using Notices = std::map<Notice, std::uint64_t>;  // with the offset of the first page
  static constexpr std::uint64_t kNobodyWaits = UINT64_MAX;

  void on_progress();
  // On the thread:
  void work(fuse_session* session);
  static void send(fuse_session* session, const Notice& notice, std::uint64_t offset);

  EventLoop& loop_;
  const int progress_;  // an eventfd, which the thread writes to
  const EventLoop::WatchId watch_;

  fuse_session* session_ = nullptr;
  std::deque<std::pair<std::uint64_t, Promise<void>>> waiters_;  // each for a value of `done_`
  std::thread thread_;

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  Notices notices_;
  std::deque<Notices::iterator> order_;
  std::uint64_t queued_ = 0, done_ = 0;
  std::uint64_t awaited_ = kNobodyWaits;  // the thread reports when `done_` reaches it
  NodeId sending_ = 0;
  std::set<NodeId> paused_;
  bool stopping_ = false;
};

}  // namespace gfs::mount::fuse
