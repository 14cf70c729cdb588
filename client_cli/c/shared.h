// Calls of one client that begin at the same time share requests. Used on the client's thread.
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

// Small files that are put while kAtOnce batches are on their way go together, in the next one.
class SmallPuts {
 public:
  using File = client::Filesystem::SmallFile;

  Task<> put(client::Filesystem& filesystem, File file) {
    const auto mine = std::make_shared<One>(One{std::move(file), {}});
    waiting_.push_back(mine);
    while (!mine->stored) {
      if (running_ == kAtOnce || waiting_.empty()) {
        co_await over_.wait();
      } else {
        co_await store(filesystem);
      }
    }
    Result<> stored = std::move(*mine->stored);
    co_await std::move(stored);
  }

 private:
  static constexpr std::size_t kAtOnce = 4;

  struct One {
    File file;
    std::optional<Result<>> stored;
  };

  Task<> store(client::Filesystem& filesystem) {
    ++running_;
    std::vector<std::shared_ptr<One>> batch;
    std::vector<File> files;
    for (; !waiting_.empty() && batch.size() < client::Filesystem::kStoredAtOnce; waiting_.pop_front()) {
      batch.push_back(waiting_.front());
      files.push_back(std::move(batch.back()->file));
    }
    Result<std::vector<Result<>>> stored = co_await filesystem.store_small(std::move(files)).outcome();
    for (std::size_t i = 0; i < batch.size(); ++i)
      batch[i]->stored = stored ? std::move((*stored)[i]) : Result<>(fail(Error(stored.error())));
    --running_;
    over_.tell();
  }

  std::deque<std::shared_ptr<One>> waiting_;
  std::size_t running_ = 0;  // batches
  WaitList<> over_;
};

struct Shared {
  std::shared_ptr<Appenders> appenders = std::make_shared<Appenders>();
  SmallPuts puts;
};

}  // namespace gfs::c
