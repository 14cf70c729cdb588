#include "chunkserver/repair/block_repairer.h"

#include <algorithm>

#include "base/log.h"
#include "base/probe.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/format/block_checksums.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kPage = 1024;
constexpr Duration kReadTime = 5s;

}  // namespace

Task<> BlockRepairer::run() {
  for (ChunkHandle at;;) {
    const std::vector<ChunkInfo> page = disks_.page(at, kPage);
    if (page.empty()) break;
    at = page.back().handle;
    for (const ChunkInfo& one : page) {
      if (one.damaged) note_damage(one.handle);
    }
    co_await endpoint_.executor().sleep(Duration::zero());
  }
  while (true) {
    co_await endpoint_.executor().sleep(kEvery);
    std::vector<ChunkHandle> looking;
    for (auto& [handle, next] : damaged_) {
      if (endpoint_.executor().now() < next.at) continue;
      next.at = endpoint_.executor().now() + next.pause;
      next.pause = std::min<Duration>(2 * next.pause, kSeldom);
      looking.push_back(handle);
    }
    for (ChunkHandle handle : looking) {
      const std::optional<ChunkInfo> held = disks_.find(handle);
      if (!held || !held->damaged) {
        damaged_.erase(handle);
        continue;
      }
      Result<> done = co_await repair(handle).outcome();
      if (!done) log::write_limited(log::Level::warn, "not_mended", {{"chunk", handle}, {"why", done.error().text()}});
    }
  }
}

Task<> BlockRepairer::repair(ChunkHandle handle) {
  bus::FindChunk::Reply found = co_await master_.find_chunk(handle);
  std::vector<bus::ListChunks::Holder> others;
  bool member = false;
  const auto unknown = [this](const bus::ListChunks::Holder& holder) {
    return holder.member && holder.server == self_ && holder.state == "ok";
  };
  if (std::ranges::any_of(found.chunk.members, unknown)) {
    PROBE("the master took a damaged replica for sound");
    master_.report_damage(handle, 0, "it is still damaged");
  }
  for (const bus::ListChunks::Holder& holder : found.chunk.members) {
    if (holder.member && holder.state == "ok" && holder.server != self_) co_return;  // the master replaces it
    member = member || (holder.member && holder.server == self_);
    if (holder.server != self_) others.push_back(holder);
  }
  if (!member) co_return;
  const BlocksSeen seen = co_await disks_.store_of(handle).reads().verify(handle, ReadFrom::disk);
  const bus::ReplicaState state = co_await disks_.store_of(handle).reads().state(handle);
  std::size_t left = 0;
  for (std::uint32_t block : seen.bad) {
    const std::uint32_t size = bytes_in_block(state.length, block);
    const bool kept = co_await write_from_memory(handle, block, size);
    if (kept) continue;
    const bool fetched = co_await fetch(handle, block, size, others);
    if (!fetched) ++left;
  }
  if (left > 0 && others.empty()) co_return;
  if (left > 0) co_await fail(Code::corrupt, "chunk {}: {} blocks are bad in every replica", handle, left);
  const bool good = co_await disks_.store_of(handle).repairs().settle_damage(handle);
  if (!good) co_return;
  if (seen.bad.empty()) {
    PROBE("a replica that could not be read for a while is sound again");
  } else {
    PROBE("a damaged replica was repaired from other damaged ones");
  }
  log::info("mended", {{"chunk", handle}, {"blocks", seen.bad.size()}});
  master_.report_repaired(handle);
}

// The disk has lost what the machine's memory still has.
Task<bool> BlockRepairer::write_from_memory(ChunkHandle handle, std::uint32_t block, std::uint32_t size) {
  Result<ReadBytes> got =
      co_await disks_.store_of(handle).reads().read(handle, std::uint64_t{block} * kBlockSize, size).outcome();
  if (!got) co_return false;
  Result<> put = co_await disks_.repair_block(handle, block, std::move(got->bytes)).outcome();
  if (put) PROBE("a block that was bad on the disk was written again from memory");
  co_return put.has_value();
}

Task<bool> BlockRepairer::fetch(ChunkHandle handle, std::uint32_t block, std::uint32_t size,
                                std::vector<bus::ListChunks::Holder> from) {
  for (const bus::ListChunks::Holder& one : from) {
    bus::ReadReplica ask;
    ask.handle = handle;
    ask.offset = std::uint64_t{block} * kBlockSize;
    ask.size = size;
    bus::CallOptions options;
    options.deadline = kReadTime;
    options.receiver = one.server;
    Result<bus::ReadReplica::Reply> got =
        co_await endpoint_.call(bus::Peer::at(one.address), std::move(ask), options).outcome();
    if (!got) continue;
    Result<> put = co_await disks_.repair_block(handle, block, std::move(got->payload)).outcome();
    if (put) co_return true;
  }
  co_return false;
}

}  // namespace gfs::chunkserver
