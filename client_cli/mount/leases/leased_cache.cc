#include "client_cli/mount/leases/leased_cache.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"

namespace gfs::mount {

Task<bus::MountLook::Reply> LeasedCache::look(bus::MountLook ask) {
  const Instant asked = services_.connection.now();
  ask.lease = request();
  bus::MountLook::Reply reply = co_await services_.connection.ask(ask);
  leases_.add(reply.lease, reply.stamp, asked);
  confirm_names(ask.names, reply.record.inode, reply.moved, reply.stamp);
  if (reply.record.inode.value != 0) co_return reply;
  if (const std::optional<Stamp> since = cacheable_since(ask.inode, reply.stamp))
    directories_.note_missing({ask.inode, ask.name}, reply.stamp, *since);
  co_return reply;
}

Task<bus::MountList::Reply> LeasedCache::list(bus::MountList ask) {
  const Instant asked = services_.connection.now();
  ask.lease = request();
  bus::MountList::Reply reply = co_await services_.connection.ask(ask);
  leases_.add(reply.lease, reply.stamp, asked);
  confirm_names(ask.names, ask.directory, reply.moved, reply.stamp);
  if (ask.after.empty() && cacheable_since(ask.directory, reply.stamp)) directories_.note_first_page(reply);
  co_return reply;
}

bool LeasedCache::is_missing(const DirectoryEntry& name) const {
  const std::optional<Stamp> since = unchanged_since(name.directory);
  if (!since || !directories_.is_missing(name, *since)) return false;
  PROBE("a lease showed that a name is missing");
  return true;
}

std::optional<bus::MountLook::Reply> LeasedCache::open(const Node& file) const {
  if (file.record.revision < 0 || !services_.nodes.is_fresh(file) || !unchanged_since(file)) return std::nullopt;
  const auto revision = static_cast<std::uint32_t>(file.record.revision);
  const bool has_pages = file.pages == PagesVersion{ContentVersion::of(file.record), revision};
  if (!has_pages && file.record.size > 0 && !services_.packed.has(file)) return std::nullopt;
  PROBE("a mount opened a file under a lease");
  return bus::MountLook::Reply{.stamp = file.stamp, .record = file.record, .writes = {true, revision}};
}

std::optional<bus::MountList::Reply> LeasedCache::open_directory(const Node& directory) const {
  const InodeId inode = directory.record.inode;
  const std::optional<Stamp> since = directory.id == kRootNode ? unchanged_since(inode) : unchanged_since(directory);
  const bus::MountList::Reply* page = since ? directories_.first_page(inode, *since) : nullptr;
  if (page == nullptr || services_.nodes.is_overtaken(inode, page->stamp)) return std::nullopt;
  PROBE("a mount opened a directory under a lease");
  bus::MountList::Reply reply = *page;
  reply.moved = 0;
  return reply;
}

void LeasedCache::batch_begins(bus::MountApply& batch) {
  ++unanswered_batches_;
  batch.lease = request();
}

// An earlier batch can no longer be applied after this one.
void LeasedCache::batch_applied(const bus::MountApply& batch, const bus::MountApply::Reply& reply, Instant asked) {
  if (std::exchange(unanswered_batches_, 0) > 1) leases_.distrust_before(reply.stamp);
  for (std::size_t i = 0; i < batch.steps.size(); ++i) {
    if (reply.results[i].code == 0) follow(batch.steps[i], reply.results[i], reply);
  }
  leases_.add(reply.lease, reply.stamp, asked);
}

void LeasedCache::follow(const MountStep& step, const bus::MountApply::StepResult& result,
                         const bus::MountApply::Reply& reply) {
  using enum MountStep::Kind;
  const auto record = std::ranges::find(reply.records, result.inode, &InodeRecord::inode);
  const bool exists = record != reply.records.end(), is_directory = exists && record->type == bus::FileType::directory;
  if (step.kind == create && is_directory && record->size == 0) directories_.note_empty(result.inode, reply.stamp);
  if (step.kind == create || step.kind == link || step.kind == remove)
    directories_.note_own_change(step.entry, step.kind != remove);
  if (step.kind != rename || result.inode == result.replaced) return;
  const bool exchanges = (step.flags & MountStep::kExchange) != 0;
  directories_.note_own_change(step.entry, exchanges);
  directories_.note_own_change(step.to, true);
  // A directory takes the changes of other clients with it, into or out of a leased subtree.
  if (is_directory || !exists || exchanges) leases_.distrust_before(reply.stamp);
}

std::optional<Stamp> LeasedCache::unchanged_since(InodeId directory) const {
  return unanswered_batches_ == 0 ? leases_.unchanged_since(directory) : std::nullopt;
}

// A lease on a directory also covers its own name.
std::optional<Stamp> LeasedCache::unchanged_since(const Node& node) const {
  if (node.names.size() != 1) return std::nullopt;
  const bool is_directory = node.record.type == bus::FileType::directory;
  const std::optional<Stamp> since =
      unchanged_since(is_directory ? node.record.inode : node.names.front()->first.directory);
  return since && std::min(node.stamp, node.named) >= *since ? since : std::nullopt;
}

std::optional<Stamp> LeasedCache::cacheable_since(InodeId directory, Stamp stamp) const {
  const std::optional<Stamp> since = unchanged_since(directory);
  return since && stamp >= *since && !services_.nodes.is_overtaken(directory, stamp) ? since : std::nullopt;
}

void LeasedCache::confirm_names(const std::vector<DirectoryEntry>& names, InodeId inode, std::uint32_t moved,
                                Stamp stamp) {
  Node* node = services_.nodes.find(inode);
  if (node != nullptr && names.size() == 1 && moved == 0) services_.nodes.confirm_name(names.front(), *node, stamp);
}

}  // namespace gfs::mount
