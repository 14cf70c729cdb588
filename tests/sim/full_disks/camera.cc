#include "tests/sim/full_disks/camera.h"

namespace gfs::sim::full_disks {

Camera::Camera(Operator& op, LiveFiles& files, std::string name, Options options)
    : Program(op, files, std::move(name)), options_(options) {
  if (!options.trash) policy_.trash_ms = 0;
  if (options.three_replicas) policy_.minimum_for_writing = 3;
}

Task<Duration> Camera::round() {
  if (written() == 0 && options_.trash) co_await begin_turnover(kClipMax);
  const Step set_limit = [this]() -> Task<> {
    bus::SetExpiry ask{.path = directory_, .bytes = limit_};
    (void)co_await filesystem().set_expiry(std::move(ask));
  };
  // Once its budget is used, each clip replaces one of the same size. The camera then removes as much as it writes.
  const bool replaces = !is_filling();
  const std::uint64_t most = replaces ? bytes_ : budget_;
  if (options_.expires && std::exchange(limit_, most) != most) co_await insist("set the expiry", set_limit);

  const std::uint64_t size =
      replaces ? files_[clips_.front()].content.size() : random_.between(client::Filesystem::kSmallFile + 1, kClipMax);
  if (replaces) {
    bytes_ -= files_[clips_.front()].content.size();
    if (!options_.expires) co_await remove(clips_.front());
    files_.remove(clips_.front());
    clips_.pop_front();
  }
  const std::string path = clips_.emplace_back(next_path());
  const Bytes content = Bytes::of(files_[path].content = draw_bytes(size));
  bytes_ += size;
  const Step upload = [&] { return put(path, content); };
  co_await insist("put " + path, upload);
  files_[path].is_final = true;
  if (is_filling()) co_return 200ms;
  co_return options_.turnover / static_cast<std::int64_t>(budget_) * static_cast<std::int64_t>(size);
}

Task<> Camera::remove_oldest() {
  if (options_.expires || clips_.empty()) co_return;
  bytes_ -= files_[clips_.front()].content.size();
  co_await remove(clips_.front());
  clips_.pop_front();
}

// A failed upload is dropped, as `gfs-cli put` does. It may have been finished after all.
Task<> Camera::put(std::string path, Bytes content) {
  if (unfinished_) {
    co_await filesystem().drop_file(unfinished_);
    unfinished_.reset();
    if (co_await filesystem().exists(path)) co_return;
  }
  unfinished_ = co_await filesystem().begin_file(path);
  co_await unfinished_->append(std::move(content));
  client::Filesystem::Finish how{.replace = true, .attributes = {}};
  (void)co_await filesystem().finish_file(unfinished_, path, how);
  unfinished_.reset();
}

}  // namespace gfs::sim::full_disks
