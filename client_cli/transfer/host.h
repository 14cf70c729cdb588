// Host: the program for which a transfer runs, which is either a gfs-cli session or a call of libgfs.
//
// A transfer is planned on the calling thread, which may block on the local disk. It hands its work on the cluster to the
// client's thread through the host, and reports to the host what went wrong.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/runtime/task_group.h"
#include "client_cli/client/filesystem.h"

namespace gfs::transfer {

using client::FileInfo;
using client::Filesystem;
using client::FileType;

// Receives the progress of a transfer, and ignores it by default. Never called by two threads at once.
class ProgressSink {
 public:
  virtual ~ProgressSink() = default;
  virtual void add(std::uint64_t /*bytes*/) {}
  virtual void add_file() {}
  // Adds a file to the totals, for a transfer whose size is discovered while it runs.
  virtual void expect_file(std::uint64_t /*bytes*/) {}
  // Called before a failure is reported.
  virtual void clear() {}
};

// Ends with the result of the task that ends first, and cancels the other task.
inline Task<> first_of(Task<> work, Task<> interruption) {
  Promise<void> promise;
  Future<void> first = promise.future();
  TaskGroup group;
  auto done = [&promise](Result<> result) { promise.set(std::move(result)); };
  group.spawn<void>(std::move(work), done);
  group.spawn<void>(std::move(interruption), done);
  co_await std::move(first);
}

class Host {
 public:
  virtual ~Host() = default;

  // Runs work on the client's thread and waits for it. An interruption cancels it (Code::cancelled).
  template <class T>
  Result<T> run(std::function<Task<T>(Filesystem&)> work, bool interruptible = true) {
    if constexpr (std::is_void_v<T>) {
      return run_work(std::move(work), interruptible);
    } else {
      auto result = std::make_shared<std::optional<T>>();
      const auto storing = [work = std::move(work), result](Filesystem& filesystem) {
        return store_result(work(filesystem), result);
      };
      Result<> done = run_work(storing, interruptible);
      if (!done) return fail(std::move(done));
      return std::move(**result);
    }
  }
  // The same for cleaning up: an interruption does not cancel it.
  template <class T>
  Result<T> run_to_end(std::function<Task<T>(Filesystem&)> work) {
    return run<T>(std::move(work), false);
  }

  // Reports a failure after which the transfer may continue. `advice` is for users of gfs-cli, and may be empty.
  virtual void failed(std::string_view verb, const Error& error, std::string advice) = 0;
  virtual void warn(std::string_view text) = 0;
  virtual std::unique_ptr<ProgressSink> begin_progress(const std::string& label) = 0;

 protected:
  // run() and run_to_end() without the result's type, so that they are compiled once.
  using Work = std::function<Task<>(Filesystem&)>;
  virtual Result<> run_work(Work work, bool interruptible) = 0;

 private:
  template <class T>
  static Task<> store_result(Task<T> task, std::shared_ptr<std::optional<T>> result) {
    result->emplace(co_await std::move(task));
  }
};

}  // namespace gfs::transfer
