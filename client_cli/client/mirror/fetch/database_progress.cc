#include "client_cli/client/mirror/fetch/database_progress.h"

namespace gfs::mirror {

namespace {

// Sizes and offsets of SQLite's file formats.
constexpr std::size_t kHeader = 32, kChangeCounterAt = 24, kWalPageSizeAt = 8, kWalSaltsAt = 16;
constexpr std::size_t kFrameHeader = 24, kFrameCommitAt = 4, kFrameSaltsAt = 8, kSaltsSize = 8, kSqlitePageMin = 512;

std::uint32_t big_endian_at(const Bytes& bytes, std::size_t offset) {
  std::uint32_t number = 0;
  for (const char byte : bytes.view().substr(offset, 4)) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

Task<DatabaseProgress> progress_of(Target& tree, FileVersion database) {
  std::unique_ptr<Content> file = co_await tree.open(database.name, false);
  Bytes header = co_await file->read(0, kHeader);
  if (header.size() < kHeader || !is_sqlite_database(header.view())) co_return DatabaseProgress{};
  DatabaseProgress progress{.count = big_endian_at(header, kChangeCounterAt)};
  const Entry* log = database.find("-wal");
  const Entry* journal = log != nullptr ? log : database.find("-journal");
  if (journal == nullptr) co_return progress;
  file = co_await tree.open(journal->name, false);
  header = co_await file->read(0, kHeader);
  progress.is_committed = !header.view().starts_with("\xd9\xd5\x05\xf9");
  if (log == nullptr || header.size() < kHeader || big_endian_at(header, kWalPageSizeAt) < kSqlitePageMin)
    co_return progress;
  progress = {big_endian_at(header, kWalSaltsAt)};
  const std::uint64_t frame_size = kFrameHeader + big_endian_at(header, kWalPageSizeAt);
  // Frames with other salts are left over from before the log started over.
  const std::string_view salts = header.view().substr(kWalSaltsAt, kSaltsSize);
  for (std::uint64_t number = 0; kHeader + (number + 1) * frame_size <= file->size(); ++number) {
    const Bytes frame = co_await file->read(kHeader + number * frame_size, kFrameHeader);
    if (frame.size() < kFrameHeader || frame.view().substr(kFrameSaltsAt, kSaltsSize) != salts) break;
    if (big_endian_at(frame, kFrameCommitAt) != 0) progress.count = number + 1;
  }
  co_return progress;
}

}  // namespace gfs::mirror
