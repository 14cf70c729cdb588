#include "chunkserver/disks/disk_generation.h"

#include "base/disk/small_file.h"
#include "base/encoding/little_endian.h"
#include "base/log.h"
#include "chunkserver/format/checked_file.h"

namespace gfs::chunkserver {

namespace {

constexpr std::uint64_t kMagic = 0x314e4547534647;  // "GFSGEN1"
constexpr std::uint32_t kFormat = 1;
constexpr std::size_t kBootSize = 36;
constexpr std::size_t kSize = 8 + 4 + 8 + 8 + kBootSize + 4;
constexpr const char* kPath = "generation";
constexpr CheckedFile kFile{kPath, kMagic, kFormat, kSize};

}  // namespace

std::string encode_generation(const DiskGeneration& generation) {
  LittleEndianWriter out;
  out.u64(generation.confirmed);
  out.u64(generation.next);
  const std::string boot = generation.boot.substr(0, kBootSize);
  out.raw(std::string_view(boot));
  out.zeros(kBootSize - boot.size());
  return kFile.encode(out);
}

Result<DiskGeneration> decode_generation(const Bytes& bytes) {
  Result<ByteReader> in = kFile.decode(bytes);
  if (!in) return fail(std::move(in));
  DiskGeneration generation;
  generation.confirmed = in->u64();
  generation.next = in->u64();
  const std::string_view boot = in->bytes(kBootSize);
  generation.boot = boot.substr(0, boot.find('\0'));
  return generation;
}

Task<DiskGeneration> begin_generation(Disk& disk, Random& random) {
  DiskGeneration generation;
  Result<Bytes> bytes = co_await read_small(disk, kPath, kSize).outcome();
  Result<DiskGeneration> read = generation;
  if (!bytes) read = fail(std::move(bytes).error());
  if (bytes && !bytes->empty()) read = decode_generation(*bytes);
  if (!read && !is_damage(read.error())) co_await fail(std::move(read).error());
  if (!read)
    log::error("disk_generation_damaged", {{"why", read.error().message}, {"then", "its replicas are in doubt"}});
  if (read) generation = std::move(*read);
  if (generation.next != 0) co_return generation;
  DiskGeneration begun = generation;
  begun.next = std::max<std::uint64_t>(random.next(), 1);
  Result<> written = co_await replace_small(disk, kPath, encode_generation(begun)).outcome();
  if (written) co_return begun;
  if (written.error().code != Code::no_space && written.error().code != Code::read_only) co_await std::move(written);
  log::warn("disk_generation_not_begun", {{"why", written.error().message}});
  co_return generation;
}

Task<DiskGeneration> confirm_generation(Disk& disk, DiskGeneration generation, std::string boot) {
  generation.confirmed = generation.present();
  generation.next = 0;
  generation.boot = std::move(boot);
  co_await replace_small(disk, kPath, encode_generation(generation));
  co_return generation;
}

Task<> repair_generation(Disk& disk, DiskGeneration generation) {
  const Result<Bytes> read = co_await read_small(disk, kPath, kSize, SmallRead::stored).outcome();
  if (read ? read->view() == encode_generation(generation) : !is_damage(read.error())) co_return;
  co_await replace_small(disk, kPath, encode_generation(generation));
  log::warn("file_repaired", {{"file", kPath}, {"why", read ? "it has changed on the disk" : read.error().text()}});
}

}  // namespace gfs::chunkserver
