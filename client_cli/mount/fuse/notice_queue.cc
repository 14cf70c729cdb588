#include "client_cli/mount/fuse/notice_queue.h"

#include <linux/fuse.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>

#include "base/check.h"
#include "base/log.h"
#include "client_cli/mount/fuse/libfuse.h"

namespace gfs::mount::fuse {

namespace {

// A name that does not fit is left to the kernel's own timeout. Pages have no timeout, so they are always queued; there
// is at most one such notice for each inode that the kernel knows.
constexpr std::size_t kQueuedNamesMax = 250'000;

// If the process is killed while this thread is blocked in the kernel, the thread keeps the process's descriptors open.
// The request that blocks it would then never be aborted, and neither could end. So the thread gets a descriptor table
// of its own, with a clone of the device: the original is closed when the other threads end, which aborts the requests
// that were read from it.
void isolate_descriptors(int device, int kept) {
  const int highest = std::max(device, kept);
  if (::close_range(highest + 1, ~0U, CLOSE_RANGE_UNSHARE) != 0) return;
  for (int descriptor = 0; descriptor < highest; ++descriptor) {
    if (descriptor != device && descriptor != kept) ::close(descriptor);
  }
  const int clone = ::open("/dev/fuse", O_RDWR | O_CLOEXEC);
  if (clone < 0) return;
  auto original = static_cast<std::uint32_t>(device);
  if (::ioctl(clone, FUSE_DEV_IOC_CLONE, &original) == 0) ::dup3(clone, device, O_CLOEXEC);
  ::close(clone);
}

int expire_entry(fuse_session* session, NodeId directory, const std::string& name) {
#if FUSE_VERSION >= FUSE_MAKE_VERSION(3, 16)
  return fuse_lowlevel_notify_expire_entry(session, directory, name.c_str(), name.size());
#else
  return fuse_lowlevel_notify_expire_entry(session, directory, name.c_str(), name.size(), FUSE_LL_EXPIRE_ONLY);
#endif
}

// FUSE raises a size only for a store into the page cache, but a stored byte could overwrite what a program has just
// written to a mapping. The kernel takes the size before it copies the data, so this store has none, and fails with EFAULT.
void raise_kernel_size(fuse_session* session, NodeId node, std::uint64_t size) {
  fuse_notify_store_out store{.nodeid = node, .offset = size - 1, .size = 1};
  fuse_out_header header{.len = sizeof(fuse_out_header) + sizeof(store) + 1, .error = FUSE_NOTIFY_STORE};
  const std::array<iovec, 3> parts{{{&header, sizeof(header)}, {&store, sizeof(store)}, {nullptr, 1}}};
  fuse_lowlevel_notify_inval_inode(session, node, 0, 0);  // the padding must be gone before the size covers it
  std::ignore = ::writev(fuse_session_fd(session), parts.data(), parts.size());
  fuse_lowlevel_notify_inval_inode(session, node, 0, 0);
}

}  // namespace

NoticeQueue::NoticeQueue(EventLoop& loop)
    : loop_(loop),
      progress_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      watch_(loop.watch(progress_, true, [this] { on_progress(); })) {}

NoticeQueue::~NoticeQueue() {
  CHECK(!thread_.joinable(), "a queue is stopped before it is destroyed");
  loop_.unwatch(watch_);
  ::close(progress_);
}

void NoticeQueue::start(fuse_session* session) {
  session_ = session;
  // A signal handler would not find the loop's descriptors on that thread.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  thread_ = std::thread([this, session] { work(session); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

Task<> NoticeQueue::stop() {
  session_ = nullptr;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  co_await drained();
  if (thread_.joinable()) thread_.join();
}

Future<void> NoticeQueue::drained() {
  Promise<void> promise;
  Future<void> future = promise.future();
  const std::lock_guard lock(mutex_);
  if (done_ == queued_) {
    promise.set({});
  } else {
    awaited_ = std::min(awaited_, queued_);
    waiters_.emplace_back(queued_, std::move(promise));
  }
  return future;
}

void NoticeQueue::enqueue(Notice notice, std::uint64_t offset) {
  if (session_ == nullptr) return;
  std::unique_lock lock(mutex_);
  if (!notice.name.empty() && order_.size() >= kQueuedNamesMax) {
    log::write_limited(log::Level::warn, "mount_invalidation_dropped", {{"name", notice.name}});
    return;
  }
  const auto [position, added] = notices_.try_emplace(std::move(notice), offset);
  position->second = std::min(position->second, offset);
  if (!added) return;
  order_.push_back(position);
  ++queued_;
  lock.unlock();
  changed_.notify_one();
}

bool NoticeQueue::pause(NodeId node) {
  const std::lock_guard lock(mutex_);
  if (sending_ != 0 && sending_ != node) paused_.insert(node);
  return paused_.contains(node);
}

void NoticeQueue::resume(NodeId node) {
  const std::lock_guard lock(mutex_);
  if (paused_.erase(node) > 0) changed_.notify_one();
}

void NoticeQueue::on_progress() {
  std::vector<Promise<void>> ready;
  {
    const std::lock_guard lock(mutex_);
    for (; !waiters_.empty() && waiters_.front().first <= done_; waiters_.pop_front())
      ready.push_back(std::move(waiters_.front().second));
    awaited_ = waiters_.empty() ? kNobodyWaits : waiters_.front().first;
  }
  for (Promise<void>& promise : ready) promise.set({});
}

void NoticeQueue::work(fuse_session* session) {
  isolate_descriptors(fuse_session_fd(session), progress_);
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock,
                  [this] { return stopping_ || (!order_.empty() && !paused_.contains(order_.front()->first.node)); });
    if (order_.empty()) return;
    const Notices::node_type next = notices_.extract(order_.front());
    order_.pop_front();
    if (!stopping_) {
      sending_ = next.key().node;
      lock.unlock();
      send(session, next.key(), next.mapped());
      lock.lock();
      sending_ = 0;
    }
    if (++done_ == awaited_) ::eventfd_write(progress_, 1);
  }
}

// An error means that the kernel has already forgotten the inode or the name, or that the mount is gone.
void NoticeQueue::send(fuse_session* session, const Notice& notice, std::uint64_t offset) {
  if (notice.kind == Notice::Kind::pages) {
    fuse_lowlevel_notify_inval_inode(session, notice.node, static_cast<off_t>(offset), 0);
  } else if (notice.kind == Notice::Kind::size) {
    raise_kernel_size(session, notice.node, notice.size);
  } else if (notice.kind == Notice::Kind::drop || expire_entry(session, notice.node, notice.name) == -ENOSYS) {
    fuse_lowlevel_notify_inval_entry(session, notice.node, notice.name.c_str(), notice.name.size());
  }
}

}  // namespace gfs::mount::fuse
