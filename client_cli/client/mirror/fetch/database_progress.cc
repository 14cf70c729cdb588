#include "client_cli/client/mirror/fetch/database_progress.h"

namespace gfs::mirror {

namespace {

// Sizes and offsets of SQLite's file formats.
constexpr std::size_t kMainHeader = 28, kChangeCounterAt = 24;
constexpr std::size_t kJournalHeader = 28, kJournalPagesAt = 8, kJournalSectorAt = 20, kJournalPageSizeAt = 24;
constexpr std::size_t kWalHeader = 32, kWalPageSizeAt = 8, kWalSaltsAt = 16;
constexpr std::size_t kFrameHeader = 24, kFrameCommitAt = 4, kFrameSaltsAt = 8, kSaltsSize = 8;
constexpr std::uint64_t kSqlitePageMin = 512;

std::uint32_t big_endian_at(const Bytes& bytes, std::size_t offset) {
  std::uint32_t number = 0;
  for (const char byte : bytes.view().substr(offset, 4)) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

// Returns the change counter that a rollback would restore, if the journal has the first page. A large transaction has
// several sections, each with a header.
Task<std::optional<std::uint32_t>> counter_in_journal(transfer::Content& journal) {
  for (std::uint64_t at = 0; at + kJournalHeader <= journal.size();) {
    const Bytes header = co_await journal.read(at, kJournalHeader);
    if (header.size() < kJournalHeader || !header.view().starts_with("\xd9\xd5\x05\xf9")) break;
    const std::uint64_t sector = big_endian_at(header, kJournalSectorAt),
                        page = big_endian_at(header, kJournalPageSizeAt);
    if (sector < kJournalHeader || page < kSqlitePageMin) break;
    const std::uint64_t record = 4 + page + 4;  // the page's number, its content, and a checksum
    at += sector;
    for (std::uint32_t left = big_endian_at(header, kJournalPagesAt); left > 0; --left, at += record) {
      const Bytes start = co_await journal.read(at, 4 + kMainHeader);
      if (start.size() < 4 + kMainHeader) co_return std::nullopt;
      if (big_endian_at(start, 0) == 1) co_return big_endian_at(start, 4 + kChangeCounterAt);
    }
    at = (at + sector - 1) / sector * sector;
  }
  co_return std::nullopt;
}

// Frames with other salts are left over from before the log started over.
Task<std::optional<DatabaseProgress>> progress_of_log(transfer::Content& log) {
  const Bytes header = co_await log.read(0, kWalHeader);
  if (header.size() < kWalHeader || big_endian_at(header, kWalPageSizeAt) < kSqlitePageMin) co_return std::nullopt;
  const std::uint64_t frame_size = kFrameHeader + big_endian_at(header, kWalPageSizeAt);
  const std::string_view salts = header.view().substr(kWalSaltsAt, kSaltsSize);
  DatabaseProgress progress{big_endian_at(header, kWalSaltsAt)};
  for (std::uint64_t number = 0; number < (log.size() - kWalHeader) / frame_size; ++number) {
    const Bytes frame = co_await log.read(kWalHeader + number * frame_size, kFrameHeader);
    if (frame.size() < kFrameHeader || frame.view().substr(kFrameSaltsAt, kSaltsSize) != salts) break;
    if (big_endian_at(frame, kFrameCommitAt) != 0) progress.count = number + 1;
  }
  co_return progress;
}

}  // namespace

Task<std::optional<DatabaseProgress>> progress_of(transfer::Content& main, transfer::Content* journal,
                                                  transfer::Content* log) {
  const Bytes header = co_await main.read(0, kMainHeader);
  if (header.size() < kMainHeader || !header.view().starts_with("SQLite format 3")) co_return std::nullopt;
  if (log != nullptr && log->size() > 0) co_return co_await progress_of_log(*log);
  std::optional<std::uint32_t> before;
  if (journal != nullptr) before = co_await counter_in_journal(*journal);
  co_return DatabaseProgress{std::nullopt, before.value_or(big_endian_at(header, kChangeCounterAt))};
}

}  // namespace gfs::mirror
