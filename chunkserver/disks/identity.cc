#include "chunkserver/disks/identity.h"

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "chunkserver/disks/disk_label.h"

namespace gfs::chunkserver {

namespace {

constexpr std::uint64_t kMagic = 0x31444953534647;  // "GFSSID1"
constexpr std::uint32_t kFormat = 1;
constexpr std::size_t kSize = 8 + 4 + 16 + 16 + 4;
constexpr const char* kPath = "identity";

}  // namespace

std::string encode_identity(const Identity& identity) {
  LittleEndianWriter out;
  out.u64(kMagic);
  out.u32(kFormat);
  out.raw(std::span<const std::uint8_t>(identity.server.bytes));
  out.raw(std::span<const std::uint8_t>(identity.cluster.bytes));
  out.u32(crc32c(out.view()));
  return out.take();
}

Result<Identity> decode_identity(const Bytes& bytes) {
  ByteReader in(bytes.span());
  if (in.u64() != kMagic) return fail(Code::corrupt, "{}: not an identity file", kPath);
  const std::uint32_t format = in.u32();
  if (!in.failed() && format != kFormat)
    return fail(Code::wrong_version, "{}: format {}, this program reads {}", kPath, format, kFormat);
  Identity identity;
  identity.server.bytes = in.id();
  identity.cluster.bytes = in.id();
  const std::uint32_t checksum = in.u32();
  if (in.failed() || bytes.size() != kSize || checksum != crc32c(bytes.data(), kSize - 4) || identity.server.nil()) {
    return fail(Code::corrupt, "{}: its checksum does not match", kPath);
  }
  return identity;
}

namespace {

Result<std::uint64_t> rank_of_identity(const Bytes& bytes) {
  const auto read = decode_identity(bytes);
  if (!read) return fail(read.error());
  return read->cluster.nil() ? 0U : 1U;
}

}  // namespace

const DuplicatedFile kIdentityFile{kPath, kSize, rank_of_identity};

Task<bool> has_identity(Disk& disk) { return kIdentityFile.exists(disk); }

Task<Identity> load_identity(Disk& disk, Random& random) {
  if (const Bytes bytes = co_await kIdentityFile.load(disk); !bytes.empty()) co_return co_await decode_identity(bytes);
  if (std::optional<DiskLabel> label = co_await load_disk_label(disk)) {
    co_await fail(Code::conflict,
                  "it is disk {} of server {}, but not its first directory: name the directory with the {} "
                  "file first",
                  label->disk, label->server, kPath);
  }
  if (co_await disk.exists("chunks")) {
    std::vector<Disk::Entry> chunks = co_await disk.list("chunks");
    if (!chunks.empty()) co_await fail(Code::not_formatted, "the directory has chunks but no {} file", kPath);
  }
  Identity identity;
  identity.server = ServerId::random(random);
  co_await save_identity(disk, identity);
  co_return identity;
}

Task<> save_identity(Disk& disk, Identity identity) { return kIdentityFile.save(disk, encode_identity(identity)); }

}  // namespace gfs::chunkserver
