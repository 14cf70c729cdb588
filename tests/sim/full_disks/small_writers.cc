#include "tests/sim/full_disks/small_writers.h"

namespace gfs::sim::full_disks {

using client::Filesystem;

Task<Duration> Sensor::round() {
  if (written() == 0) co_await begin_turnover(5 * kFileMax);
  const std::uint64_t count = random_.between(1, 5);
  random_.shuffle(stored_);
  std::vector<std::uint64_t> sizes;
  for (; stored_.size() + count > kFiles; stored_.pop_back()) {
    sizes.push_back(files_[stored_.back()].content.size());
    co_await remove(stored_.back());
  }
  while (sizes.size() < count) sizes.push_back(random_.between(1, kFileMax));
  std::vector<Filesystem::SmallFile> batch;
  for (const std::uint64_t size : sizes) {
    const std::string& path = stored_.emplace_back(next_path());
    files_[path].content = draw_bytes(size);
    batch.push_back({path, Bytes::of(files_[path].content), {.replace = true, .attributes = {}}});
  }
  const Step store = [&]() -> Task<> {
    std::vector<Result<>> results = co_await filesystem().store_small(batch);
    for (Result<>& stored : results) co_await std::move(stored);
  };
  co_await insist("put " + batch.front().path, store);
  co_return 4s;
}

Task<Duration> StatusFile::round() {
  constexpr std::uint64_t kIdleRounds = 30;
  if (rounds_++ % kIdleRounds != 0 && burst_ == 0) co_return 1s;
  const std::string path = directory_ + "/status";
  const Bytes content = Bytes::of(files_[path].content = draw_bytes(kSize));
  const Step rewrite = [&]() -> Task<> {
    const std::shared_ptr<client::Appender> appender = co_await filesystem().open_appender(path);
    (void)co_await filesystem().truncate(path, 0);
    (void)co_await appender->append(content);
    co_await appender->close();
  };
  co_await insist("rewrite " + path, rewrite);
  if (burst_ > 0) --burst_;
  co_return 100ms;
}

Task<Duration> Logger::round() {
  if (!appender_ || files_[logs_.back()].content.size() + kRecordMax > kFileMax) {
    for (; logs_.size() >= kFiles; logs_.pop_front()) co_await remove(logs_.front());
    const Step open = [this]() -> Task<> { appender_ = co_await filesystem().open_appender(logs_.back()); };
    co_await insist("create " + logs_.emplace_back(next_path()), open);
  }
  LiveFiles::File& log = files_[logs_.back()];
  const Bytes record = Bytes::of(draw_bytes(random_.between(1, kRecordMax)));
  const Step append = [&]() -> Task<> {
    (void)co_await appender_->append(record);
    co_await appender_->sync();
  };
  const Result<> appended = co_await attempt("append to " + logs_.back(), append).outcome();
  if (appended) {
    log.content += record.view();
  } else {
    log.may_be_longer = true;
    appender_.reset();
  }
  co_return 2s;
}

Task<Duration> Database::round() {
  if (rounds_ == 0) co_await write(0, kSize);
  if (rounds_++ % kRoundsPerSnapshot == 0) co_await renew_snapshot();
  co_await write(random_.below(kSize / kPage) * kPage, kPage);
  co_return 6s;
}

Task<> Database::write(std::uint64_t offset, std::uint64_t size) {
  const Bytes bytes = Bytes::of(draw_bytes(size));
  files_[table_].content.replace(offset, size, bytes.view());
  const Step overwrite = [&]() -> Task<> {
    const std::shared_ptr<client::File> file = co_await filesystem().open(table_, Filesystem::Open::create);
    co_await file->write(offset, bytes);
    co_await file->close();
  };
  co_await insist("write to " + table_, overwrite);
}

Task<> Database::renew_snapshot() {
  const std::string name = "database";
  const Step renew = [&]() -> Task<> {
    auto removed = co_await filesystem().remove_snapshot(name).outcome();
    if (!removed && removed.error().code != Code::not_found) (void)co_await std::move(removed);
    (void)co_await filesystem().create_snapshot(directory_, name);
  };
  co_await insist("snapshot " + directory_, renew);
  files_["/.snapshots/" + name + "/table"] = files_[table_];
}

}  // namespace gfs::sim::full_disks
