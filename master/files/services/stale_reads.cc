#include "master/files/services/stale_reads.h"

#include <algorithm>

#include "master/cluster/keys/path_limit.h"
#include "master/cluster/layout/lost_uploads.h"
#include "master/cluster/layout/member_health.h"
#include "master/cluster/layout/min_length.h"
#include "master/files/services/answers/name_answers.h"
#include "master/files/services/answers/snapshot_answers.h"
#include "master/files/services/answers/tree_answers.h"
#include "master/state/epoch.h"
#include "master/state/namespace/removal.h"

namespace gfs::master {
namespace {

constexpr std::uint32_t kPageMax = 256;

}  // namespace

template <class M>
Task<typename M::Reply> StaleReads::answer_from_copy(M ask, bus::Caller) {
  const MasterState* there = co_await source_();
  co_return answer(*there, std::move(ask));
}

void StaleReads::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&StaleReads::answer_from_copy<bus::Stat>>(*this);
  endpoint.serve<&StaleReads::answer_from_copy<bus::Exists>>(*this);
  endpoint.serve<&StaleReads::answer_from_copy<bus::List>>(*this);
  endpoint.serve<&StaleReads::answer_from_copy<bus::ListTree>>(*this);
  endpoint.serve<&StaleReads::answer_from_copy<bus::ListUsage>>(*this);
  endpoint.serve<&StaleReads::answer_from_copy<bus::ListGaps>>(*this);
  endpoint.serve<&StaleReads::list_trash>(*this);
  endpoint.serve<&StaleReads::list_snapshots>(*this);
  endpoint.serve<&StaleReads::answer_from_copy<bus::CompareTrees>>(*this);
  endpoint.serve<&StaleReads::locate_for_read>(*this);
  endpoint.serve<&StaleReads::list_chunks>(*this);
  endpoint.serve<&StaleReads::find_chunk>(*this);
}

Task<bus::ListTrash::Reply> StaleReads::list_trash(bus::ListTrash ask, bus::Caller) {
  const MasterState* there = co_await source_();
  bus::ListTrash::Reply reply = answer(*there, ask, there->last_time());
  reply.wall_ms = there->shown_time();
  co_return reply;
}

Task<bus::ListSnapshots::Reply> StaleReads::list_snapshots(bus::ListSnapshots ask, bus::Caller caller) {
  const MasterState* there = co_await source_();
  co_return answer(*there, ask, caller);
}

bus::ChunkLayout StaleReads::layout(const MasterState& state, ChunkHandle handle, const Chunk& chunk) {
  const Configuration& configuration = chunk.configuration;
  bus::ChunkLayout layout;
  layout.index = chunk.index;
  layout.handle = handle;
  layout.version = configuration.version;
  layout.primary = configuration.primary;
  layout.sealed = chunk.sealed;
  layout.length = chunk.sealed_length;
  // Only the master can find out which servers hold the newest content.
  if (!state.epoch_confirmed() && !is_of_epoch(state.epoch(), handle, configuration.version)) return layout;
  // The leader may have failed before it made this version active.
  if (configuration.settled != configuration.version && is_of_epoch(state.epoch(), handle, configuration.settled))
    layout.settled = configuration.settled;
  // Joining members come last: they may have the chunk by now, but the log does not say so.
  for (bool joining : {false, true}) {
    for (ServerId server : configuration.members) {
      if (configuration.joins(server) == joining) layout.members.push_back(member_of(state, server));
    }
  }
  return layout;
}

