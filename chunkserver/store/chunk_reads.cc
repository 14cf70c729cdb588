#include "chunkserver/store/chunk_reads.h"

#include <algorithm>
#include <ranges>

#include "base/encoding/crc32c.h"
#include "base/encoding/hash64.h"
#include "chunkserver/store/chunk_use.h"
#include "chunkserver/store/sparse_write.h"

namespace gfs::chunkserver {

namespace {

Future<Bytes> read_from(ReadFrom source, File& file, std::uint64_t offset, std::uint64_t size) {
  if (source == ReadFrom::disk) return file.read_stored(offset, size);
  return source == ReadFrom::direct ? file.read_direct(offset, size) : file.read(offset, size);
}

}  // namespace

Task<ReadBytes> ChunkReads::read(ChunkHandle handle, std::uint64_t offset, std::uint64_t size) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  co_await chunks_.load(chunk);
  while (true) {
    ReadBytes out;
    out.length = chunk->length;
    out.version = chunk->version;
    if (offset >= out.length || size == 0) co_return out;
    const std::uint64_t wanted = std::min(size, out.length - offset);
    const SkippedRanges skipped = chunk->skipped;  // a write may fill a range after its zeros have been read
    const auto first = static_cast<std::uint32_t>(offset / kBlockSize);
    const auto last = static_cast<std::uint32_t>((offset + wanted - 1) / kBlockSize);
    const std::uint64_t begin = std::uint64_t{first} * kBlockSize;
    const ReadFrom source = core_.direct.note_read(handle, offset, wanted) ? ReadFrom::direct : ReadFrom::memory;
    Verified blocks = co_await verified_blocks(chunk, first, last, out.length, source);
    if (blocks.length < out.length) continue;  // truncated meanwhile
    out.version = chunk->version;              // never older than the bytes
    out.bytes = blocks.bytes.slice(offset - begin, wanted);
    if (!chunk->appended) out.unsettled = skipped.unsettled(offset, out.bytes.view(), opened_, core_.executor.now());
    for (const Piece& piece : pieces_of(offset, wanted)) {
      const bool whole = piece.begin == 0 && piece.size == bytes_in_block(blocks.length, piece.block);
      out.checksums.push_back(whole ? blocks.checksums[piece.block - first]
                                    : crc32c(out.bytes.data() + piece.from, piece.size));
    }
    co_return out;
  }
}

Task<bus::ReplicaState> ChunkReads::state(ChunkHandle handle) {
  Chunk* chunk = co_await chunks_.held(handle);
  if (!chunk->known()) co_await fail(Code::not_found, "chunk {}: not held here", handle);
  ChunkUse use(chunk);
  co_await chunks_.load(chunk);
  bus::ReplicaState state;
  state.version = chunk->version;
  state.serial = chunk->serial;
  state.length = chunk->length;
  state.sealed = chunk->sealed;
  state.digest = state_digest(chunk->length, chunk->sealed, chunk->checksums, chunk->records.digest());
  state.suspect = chunk->suspect;
  state.damaged = chunk->damaged;
  state.distrusted = chunk->distrusted;
  co_return state;
}

Task<std::vector<std::uint32_t>> ChunkReads::checksums(ChunkHandle handle) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  co_await chunks_.load(chunk);
  co_return chunk->checksums;
}

Task<std::vector<bool>> ChunkReads::holes(ChunkHandle handle) {
  static const std::uint32_t zero_block = crc32c_zeros(kBlockSize);
  Chunk* chunk = co_await chunks_.held(handle);
  const ChunkUse use(chunk);
  co_await chunks_.load(chunk);
  const auto has_zeros = [chunk](std::uint32_t block) {
    const std::uint32_t size = bytes_in_block(chunk->length, block);
    return chunk->checksums[block] == (size == kBlockSize ? zero_block : crc32c_zeros(size));
  };
  std::vector<bool> holes;
  if (std::ranges::any_of(std::views::iota(0U, blocks_of(chunk->length)), has_zeros)) {
    const std::shared_ptr<File> file = co_await core_.files.open(handle, false);
    holes = co_await file->holes(kBlockSize);
  }
  holes.resize(blocks_of(chunk->length));
  for (std::uint32_t block = 0; block < holes.size(); ++block) holes[block] = holes[block] && has_zeros(block);
  co_return holes;
}

Task<std::uint32_t> ChunkReads::written_zeros(ChunkHandle handle, std::uint64_t offset, Bytes bytes) {
  std::uint32_t zeros = 0;
  for (std::uint32_t i = 0; i < blocks_of(bytes.size()); ++i) zeros |= is_zero_block(bytes, i) ? 1U << i : 0;
  if (zeros == 0) co_return 0;
  const std::vector<bool> found = (co_await holes(handle).outcome()).value_or(std::vector<bool>());
  for (std::uint64_t i = 0, block = offset / kBlockSize; i < blocks_of(bytes.size()) && block < found.size();
       ++i, ++block) {
    if (found[block]) zeros &= ~(1U << i);
  }
  co_return zeros;
}

Task<AppendRecords> ChunkReads::records(ChunkHandle handle) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  co_await chunks_.load(chunk);
  co_return chunk->records;
}

