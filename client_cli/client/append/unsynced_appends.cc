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

std::uint64_t UnsyncedAppends::epoch() const {
  std::uint64_t oldest = 0;
  for (const auto& [inode, file] : files_) {
    if (const std::uint64_t one = file.writes->epoch(); one != 0 && (oldest == 0 || one < oldest)) oldest = one;
  }
  return oldest;
}

Task<bool> UnsyncedAppends::check_restore(Error refusal, std::uint64_t sent) {
  if (!is_epoch_refusal(refusal)) co_return false;
  const std::uint64_t current = co_await ask_epoch(context_);
  for (const auto& [inode, file] : std::map(files_)) {
    const std::uint64_t losses = file.writes->losses();
    co_await settle(*file.writes, losses, co_await file.writes->check_epoch(current).outcome());
  }
  co_return epoch() != sent;
}

Task<> UnsyncedAppends::sync_path(bus::FileInfo file) {
  std::vector<std::pair<InodeId, Tracked>> matching;
  std::ranges::copy_if(files_, std::back_inserter(matching), [&file](const auto& one) {
    return one.first == file.inode || one.second.writes->path() == file.path;
  });
  for (const auto& [inode, one] : matching) {
    co_await sync_one(one.writes);
    // No report to the master has covered a file that was synced before it lost its path or its chunks.
    if (const std::uint64_t losses = one.writes->losses();
        one.writes->epoch() != 0 && (inode != file.inode || file.chunks == 0))
      co_await settle(*one.writes, losses, co_await one.writes->check_epoch(co_await ask_epoch(context_)).outcome());
    if (inode != file.inode && one.writes->chunks() == 0) one.writes->clear();
    files_.at(inode).reported = one.writes->losses();
    co_await one.writes->check(one.reported);
  }
}

Task<> UnsyncedAppends::sync_one(std::shared_ptr<UnsyncedWrites> writes) {
  const std::uint64_t losses = writes->losses();
  co_await settle(*writes, losses, co_await writes->sync_and_report(context_.deadline()).outcome());
}

Result<> UnsyncedAppends::settle(UnsyncedWrites& writes, std::uint64_t losses, Result<> result) {
  if (result || writes.losses() != losses) return {};
  const Error& error = result.error();
  if (master_may_recover(error.code)) return result;
  if (is_temporary(error.code)) return fail(Error{Code::unavailable, error.message, error.why, error.cause});
  if (error.code != Code::not_found) (void)writes.lose(error.message);
  writes.clear();
  return {};
}

void UnsyncedAppends::forget_synced() {
  if (files_.size() < kUnsyncedFilesMax) return;
  std::erase_if(files_, [](const auto& one) {
    const auto& [writes, reported] = one.second;
    return writes.use_count() == 1 && writes->chunks() == 0 && writes->losses() == reported;
  });
}

}  // namespace gfs::client
