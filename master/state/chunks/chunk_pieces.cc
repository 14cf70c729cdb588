// The format of ChunkTable in a checkpoint.
//
//   piece    := 1 server id...       at most kServersMax: the next slots, from 1 on
//             | 2 page...
//             | 3 place...           files that have chunks that were not made for them
//             | 4 (place part)...    the same, with parts of chunks: offset u64, or 2^64 - 1 for a whole chunk, and size u64
//   page     := border u64  size u32  records, as PackedMap packs them by handle; chunk_record.h has their bodies
//   place    := inode u64  index u32  handle u64
//
// Servers come before the chunks that name them, then the chunks in the order of their handles, then the places in the
// order of their files. The rest of the index by file is not written: it follows from the chunks.
#include <algorithm>
#include <map>

#include "base/encoding/little_endian.h"
#include "master/state/chunks/chunk_record.h"
#include "master/state/chunks/chunk_table.h"

namespace gfs::master {

namespace {

enum Kind : std::uint8_t { kServers = 1, kChunks = 2, kBorrowed = 3, kParts = 4 };

constexpr std::uint64_t kWhole = UINT64_MAX;

constexpr std::size_t kServersMax = 1000;
constexpr std::size_t kPieceFull = 15 << 10;  // bytes; one more page may follow

}  // namespace

ChunkTable::Frozen ChunkTable::freeze() const { return {servers_.freeze(), chunks_.freeze(), borrowed_.freeze()}; }

bool ChunkTable::Frozen::has_parts(const Files::Page& page) {
  for (Files::Records records(page); records.next();) {
    ByteReader place(records.body());
    (void)place.varint();
    if (!place.done()) return true;
  }
  return false;
}

bool ChunkTable::Frozen::next(std::string& piece) {
  const std::size_t begin = piece.size();
  if (servers_ && next_server_ < servers_->size()) {
    piece += static_cast<char>(kServers);
    const std::size_t end = std::min(next_server_ + kServersMax, servers_->size());
    for (; next_server_ < end; ++next_server_) {
      const ServerId& server = (*servers_)[next_server_];
      piece.append(server.bytes.begin(), server.bytes.end());
    }
    return true;
  }
  servers_.reset();
  if (next_page_ == pages_.size()) {
    if (next_borrowed_ == borrowed_.size()) return false;
    // A piece without parts is as it was before there were any.
    const bool parts = has_parts(*borrowed_[next_borrowed_]);
    piece += static_cast<char>(parts ? kParts : kBorrowed);
    while (next_borrowed_ < borrowed_.size() && piece.size() - begin < kPieceFull &&
           has_parts(*borrowed_[next_borrowed_]) == parts) {
      const std::shared_ptr<const Files::Page> page = std::move(borrowed_[next_borrowed_++]);
      for (Files::Records records(*page); records.next();) {
        ByteReader place(records.body());
        gfs::put(piece, records.key().inode.value);
        gfs::put(piece, records.key().index);
        gfs::put(piece, place.varint());
        if (!parts) continue;
        const bool whole = place.done();
        gfs::put(piece, whole ? kWhole : place.varint());
        gfs::put(piece, whole ? 0 : place.varint());
      }
    }
    return true;
  }
  piece += static_cast<char>(kChunks);
  while (next_page_ < pages_.size() && piece.size() - begin < kPieceFull) {
    const std::shared_ptr<const Chunks::Page> page = std::move(pages_[next_page_++]);
    gfs::put(piece, page->border.value);
    gfs::put(piece, static_cast<std::uint32_t>(page->bytes.size()));
    piece += page->view();
  }
  return true;
}

Result<> ChunkTable::load(std::string_view piece) {
  ByteReader reader(piece);
  const auto kind = reader.number<std::uint8_t>();
  if (reader.done()) return fail(Code::malformed, "a piece of the chunk table of {} bytes", piece.size());
  switch (kind) {
    case kServers:
      return load_servers(reader);
    case kChunks:
      return load_chunks(reader);
    case kBorrowed:
      return load_borrowed(reader, false);
    case kParts:
      return load_borrowed(reader, true);
    default:
      return fail(Code::malformed, "a piece of the chunk table of kind {}", kind);
  }
}

Result<> ChunkTable::load_servers(ByteReader& piece) {
  while (!piece.done()) {
    ServerId server;
    const std::string_view bytes = piece.bytes(server.bytes.size());
    if (piece.failed()) return fail(Code::malformed, "the chunk table's servers are cut off");
    std::copy(bytes.begin(), bytes.end(), server.bytes.begin());
    if (servers_.has(server)) return fail(Code::malformed, "server {} is in the chunk table twice", server);
    (void)servers_.slot(server);
  }
  return {};
}

Result<> ChunkTable::load_chunks(ByteReader& piece) {
  ChunkHandle before = chunks_.last().value_or(ChunkHandle{});
  while (!piece.done()) {
    const ChunkHandle border{piece.number<std::uint64_t>()};
    const auto size = piece.number<std::uint32_t>();
    Chunks::Records records(border, piece.bytes(size));
    if (piece.failed()) return fail(Code::malformed, "a page of chunks after {} is cut off", before);
    Result<> loaded = load_page(records, before);
    if (!loaded) return loaded;
  }
  return {};
}

// `before`: the last chunk that was loaded.
Result<> ChunkTable::load_page(Chunks::Records& records, ChunkHandle& before) {
  Chunk chunk;
  while (records.next()) {
    const ChunkHandle handle = records.key();
    if (handle <= before) return fail(Code::malformed, "chunk {} comes after chunk {}", handle, before);
    const Result<> decoded = decode_chunk(records.body(), servers_.ids(), chunk);
    if (!decoded) return fail(Code::malformed, "chunk {}: {}", handle, decoded.error().message);
    const ChunkHandle other = chunk.inode.value == 0 ? ChunkHandle{} : at(chunk.inode, chunk.index);
    if (other.value != 0) {
      return fail(Code::malformed, "chunks {} and {} are both number {} of file {}", other, handle, chunk.index,
                  chunk.inode);
    }
    add(handle, chunk);
    before = handle;
  }
  if (records.failed()) return fail(Code::malformed, "the bytes after chunk {} are no chunk", before);
  return {};
}

Result<> ChunkTable::load_borrowed(ByteReader& piece, bool parts) {
  while (!piece.done()) {
    const InodeId inode{piece.number<std::uint64_t>()};
    const auto index = piece.number<std::uint32_t>();
    const ChunkHandle handle{piece.number<std::uint64_t>()};
    std::optional<ChunkPart> part;
    if (parts) {
      const auto offset = piece.number<std::uint64_t>();
      part = ChunkPart{offset, piece.number<std::uint64_t>()};
      if (offset == kWhole) part.reset();
    }
    if (piece.failed()) return fail(Code::malformed, "the places of shared chunks are cut off");
    const std::optional<Chunk> chunk = find(handle);
    if (!chunk || chunk->index != index || chunk->inode == inode || inode.value == 0)
      return fail(Code::malformed, "file {} cannot have chunk {} as its number {}", inode, handle, index);
    if (!files_.put({inode, index}, place_record(handle, part)))
      return fail(Code::malformed, "file {} has two chunks of number {}", inode, index);
    (void)borrowed_.put({inode, index}, place_record(handle, part));
  }
  return {};
}

Result<> ChunkTable::check_loaded(const std::function<bool(InodeId)>& is_file) const {
  Result<> right;
  std::map<ChunkHandle, std::uint32_t> borrowers;
  walk_borrowed([&](InodeId inode, std::uint32_t, ChunkHandle handle) {
    ++borrowers[handle];
    if (!is_file(inode)) right = fail(Code::malformed, "chunk {} is of inode {}, no file", handle, inode);
    return right.has_value();
  });
  if (!right) return right;
  walk({}, [&](ChunkHandle handle, const Chunk& chunk) {
    const bool owned = chunk.inode.value != 0;
    if (owned && !is_file(chunk.inode)) {
      right = fail(Code::malformed, "chunk {} is of inode {}, no file", handle, chunk.inode);
      return false;
    }
    auto found = borrowers.empty() ? borrowers.end() : borrowers.find(handle);
    const std::uint32_t files = (found == borrowers.end() ? 0 : found->second) + (owned ? 1 : 0);
    if (files != chunk.references)
      right = fail(Code::malformed, "chunk {} counts {} files, but {} have it", handle, chunk.references, files);
    return right.has_value();
  });
  return right;
}

}  // namespace gfs::master
