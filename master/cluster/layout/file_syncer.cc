#include "master/cluster/layout/file_syncer.h"

#include "base/mutant.h"
#include "bus/messages/client/chunkserver.h"

namespace gfs::master {

Task<SetSizeOp> FileSyncer::sync(InodeId file, std::uint32_t last) {
  std::uint64_t size = (co_await state_.names().file(file))->size;
  const std::uint64_t truncation = layout_.truncation.last_begun(file);
  if (layout_.truncation.cuts(file)) co_await fail(Code::unavailable, "file {} is being truncated", file);
  const auto first = static_cast<std::uint32_t>(size / state_.chunk_size());
  if (last < first) co_return layout_.restores.growth_op(file, size);
  for (const ChunkHandle handle : state_.chunks().range(file, first, last - first + 1)) {
    if (state_.chunks().part(file) && state_.chunks().at(file, 0) == handle) continue;
    const Result<std::uint64_t> length = co_await sync_chunk(handle).outcome();
    if (!length) co_await fail(Code::unavailable, "chunk {} cannot be synced: {}", handle, length.error().text());
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (!chunk || state_.chunks().at(file, chunk->index) != handle || layout_.truncation.last_begun(file) != truncation)
      co_return fail(Code::unavailable, "file {} was changed while it was synced", file);
    if (*length > 0) size = std::max(size, chunk->index * state_.chunk_size() + std::min(*length, state_.chunk_size()));
  }
  co_return layout_.restores.growth_op(file, size);
}

Task<std::uint64_t> FileSyncer::sync_chunk(ChunkHandle handle) {
  co_await layout_.reconfigurer.restore(handle);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk || chunk->sealed || chunk->shared() || chunk->configuration.unwritten) co_return 0;
  if (!layout_.activator.is_active(handle, *chunk)) co_await layout_.activator.activate(handle);
  const Result<std::uint64_t> length = co_await ask_primary(handle).outcome();
  if (length) co_return *length;
  co_await layout_.activator.activate(handle, chunk->configuration.version);
  co_return co_await ask_primary(handle);
}

Task<std::uint64_t> FileSyncer::ask_primary(ChunkHandle handle) {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  const Server* primary = chunk ? servers_.find(chunk->configuration.primary) : nullptr;
  if (!chunk || primary == nullptr) co_return fail(Code::unavailable, "it has no primary");
  const bus::Peer peer = bus::Peer::on(primary->route);
  if (MUTANT("size_logged_before_sync")) {
    const bus::ChunkLength ask{handle, chunk->configuration.version};
    co_return (co_await endpoint_.call(peer, ask)).length;
  }
  const bus::SyncChunk ask{handle, chunk->configuration.version};
  co_return (co_await endpoint_.call(peer, ask)).length;
}

}  // namespace gfs::master
