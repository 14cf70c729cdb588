#include "master/log/journal/log_reserve.h"

#include <algorithm>
#include <string>

#include "base/log.h"

namespace gfs::master {

namespace {

const std::string kPath = "reserve";

}  // namespace

Task<> LogReserve::open() {
  if (size_ == 0) co_return;
  const Semaphore::Held turn = co_await turn_.take(1);
  const bool there = co_await disk_.exists(kPath);
  if (there) {
    std::shared_ptr<File> file = co_await disk_.open(kPath, Disk::Mode::read);
    const std::uint64_t size = co_await file->size();
    if (size == size_) {
      spent_ = false;
      co_return;
    }
    co_await disk_.remove(kPath);  // another size, or unfinished
  }
  spent_ = !co_await make_if_possible();
}

Task<bool> LogReserve::spend() {
  const Semaphore::Held turn = co_await turn_.take(1);
  if (size_ == 0 || spent_) co_return false;
  spent_ = true;
  co_await remove_if_there(disk_, kPath);
  log::error("log_reserve_spent", {{"bytes", size_}});
  co_return true;
}

Task<> LogReserve::restore() {
  const Semaphore::Held turn = co_await turn_.take(1);
  if (spent_) spent_ = !co_await make_if_possible();
}

Task<bool> LogReserve::make_if_possible() {
  const Disk::Space space = co_await disk_.space();
  if (space.available < 2 * size_) co_return false;
  Result<> made = co_await make().outcome();
  if (made) {
    log::info("log_reserve_kept", {{"bytes", size_}});
    co_return true;
  }
  // Other files took the space meanwhile: the unfinished reserve must not take more of it.
  co_await remove_if_there(disk_, kPath);
  if (made.error().code != Code::no_space) co_await std::move(made);
  co_return false;
}

Task<> LogReserve::make() {
  std::shared_ptr<File> file = co_await disk_.open(kPath, Disk::Mode::write);
  co_await file->allocate(size_);
  co_await file->sync();
  co_await disk_.sync_directory("");
}

}  // namespace gfs::master
