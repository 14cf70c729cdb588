// FrozenDisk: lets a store recover from a read-only file system. Every change appears to succeed, and has no effect.
//
// Recovery verifies the blocks that it has touched, so a block that it would have had to write counts as damaged. The
// owner must make the store refuse all changes as soon as it is open.
//
// Owned by DiskSet; the wrapped disk outlives it. Lives on the executor's thread.
#pragma once

#include "base/disk/disk.h"
#include "base/runtime/task_group.h"

namespace gfs::chunkserver {

class FrozenDisk final : public Disk {
 public:
  explicit FrozenDisk(Disk& disk) : disk_(disk) {}

  Future<std::shared_ptr<File>> open(std::string path, Mode mode) override;
  Future<std::vector<Entry>> list(std::string directory) override { return disk_.list(std::move(directory)); }
  Future<std::vector<Entry>> list_names(std::string directory) override {
    return disk_.list_names(std::move(directory));
  }
  Future<bool> exists(std::string path) override { return disk_.exists(std::move(path)); }
  Future<void> make_directories(std::string) override { return ignored(); }
  Future<void> rename(std::string, std::string) override { return ignored(); }
  Future<void> clone(std::string, std::string) override { return ignored(); }
  Future<void> remove(std::string) override { return ignored(); }
  Future<void> sync_directory(std::string) override { return ignored(); }
  Future<Space> space() override { return disk_.space(); }
  Future<std::unique_ptr<DiskLock>> lock(std::string path) override { return disk_.lock(std::move(path)); }
  std::string boot_id() const override { return disk_.boot_id(); }

 private:
  class FrozenFile;

  static Future<void> ignored();
  Task<std::shared_ptr<File>> open_frozen(std::string path);

  Disk& disk_;
  TaskGroup tasks_;
};

}  // namespace gfs::chunkserver
