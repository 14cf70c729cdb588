#include "chunkserver/disks/watched_disk.h"

namespace gfs::chunkserver {

namespace {

using Action = DiskHealth::Action;

class WatchedFile final : public File {
 public:
  WatchedFile(WatchedDisk& disk, std::shared_ptr<File> file) : disk_(disk), file_(std::move(file)) {}

  Future<Bytes> read(std::uint64_t offset, std::size_t size) override {
    return disk_.watch(Action::read, file_->read(offset, size));
  }
  Future<Bytes> read_stored(std::uint64_t offset, std::size_t size) override {
    return disk_.watch(Action::read, file_->read_stored(offset, size));
  }
  Future<void> write(std::uint64_t offset, Bytes bytes) override {
    return disk_.watch(Action::write, file_->write(offset, std::move(bytes)));
  }
  Future<Bytes> read_direct(std::uint64_t offset, std::size_t size) override {
    return disk_.watch(Action::read, file_->read_direct(offset, size));
  }
  Future<void> write_direct(std::uint64_t offset, std::vector<Bytes> parts) override {
    return disk_.watch(Action::write, file_->write_direct(offset, std::move(parts)));
  }
  Task<std::optional<Error>> write_then(std::uint64_t offset, Bytes bytes, Write next) override {
    const auto* other = dynamic_cast<const WatchedFile*>(next.file.get());
    if (other == nullptr || &other->disk_ != &disk_) return File::write_then(offset, std::move(bytes), std::move(next));
    next.file = other->file_;
    return disk_.watch_writes(file_->write_then(offset, std::move(bytes), std::move(next)));
  }
  Future<void> sync() override { return disk_.watch(Action::sync, file_->sync()); }
  Future<void> truncate(std::uint64_t size) override { return disk_.watch(Action::write, file_->truncate(size)); }
  Future<std::uint64_t> size() override { return disk_.watch(Action::look, file_->size()); }
  Future<void> write_back() override { return disk_.watch(Action::write, file_->write_back()); }

 private:
  WatchedDisk& disk_;
  const std::shared_ptr<File> file_;
};

}  // namespace

trace::Span WatchedDisk::span_of(Action action) {
  static constexpr std::array kNames{"disk.other", "disk.read", "disk.write", "disk.sync"};
  return trace::Span::child(kNames.at(std::to_underlying(action)));
}

Task<std::optional<Error>> WatchedDisk::watch_writes(Task<std::optional<Error>> writes) {
  const Instant since = executor_.now();
  Result<std::optional<Error>> done = co_await trace::within(span_of(Action::write), std::move(writes)).outcome();
  const Instant now = executor_.now();
  const Error* error = !done ? &done.error() : *done ? &**done : nullptr;
  health_.note(Action::write, error, now - since, now);
  co_return std::move(done);
}

Future<std::shared_ptr<File>> WatchedDisk::open(std::string path, Mode mode) {
  auto wrap = [](WatchedDisk& disk, Future<std::shared_ptr<File>> opening) -> Task<std::shared_ptr<File>> {
    std::shared_ptr<File> file = co_await std::move(opening);
    co_return std::make_shared<WatchedFile>(disk, std::move(file));
  };
  Future<std::shared_ptr<File>> opening =
      watch(mode == Mode::read ? Action::look : Action::write, disk_.open(std::move(path), mode));
  Promise<std::shared_ptr<File>> promise;
  Future<std::shared_ptr<File>> opened = promise.future();
  tasks_.spawn(
      wrap(*this, std::move(opening)),
      [promise = std::move(promise)](Result<std::shared_ptr<File>> file) mutable { promise.set(std::move(file)); });
  return opened;
}

Future<std::vector<Disk::Entry>> WatchedDisk::list(std::string directory) {
  return watch(Action::look, disk_.list(std::move(directory)));
}

Future<std::vector<Disk::Entry>> WatchedDisk::list_names(std::string directory) {
  return watch(Action::look, disk_.list_names(std::move(directory)));
}

Future<bool> WatchedDisk::exists(std::string path) { return watch(Action::look, disk_.exists(std::move(path))); }

Future<void> WatchedDisk::make_directories(std::string path) {
  return watch(Action::write, disk_.make_directories(std::move(path)));
}

Future<void> WatchedDisk::rename(std::string source, std::string target) {
  return watch(Action::write, disk_.rename(std::move(source), std::move(target)));
}

Future<void> WatchedDisk::clone(std::string source, std::string target) {
  return watch(Action::write, disk_.clone(std::move(source), std::move(target)));
}

Future<void> WatchedDisk::remove(std::string path) { return watch(Action::write, disk_.remove(std::move(path))); }

// Not counted as a sync: its duration depends on what else is in the folder.
Future<void> WatchedDisk::sync_directory(std::string path) {
  return watch(Action::look, disk_.sync_directory(std::move(path)));
}

Future<Disk::Space> WatchedDisk::space() { return disk_.space(); }

Future<std::unique_ptr<DiskLock>> WatchedDisk::lock(std::string path) {
  return watch(Action::look, disk_.lock(std::move(path)));
}

}  // namespace gfs::chunkserver
