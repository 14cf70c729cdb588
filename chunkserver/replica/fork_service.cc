#include "chunkserver/replica/fork_service.h"

namespace gfs::chunkserver {

Task<bus::CopyChunk::Reply> ForkService::copy(bus::CopyChunk ask, bus::Caller) {
  ForkSource source{ask.source, ask.version, {}, ask.inode, ask.index};
  if (ask.part) source.parts.push_back({ask.offset, ask.size});
  for (const bus::CopyChunk::Part& part : ask.parts) source.parts.push_back({part.offset, part.size});
  bus::ReplicaState state = co_await disks_.fork(source, ask.handle);
  if (on_forked) on_forked(ask.source, ask.handle);
  co_return bus::CopyChunk::Reply{state.length, state.digest};
}

Task<bus::ReadOrigins::Reply> ForkService::read_origins(bus::ReadOrigins ask, bus::Caller) {
  if (ask.handles.size() > bus::ReadOrigins::kHandlesMax)
    co_await fail(Code::too_large, "{} chunks: at most {} at once", ask.handles.size(), bus::ReadOrigins::kHandlesMax);
  bus::ReadOrigins::Reply reply;
  for (const ChunkHandle handle : ask.handles) {
    if (!disks_.find(handle)) continue;
    Result<AppendRecords> records = co_await disks_.store_of(handle).reads().records(handle).outcome();
    if (!records && records.error().code == Code::overloaded) co_await fail(Error(records.error()));
    if (!records) continue;  // the other replicas have the same records
    if (const std::optional<ChunkOrigin>& origin = records->origin())
      reply.copies.push_back({handle, origin->inode, origin->index, origin->parent, origin->root});
    if (records->truncated_at() != 0) reply.truncated.push_back({handle, records->truncated_at()});
  }
  co_return reply;
}

}  // namespace gfs::chunkserver
