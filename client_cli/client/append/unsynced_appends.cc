#include "client_cli/client/append/unsynced_appends.h"

#include "base/runtime/task_group.h"

namespace gfs::client {
namespace {

constexpr std::size_t kUnsyncedFilesMax = 4096;
constexpr std::size_t kFilesSyncedAtOnce = 32;

}  // namespace

std::shared_ptr<UnsyncedWrites> UnsyncedAppends::of(const bus::FileInfo& file) {
  std::shared_ptr<UnsyncedWrites>& writes = files_[file.inode].writes;
  if (writes) return writes;
  ++opened_;
  writes = std::make_shared<UnsyncedWrites>(context_, writer_, file, false);
  writes->on_loss([this, lost = writes.get()] {
    ++losses_;
    loss_ = lost->check(0).error();
  });
  return writes;
}

Task<> UnsyncedAppends::make_room() {
  if (opened_ < kUnsyncedFilesMax) co_return;
  (void)co_await sync_all().outcome();
}

Task<> UnsyncedAppends::sync_all() {
  opened_ = 0;
  std::vector<std::vector<Task<>>> rounds;
  for (const auto& [inode, file] : files_) {
    if (file.writes->chunks() == 0) continue;
    if (rounds.empty() || rounds.back().size() == kFilesSyncedAtOnce) rounds.emplace_back();
    rounds.back().push_back(sync_one(file.writes));
  }
  for (std::vector<Task<>>& round : rounds) {
    std::vector<Result<>> results = co_await all_of(std::move(round));
    forget_synced();
    for (Result<>& result : results) co_await std::move(result);
  }
  if (rounds.empty()) forget_synced();
}

Result<> UnsyncedAppends::check(std::uint64_t losses) const {
  if (losses == losses_) return {};
  return fail(Error(loss_));
}

Task<> UnsyncedAppends::sync_path(bus::FileInfo file) {
  std::vector<std::pair<InodeId, Tracked>> matching;
  std::ranges::copy_if(files_, std::back_inserter(matching), [&file](const auto& one) {
    return one.first == file.inode || one.second.writes->path() == file.path;
  });
  for (const auto& [inode, one] : matching) {
    co_await sync_one(one.writes);
    files_.at(inode).reported = one.writes->losses();
    co_await one.writes->check(one.reported);
  }
}

Task<> UnsyncedAppends::sync_one(std::shared_ptr<UnsyncedWrites> writes) {
  const std::uint64_t losses = writes->losses();
  Result<> synced = co_await writes->sync_and_report(context_.deadline()).outcome();
  if (synced || writes->losses() != losses) co_return;
  if (synced.error().code == Code::not_found) co_return writes->clear();
  if (master_may_recover(synced.error().code)) co_await std::move(synced);
  if (is_temporary(synced.error().code))
    co_await fail(Error{Code::unavailable, synced.error().message, synced.error().why});
  (void)writes->lose(synced.error().message);
}

void UnsyncedAppends::forget_synced() {
  std::erase_if(files_, [](const auto& one) {
    const auto& [writes, reported] = one.second;
    return writes.use_count() == 1 && writes->chunks() == 0 && writes->losses() == reported;
  });
}

}  // namespace gfs::client
