// Handles: owns the files and appenders that a Filesystem has returned. The application may release them on any thread,
// even after the Filesystem is destroyed. They are destroyed on the Filesystem's thread, and never outlive it.
#pragma once

#include <unistd.h>

#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "base/runtime/executor.h"

namespace gfs::client {

class Handles {
 public:
  // Call this on the executor's thread. The executor must outlive this object.
  explicit Handles(Executor& executor) : shared_(std::make_shared<Shared>()) { shared_->executor = &executor; }
  Handles(const Handles&) = delete;
  Handles& operator=(const Handles&) = delete;
  ~Handles() {
    std::map<void*, std::shared_ptr<void>> left;
    const std::lock_guard lock(shared_->mutex);
    shared_->executor = nullptr;
    left.swap(shared_->all);
  }

  template <class T>
  std::shared_ptr<T> give(std::shared_ptr<T> handle) {
    T* const raw = handle.get();
    {
      const std::lock_guard lock(shared_->mutex);
      shared_->all.emplace(raw, std::move(handle));
    }
    return std::shared_ptr<T>(raw, [shared = shared_](T* one) { release(shared, one); });
  }

 private:
  struct Shared {
    std::mutex mutex;
    Executor* executor = nullptr;  // null once the Filesystem and its handles are destroyed
    const std::thread::id thread = std::this_thread::get_id();
    const pid_t process = ::getpid();
    std::map<void*, std::shared_ptr<void>> all;
  };

  static void release(const std::shared_ptr<Shared>& shared, void* handle) {
    if (shared->process != ::getpid()) return;  // after a fork(), the handle and the executor are the parent's
    std::shared_ptr<void> ended;                // destroyed after unlocking, as it may release other handles
    const std::lock_guard lock(shared->mutex);
    const auto found = shared->all.find(handle);
    if (found == shared->all.end()) return;
    if (shared->thread != std::this_thread::get_id())
      return shared->executor->post_from_any_thread([shared, handle] { release(shared, handle); });
    ended = std::move(found->second);
    shared->all.erase(found);
  }

  std::shared_ptr<Shared> shared_;
};

}  // namespace gfs::client
