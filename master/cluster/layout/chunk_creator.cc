#include "master/cluster/layout/chunk_creator.h"

#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::master {

// A later chunk may have to inherit the append records of its predecessor, which can change until it is logged.
Task<> ChunkCreator::create(InodeId file, std::uint32_t index) {
  if (index > 0) co_return co_await placer_.allocate(co_await placer_.plan(file, index));
  co_await first_chunks_.join(file, create_first(file)).landing;
}

Task<> ChunkCreator::create_first(InodeId file) {
  const AllocateChunkOp op = co_await placer_.plan(file, 0);
  const bool prepares = op.unordered && placer_.is_reserved(op.handle) && !was_refused_ &&
                        state_.names().inode(file)->ack == bus::AckMode::all;
  preparing_.insert(op.handle);
  Task<> logging = prepares ? prepare_and_log(op) : placer_.allocate(op);
  Result<> logged = co_await std::move(logging).outcome();
  preparing_.erase(op.handle);
  was_refused_ = !logged;
  co_await std::move(logged);
}

Task<> ChunkCreator::prepare_and_log(AllocateChunkOp op) {
  const Chunk chunk{.inode = op.inode, .configuration = {.version = {1}, .members = op.members, .primary = op.primary}};
  const Result<ChunkActivator::Sessions> adopted = co_await activator_.activate_unlogged(op.handle, chunk).outcome();
  op.active = adopted.has_value() || MUTANT("active_without_adoption");
  if (!adopted) PROBE("a first chunk could not be prepared");
  Result<> logged = co_await placer_.allocate(op).outcome();
  if (adopted) co_await activator_.conclude_unlogged(op.handle, chunk, *adopted);
  co_await std::move(logged);
}

}  // namespace gfs::master
