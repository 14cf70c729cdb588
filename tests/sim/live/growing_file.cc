#include "tests/sim/live/growing_file.h"

namespace gfs::sim::live {

namespace {

// A fault can leave an operation with an unknown outcome. A successful repetition makes the size certain again.
Task<> repeat_until_done(std::function<Task<>()> attempt) {
  for (int left = 10; left > 0; --left) {
    if (co_await attempt().outcome()) co_return;
  }
  co_await attempt();
}

}  // namespace

Task<> rename_for_certain(client::Filesystem* filesystem, std::string source, std::string target) {
  const auto attempt = [&]() -> Task<> {
    if (!co_await filesystem->exists(target)) (void)co_await filesystem->rename(source, target);
  };
  co_await repeat_until_done(attempt);
}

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
    (void)co_await (appender_ ? appender_->sync() : file_->sync()).outcome();
  } else if (choice == 3) {
    const std::string copy = fmt::format("/copy{}.{}", number_, ++snapshots_);
    (void)co_await writer_.filesystem.create_snapshot(path(), copy).outcome();
  } else if (choice < 8 && kind_ == Kind::truncated_records) {
    size_ = random.chance(0.3) ? 0 : random.below(size_ + 1);
    const auto attempt = [this]() -> Task<> { (void)co_await writer_.filesystem.truncate(path(), size_); };
    co_await repeat_until_done(attempt);
  } else {
    co_await grow();
  }
}

Task<> GrowingFile::grow() {
  Random& random = writer_.random;
  const std::uint64_t length = random.between(1, random.chance(0.2) ? 60'000 : 200);
  const Bytes bytes = Bytes::of(std::string(length, 'x'));
  const auto attempt = [&]() -> Task<> {
    if (appender_) {
      size_ = (co_await appender_->append(bytes)).offset + length;
    } else {
      co_await file_->write(size_, bytes);
      size_ += length;
    }
  };
  co_await repeat_until_done(attempt);
}

Task<> GrowingFile::rename(std::size_t directory) {
  const std::string before = path();
  directory_ = directory;
  ++renames_;
  co_await rename_for_certain(&writer_.filesystem, before, path());
}

}  // namespace gfs::sim::live
