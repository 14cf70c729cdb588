#include "chunkserver/replica/inspect_service.h"

#include "chunkserver/store/sparse_write.h"

namespace gfs::chunkserver {

namespace {

constexpr int kTries = 3;  // attempts to read all blocks without a change meanwhile

bool same_moment(const ChunkInfo& one, const ChunkInfo& other) {
  return one.version == other.version && one.serial == other.serial && one.length == other.length;
}

}  // namespace

Task<bus::InspectChunk::Reply> InspectService::inspect(bus::InspectChunk ask, bus::Caller) {
  if (!disks_.find(ask.handle))
    co_await fail(Code::not_found, "server {}: chunk {} is not held here", self_, ask.handle);
  bus::InspectChunk::Reply reply;
  for (int attempt = 0; ask.verify && attempt < kTries && reply.hashes.empty(); ++attempt) {
    const std::optional<ChunkInfo> before = disks_.find(ask.handle);
    BlocksSeen seen = co_await disks_.store_of(ask.handle).reads().verify(ask.handle);
    const std::optional<ChunkInfo> after = disks_.find(ask.handle);
    reply.bad = std::move(seen.bad);
    if (before && after && same_moment(*before, *after)) reply.hashes = std::move(seen.hashes);
  }
  if (ask.holes) {
    const Result<std::vector<bool>> holes = co_await disks_.store_of(ask.handle).reads().holes(ask.handle).outcome();
    for (std::uint32_t block = 0; holes && block < holes->size(); ++block) {
      if ((*holes)[block]) reply.holes.push_back(block);
    }
  }
  // The rest must describe one moment. These calls do not wait once the chunk's metadata is in memory.
  std::optional<ChunkInfo> held = disks_.find(ask.handle);
  while (true) {
    AppendRecords records = co_await disks_.store_of(ask.handle).reads().records(ask.handle);
    reply.checksums = co_await disks_.store_of(ask.handle).reads().checksums(ask.handle);
    std::optional<ChunkInfo> now = disks_.find(ask.handle);
    if (!held || !now) co_await fail(Code::not_found, "server {}: chunk {} is not held here", self_, ask.handle);
    const bool settled = same_moment(*held, *now);
    held = now;
    if (!settled) continue;
    reply.version = now->version;
    reply.fence = now->fence;
    reply.serial = now->serial;
    reply.length = now->length;
    reply.sealed = now->sealed;
    reply.suspect = now->suspect;
    reply.damaged = now->damaged;
    reply.distrusted = now->distrusted;
    reply.mutating = is_mutating(ask.handle);
    reply.records_digest = records.digest();
    if (ask.records) reply.payload = Bytes::of(records.encode());
    if (reply.hashes.size() != reply.checksums.size()) reply.hashes.clear();
    co_return reply;
  }
}

Task<bus::ReadPositions::Reply> InspectService::read_positions(bus::ReadPositions ask, bus::Caller) {
  if (const std::size_t count = std::max(ask.handles.size(), ask.required.size());
      count > bus::ReadPositions::kHandlesMax)
    co_await fail(Code::too_large, "{} chunks: at most {} at once", count, bus::ReadPositions::kHandlesMax);
  for (const bus::ReadPositions::Required& position : ask.required) {
    if (const std::optional<ChunkInfo> held = disks_.find(position.handle)) gate_.require(*held, position);
  }
  gate_.note_compared(ask.compared);
  bus::ReadPositions::Reply reply;
  for (const ChunkHandle handle : ask.handles) {
    const ChunkInfo held = disks_.find(handle).value_or(ChunkInfo());
    gate_.forget_if_reached(held);
    reply.positions.push_back({held.version, held.serial, held.length, held.returned, gate_.withholds(held)});
  }
  co_return reply;
}

Task<bus::MeasureChunks::Reply> InspectService::measure(bus::MeasureChunks ask, bus::Caller) {
  if (ask.handles.size() > bus::MeasureChunks::kChunksMax)
    co_await fail(Code::too_large, "{} chunks: at most {} at once", ask.handles.size(), bus::MeasureChunks::kChunksMax);
  bus::MeasureChunks::Reply reply;
  for (const ChunkHandle handle : ask.handles) {
    bus::MeasureChunks::Replica& replica = reply.replicas.emplace_back();
    if (!disks_.find(handle)) continue;
    const Result<std::vector<bool>> holes = co_await disks_.store_of(handle).reads().holes(handle).outcome();
    const std::optional<ChunkInfo> held = disks_.find(handle);
    if (!holes || !held || held->suspect || held->damaged) continue;
    replica = {held->version, held->length, without_holes(held->length, *holes)};
  }
  co_return reply;
}

Task<bus::ReadReplica::Reply> InspectService::read(bus::ReadReplica ask, bus::Caller) {
  if (ask.size == 0 || ask.size > kFragmentMax || ask.offset > kChunkSize - ask.size) {
    co_await fail(Code::invalid_argument, "chunk {}: a read of {} bytes at {}", ask.handle, ask.size, ask.offset);
  }
  Result<ReadBytes> got = co_await disks_.store_of(ask.handle).reads().read(ask.handle, ask.offset, ask.size).outcome();
  if (!got) {
    Error error = std::move(got).error();
    error.message = fmt::format("server {}: {}", self_, error.message);
    co_await fail(std::move(error));
  }
  bus::ReadReplica::Reply reply;
  reply.crcs = std::move(got->checksums);
  reply.length = got->length;
  if (ask.offset % kBlockSize == 0)
    reply.written_zeros =
        co_await disks_.store_of(ask.handle).reads().written_zeros(ask.handle, ask.offset, got->bytes);
  reply.payload = std::move(got->bytes);
  co_return reply;
}

Task<bus::ReadOrphan::Reply> InspectService::read_orphan(bus::ReadOrphan ask, bus::Caller caller) {
  bus::ReadReplica same{ask.handle, ask.offset, ask.size};
  bus::ReadReplica::Reply got = co_await read(std::move(same), std::move(caller));
  bus::ReadOrphan::Reply reply{std::move(got.crcs), got.length, std::move(got.payload)};
  co_return reply;
}

}  // namespace gfs::chunkserver
