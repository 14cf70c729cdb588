// Block checksums: one CRC32C for each 64 KiB block, over the bytes that the chunk has in it.
//
// A full block keeps the checksum that the writer sent, so one checksum protects the bytes from the client's memory to
// the reader's. An append into a partial block continues the checksum without reading the block: if the old bytes have
// rotted, the next read finds it, and no new checksum hides it. An overwrite of part of a block verifies the old bytes
// first.
//
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/id.h"
#include "base/result.h"

namespace gfs::chunkserver {

// A part of a byte range that lies within one block. Each piece has its own checksum on the wire.
struct Piece {
  std::uint32_t block = 0;
  std::uint32_t begin = 0;  // offset in the block
  std::uint32_t size = 0;
  std::uint64_t from = 0;  // offset in the range
};
std::vector<Piece> pieces_of(std::uint64_t offset, std::uint64_t size);

// One checksum for each piece, as sent on the wire.
std::vector<std::uint32_t> wire_checksums(std::uint64_t offset, const Bytes& bytes);
// The same for an append that has got its offset. `sent`: its verified checksums for offset 0, which often fit.
std::vector<std::uint32_t> placed_checksums(std::uint64_t offset, const Bytes& bytes,
                                            const std::vector<std::uint32_t>& sent);
// corrupt: names the block that does not match. invalid_argument: wrong number of checksums.
Result<> verify_wire(std::uint64_t offset, const Bytes& bytes, const std::vector<std::uint32_t>& checksums);
// CRC32C over the checksums, written as little-endian words.
std::uint32_t digest_of(const std::vector<std::uint32_t>& checksums);

// What replicas compare. Equal length, seal, blocks and append records (by their digest) give equal digests.
std::uint32_t state_digest(std::uint64_t length, bool sealed, const std::vector<std::uint32_t>& checksums,
                           std::uint32_t records_digest);

// Converts between a plain checksum and the one stored on disk, which depends on chunk and block number. Its own
// inverse.
std::uint32_t salted(ChunkHandle handle, std::uint32_t block, std::uint32_t checksum);

// How a mutation changes the checksums: the new ones of blocks [first, first + checksums.size()).
struct BlockChange {
  std::uint32_t first = 0;
  std::vector<std::uint32_t> checksums;
  std::uint64_t length = 0;  // of the chunk, after the mutation
};

// The blocks that the write covers only in part: their new checksums need the old bytes.
std::vector<std::uint32_t> blocks_to_merge(std::uint64_t length, std::uint64_t offset, std::uint64_t size);

// Truncates a chunk to `length` bytes. `last`: the verified bytes of the block that is cut in two, if there is one.
BlockChange cut_of(std::uint64_t length, const Bytes& last);

// Zeroes the part of a range that the chunk has. `old`: the verified bytes of blocks_to_merge().
BlockChange punch_of(std::uint64_t length, std::uint64_t offset, std::uint64_t size,
                     const std::map<std::uint32_t, Bytes>& old);

// `tail`: the checksum of the chunk's last block, if that is partial. `wire`: already verified. `old`: the verified
// bytes of blocks_to_merge(). A gap between the old end and the write is filled with zeros.
BlockChange change_of(std::uint64_t length, std::uint32_t tail, std::uint64_t offset, const Bytes& bytes,
                      const std::vector<std::uint32_t>& wire, const std::map<std::uint32_t, Bytes>& old);

}  // namespace gfs::chunkserver
