// Disk and File: the interface of a store to a disk, and what a sync promises.
//
// Promises (both implementations pass tests/base/disk_contract_test.cc)
// * An operation starts when it is called, whether or not its Future is awaited. Two operations are ordered only if the
//   second is called after the Future of the first has its result.
// * When write() succeeds all its bytes are in the file. Later reads see them, and they survive a crash of the process.
//   They survive a power cut only after a later successful File::sync() of the same file.
// * File::sync() makes the bytes and the length of the file durable, not its name. The creation, rename or removal of a
//   file is durable after Disk::sync_directory() of the directories that have (and had) the name.
// * rename() replaces an existing target atomically. clone() does not: if it fails, part of the bytes may be there.
// * A failed write may leave part of its bytes in the file, also with no_space.
// * After a failed sync the bytes written since the last good one are in doubt. Never retry the sync, and stop trusting
//   the file: a later sync may succeed without these bytes. That holds for the next process, too: it still reads them,
//   and only what it writes again becomes durable.
// * Direct and buffered operations on one file may be mixed, and all these promises hold for both. In particular, a
//   direct write needs a sync: the device may cache its bytes, and the file's new length is in memory.
// * An unsynced write may be torn, lost or reordered by a power cut, in sectors of 512 bytes.
//
// Errors: no_space, read_only, not_found, already_exists, io_error, in_use (lock). Messages name the path.
// Paths are relative to the disk's root, separated by '/', and never leave it (no "..", no absolute ones: CHECKed).
// Thread: the executor's. Destroying a Future, or the Disk after its files, is safe while operations are in flight.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/runtime/task.h"

namespace gfs {

// The alignment that direct I/O needs, of offsets, sizes and memory.
inline constexpr std::size_t kDirectUnit = 4096;

class File {
 public:
  virtual ~File() = default;

  // Up to `size` bytes from `offset`; shorter only where the file ends.
  virtual Future<Bytes> read(std::uint64_t offset, std::size_t size) = 0;
  // As read(), but past the machine's memory (the page cache), which may have better bytes than the disk. Slow: for
  // checks of what is stored.
  virtual Future<Bytes> read_stored(std::uint64_t offset, std::size_t size) = 0;
  // As read(), but bytes that are not in the page cache are not added to it. For large ranges that are read once.
  virtual Future<Bytes> read_direct(std::uint64_t offset, std::size_t size) { return read(offset, size); }
  // Extends the file as needed (the gap reads as zeros).
  virtual Future<void> write(std::uint64_t offset, Bytes bytes) = 0;
  // As write() of the concatenated parts, but it bypasses the page cache and waits for the device. The bytes go through
  // the page cache anyway if the file system refuses direct I/O, or unless the offset and the sizes of all parts are
  // multiples of kDirectUnit.
  virtual Future<void> write_direct(std::uint64_t offset, std::vector<Bytes> parts);
  // fdatasync.
  virtual Future<void> sync() = 0;
  // write(), then sync(): one step for a disk that can. An error of the sync is io_error, whatever its reason, as the
  // bytes may be durable. The file must live until it ends.
  virtual Task<> write_durably(std::uint64_t offset, Bytes bytes);
  struct Step {
    std::shared_ptr<File> file;
    std::uint64_t offset = 0;
    Bytes bytes = {};
    bool is_sync = false;  // instead of a write
  };
  struct StepsDone {
    std::size_t count = 0;
    std::optional<Error> error = {};  // of the step after those
  };
  // Runs writes and syncs in order until one fails, with one trip to a worker thread if the disk has any. All files must
  // be on this file's disk. The task itself fails only if no step has begun.
  virtual Task<StepsDone> run(std::vector<Step> steps);
  // Gives an empty file this many zeros, without holes: they take their space on the disk.
  virtual Task<> allocate(std::uint64_t size);
  // As write() of zeros within the file, but it frees their space if the file system can.
  virtual Future<void> punch(std::uint64_t offset, std::uint64_t size);
  // Returns for each `unit` bytes of the file whether they are a hole. Whatever is missing at the end is not known as one.
  virtual Future<std::vector<bool>> holes(std::uint64_t unit);
  virtual Future<void> truncate(std::uint64_t size) = 0;
  virtual Future<std::uint64_t> size() = 0;
  // Starts writing to the disk, so that the next sync has less to do. Promises nothing.
  virtual Future<void> write_back() = 0;

 protected:
  static Bytes concatenate(const std::vector<Bytes>& parts);
};

// Released by its destructor, and when the process ends.
class DiskLock {
 public:
  virtual ~DiskLock() = default;
};

class Disk {
 public:
  enum class Mode : std::uint8_t {
    read,            // must exist
    write,           // created if missing
    create_new,      // already_exists if it is there
    create_private,  // the same, and only its owner may read it
  };
  struct Entry {
    std::string name;
    bool is_directory = false;
    std::uint64_t size = 0;
    std::uint64_t stored = 0;  // the space that the file takes, but at most its size
  };
  struct Space {
    std::uint64_t capacity = 0;
    std::uint64_t available = 0;
    bool read_only = false;        // the file system takes no writes now
    bool copies_on_write = false;  // it puts overwritten bytes into new blocks
  };

  virtual ~Disk() = default;

  virtual Future<std::shared_ptr<File>> open(std::string path, Mode mode) = 0;
  // Sorted by name. Only plain files and directories: links and special files are left out.
  virtual Future<std::vector<Entry>> list(std::string directory) = 0;
  // The same with all sizes 0: it reads only the directory, not each file.
  virtual Future<std::vector<Entry>> list_names(std::string directory) = 0;
  virtual Future<bool> exists(std::string path) = 0;
  // mkdir -p.
  virtual Future<void> make_directories(std::string path) = 0;
  virtual Future<void> rename(std::string source, std::string target) = 0;
  // Creates or replaces the target with the current bytes of the source. They are durable after a File::sync() of the
  // target, as written ones. Holes stay holes. If the file system can, both files share the blocks until one changes.
  virtual Future<void> clone(std::string source, std::string target) = 0;
  // A file or an empty directory.
  virtual Future<void> remove(std::string path) = 0;
  virtual Future<void> sync_directory(std::string path) = 0;
  virtual Future<Space> space() = 0;
  // in_use if another process (or another Disk on the same directory) holds it.
  virtual Future<std::unique_ptr<DiskLock>> lock(std::string path) = 0;

  // Changes when the machine restarts: writes from before without a sync may be lost.
  virtual std::string boot_id() const = 0;
};

// As remove(), but a missing file is no error.
Task<> remove_if_there(Disk& disk, std::string path);

}  // namespace gfs
