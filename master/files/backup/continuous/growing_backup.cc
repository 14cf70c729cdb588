#include "master/files/backup/continuous/growing_backup.h"

#include "base/check.h"
#include "base/encoding/crc32c.h"
#include "base/mutant.h"
#include "master/log/checkpoint/checkpoint_format.h"

namespace gfs::master {

namespace {

constexpr std::size_t kBackupStep = 512 << 10;  // other users of the disk never wait for more

}  // namespace

Task<std::shared_ptr<GrowingBackup>> GrowingBackup::create(Place place, BackupAbout about,
                                                           std::shared_ptr<File> checkpoint, std::uint64_t salt) {
  co_await remove_if_there(place.disk, place.path);
  const std::shared_ptr<File> file = co_await place.disk.open(place.path, Disk::Mode::create_new);
  BackupEncoder encoder;
  std::string text = encoder.begin(about, kContinuousFormat);
  for (std::uint64_t copied = 0, written = 0; copied < about.size;) {
    const Bytes piece = co_await checkpoint->read(copied, kBackupStep);
    if (piece.empty()) co_await fail(Code::corrupt, "the master's checkpoint is truncated");
    copied += piece.size();
    encoder.add(piece.view());
    text += piece.view();
    SegmentHeader header{about.cluster, about.epoch, about.index + 1, salt};
    if (copied >= about.size) text += encoder.end() + encode_segment_header(header);
    const std::uint64_t offset = std::exchange(written, written + text.size());
    co_await file->write_durably(offset, Bytes::of(std::exchange(text, {})));
  }
  co_return co_await read(std::move(place), 0);
}

Task<std::shared_ptr<GrowingBackup>> GrowingBackup::read(Place place, int rest) {
  auto backup = std::make_shared<GrowingBackup>(place);
  CheckpointDecoder checkpoint([](PieceKind, std::string_view) { return Result<>(); });
  const auto note_last_op = [&backup](const std::vector<LogRecord>& records) {
    const auto last = std::find_if(records.rbegin(), records.rend(), [](const auto& one) { return !one.op.empty(); });
    if (last != records.rend()) backup->last_op_ = {crc32c(last->op.view()), last->header.index};
    return Result<>();
  };
  BackupDecoder decoder([&checkpoint](std::string_view bytes) { return checkpoint.feed(bytes); }, note_last_op);
  const std::shared_ptr<File> file = co_await place.disk.open(place.path, Disk::Mode::read);
  const std::uint64_t size = co_await file->size();
  for (std::uint64_t at = 0; at < size; at += kBackupStep) {
    const Instant began = place.executor.now();
    const Bytes piece = co_await file->read_stored(at, std::min<std::uint64_t>(kBackupStep, size - at));
    co_await decoder.feed(piece.view());
    co_await place.executor.sleep((place.executor.now() - began) * rest);
  }
  co_await decoder.finish();
  co_await checkpoint.finish();
  if (decoder.log().end == 0 || checkpoint.header().epoch != decoder.about().epoch)
    co_await fail(Code::corrupt, "it has no log that continues its checkpoint");
  backup->about_ = decoder.about();
  backup->log_ = decoder.log();
  backup->log_begins_at_ = decoder.log_begins_at();
  co_return backup;
}

Task<> GrowingBackup::trim() {
  CHECK(log_.end > 0, "only a backup that was read to the end of its log is trimmed");
  const std::shared_ptr<File> file = co_await place_.disk.open(place_.path, Disk::Mode::write);
  co_await file->truncate(size());
  co_await file->sync();
  co_await place_.disk.sync_directory("");  // the process that renamed it may have died before this
}

Task<> GrowingBackup::append(LogEntries::Piece entries, std::uint64_t term) {
  CHECK(log_.end > 0, "entries never overwrite the checkpoint or the header of the log");
  std::string text;
  RecordHeader header{
      .crc = log_.before, .epoch = about_.epoch, .term = term, .index = last_index(), .synced = last_index()};
  for (std::string_view ops = entries.payload.view(); const std::uint32_t size : entries.sizes) {
    header.before = header.crc;
    ++header.index;
    append_record(text, header, log_.header.salt, ops.substr(0, size));
    ops.remove_prefix(size);
  }
  co_await check_present();
  const std::shared_ptr<File> file = co_await place_.disk.open(place_.path, Disk::Mode::write);
  const Bytes records = Bytes::of(std::move(text));
  co_await file->write(size(), records);
  if (!MUTANT("backup_not_synced")) co_await file->sync();
  log_.end += records.size();
  log_.next = header.index + 1;
  log_.before = header.crc;
}

Task<> GrowingBackup::rename(std::string path) {
  co_await place_.disk.rename(place_.path, path);
  place_.path = std::move(path);
  co_await place_.disk.sync_directory("");
}

Task<> GrowingBackup::check_present() {
  const std::shared_ptr<File> file = co_await place_.disk.open(place_.path, Disk::Mode::read);
  const std::uint64_t found = co_await file->size();
  if (found != size()) co_await fail(Code::corrupt, "{} has {} bytes instead of {}", place_.path, found, size());
}

}  // namespace gfs::master
