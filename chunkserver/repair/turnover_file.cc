#include "chunkserver/repair/turnover_file.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"

namespace gfs::chunkserver {

namespace {

constexpr const char* kTurnoverPath = "turnover";
constexpr std::uint64_t kTurnoverMagic = 0x314e525554534647;  // "GFSTURN1"
constexpr std::uint32_t kTurnoverFormat = 1;
constexpr std::size_t kTurnoverSize = 8 + 4 + 5 * 8 + 4;
// A second part follows. Its checksum is combined with the first one, so the parts of two writes do not match.
constexpr std::size_t kExtendedSize = kTurnoverSize + 11 * 8 + 4;
constexpr WallMs kSaveBusyEvery = 1'000, kSaveEvery = 600'000;
constexpr std::uint64_t kBusyChange = 10;  // replicas

bool differs_much(std::uint64_t one, std::uint64_t other) {
  return std::max(one, other) - std::min(one, other) >= kBusyChange;
}

bool differs_much(const DeletionBudget::Saved& one, const DeletionBudget::Saved& other) {
  return differs_much(one.spent, other.spent) || differs_much(one.credit, other.credit) ||
         differs_much(one.set_aside, other.set_aside);
}

}  // namespace

Task<TurnoverFile::Saved> TurnoverFile::load() {
  const std::shared_ptr<File> file = co_await disk_.open(kTurnoverPath, Disk::Mode::read);
  Result<Bytes> read = co_await file->read(0, kExtendedSize).outcome();
  if (!read && read.error().code == Code::io_error) co_await disk_.remove(kTurnoverPath);
  const Bytes bytes = co_await std::move(read);
  ByteReader in(bytes.span());
  const std::uint64_t magic = in.u64();
  const std::uint32_t format = in.u32();
  const auto time = static_cast<WallMs>(in.u64());
  const DeletionBudget::Saved first{in.u64(), in.u64(), in.u64(), in.u64()};
  const std::uint32_t checksum = in.u32();
  if (in.failed() || magic != kTurnoverMagic || format != kTurnoverFormat ||
      checksum != crc32c(bytes.data(), kTurnoverSize - 4))
    co_await fail(Code::corrupt, "{} is damaged", kTurnoverPath);
  QuarantineLimit::Turnover counts{.large = first, .bytes = {}, .small = {}};
  counts.large.set_aside = in.u64();
  for (DeletionBudget::Saved* one : {&counts.bytes, &counts.small})
    *one = {in.u64(), in.u64(), in.u64(), in.u64(), in.u64()};
  const std::uint32_t second_checksum = in.u32();
  const bool is_whole = !in.failed() && second_checksum == (checksum ^ crc32c(bytes.data() + kTurnoverSize,
                                                                              kExtendedSize - kTurnoverSize - 4));
  if (!is_whole) co_await fail(Code::corrupt, "{} is incomplete", kTurnoverPath);
  co_return Saved{time, counts};
}

Task<> TurnoverFile::save(Saved saved) {
  const QuarantineLimit::Turnover &counts = saved.turnover, &before = written_.turnover;
  const bool is_busy = differs_much(counts.large, before.large) || differs_much(counts.small, before.small);
  const WallMs waited = std::abs(saved.time - written_.time);
  if (counts == before || waited < (is_busy ? kSaveBusyEvery : kSaveEvery)) co_return;
  written_ = saved;
  LittleEndianWriter out;
  out.u64(kTurnoverMagic);
  out.u32(kTurnoverFormat);
  for (const std::uint64_t number : {static_cast<std::uint64_t>(saved.time), counts.large.credit, counts.large.spent,
                                     counts.large.taken, counts.large.charged})
    out.u64(number);
  const std::uint32_t checksum = crc32c(out.view());
  out.u32(checksum);
  out.u64(counts.large.set_aside);
  for (const DeletionBudget::Saved& one : {counts.bytes, counts.small}) {
    for (const std::uint64_t number : {one.credit, one.spent, one.taken, one.charged, one.set_aside}) out.u64(number);
  }
  out.u32(checksum ^ crc32c(out.view().substr(kTurnoverSize)));
  const std::shared_ptr<File> file = co_await disk_.open(kTurnoverPath, Disk::Mode::write);
  Result<> written = co_await file->write(0, Bytes::of(out.take())).outcome();
  // After a power cut, the garbage of a burst must still find its credit.
  if (written && is_busy) written = co_await file->sync().outcome();
  if (written && is_busy && !std::exchange(is_named_, true)) written = co_await disk_.sync_directory("").outcome();
  if (!written) is_named_ = false;
  if (!written) co_await disk_.remove(kTurnoverPath);
  co_await std::move(written);
}

}  // namespace gfs::chunkserver
