// PosixFile: a File by descriptor. The descriptor is shared with the operations in flight, which may outlive the File.
// Descriptor, errno_failure, clone_file: what PosixDisk and PosixFile share.
#pragma once

#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/disk/buffer_pool.h"
#include "base/disk/disk.h"
#include "base/disk/disk_workers.h"
#include "base/runtime/unique_fd.h"

namespace gfs {

class Descriptor {
 public:
  Descriptor(int number, std::string path) : number_(number), path_(std::move(path)) {}

  int number() const { return number_.get(); }
  const std::string& path() const { return path_; }
  // A direct write holds this exclusively, a buffered write shared. The kernel drops the cached pages around a direct
  // write, and not every file system keeps a buffered write from dirtying one of them meanwhile.
  std::shared_mutex& writing() const { return writing_; }

 private:
  mutable std::shared_mutex writing_;
  const UniqueFd number_;
  const std::string path_;
};

// "cannot write DIR/x: No space left on device", with the Code for the errno.
std::unexpected<Error> errno_failure(int number, std::string_view verb, std::string_view path);

// Gives the target the bytes of the source. invalid_argument if they are the same file.
Result<> clone_file(const Descriptor& source, const Descriptor& target);

class PosixFile final : public File {
 public:
  PosixFile(std::shared_ptr<const Descriptor> descriptor, bool writable, std::shared_ptr<DiskWorkers> workers,
            std::shared_ptr<BufferPool> buffers)
      : descriptor_(std::move(descriptor)),
        writable_(writable),
        workers_(std::move(workers)),
        buffers_(std::move(buffers)) {}

  Future<Bytes> read(std::uint64_t offset, std::size_t size) override;
  Future<Bytes> read_stored(std::uint64_t offset, std::size_t size) override;
  Future<Bytes> read_direct(std::uint64_t offset, std::size_t size) override;
  Future<void> write(std::uint64_t offset, Bytes bytes) override;
  Future<void> write_direct(std::uint64_t offset, std::vector<Bytes> parts) override;
  Future<void> sync() override;
  Task<> write_durably(std::uint64_t offset, Bytes bytes) override;
  Task<StepsDone> run(std::vector<Step> steps) override;
  Task<> allocate(std::uint64_t size) override;
  Future<void> punch(std::uint64_t offset, std::uint64_t size) override;
  Future<std::vector<bool>> holes(std::uint64_t unit) override;
  Future<void> truncate(std::uint64_t size) override;
  Future<std::uint64_t> size() override;
  Future<void> write_back() override;

 private:
  std::optional<Bytes> read_cached(std::uint64_t offset, std::size_t size) const;

  const std::shared_ptr<const Descriptor> descriptor_;
  const bool writable_;
  const std::shared_ptr<DiskWorkers> workers_;
  const std::shared_ptr<BufferPool> buffers_;
};

}  // namespace gfs
