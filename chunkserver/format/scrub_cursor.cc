#include "chunkserver/format/scrub_cursor.h"

#include "base/encoding/little_endian.h"
#include "chunkserver/format/checked_file.h"

namespace gfs::chunkserver {

namespace {

constexpr std::uint64_t kMagic = 0x31425243534647;  // "GFSCRB1"
constexpr std::uint32_t kFormat = 1;
constexpr std::size_t kNumbers = 10;
constexpr std::size_t kSize = 8 + 4 + kNumbers * 8 + 4;
constexpr CheckedFile kFile{"scrub", kMagic, kFormat, kSize};

}  // namespace

std::string encode_scrub_cursor(const ScrubCursor& cursor) {
  LittleEndianWriter out;
  out.u64(cursor.at.value);
  out.u64(static_cast<std::uint64_t>(cursor.begun));
  out.u64(static_cast<std::uint64_t>(cursor.ended));
  out.u64((cursor.paused ? 1u : 0u) | (cursor.hurried ? 2u : 0u));
  for (std::uint64_t number :
       {cursor.chunks, cursor.bytes, cursor.bad, cursor.differing, cursor.last_bad, cursor.last_differing}) {
    out.u64(number);
  }
  return kFile.encode(out);
}

Result<ScrubCursor> decode_scrub_cursor(const Bytes& bytes) {
  Result<ByteReader> in = kFile.decode(bytes);
  if (!in) return fail(std::move(in));
  ScrubCursor cursor;
  cursor.at.value = in->u64();
  cursor.begun = static_cast<WallMs>(in->u64());
  cursor.ended = static_cast<WallMs>(in->u64());
  const std::uint64_t flags = in->u64();
  cursor.paused = (flags & 1) != 0;
  cursor.hurried = (flags & 2) != 0;
  for (std::uint64_t* number :
       {&cursor.chunks, &cursor.bytes, &cursor.bad, &cursor.differing, &cursor.last_bad, &cursor.last_differing}) {
    *number = in->u64();
  }
  return cursor;
}

}  // namespace gfs::chunkserver
