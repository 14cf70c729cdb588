#include "chunkserver/repair/turnover_file.h"

#include <algorithm>
#include <cstdlib>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"

namespace gfs::chunkserver {

namespace {

constexpr const char* kTurnoverPath = "turnover";
constexpr std::uint64_t kTurnoverMagic = 0x314e525554534647;  // "GFSTURN1"
constexpr std::uint32_t kTurnoverFormat = 1;
constexpr std::size_t kTurnoverSize = 8 + 4 + 5 * 8 + 4;
constexpr WallMs kSaveBusyEvery = 5'000, kSaveEvery = 600'000;
constexpr std::uint64_t kBusyChange = 10;  // replicas

bool differs_much(std::uint64_t one, std::uint64_t other) {
  return std::max(one, other) - std::min(one, other) >= kBusyChange;
}

}  // namespace

Task<TurnoverFile::Saved> TurnoverFile::load() {
  const std::shared_ptr<File> file = co_await disk_.open(kTurnoverPath, Disk::Mode::read);
  Result<Bytes> read = co_await file->read(0, kTurnoverSize).outcome();
  if (!read && read.error().code == Code::io_error) co_await disk_.remove(kTurnoverPath);
  const Bytes bytes = co_await std::move(read);
  ByteReader in(bytes.span());
  const std::uint64_t magic = in.u64();
  const std::uint32_t format = in.u32();
  const Saved saved{static_cast<WallMs>(in.u64()), {in.u64(), in.u64(), in.u64(), in.u64()}};
  const std::uint32_t checksum = in.u32();
  if (in.failed() || magic != kTurnoverMagic || format != kTurnoverFormat ||
      checksum != crc32c(bytes.data(), kTurnoverSize - 4))
    co_await fail(Code::corrupt, "{} is damaged", kTurnoverPath);
  co_return saved;
}

Task<> TurnoverFile::save(Saved saved) {
  const QuarantineLimit::Turnover &counts = saved.turnover, &before = written_.turnover;
  const bool is_busy =
      differs_much(counts.replaced, before.replaced) || differs_much(counts.replacing, before.replacing);
  const WallMs waited = std::abs(saved.time - written_.time);
  if (counts == before || waited < (is_busy ? kSaveBusyEvery : kSaveEvery)) co_return;
  written_ = saved;
  LittleEndianWriter out;
  out.u64(kTurnoverMagic);
  out.u32(kTurnoverFormat);
  for (const std::uint64_t number :
       {static_cast<std::uint64_t>(saved.time), counts.replacing, counts.replaced, counts.taken, counts.charged})
    out.u64(number);
  out.u32(crc32c(out.view()));
  const std::shared_ptr<File> file = co_await disk_.open(kTurnoverPath, Disk::Mode::write);
  Result<> written = co_await file->write(0, Bytes::of(out.take())).outcome();
  if (!written) co_await disk_.remove(kTurnoverPath);
  co_await std::move(written);
}

}  // namespace gfs::chunkserver
