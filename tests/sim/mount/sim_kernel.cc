#include "tests/sim/mount/sim_kernel.h"

#include <sys/stat.h>

namespace gfs::sim::mounts {

void CachedInode::drop_pages(std::uint64_t offset) {
  pages.erase(pages.lower_bound(offset - offset % kPageSize), pages.end());
  ++page_drops;
}

SimKernel::SimKernel(Executor& executor, std::uint64_t seed) : executor_(executor), random_(seed) {
  const InodeRef top = inodes_[mount::kRootNode] = std::make_shared<CachedInode>();
  top->status = {.node = mount::kRootNode, .mode = S_IFDIR};
}

// Stale names can form a cycle of directories.
SimKernel::~SimKernel() {
  tasks_.cancel();
  for (const auto& [node, inode] : inodes_) inode->names.clear();
}

void SimKernel::invalidate_attributes(mount::NodeId node) {
  const InodeRef inode = find(node);
  if (!inode) return;
  inode->until = {};
  ++inode->invalidations;
}

void SimKernel::invalidate_pages(mount::NodeId node, std::uint64_t offset) {
  enqueue(page_notices_, {.kind = Notice::Kind::pages, .node = node, .offset = offset});
}

void SimKernel::raise_size(mount::NodeId node, std::uint64_t size) {
  enqueue(page_notices_, {.kind = Notice::Kind::pages, .node = node, .size = size});
}

bool SimKernel::pause_pages(mount::NodeId node) {
  if (dropping_ != 0 && dropping_ != node) paused_.insert(node);
  return paused_.contains(node);
}

void SimKernel::resume_pages(mount::NodeId node) {
  paused_.erase(node);
  resumed_.tell();
}

void SimKernel::expire_name(mount::NodeId directory, const std::string& name) {
  enqueue(name_notices_, {.kind = Notice::Kind::expire, .node = directory, .name = name});
}

void SimKernel::drop_name(mount::NodeId directory, const std::string& name) {
  enqueue(name_notices_, {.kind = Notice::Kind::drop, .node = directory, .name = name});
}

Future<void> SimKernel::drained(std::deque<Notice>& queue) {
  Notice marker;
  Future<void> done = marker.done.future();
  enqueue(queue, std::move(marker));
  return done;
}

void SimKernel::cache_status(CachedInode& inode, const mount::Status& status, std::uint64_t asked) {
  CHECK(status.node == inode.node() && (status.mode & S_IFMT) == (inode.status.mode & S_IFMT),
        "an inode keeps its number and its type");
  if (inode.version > asked) return;
  if (status.size != inode.status.size) inode.drop_pages();
  inode.status = status;
  inode.until = executor_.now() + status.valid;
  inode.version = ++version_;
}

NameRef SimKernel::cache_entry(CachedInode& directory, const std::string& name, const mount::Entry& entry,
                               std::uint64_t asked) {
  InodeRef& inode = inodes_[entry.status.node];
  if (!inode) {
    inode = std::make_shared<CachedInode>();
    inode->status = entry.status;
  }
  ++inode->lookups;
  cache_status(*inode, entry.status, asked);
  const auto known = directory.names.find(name);
  if (known == directory.names.end() || known->second->inode != inode) {
    // A directory has only one name.
    if (S_ISDIR(entry.status.mode)) {
      for (const auto& [node, other] : inodes_)
        std::erase_if(other->names, [&inode](const auto& one) { return one.second->inode == inode; });
    }
    directory.names[name] = std::make_shared<CachedName>(inode);
  }
  const NameRef& cached = directory.names.at(name);
  cached->until = executor_.now() + entry.valid;
  return cached;
}

void SimKernel::set_size(CachedInode& inode, std::uint64_t size) {
  inode.status.size = size;
  inode.version = ++version_;
}

void SimKernel::shrink(mount::Volume& volume, double share) {
  for (const auto& [node, inode] : inodes_) {
    std::erase_if(inode->names, [&](const auto& one) {
      return one.second.use_count() == 1 && one.second->inode->names.empty() && random_.chance(share);
    });
    if (random_.chance(share)) inode->drop_pages(random_.below(inode->status.size + 1));
  }
  for (auto next = inodes_.begin(); next != inodes_.end();) {
    const auto current = next++;
    const mount::NodeId node = current->first;
    if (node == mount::kRootNode || current->second.use_count() > 1) continue;
    const std::uint64_t lookups = current->second->lookups;
    inodes_.erase(current);
    volume.forget(node, lookups);
  }
}

InodeRef SimKernel::find(mount::NodeId node) const {
  const auto found = inodes_.find(node);
  return found == inodes_.end() ? nullptr : found->second;
}

void SimKernel::enqueue(std::deque<Notice>& queue, Notice notice) {
  queue.push_back(std::move(notice));
  if (queue.size() == 1) tasks_.spawn(deliver_all(&queue));
}

Task<> SimKernel::deliver_all(std::deque<Notice>* queue) {
  co_await executor_.sleep(random_.jitter(random_.chance(0.1) ? 30ms : 200us));
  while (!queue->empty()) {
    co_await deliver(queue->front());
    queue->front().done.set({});
    queue->pop_front();
  }
}

Task<> SimKernel::deliver(const Notice& notice) {
  const InodeRef inode = find(notice.node);
  if (!inode) co_return;
  if (notice.kind == Notice::Kind::pages) {
    while (paused_.contains(notice.node)) co_await resumed_.wait();
    invalidate_attributes(notice.node);
    dropping_ = notice.node;
    const Semaphore::Held idle = co_await inode->page_lock.take(kExclusive);
    dropping_ = 0;
    inode->drop_pages(notice.offset);
    if (notice.size > inode->status.size) set_size(*inode, notice.size);
    co_return;
  }
  const Semaphore::Held idle = co_await inode->lock.take(kExclusive);
  const auto found = inode->names.find(notice.name);
  if (found == inode->names.end()) co_return;
  found->second->until = {};
  if (notice.kind == Notice::Kind::drop) inode->names.erase(found);
}

}  // namespace gfs::sim::mounts
