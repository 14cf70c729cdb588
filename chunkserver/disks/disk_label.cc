#include "chunkserver/disks/disk_label.h"

#include "base/encoding/little_endian.h"
#include "chunkserver/format/checked_file.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kLabelSize = 8 + 4 + 16 + 16 + 16 + 4;
constexpr std::size_t kNameMax = 4096;
constexpr std::size_t kListSizeMax = 8 + 4 + 4 + kDisksMax * (16 + 4 + kNameMax) + 4;
constexpr const char* kLabelPath = "disk";
constexpr const char* kListPath = "disks";
constexpr std::uint64_t kLabelMagic = 0x314b5344534647;  // "GFSDSK1"
constexpr std::uint64_t kListMagic = 0x314c5344534647;   // "GFSDSL1"
constexpr std::uint32_t kFormat = 1;
constexpr CheckedFile kLabel{kLabelPath, kLabelMagic, kFormat};
constexpr CheckedFile kList{kListPath, kListMagic, kFormat};

}  // namespace

std::string encode_disk_label(const DiskLabel& label) {
  LittleEndianWriter out;
  out.raw(std::span<const std::uint8_t>(label.server.bytes));
  out.raw(std::span<const std::uint8_t>(label.cluster.bytes));
  out.raw(std::span<const std::uint8_t>(label.disk.bytes));
  return kLabel.encode(out);
}

Result<DiskLabel> decode_disk_label(const Bytes& bytes) {
  Result<ByteReader> in = kLabel.decode(bytes);
  if (!in) return fail(std::move(in).error());
  DiskLabel label;
  label.server.bytes = in->id();
  label.cluster.bytes = in->id();
  label.disk.bytes = in->id();
  if (in->failed() || bytes.size() != kLabelSize || label.server.nil() || label.disk.nil())
    return fail(Code::corrupt, "{}: it is incomplete", kLabelPath);
  return label;
}

std::string encode_known_disks(const std::vector<KnownDisk>& disks) {
  LittleEndianWriter out;
  out.u32(static_cast<std::uint32_t>(disks.size()));
  for (const KnownDisk& one : disks) {
    const std::string_view name = std::string_view(one.name).substr(0, kNameMax);
    out.raw(std::span<const std::uint8_t>(one.disk.bytes));
    out.u32(static_cast<std::uint32_t>(name.size()));
    out.raw(name);
  }
  return kList.encode(out);
}

Result<std::vector<KnownDisk>> decode_known_disks(const Bytes& bytes) {
  Result<ByteReader> in = kList.decode(bytes);
  if (!in) return fail(std::move(in).error());
  const std::uint32_t count = in->u32();
  std::vector<KnownDisk> disks;
  for (std::uint32_t i = 0; i < count && !in->failed() && disks.size() < kDisksMax; ++i) {
    KnownDisk one;
    one.disk.bytes = in->id();
    one.name = in->text();
    disks.push_back(std::move(one));
  }
  if (in->failed() || in->left() != 4 || disks.size() != count)
    return fail(Code::corrupt, "{}: it is incomplete", kListPath);
  return disks;
}

namespace {

Result<std::uint64_t> rank_of_disk_label(const Bytes& bytes) {
  const auto read = decode_disk_label(bytes);
  if (!read) return fail(read.error());
  return read->cluster.nil() ? 0U : 1U;
}

}  // namespace

const DuplicatedFile kLabelFile{kLabelPath, kLabelSize, rank_of_disk_label};

namespace {

Result<std::uint64_t> rank_of_known_disks(const Bytes& bytes) {
  const auto read = decode_known_disks(bytes);
  if (!read) return fail(read.error());
  return read->size();  // a disk that is not listed could be taken for a new one
}

}  // namespace

const DuplicatedFile kKnownDisksFile{kListPath, kListSizeMax, rank_of_known_disks};

Task<std::optional<DiskLabel>> load_disk_label(Disk& disk) {
  Bytes bytes = co_await kLabelFile.load(disk);
  if (bytes.size() == 0) co_return std::nullopt;
  co_return co_await decode_disk_label(bytes);
}

Task<> save_disk_label(Disk& disk, DiskLabel label) { co_await kLabelFile.save(disk, encode_disk_label(label)); }

Task<std::vector<KnownDisk>> load_known_disks(Disk& disk) {
  Bytes bytes = co_await kKnownDisksFile.load(disk);
  if (bytes.size() == 0) co_return std::vector<KnownDisk>();
  co_return co_await decode_known_disks(bytes);
}

Task<> save_known_disks(Disk& disk, std::vector<KnownDisk> disks) {
  co_await kKnownDisksFile.save(disk, encode_known_disks(disks));
}

}  // namespace gfs::chunkserver
