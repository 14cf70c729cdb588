// WatchedDisk: a disk that reports the result and duration of each operation to a DiskHealth, and as a span.
//
// Otherwise behaves like the disk that it wraps. Owned by DiskSet; that disk and the health outlive it, its files do
// not. Lives on the executor's thread.
#pragma once

#include "base/disk/disk.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"
#include "base/trace/span.h"
#include "chunkserver/disks/disk_health.h"

namespace gfs::chunkserver {

class WatchedDisk final : public Disk {
 public:
  using Action = DiskHealth::Action;

  WatchedDisk(Executor& executor, Disk& disk, DiskHealth& health) : executor_(executor), disk_(disk), health_(health) {}

  Future<std::shared_ptr<File>> open(std::string path, Mode mode) override;
  Future<std::vector<Entry>> list(std::string directory) override;
  Future<std::vector<Entry>> list_names(std::string directory) override;
  Future<bool> exists(std::string path) override;
  Future<void> make_directories(std::string path) override;
  Future<void> rename(std::string source, std::string target) override;
  Future<void> clone(std::string source, std::string target) override;
  Future<void> remove(std::string path) override;
  Future<void> sync_directory(std::string path) override;
  Future<Space> space() override;
  Future<std::unique_ptr<DiskLock>> lock(std::string path) override;
  std::string boot_id() const override { return boot_.empty() ? disk_.boot_id() : boot_; }
  // Call before the first read. Makes it look as if the machine had lost power since the files were written. 36
  // characters.
  void set_boot(std::string boot) { boot_ = std::move(boot); }

  // Passes on the result of an operation that has just begun, and reports it.
  template <class T>
  Future<T> watch(Action action, Future<T> begun, DiskStrain::Work work = {});
  // Runs steps on files of the inner disk, and reports them as one operation: a sync if there is any, or else a write.
  Task<File::StepsDone> watch_steps(std::vector<File::Step> steps, DiskStrain::Work work);

 private:
  static trace::Span span_of(Action action);

  Executor& executor_;
  Disk& disk_;
  DiskHealth& health_;
  std::string boot_;
  TaskGroup tasks_;
};

template <class T>
Future<T> WatchedDisk::watch(Action action, Future<T> begun, DiskStrain::Work work) {
  Promise<T> promise;
  Future<T> watched = promise.future();
  auto wait = [](Future<T> running) -> Task<T> { co_return co_await std::move(running); };
  tasks_.spawn(trace::within(span_of(action), wait(std::move(begun))),
               [this, action, since = executor_.now(), operation = health_.strain().begin(work, executor_.now()),
                promise = std::move(promise)](Result<T> result) mutable {
                 const Instant now = executor_.now();
                 health_.strain().end(operation, now);
                 health_.note(action, result ? nullptr : &result.error(), now - since, now);
                 promise.set(std::move(result));
               });
  return watched;
}

}  // namespace gfs::chunkserver
