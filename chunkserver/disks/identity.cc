#include "chunkserver/disks/identity.h"

#include "base/encoding/little_endian.h"
#include "chunkserver/disks/disk_label.h"
#include "chunkserver/format/checked_file.h"

namespace gfs::chunkserver {

namespace {

constexpr std::uint64_t kMagic = 0x31444953534647;  // "GFSSID1"
constexpr std::uint32_t kFormat = 1;
constexpr std::size_t kSize = 8 + 4 + 16 + 16 + 4;
constexpr const char* kPath = "identity";
constexpr CheckedFile kFile{kPath, kMagic, kFormat, kSize, "not an identity file"};

}  // namespace

std::string encode_identity(const Identity& identity) {
  LittleEndianWriter out;
  out.raw(std::span<const std::uint8_t>(identity.server.bytes));
  out.raw(std::span<const std::uint8_t>(identity.cluster.bytes));
  return kFile.encode(out);
}

Result<Identity> decode_identity(const Bytes& bytes) {
  Result<ByteReader> in = kFile.decode(bytes);
  if (!in) return fail(std::move(in));
  Identity identity;
  identity.server.bytes = in->id();
  identity.cluster.bytes = in->id();
  if (identity.server.nil()) return kFile.damaged();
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
