#include "base/disk/zero_padding.h"

#include <string>

namespace gfs {

namespace {

// With more bytes in a sync, writing their place twice costs more than growing the file.
constexpr std::uint64_t kPaddedSyncMax = 32 << 10;
// A process that runs a single command would not use the zeros.
constexpr std::uint64_t kWritesBeforePadding = 16;

}  // namespace

Task<> ZeroPadding::prepare(File& file, Write write) {
  if (is_useless_ || write.unsynced + write.size > kPaddedSyncMax || ++small_writes_ <= kWritesBeforePadding) co_return;
  const std::uint64_t end = write.offset + write.size;
  if (end <= attempted_) co_return;
  const Result<Disk::Space> space = co_await disk_.space().outcome();
  is_useless_ = space && space->copies_on_write;
  if (!space || is_useless_ || space->available < 4 * kStepMax) co_return;
  attempted_ = end + step_;
  (void)co_await file.write(write.offset, Bytes::of(std::string(attempted_ - write.offset, '\0'))).outcome();
}

}  // namespace gfs
