// Blocking: the client library for programs without an executor. It owns a thread with an EventLoop, a ZmqBus and a
// Filesystem; run() runs a coroutine there and waits for its result.
//
//   client::Blocking gfs({.master = "tcp://127.0.0.1:7500"});
//   Result<FileInfo> info = gfs.run<FileInfo>([](client::Filesystem& fs) { return fs.stat("/readme"); });
//
// Any thread may call run(), and several may at once; but not from within its work, which co_awaits instead
// (invalid_argument). An exception in the work is its error (internal). Work that still runs when the Blocking is
// destroyed ends with `cancelled`. Files and Appenders may be let go of on any thread, before that or after it.
//
// Signals stay with the application's threads. After a fork() the child makes a Blocking of its own; the parent's says
// so there (refused).
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "base/runtime/executor.h"
#include "base/runtime/task.h"
#include "base/runtime/task_group.h"
#include "client_cli/client/filesystem.h"

namespace gfs {
class EventLoop;
}

namespace gfs::client {

class Blocking {
 public:
  explicit Blocking(Settings settings);
  ~Blocking();  // cancels running work

  template <class T>
  Result<T> run(std::function<Task<T>(Filesystem&)> work) {
    if (Result<> usable = check_use(); !usable) return fail(std::move(usable));
    struct Slot {
      std::mutex mutex;
      std::condition_variable changed;
      std::optional<Result<T>> result;
    };
    auto slot = std::make_shared<Slot>();
    start<T>(std::move(work), [slot](Result<T> result) {
      const std::lock_guard lock(slot->mutex);
      slot->result.emplace(std::move(result));
      slot->changed.notify_one();
    });
    std::unique_lock lock(slot->mutex);
    slot->changed.wait(lock, [&] { return slot->result.has_value(); });
    return std::move(*slot->result);
  }

  // The same without waiting. `done` gets the result in any case, on the client's thread or, as `cancelled`, on the one
  // that destroys the Blocking. The caller asks check_use() first.
  template <class T>
  void start(std::function<Task<T>(Filesystem&)> work, std::move_only_function<void(Result<T>)> done) {
    struct Answer {
      std::unique_ptr<std::move_only_function<void(Result<T>)>> to;
      void give(Result<T> result) { (*std::exchange(to, nullptr))(std::move(result)); }
      explicit Answer(std::move_only_function<void(Result<T>)> done)
          : to(std::make_unique<std::move_only_function<void(Result<T>)>>(std::move(done))) {}
      Answer(Answer&&) noexcept = default;
      ~Answer() {
        if (to) give(fail(Code::cancelled, "the client was closed"));
      }
    };
    post([this, answer = Answer(std::move(done)), work = std::move(work)]() mutable {
      spawn<T>(std::move(work),
               [answer = std::move(answer)](Result<T> result) mutable { answer.give(std::move(result)); });
    });
  }

  Filesystem& filesystem();
  Executor& executor();
  EventLoop& loop();  // the same object, for watching descriptors
  // Whether run() can end here.
  Result<> check_use() const;
  bool is_on_its_thread() const;

 private:
  struct Parts;

  void post(Callback callback);  // from any thread
  TaskGroup& group();
  // Keeps the closure in the task's own frame, because it must outlive its coroutine.
  template <class T>
  static Task<T> holder(std::function<Task<T>(Filesystem&)> work, Filesystem& filesystem) {
    Result<T> result = co_await work(filesystem).outcome();
    co_return co_await std::move(result);
  }
  template <class T>
  void spawn(std::function<Task<T>(Filesystem&)> work, std::move_only_function<void(Result<T>)> done) {
    group().template spawn<T>(holder<T>(std::move(work), filesystem()), std::move(done));
  }

  std::unique_ptr<Parts> parts_;
};

}  // namespace gfs::client
