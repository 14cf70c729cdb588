#include "client_cli/mount/kernel_sizes.h"

namespace gfs::mount {

namespace {

constexpr Duration kLastByteWait = 2s;

// Appends do not depend on the kernel's size, and readers ask for it when they reach the end.
bool writes_at_offsets(const OpenFiles::Shared& shared) { return shared.writers > 0 && !shared.node.record.appends; }

}  // namespace

Task<> KernelSizes::try_update(OpenFiles::Shared* shared) {
  Executor& executor = services_.connection.executor();
  (void)co_await with_deadline(executor, executor.now() + kLastByteWait, "the last byte", update(shared)).outcome();
}

Task<> KernelSizes::update_for_lock(InodeId locked, ThreadId holder) {
  std::vector<std::shared_ptr<OpenFiles::Shared>> affected;
  std::vector<Task<>> updates;
  files_.each([&](OpenFiles::Shared& shared) {
    const InodeId inode = shared.node.record.inode;
    if (inode != locked && !writes_at_offsets(shared)) return;
    affected.push_back(files_.find(inode));
    updates.push_back(inode == locked ? update(&shared) : try_update(&shared));
  });
  (void)co_await all_of(std::move(updates));  // a file with a lost chunk can still be locked
  co_await guard_.pages_drained();
  for (const auto& shared : affected) co_await guard_.prepare_lock(&shared->node, shared->file.size(), holder);
}

void KernelSizes::note_change(OpenFiles::Shared& shared) {
  if (writes_at_offsets(shared) && shared.unseen_changes++ == 0) shared.group.spawn(follow_changes(&shared));
}

Task<> KernelSizes::follow_changes(OpenFiles::Shared* shared) {
  while (const std::size_t changes = shared->unseen_changes) {
    (void)co_await update(shared).outcome();
    shared->unseen_changes -= changes;
  }
}

Task<> KernelSizes::update(OpenFiles::Shared* shared) {
  File& file = shared->file;
  Node& node = shared->node;
  co_await file.view().update();
  const std::uint64_t size = file.size();
  if (size <= node.kernel_floor) co_return;
  client::RangeReader reader(services_.connection.executor(), services_.read_streams,
                             std::bind_front(&FileView::read, &file.view()));
  const Bytes last = co_await file.read(size - 1, 1, reader);
  co_await guard_.settled(node.id);
  if (!last.empty() && size <= file.size() && size > node.kernel_floor) guard_.grow(node, size, last.view().front());
  co_await guard_.pages_drained();
}

}  // namespace gfs::mount
