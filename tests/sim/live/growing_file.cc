#include "tests/sim/live/growing_file.h"

namespace gfs::sim::live {

GrowingFile::GrowingFile(ClientProcess& writer, const std::string& subdirectory, int number)
    : writer_(writer),
      subdirectory_(subdirectory),
      number_(number),
      kind_(static_cast<Kind>(number % 3)),
      directory_(number % kWatched.size()) {}

std::string GrowingFile::path() const {
  return fmt::format("{}/{}/file{}.{}", directory(), subdirectory_, number_, renames_);
}

Task<> GrowingFile::create() {
  if (kind_ == Kind::writes) {
    file_ = co_await writer_.filesystem.open(path(), client::Filesystem::Open::create);
  } else {
    appender_ = co_await writer_.filesystem.open_appender(path());
  }
}

Task<> GrowingFile::change() {
  Random& random = writer_.random;
  const std::uint64_t choice = random.below(20);
  if (choice == 0) {
    co_await rename(directory_);
  } else if (choice == 1) {
    co_await rename(1 - directory_);
    co_await grow();  // the other directory's subscriber is owed only later appends
  } else if (choice == 2) {
    co_await (appender_ ? appender_->sync() : file_->sync());
  } else if (choice == 3) {
    const std::string copy = fmt::format("/copy{}.{}", number_, ++snapshots_);
    (void)co_await writer_.filesystem.create_snapshot(path(), copy).outcome();
  } else if (choice < 8 && kind_ == Kind::truncated_records) {
    size_ = random.chance(0.3) ? 0 : random.below(size_ + 1);
    (void)co_await writer_.filesystem.truncate(path(), size_);
  } else {
    co_await grow();
  }
}

Task<> GrowingFile::grow() {
  Random& random = writer_.random;
  const std::uint64_t length = random.between(1, random.chance(0.2) ? 60'000 : 200);
  Bytes bytes = Bytes::of(std::string(length, 'x'));
  if (appender_) {
    size_ = (co_await appender_->append(std::move(bytes))).offset + length;
  } else {
    co_await file_->write(size_, std::move(bytes));
    size_ += length;
  }
}

Task<> GrowingFile::rename(std::size_t directory) {
  const std::string before = path();
  directory_ = directory;
  ++renames_;
  (void)co_await writer_.filesystem.rename(before, path());
}

}  // namespace gfs::sim::live
