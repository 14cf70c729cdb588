// Lets concurrent calls of one client share requests. Used on the client's thread.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/runtime/wait_list.h"
#include "client_cli/c/appenders.h"
#include "client_cli/client/filesystem.h"

namespace gfs::c {

// Batches small puts. Files that arrive while kBatchesInFlight batches are in flight are combined into the next batch.
class SmallPuts {
 public:
  using File = client::Filesystem::SmallFile;

  Task<> put(client::Filesystem& filesystem, File file) {
    const auto mine = std::make_shared<PendingPut>(PendingPut{std::move(file), {}});
    waiting_.push_back(mine);
    while (!mine->stored) {
      if (running_ == kBatchesInFlight || waiting_.empty()) {
        co_await batch_done_.wait();
      } else {
        co_await store(filesystem);
      }
    }
    Result<> stored = std::move(*mine->stored);
    co_await std::move(stored);
  }

 private:
  static constexpr std::size_t kBatchesInFlight = 4;

  struct PendingPut {
    File file;
    std::optional<Result<>> stored;
  };

  Task<> store(client::Filesystem& filesystem) {
    ++running_;
    std::vector<std::shared_ptr<PendingPut>> batch;
    std::vector<File> files;
    for (; !waiting_.empty() && batch.size() < client::Filesystem::kStoredAtOnce; waiting_.pop_front()) {
      batch.push_back(waiting_.front());
      files.push_back(std::move(batch.back()->file));
    }
    Result<std::vector<Result<>>> stored = co_await filesystem.store_small(std::move(files)).outcome();
    for (std::size_t i = 0; i < batch.size(); ++i)
      batch[i]->stored = stored ? std::move((*stored)[i]) : Result<>(fail(Error(stored.error())));
    --running_;
    batch_done_.tell();
  }

  std::deque<std::shared_ptr<PendingPut>> waiting_;
  std::size_t running_ = 0;  // batches
  WaitList<> batch_done_;
};

struct Shared {
  std::shared_ptr<Appenders> appenders = std::make_shared<Appenders>();
  SmallPuts puts;
};

}  // namespace gfs::c
