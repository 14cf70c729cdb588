// StaleReads: answers requests for names and layouts from a copy of the state, for a shadow or a master without a leader.
//
// The copy does not say which servers are alive. A reader names the chunk's version, so an outdated replica refuses.
//
// Lives on its owner's loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/snapshot.h"
#include "bus/messages/client/trash.h"
#include "bus/messages/client/tree.h"
#include "bus/security/keyring.h"
#include "master/state/state.h"

namespace gfs::master {

class StaleReads {
 public:
  // Returns the copy, which may be replaced at any co_await.
  using Source = std::function<Result<const MasterState*>()>;
  // Only a master has the `keys` that sign tickets for clients that are limited to a directory.
  explicit StaleReads(Source source, bus::Keyring* keys = nullptr) : source_(std::move(source)), keys_(keys) {}

  void serve(bus::Endpoint& endpoint);

  // For the requests whose answer needs only the state (answers/).
  template <class M>
  Task<typename M::Reply> answer_from_copy(M ask, bus::Caller caller);
  Task<bus::ListTrash::Reply> list_trash(bus::ListTrash ask, bus::Caller caller);
  Task<bus::ListSnapshots::Reply> list_snapshots(bus::ListSnapshots ask, bus::Caller caller);
  Task<bus::LocateForRead::Reply> locate_for_read(bus::LocateForRead ask, bus::Caller caller);
  Task<bus::ListChunks::Reply> list_chunks(bus::ListChunks ask, bus::Caller caller);
  Task<bus::FindChunk::Reply> find_chunk(bus::FindChunk ask, bus::Caller caller);

 private:
  static bus::ChunkLayout layout(const MasterState& state, ChunkHandle handle, const Chunk& chunk);
  static bus::ListChunks::Chunk describe(const MasterState& state, InodeId file, ChunkHandle handle,
                                         const Chunk& chunk);

  const Source source_;
  bus::Keyring* const keys_;
  bus::Endpoint* endpoint_ = nullptr;
};

}  // namespace gfs::master
