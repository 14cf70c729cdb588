#include "chunkserver/disks/frozen_disk.h"

namespace gfs::chunkserver {

namespace {

template <class T>
Future<T> default_result() {
  Promise<T> promise;
  Future<T> future = promise.future();
  promise.set(Result<T>());
  return future;
}

}  // namespace

class FrozenDisk::FrozenFile final : public File {
 public:
  // Without a file, it is empty.
  explicit FrozenFile(std::shared_ptr<File> file) : file_(std::move(file)) {}

  Future<Bytes> read(std::uint64_t offset, std::size_t size) override {
    return file_ ? file_->read(offset, size) : default_result<Bytes>();
  }
  Future<Bytes> read_stored(std::uint64_t offset, std::size_t size) override {
    return file_ ? file_->read_stored(offset, size) : default_result<Bytes>();
  }
  Future<std::uint64_t> size() override { return file_ ? file_->size() : default_result<std::uint64_t>(); }
  Future<void> write(std::uint64_t, Bytes) override { return ignored(); }
  Future<void> sync() override { return ignored(); }
  Future<void> truncate(std::uint64_t) override { return ignored(); }
  Future<void> write_back() override { return ignored(); }

 private:
  const std::shared_ptr<File> file_;
};

Future<std::shared_ptr<File>> FrozenDisk::open(std::string path, Mode mode) {
  if (mode == Mode::read) return disk_.open(std::move(path), mode);
  Promise<std::shared_ptr<File>> promise;
  Future<std::shared_ptr<File>> opened = promise.future();
  tasks_.spawn(
      open_frozen(std::move(path)),
      [promise = std::move(promise)](Result<std::shared_ptr<File>> file) mutable { promise.set(std::move(file)); });
  return opened;
}

Future<void> FrozenDisk::ignored() { return default_result<void>(); }

Task<std::shared_ptr<File>> FrozenDisk::open_frozen(std::string path) {
  const Result<std::shared_ptr<File>> file = co_await disk_.open(std::move(path), Mode::read).outcome();
  if (!file && file.error().code != Code::not_found) co_await fail(file.error());
  co_return std::make_shared<FrozenFile>(file.value_or(nullptr));
}

}  // namespace gfs::chunkserver
