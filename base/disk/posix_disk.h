// PosixDisk: the real Disk, a directory of a local file system.
//
// Names and directories go through Boost.Filesystem, bytes through pread, pwrite and fdatasync, all of it on a few
// worker threads (base/disk/disk_workers.h), because a disk may take seconds and the loop may not wait for it.
//
// Links are not followed: a link in the data directory is a mistake or an attack.
//
// Owned by a node's composition root; used on the executor's thread. The destructor waits for operations in flight.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/disk/buffer_pool.h"
#include "base/disk/disk.h"
#include "base/runtime/executor.h"

namespace gfs {

class PosixDisk final : public Disk {
 public:
  struct Options {
    unsigned workers = 4;             // concurrent operations; one sync must not stop all reads
    bool create = true;               // creates the root directory if it is missing
    std::size_t queue_max = 1 << 16;  // operations that may wait for a worker; beyond it: overloaded
    bool may_come_later = false;      // the root need not be usable yet; operations fail until it is
    bool is_private = false;          // only their owner may read new files
    bool closes_on_workers = false;   // close() waits for the server of a network or FUSE file system
  };

  // not_found, not_a_directory, read_only (may not be written), io_error; all name the directory.
  static Result<std::unique_ptr<PosixDisk>> open(std::string root, Executor& executor, Options options);
  static Result<std::unique_ptr<PosixDisk>> open(std::string root, Executor& executor);
  ~PosixDisk() override;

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
  std::string boot_id() const override { return boot_id_; }

  const std::string& root() const { return root_; }
  std::shared_ptr<BufferPool> buffers() const;

 private:
  struct Parts;
  PosixDisk(std::string root, std::string boot_id, std::unique_ptr<Parts> parts);
  std::string full(const std::string& path) const;

  const std::string root_;
  const std::string boot_id_;
  std::unique_ptr<Parts> parts_;
};

}  // namespace gfs
