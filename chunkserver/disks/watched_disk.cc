#include "chunkserver/disks/watched_disk.h"

#include "base/scope_exit.h"
#include "chunkserver/format/chunk_format.h"

namespace gfs::chunkserver {

namespace {

using Action = DiskHealth::Action;

class WatchedFile final : public File {
 public:
  WatchedFile(WatchedDisk& disk, std::shared_ptr<File> file) : disk_(disk), file_(std::move(file)) {}

  Future<Bytes> read(std::uint64_t offset, std::size_t size) override {
    return disk_.watch(Action::read, file_->read(offset, size), {size});
  }
  Future<Bytes> read_stored(std::uint64_t offset, std::size_t size) override {
    return disk_.watch(Action::read, file_->read_stored(offset, size), {size});
  }
  Future<void> write(std::uint64_t offset, Bytes bytes) override {
    const std::uint64_t size = bytes.size();
    dirty_ += size;
    return disk_.watch(Action::write, file_->write(offset, std::move(bytes)), {size});
  }
  Future<Bytes> read_direct(std::uint64_t offset, std::size_t size) override {
    return disk_.watch(Action::read, file_->read_direct(offset, size), {size});
  }
  Future<void> write_direct(std::uint64_t offset, std::vector<Bytes> parts) override {
    std::uint64_t size = 0;
    for (const Bytes& part : parts) size += part.size();
    return disk_.watch(Action::write, file_->write_direct(offset, std::move(parts)), {size});
  }
  Task<StepsDone> run(std::vector<Step> steps) override {
    DiskStrain::Work work;
    for (Step& step : steps) {
      auto* file = dynamic_cast<WatchedFile*>(step.file.get());
      CHECK(file != nullptr && &file->disk_ == &disk_, "all steps are for one disk");
      file->dirty_ += step.bytes.size();
      work.bytes += step.is_sync ? std::min(std::exchange(file->dirty_, 0), kChunkSize) : step.bytes.size();
      work.syncs = work.syncs || step.is_sync;
      step.file = std::shared_ptr(file->file_);
    }
    return disk_.watch_steps(std::move(steps), work);
  }
  Future<void> sync() override {
    return disk_.watch(Action::sync, file_->sync(), {std::min(std::exchange(dirty_, 0), kChunkSize), true});
  }
  Future<void> punch(std::uint64_t offset, std::uint64_t size) override {
    return disk_.watch(Action::write, file_->punch(offset, size), {size});
  }
  Future<std::vector<bool>> holes(std::uint64_t unit) override { return disk_.watch(Action::look, file_->holes(unit)); }
  Future<void> truncate(std::uint64_t size) override { return disk_.watch(Action::write, file_->truncate(size)); }
  Future<std::uint64_t> size() override { return disk_.watch(Action::look, file_->size()); }
  Future<void> write_back() override {
    return disk_.watch(Action::write, file_->write_back(), {std::min(dirty_, kChunkSize)});
  }

 private:
  WatchedDisk& disk_;
  const std::shared_ptr<File> file_;
  std::uint64_t dirty_ = 0;  // written to the page cache since the last sync
};

}  // namespace

trace::Span WatchedDisk::span_of(Action action) {
  static constexpr std::array kNames{"disk.other", "disk.read", "disk.write", "disk.sync"};
  return trace::Span::child(kNames.at(std::to_underlying(action)));
}

Task<File::StepsDone> WatchedDisk::watch_steps(std::vector<File::Step> steps, DiskStrain::Work work) {
  const Instant since = executor_.now();
  const std::uint64_t operation = health_.strain().begin(work, since);
  const ScopeExit end([&] { health_.strain().end(operation, executor_.now()); });
  Action action = work.syncs ? Action::sync : Action::write;
  Result<File::StepsDone> done = co_await trace::within(span_of(action), steps.front().file->run(steps)).outcome();
  const Instant now = executor_.now();
  const Error* error = !done ? &done.error() : done->error ? &*done->error : nullptr;
  if (error != nullptr && !(done && steps[done->count].is_sync)) action = Action::write;
  health_.note(action, error, now - since, now);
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
  return watch(Action::write, disk_.clone(std::move(source), std::move(target)), {kChunkSize});
}

Future<void> WatchedDisk::remove(std::string path) { return watch(Action::write, disk_.remove(std::move(path))); }

// Not counted as a sync: its duration depends on what else is in the folder.
Future<void> WatchedDisk::sync_directory(std::string path) {
  return watch(Action::look, disk_.sync_directory(std::move(path)), {.syncs = true});
}

// Its errors are judged separately (DiskHealth::note_space), but on an idle server it is the first operation to hang.
Future<Disk::Space> WatchedDisk::space() {
  Promise<Space> promise;
  Future<Space> measured = promise.future();
  const auto wait = [](Future<Space> running) -> Task<Space> { co_return co_await std::move(running); };
  const std::uint64_t operation = health_.strain().begin({}, executor_.now());
  tasks_.spawn(wait(disk_.space()), [this, operation, promise = std::move(promise)](Result<Space> result) mutable {
    health_.strain().end(operation, executor_.now());
    promise.set(std::move(result));
  });
  return measured;
}

Future<std::unique_ptr<DiskLock>> WatchedDisk::lock(std::string path) {
  return watch(Action::look, disk_.lock(std::move(path)));
}

}  // namespace gfs::chunkserver