Task<bus::LocateForRead::Reply> StaleReads::locate_for_read(bus::LocateForRead ask, bus::Caller caller) {
  const MasterState* there = co_await source_();
  if (caller.sender && !caller.sender->path.empty() && keys_ == nullptr)
    co_await fail(Code::unavailable, "a shadow gives no tickets: ask the master");
  // A client that ignores `special` takes such a file for an empty one.
  if (const Inode* found = there->names().inode(ask.inode); found != nullptr && found->special != Special::none)
    co_return bus::LocateForRead::Reply{};
  const Inode* inode = co_await there->names().file(ask.inode);
  co_await check_not_lost_upload(*there, ask.inode);
  const std::optional<ChunkPart> part = there->chunks().part(ask.inode);
  if (part && !ask.packs) co_await fail(Code::unavailable, "file {} is in a pack: ask the master", ask.inode);
  if (ask.count < kPageMax) co_await there->check_kept(ask.inode, ask.first);
  bus::LocateForRead::Reply reply;
  reply.begin = there->names().retention().begin(ask.inode);
  reply.size = inode->size;
  reply.gaps = there->gaps_before(ask.inode, reply.size);
  reply.expired_gaps = there->gaps_before(ask.inode, reply.begin);
  reply.chunks = inode->chunks;
  const std::uint64_t after = std::uint64_t{ask.first} + std::min(ask.count, kPageMax);
  reply.next = there->chunks().next(ask.inode, after).value_or(inode->chunks);
  for (ChunkHandle handle : there->chunks().range(ask.inode, ask.first, std::min(ask.count, kPageMax))) {
    const Chunk chunk = *there->chunks().find(handle);
    if (chunk.configuration.unwritten) continue;
    bus::ChunkLayout& one = reply.layout.emplace_back(layout(*there, handle, chunk));
    if (part && chunk.index == 0) one.set_part(part->offset, part->size);
    if (!one.packed) one.synced = static_cast<std::int64_t>(there->synced_length(*inode, chunk));
    one.gaps = there->gaps_before(ask.inode, chunk.index * there->chunk_size());
    one.min_length = min_length_of(*there, ask.inode, chunk);
    add_ticket(one, caller, keys_, false, there->time_at(endpoint_->executor().now()));
  }
  co_return reply;
}

bus::ListChunks::Chunk StaleReads::describe(const MasterState& state, InodeId file, ChunkHandle handle,
                                            const Chunk& chunk) {
  const Configuration& configuration = chunk.configuration;
  bus::ListChunks::Chunk shown;
  const Inode* inode = state.names().inode(file);
  shown.length = inode != nullptr ? state.synced_length(*inode, chunk) : chunk.sealed_length;
  shown.index = chunk.index;
  shown.handle = handle;
  shown.version = configuration.version;
  shown.sealed = chunk.sealed;
  shown.primary = configuration.primary;
  for (ServerId server : configuration.members) {
    const std::string held = configuration.joins(server) ? "stale" : "ok";
    shown.members.push_back({server, member_of(state, server).control, held, Version{}, true});
  }
  return shown;
}

Task<bus::ListChunks::Reply> StaleReads::list_chunks(bus::ListChunks ask, bus::Caller) {
  const MasterState* there = co_await source_();
  const InodeId inode = co_await there->names().find(ask.path);
  (void)co_await there->names().file(inode);
  bus::ListChunks::Reply reply;
  const std::uint32_t count = std::clamp<std::uint32_t>(ask.count, 1, kPageMax);
  for (ChunkHandle handle : there->chunks().range(inode, ask.first, count))
    reply.chunks.push_back(describe(*there, inode, handle, *there->chunks().find(handle)));
  reply.more = std::uint64_t{ask.first} + count < there->names().inode(inode)->chunks;
  co_return reply;
}

Task<bus::FindChunk::Reply> StaleReads::find_chunk(bus::FindChunk ask, bus::Caller) {
  const MasterState* there = co_await source_();
  const std::optional<Chunk> chunk = there->chunks().find(ask.handle);
  if (!chunk) co_await fail(Code::not_found, "chunk {} does not exist", ask.handle);
  bus::FindChunk::Reply reply;
  reply.inode = chunk->inode;
  reply.chunk = describe(*there, chunk->inode, ask.handle, *chunk);
  reply.references = chunk->references;
  reply.goal = chunk->goal;
  reply.active = chunk->configuration.settled == chunk->configuration.version;
  reply.virgin = chunk->configuration.unwritten;
  reply.ack = chunk->configuration.ack;
  reply.joining = chunk->configuration.joining;
  co_return reply;
}

}  // namespace gfs::master
