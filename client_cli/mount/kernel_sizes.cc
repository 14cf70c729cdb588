#include "client_cli/mount/kernel_sizes.h"

namespace gfs::mount {

namespace {

// Appends do not depend on the kernel's size, and readers ask for it when they reach the end.
bool writes_at_offsets(const OpenFiles::Shared& shared) { return shared.writers > 0 && !shared.node.record.appends; }

}  // namespace

Task<> KernelSizes::raise(OpenFiles::Shared* shared) {
  Node& node = shared->node;
  if (shared->file.size() > node.kernel_floor) co_await guard_.settled(node.id);
  if (shared->file.size() > node.kernel_floor) guard_.grow(node, shared->file.size());
}

Task<> KernelSizes::update_for_lock(InodeId locked, ThreadId holder) {
  std::vector<std::shared_ptr<OpenFiles::Shared>> affected;
  std::vector<Task<>> updates;
  files_.each([&](OpenFiles::Shared& shared) {
    const InodeId inode = shared.node.record.inode;
    if (inode != locked && !shared.changed_elsewhere) return;
    affected.push_back(files_.find(inode));
    updates.push_back(update(&shared));
  });
  (void)co_await all_of(std::move(updates));  // another file may have been deleted
  co_await guard_.pages_drained();
  for (const auto& shared : affected) co_await guard_.prepare_lock(&shared->node, shared->file.size(), holder);
}

void KernelSizes::note_change(OpenFiles::Shared& shared) {
  shared.changed_elsewhere = true;
  if (writes_at_offsets(shared) && shared.unseen_changes++ == 0) shared.group.spawn(follow_changes(&shared));
}

Task<> KernelSizes::follow_changes(OpenFiles::Shared* shared) {
  while (const std::size_t changes = shared->unseen_changes) {
    (void)co_await update(shared).outcome();
    shared->unseen_changes -= changes;
  }
}

Task<> KernelSizes::update(OpenFiles::Shared* shared) {
  co_await shared->file.view().update();
  co_await raise(shared);
}

}  // namespace gfs::mount
