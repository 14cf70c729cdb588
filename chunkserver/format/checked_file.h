// CheckedFile: the frame of a chunkserver's small files: a magic, a format number, the fields, and a CRC32C. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "base/result.h"

namespace gfs::chunkserver {

struct CheckedFile {
  std::string encode(const LittleEndianWriter& fields) const {
    LittleEndianWriter out;
    out.u64(magic);
    out.u32(format);
    out.raw(fields.view());
    out.u32(crc32c(out.view()));
    return out.take();
  }

  // Returns a reader that stands at the first field. corrupt, wrong_version.
  Result<ByteReader> decode(const Bytes& bytes) const {
    ByteReader in(bytes.span());
    if (in.u64() != magic) return fail(Code::corrupt, "{}: {}", path, wrong_magic);
    if (const std::uint32_t found = in.u32(); !in.failed() && found != format)
      return fail(Code::wrong_version, "{}: format {}, this program reads {}", path, found, format);
    const std::size_t body = bytes.size() - sizeof(std::uint32_t);
    if ((size != 0 && bytes.size() != size) ||
        ByteReader(bytes.span().subspan(body)).u32() != crc32c(bytes.data(), body))
      return damaged();
    return in;
  }

  std::unexpected<Error> damaged() const { return fail(Code::corrupt, "{}: its checksum does not match", path); }

  const char* path;
  std::uint64_t magic;
  std::uint32_t format;
  std::size_t size = 0;  // 0: any
  const char* wrong_magic = "it has the wrong magic";
};

}  // namespace gfs::chunkserver