Task<std::optional<AppendRecord>> ChunkReads::check_append(ChunkHandle handle, AppendRecords::Ask ask,
                                                           std::uint64_t pending_last) {
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  co_await chunks_.load(chunk);
  co_return co_await core_.evicted.check(handle, chunk->records, ask, pending_last);
}

Task<BlocksSeen> ChunkReads::verify(ChunkHandle handle, ReadFrom from) {
  constexpr std::uint32_t kAtOnce = kFragmentMax / kBlockSize;
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  co_await chunks_.load(chunk);
  BlocksSeen out;
  for (std::uint32_t first = 0; first < blocks_of(chunk->length); first += kAtOnce) {
    // Cached pages are read on this thread. A whole chunk at once would delay clients by 30 ms.
    if (first > 0) co_await core_.executor.sleep(Duration::zero());
    Seen seen = co_await look_at(chunk, first, first + kAtOnce - 1, from);
    if (!seen.bad.empty()) chunks_.damage(chunk, seen.bad.front(), seen.reason);
    out.bad.insert(out.bad.end(), seen.bad.begin(), seen.bad.end());
    for (std::uint32_t i = 0; i < seen.checksums.size(); ++i) out.hashes.push_back(hash_of(seen, first, i));
  }
  co_return out;
}

Task<VerifiedPart> ChunkReads::verify_part(ChunkHandle handle, std::uint32_t first) {
  constexpr std::uint32_t kAtOnce = kFragmentMax / kBlockSize;
  Chunk* chunk = co_await chunks_.held(handle);
  ChunkUse use(chunk);
  co_await chunks_.load(chunk);
  VerifiedPart part;
  Seen seen = co_await look_at(chunk, first, first + kAtOnce - 1, ReadFrom::disk);
  if (!seen.bad.empty()) chunks_.damage(chunk, seen.bad.front(), seen.reason);
  part.bytes = seen.bytes.size();
  part.bad = std::move(seen.bad);
  part.next = first + kAtOnce;
  part.last = part.next >= blocks_of(chunk->length);
  co_return part;
}

// Reads the blocks [first, last] that the chunk has and compares them with their checksums. Mutations may run
// meanwhile: appends do not change the bytes before `length`; an overwrite is waited for, and if one ran during the
// read, the blocks are read again.
Task<ChunkReads::Seen> ChunkReads::look_at(Chunk* chunk, std::uint32_t first, std::uint32_t last, ReadFrom source) {
  Activity& activity = *chunk->activity;
  const std::uint64_t begin = std::uint64_t{first} * kBlockSize;
  while (true) {
    while (activity.overwriting) co_await core_.executor.sleep(1ms);
    const std::uint64_t overwrites = activity.overwrites;
    Seen seen;
    // An append may change the last block's checksum during the read: take length and checksums now.
    seen.length = chunk->length;
    const std::uint32_t end = std::min(last + 1, blocks_of(seen.length));
    if (first >= end) co_return seen;
    seen.checksums.assign(chunk->checksums.begin() + first, chunk->checksums.begin() + end);
    Result<std::shared_ptr<File>> file = co_await core_.files.open(chunk->handle, false).outcome();
    if (file) {
      const std::uint64_t wanted = std::min<std::uint64_t>(seen.length, std::uint64_t{end} * kBlockSize) - begin;
      Result<Bytes> got = co_await read_from(source, **file, begin, wanted).outcome();
      if (!got && got.error().code == Code::overloaded)
        co_await fail(std::move(got).error());  // says nothing about the bytes
      if (got) seen.bytes = std::move(*got);
      seen.reason = got ? "stored bytes do not match their checksum" : got.error().message;
    } else if (file.error().code == Code::not_found) {
      seen.reason = "the data file is missing";
    } else {
      co_await fail(std::move(file).error());
    }
    for (std::uint32_t block = first; block < end; ++block) {
      const std::uint64_t from = std::uint64_t{block - first} * kBlockSize;
      const std::uint32_t have = bytes_in_block(seen.length, block);
      if (from + have > seen.bytes.size() || crc32c(seen.bytes.data() + from, have) != seen.checksums[block - first]) {
        seen.bad.push_back(block);
      }
    }
    if (seen.bad.empty() || activity.overwrites == overwrites) co_return seen;
  }
}

std::uint64_t ChunkReads::hash_of(const Seen& seen, std::uint32_t first, std::uint32_t number) {
  Bytes block = seen.bytes.slice(std::uint64_t{number} * kBlockSize, bytes_in_block(seen.length, first + number));
  return hash64(block.data(), block.size());
}

Task<ChunkReads::Verified> ChunkReads::verified_blocks(Chunk* chunk, std::uint32_t first, std::uint32_t last,
                                                       std::uint64_t length, ReadFrom source) {
  Seen seen = co_await look_at(chunk, first, last, source);
  if (!seen.bad.empty()) {
    chunks_.damage(chunk, seen.bad.front(), seen.reason);
    co_await fail(Code::corrupt, "chunk {} block {}: {}", chunk->handle, seen.bad.front(), seen.reason);
  }
  const std::uint64_t begin = std::uint64_t{first} * kBlockSize;
  const std::uint64_t end = std::min<std::uint64_t>(length, (std::uint64_t{last} + 1) * kBlockSize);
  co_return Verified{seen.bytes.slice(0, end - begin), std::move(seen.checksums), seen.length};
}

}  // namespace gfs::chunkserver
