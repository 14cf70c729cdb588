#include "chunkserver/replica/fork_service.h"

namespace gfs::chunkserver {

Task<bus::CopyChunk::Reply> ForkService::copy(bus::CopyChunk ask, bus::Caller) {
  ForkSource source{ask.source, ask.version, {}};
  if (ask.part) source.part = ForkSource::Part{ask.offset, ask.size};
  bus::ReplicaState state = co_await disks_.fork(source, ask.handle);
  if (on_forked) on_forked(ask.source, ask.handle);
  co_return bus::CopyChunk::Reply{state.length, state.digest};
}

}  // namespace gfs::chunkserver
