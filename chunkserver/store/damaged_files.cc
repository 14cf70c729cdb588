#include "chunkserver/store/damaged_files.h"

#include <algorithm>

#include "base/log.h"

namespace gfs::chunkserver {

namespace {

const std::string kDamagedFolder = "damaged";
const std::string kRecovering = "journal_damaged", kRecovered = "journal_replaced";
constexpr std::size_t kDamagedSegmentsKept = 4;

// A read error fails the copy: it may pass, and then the old file is the better one.
Task<> copy_file(std::shared_ptr<File> source, Disk* disk, std::string path) {
  const std::shared_ptr<File> target = co_await disk->open(std::move(path), Disk::Mode::write);
  const std::uint64_t size = co_await source->size();
  co_await target->truncate(0);
  for (std::uint64_t at = 0; at < size; at += kFragmentMax) {
    Bytes piece = co_await source->read(at, kFragmentMax);
    if (unpadded_size(piece.view()) > 0) co_await target->write(at, std::move(piece));
  }
  co_await target->truncate(size);
  co_await target->sync();
}

}  // namespace

Task<Bytes> read_what_is_left(std::shared_ptr<File> file, std::uint64_t size) {
  constexpr int kBadPagesMax = 64;  // each may take seconds
  std::string bytes;
  for (int bad = 0; bytes.size() < size && bad < kBadPagesMax;) {
    const std::uint64_t end = std::min(bytes.size() + kDirectUnit, size);
    const Result<Bytes> page = co_await file->read(bytes.size(), end - bytes.size()).outcome();
    if (!page && page.error().code != Code::io_error) co_await fail(page.error());
    if (page) bytes += page->view();
    if (!page) ++bad;
    bytes.resize(end);
  }
  co_return Bytes::of(std::move(bytes));
}

std::string damaged_segment_path(Lsn first) { return fmt::format("{}/{:016x}.log", kDamagedFolder, first); }

Task<> begin_journal_damage(Disk* disk) {
  (void)co_await disk->open(kRecovering, Disk::Mode::write);
  co_await disk->make_directories(kDamagedFolder);
  std::vector<Disk::Entry> kept = co_await disk->list_names(kDamagedFolder);
  std::erase_if(kept, [](const Disk::Entry& one) { return !one.name.ends_with(".log"); });
  for (std::size_t i = 0; i + kDamagedSegmentsKept <= kept.size(); ++i)
    co_await disk->remove(kDamagedFolder + "/" + kept[i].name);
  co_await disk->sync_directory(kDamagedFolder);
  co_await disk->sync_directory("");
}

Task<> end_journal_damage(Disk* disk) {
  co_await disk->rename(kRecovering, kRecovered);
  co_await disk->sync_directory("");
}

Task<bool> has_journal_damage(Disk* disk) { co_return co_await disk->exists(kRecovering); }
Task<bool> had_journal_damage(Disk* disk) { co_return co_await disk->exists(kRecovered); }
Task<> forget_journal_damage(Disk* disk) { return remove_if_there(*disk, kRecovered); }

Task<> renew_data_file(StoreCore* core, ChunkHandle handle) {
  const std::string path = data_path(handle), temporary = path + ".tmp";
  const std::shared_ptr<File> old = co_await core->files.open(handle, false);
  Result<> done = co_await copy_file(old, &core->disk, temporary).outcome();
  if (!done) {
    (void)co_await core->disk.remove(temporary).outcome();
    co_await fail(done.error());
  }
  done = co_await core->disk.rename(temporary, path).outcome();
  core->files.replaced(handle);
  if (done) done = co_await core->disk.sync_directory(chunk_folder(handle)).outcome();
  if (!done) core->break_down(done.error());  // a power cut could bring the old file back
  co_await std::move(done);
  log::warn("file_repaired", {{"file", path}, {"why", "it was deleted, or could not be written"}});
}

Task<> renew_at_next_start(Disk* disk, ChunkHandle handle) {
  co_await disk->make_directories(kDamagedFolder);
  (void)co_await disk->open(fmt::format("{}/{}.renew", kDamagedFolder, hex(handle)), Disk::Mode::write);
}

Task<> renew_noted_files(StoreCore* core) {
  if (!co_await core->disk.exists(kDamagedFolder)) co_return;
  const std::vector<Disk::Entry> entries = co_await core->disk.list_names(kDamagedFolder);
  for (const Disk::Entry& entry : entries) {
    const std::optional<ChunkHandle> handle = handle_in_name(entry.name, ".renew");
    if (!handle) continue;
    (void)co_await renew_data_file(core, *handle).outcome();
    co_await core->usable();
    co_await core->disk.remove(kDamagedFolder + "/" + entry.name);
  }
}

}  // namespace gfs::chunkserver
