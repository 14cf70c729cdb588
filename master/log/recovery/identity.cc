#include "master/log/recovery/identity.h"

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "master/log/journal/log_store.h"

namespace gfs::master {

namespace {

constexpr std::string_view kMagic{"GFSMSTR\n", 8};
constexpr std::uint32_t kFormat = 1;
constexpr std::uint32_t kInGroup = 2;  // the format for a member of a group, which older programs refuse
constexpr std::size_t kSize = 8 + 4 + 16 + 8 + 4;
const std::string kPath = "identity";
const std::string kTemporaryPath = "identity.tmp";

}  // namespace

std::string encode_identity(const Identity& identity) {
  std::string text(kMagic);
  put(text, identity.grouped ? kInGroup : kFormat);
  text.append(reinterpret_cast<const char*>(identity.cluster.bytes.data()), 16);
  put(text, identity.epoch);
  put(text, crc32c(text));
  return text;
}

Result<Identity> decode_identity(const Bytes& bytes) {
  if (bytes.size() < 12 || !bytes.view().starts_with(kMagic))
    return fail(Code::corrupt, "{}: not a master's identity file", kPath);
  ByteReader in(bytes.view().substr(kMagic.size()));
  std::uint32_t format = in.u32();
  if (format != kFormat && format != kInGroup)
    return fail(Code::wrong_version, "{}: format {}, this program reads {}", kPath, format, kInGroup);
  if (bytes.size() != kSize) return fail(Code::corrupt, "{}: {} bytes instead of {}", kPath, bytes.size(), kSize);
  Identity identity;
  identity.grouped = format == kInGroup;
  identity.cluster.bytes = in.id();
  identity.epoch = in.u64();
  if (in.u32() != crc32c(bytes.data(), kSize - 4) || identity.cluster.nil()) {
    return fail(Code::corrupt, "{}: its checksum does not match", kPath);
  }
  return identity;
}

namespace {

Result<std::uint64_t> rank_of_identity(const Bytes& bytes) {
  const auto read = decode_identity(bytes);
  if (!read) return fail(read.error());
  return 2 * read->epoch + (read->grouped ? 1 : 0);
}

}  // namespace

const DuplicatedFile kIdentityFile{"identity", kSize, rank_of_identity};

Task<Identity> load_identity(Disk& disk) {
  const Bytes bytes = co_await kIdentityFile.load(disk);
  if (bytes.empty())
    co_await fail(Code::not_formatted, "the directory has no {} file: it was never formatted as a master's", kPath);
  co_return co_await decode_identity(bytes);
}

Task<> save_identity(Disk& disk, Identity identity) { return kIdentityFile.save(disk, encode_identity(identity)); }

bool is_allowed_in_new_directory(std::string_view name) {
  return name == "LOCK" || name == "lost+found" || name == kTemporaryPath || name == "log" || name == "vote" ||
         name.starts_with("endorsements") || name.starts_with("key") || name.starts_with("admin.key") ||
         name.starts_with("http.pem");
}

Task<> check_empty(Disk& disk) {
  const bool formatted = co_await kIdentityFile.exists(disk);
  if (formatted)
    co_await fail(Code::refused,
                  "the directory is formatted already; start without --format and --restore, or choose an empty one");
  std::vector<Disk::Entry> entries = co_await disk.list("");
  for (const Disk::Entry& entry : entries) {
    if (is_allowed_in_new_directory(entry.name)) continue;
    co_await fail(Code::refused, "the directory is not empty: {} is in it; choose an empty one with --data",
                  entry.name);
  }
  bool unused = co_await LogStore::is_unused(disk);
  if (!unused)
    co_await fail(Code::refused, "the directory is not empty: a log is in it; choose an empty one with --data");
}

}  // namespace gfs::master
