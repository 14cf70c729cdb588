#include "base/disk/end_marker.h"

#include "base/disk/small_file.h"
#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "base/log.h"
#include "base/trace/span.h"

namespace gfs {

namespace {

constexpr std::string_view kMarkerMagic = "GFSEND1\n";
constexpr std::uint32_t kMarkerFormat = 1;
constexpr std::size_t kMarkerSize = kMarkerMagic.size() + 4 + sizeof(EndMarker::Numbers) + 4;
constexpr Duration kWriteMarkerAfter = 20ms;

std::string encode_marker(const EndMarker::Numbers& numbers) {
  std::string text(kMarkerMagic);
  put(text, kMarkerFormat);
  for (const std::uint64_t number : numbers) put(text, number);
  put(text, crc32c(text));
  return text;
}

}  // namespace

Task<std::optional<EndMarker::Numbers>> EndMarker::load() {
  const Result<Bytes> read = co_await read_small(disk_, path_, kMarkerSize).outcome();
  if (!read && !is_damage(read.error())) co_await fail(read.error());
  if (!read || read->size() < kMarkerSize) co_return std::nullopt;
  ByteReader in(read->view().substr(kMarkerMagic.size() + 4));
  Numbers numbers{};
  for (std::uint64_t& number : numbers) number = in.u64();
  if (!read->view().starts_with(encode_marker(numbers))) co_return std::nullopt;
  co_return numbers;
}

void EndMarker::advance(const Numbers& numbers) {
  latest_ = numbers;
  if (std::exchange(write_due_, true)) return;
  const trace::Scope untraced({});
  tasks_.spawn(write_soon());
}

Task<> EndMarker::retract(Numbers numbers) {
  latest_ = numbers;
  const Semaphore::Held turn = co_await turn_.take(1);
  Result<> done = co_await write().outcome();
  if (done) done = co_await sync().outcome();
  if (!done) co_await discard();
}

Task<> EndMarker::remove() {
  const Semaphore::Held turn = co_await turn_.take(1);
  latest_ = {};
  if (co_await disk_.exists(path_)) co_await discard();
}

Task<> EndMarker::repair() {
  const Semaphore::Held turn = co_await turn_.take(1);
  if (file_) {
    const Result<Bytes> read = co_await read_small(disk_, path_, kMarkerSize, SmallRead::stored).outcome();
    if (read ? read->view() == encode_marker(written_) : !is_damage(read.error())) co_return;
    co_await discard();
    log::warn("file_repaired", {{"file", path_}, {"why", read ? "it has changed on the disk" : read.error().text()}});
  }
  advance(latest_);
}

Task<> EndMarker::stop() {
  const Semaphore::Held turn = co_await turn_.take(1);
  tasks_.cancel();
  write_due_ = sync_due_ = false;
  if (latest_ != written_) (void)co_await write().outcome();
}

Task<> EndMarker::write_soon() {
  co_await executor_.sleep(kWriteMarkerAfter);
  const Semaphore::Held turn = co_await turn_.take(1);
  write_due_ = false;
  if (latest_ == written_) co_return;
  const Result<> written = co_await write().outcome();
  if (!written && written.error().code == Code::io_error && !co_await discard().outcome())
    log::write_limited(log::Level::warn, "file_not_repaired", {{"file", path_}, {"why", written.error().text()}});
  if (written && !std::exchange(sync_due_, true)) tasks_.spawn(sync_soon());
}

Task<> EndMarker::sync_soon() {
  co_await executor_.sleep(sync_after_);
  const Semaphore::Held turn = co_await turn_.take(1);
  sync_due_ = false;
  if (file_ && !co_await sync().outcome()) (void)co_await discard().outcome();
}

Task<> EndMarker::write() {
  if (!file_) file_ = co_await disk_.open(path_, Disk::Mode::write);
  const Numbers numbers = latest_;
  co_await file_->write(0, Bytes::of(encode_marker(numbers)));
  written_ = numbers;
}

Task<> EndMarker::sync() {
  co_await file_->sync();
  if (!name_is_durable_) co_await disk_.sync_directory("");
  name_is_durable_ = true;
}

Task<> EndMarker::discard() {
  file_.reset();
  written_ = {};
  name_is_durable_ = false;
  co_await remove_if_there(disk_, path_);
  co_await disk_.sync_directory("");
}

}  // namespace gfs
