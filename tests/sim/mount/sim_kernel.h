// SimKernel: the caches that Linux keeps above a FUSE file system: names, attributes and pages.
//
// It keeps everything for as long as the Volume allows, unless it forgets an item at random. Like Linux, it delays a
// queued invalidation while a request about the same directory or the same file's pages waits for its reply. Unlike
// Linux, it believes a status that an invalidation has overtaken, so the Volume must notice that itself.
//
// Runs on the Volume's thread.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>

#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "client_cli/mount/volume.h"

namespace gfs::sim::mounts {

// The amounts to take from an inode's locks.
inline constexpr std::uint64_t kShared = 1, kExclusive = 1 << 20;
inline constexpr std::uint64_t kPageSize = 4096;

struct CachedInode;
using InodeRef = std::shared_ptr<CachedInode>;

struct CachedName {
  InodeRef inode;
  Instant until{};
};
using NameRef = std::shared_ptr<CachedName>;

struct CachedInode {
  mount::NodeId node() const { return status.node; }
  void drop_pages(std::uint64_t offset = 0);

  mount::Status status;  // its size bounds reads, even after it has expired
  Instant until{};
  std::uint64_t version = 0;  // SimKernel::version() at the last change of `status`
  std::uint64_t lookups = 0;
  std::map<std::string, NameRef> names;
  std::map<std::uint64_t, std::string> pages;  // by offset; each is padded to kPageSize
  std::uint64_t page_drops = 0;
  std::uint64_t invalidations = 0;  // one of these during a short read keeps the size
  std::set<std::uint64_t> reading;  // the offsets of the pages that a read has locked
  WaitList<> read_ended;
  Semaphore lock{kExclusive};
  Semaphore page_lock{kExclusive};
};

class SimKernel final : public mount::Kernel {
 public:
  // As `asked`: the reply is to a change, and replaces whatever is cached.
  static constexpr std::uint64_t kNewest = UINT64_MAX;

  SimKernel(Executor& executor, std::uint64_t seed);
  ~SimKernel() override;

  void invalidate_attributes(mount::NodeId node) override;
  void invalidate_pages(mount::NodeId node, std::uint64_t offset) override;
  void raise_size(mount::NodeId node, std::uint64_t size) override;
  bool pause_pages(mount::NodeId node) override;
  void resume_pages(mount::NodeId node) override;
  void expire_name(mount::NodeId directory, const std::string& name) override;
  void drop_name(mount::NodeId directory, const std::string& name) override;
  Future<void> names_drained() override { return drained(name_notices_); }
  Future<void> pages_drained() override { return drained(page_notices_); }

  InodeRef root() const { return inodes_.at(mount::kRootNode); }
  bool is_valid(Instant until) const { return executor_.now() < until; }
  // Read it before a request, and pass it as `asked` with the reply. A status that has changed since is kept.
  std::uint64_t version() const { return version_; }
  void cache_status(CachedInode& inode, const mount::Status& status, std::uint64_t asked);
  // Counts a lookup, and caches the name and the status.
  NameRef cache_entry(CachedInode& directory, const std::string& name, const mount::Entry& entry, std::uint64_t asked);
  // Records the size after a read or write of this kernel.
  void set_size(CachedInode& inode, std::uint64_t size);
  // Drops about this share of the names and pages, and forgets the inodes that nothing refers to.
  void shrink(mount::Volume& volume, double share);

 private:
  struct Notice {
    enum class Kind : std::uint8_t { pages, expire, drop, marker };
    Kind kind = Kind::marker;
    mount::NodeId node = 0;
    std::uint64_t offset = 0;
    std::uint64_t size = 0;  // at least, after the pages are dropped
    std::string name = {};
    Promise<void> done = {};
  };

  InodeRef find(mount::NodeId node) const;
  Future<void> drained(std::deque<Notice>& queue);
  void enqueue(std::deque<Notice>& queue, Notice notice);
  Task<> deliver_all(std::deque<Notice>* queue);
  Task<> deliver(const Notice& notice);

  Executor& executor_;
  Random random_;
  std::uint64_t version_ = 0;
  std::map<mount::NodeId, InodeRef> inodes_;
  std::deque<Notice> name_notices_, page_notices_;  // the first one of each is being delivered
  mount::NodeId dropping_ = 0;                      // the node whose pages are being dropped
  std::set<mount::NodeId> paused_;
  WaitList<> resumed_;
  TaskGroup tasks_;
};

}  // namespace gfs::sim::mounts
