#include "master/services/snapshot_service.h"

#include "base/log.h"
#include "base/probe.h"
#include "master/namespace/tree_copy.h"
#include "master/namespace/tree_walk.h"
#include "master/services/answers/snapshot_answers.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

void SnapshotService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&SnapshotService::create>(*this);
  endpoint.serve<&SnapshotService::list>(*this);
  endpoint.serve<&SnapshotService::remove>(*this);
  endpoint.serve<&SnapshotService::compare>(*this);
}

Task<bus::CreateSnapshot::Reply> SnapshotService::create(bus::CreateSnapshot ask, bus::Caller caller) {
  const bool named = !ask.target.starts_with('/');
  const SnapshotOp op{ask.source, ask.target, named, 0};
  const std::string path = named ? fmt::format("/{}/{}", kSnapshotsName, ask.target) : ask.target;
  const std::uint32_t digest = digest_of(op);
  std::optional<Decision> made;
  {
    Semaphore::Held turn = co_await turn_.take(1);
    Result<InodeId> head = state_.names().find(ask.source);
    const bool possible = head && check_copy(state_.names(), ask.source, ask.target, named).has_value();
    if (possible && !state_.repeated({caller.request, digest, 0})) {
      co_await check_path_lengths(state_.names(), *head, ask.source, path);
      co_await prepare(*head);
    }
    const Instant until = endpoint_->executor().now() + kFreezeTime;
    while (!made) {
      SnapshotOp again = op;
      Result<Decision> tried = co_await try_to_create(std::move(again), digest, caller, until).outcome();
      if (tried) {
        made = *std::move(tried);
      } else if (tried.error().code != Code::conflict) {
        co_await std::move(tried);
      } else if (endpoint_->executor().now() >= until) {
        co_await fail(Code::unavailable, "{}: its contents keep changing: {}", ask.source, tried.error().message);
      } else {
        PROBE("a chunk changed between its freezing and the snapshot");
      }
    }
  }
  bus::CreateSnapshot::Reply reply;
  reply.info = std::move(made->info);
  reply.info.path = path;
  reply.files = made->files;
  reply.directories = made->directories;
  // The present count. For a repeated request the copy may have got more chunks since.
  if (state_.names().inode(reply.info.inode) != nullptr) {
    Result<TreeChunks> tree = tree_chunks(state_, reply.info.inode);
    if (tree) reply.chunks = tree->chunks.size();
  }
  log::info("snapshot_made",
            {{"source", ask.source}, {"path", reply.info.path}, {"files", reply.files}, {"chunks", reply.chunks}});
  co_return reply;
}

// Prepares the chunks while writers continue. Failures show later, when the tree is frozen.
Task<> SnapshotService::prepare(InodeId head) {
  Result<TreeChunks> tree = tree_chunks(state_, head);
  if (!tree) co_return;
  for (ChunkHandle handle : tree->unwritten) (void)co_await layout_.reconfigurer.restore(handle).outcome();
  const Instant until = endpoint_->executor().now() + kWarmTime;
  (void)co_await with_deadline(endpoint_->executor(), until, "warming",
                               layout_.freezer.activate(std::move(tree->unfrozen)))
      .outcome();
}

// Records the sizes of files that are being written, so that the copy has the length of its contents.
Task<> SnapshotService::save_sizes(TreeChunks tree) {
  std::vector<Task<Decision>> saves;
  std::size_t done = tree.files.size();  // the size of this file is settled
  for (auto place = tree.chunks.rbegin(); place != tree.chunks.rend(); ++place) {
    if (place->file == done) continue;
    if (place->index == 0 && state_.chunks().part(tree.files[place->file])) continue;  // its size is known
    const std::optional<std::uint64_t> length =
        layout_.active.length_of(place->handle, *state_.chunks().find(place->handle));
    if (length && *length == 0) continue;  // the chunk before it decides
    done = place->file;
    const InodeId file = tree.files[place->file];
    const std::uint64_t size = place->index * state_.chunk_size() + length.value_or(0);
    if (!length || size <= state_.names().inode(file)->size) continue;
    SetSizeOp op{file, size};
    saves.push_back(journal_.commit(std::move(op)));
  }
  for (Result<Decision>& saved : co_await all_of(std::move(saves))) (void)saved;
}

Task<Decision> SnapshotService::try_to_create(SnapshotOp op, std::uint32_t digest, bus::Caller caller, Instant until) {
  Result<InodeId> head = state_.names().find(op.source);
  const bool repeat = state_.repeated({caller.request, digest, 0}).has_value();
  Result<TreeChunks> tree = fail(Code::not_found, "");
  if (!repeat && head && check_copy(state_.names(), op.source, op.target, op.named)) tree = tree_chunks(state_, *head);
  // If the op is impossible, apply() decides so, and the decision is recorded.
  if (!tree) co_return co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  co_await layout_.truncation.wait_for_cuts(tree->files, until);
  // Files may have come and gone until here. The digest reveals new ones.
  FileFreezer::Freeze freeze(layout_.freezer, std::move(tree->files));
  co_await layout_.freezer.freeze(freeze, std::move(tree->unfrozen), until);
  // A client that learned before where to write is revealed by the digest, or is refused by the primary.
  head = state_.names().find(op.source);
  if (!head) co_await fail(Code::conflict, "{} was removed meanwhile", op.source);
  tree = tree_chunks(state_, *head);
  if (!tree) co_await fail(Code::conflict, "{}", tree.error().message);
  for (ChunkHandle handle : tree->unwritten) {
    if (!layout_.restores.is_old(handle, *state_.chunks().find(handle))) continue;
    co_await fail(Code::unavailable, "chunk {}: it is unknown whether it was written to: servers have to report first",
                  handle);
  }
  for (ChunkHandle handle : tree->unfrozen) {
    if (!layout_.active.is_frozen(handle, *state_.chunks().find(handle)))
      co_await fail(Code::conflict, "chunk {} is not frozen", handle);
  }
  op.frozen = tree->digest;
  co_await save_sizes(*std::move(tree));
  co_return co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
}

Task<bus::ListSnapshots::Reply> SnapshotService::list(bus::ListSnapshots ask, bus::Caller caller) {
  co_return answer(state_, ask, caller);
}

Task<bus::RemoveSnapshot::Reply> SnapshotService::remove(bus::RemoveSnapshot ask, bus::Caller caller) {
  RemoveSnapshotOp op{std::move(ask.name)};
  const Decision removed = co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::RemoveSnapshot::Reply{removed.files, removed.directories};
}

Task<bus::CompareTrees::Reply> SnapshotService::compare(bus::CompareTrees ask, bus::Caller) {
  co_return co_await answer(state_, ask);
}

}  // namespace gfs::master
