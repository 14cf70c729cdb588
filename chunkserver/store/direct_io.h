// DirectIo: decides which reads and writes of a store bypass the page cache, and runs the direct writes.
//
// Filling the page cache costs more CPU time than everything else in a large transfer, and evicts data that is in use.
// * A large aligned write is direct, unless its chunk is being read: the reader will soon ask for these bytes.
// * One direct write runs at a time, so a slow device occupies only one of the disk's workers. Adjacent writes that
//   have queued up meanwhile are merged.
// * If a write takes more than a second, its time in the queue included, writes go to the page cache for a while.
// * The first large read of a range is direct. A second read loads the range into the page cache.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <bitset>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "base/disk/disk.h"
#include "base/id.h"
#include "base/runtime/executor.h"
#include "base/runtime/task_group.h"

namespace gfs::chunkserver {

class DirectIo {
 public:
  // `size_min`: smaller reads and writes use the page cache; 0 means that all do.
  DirectIo(Executor& executor, TaskGroup& tasks, std::uint64_t size_min)
      : executor_(executor), tasks_(tasks), size_min_(size_min) {}

  // Writes to the chunk's data file, directly or not. The caller must sync the file in both cases.
  Future<void> write(ChunkHandle handle, std::shared_ptr<File> file, std::uint64_t offset, Bytes bytes);
  // Records a read within the chunk, and returns whether it should be direct.
  bool note_read(ChunkHandle handle, std::uint64_t offset, std::uint64_t size);

 private:
  struct Write {
    std::shared_ptr<File> file;
    std::uint64_t offset = 0;
    Bytes bytes;
    Instant queued;
    Promise<void> done;
    trace::Ref span = trace::current;
  };
  struct Reads {
    Instant last;
    std::bitset<256> begun;  // the parts of the chunk in which a large read has begun
  };

  bool is_large(std::uint64_t size) const { return size_min_ != 0 && size >= size_min_; }
  bool writes_directly(ChunkHandle handle, std::uint64_t offset, std::uint64_t size) const;
  Task<> write_queued();
  Task<> write_merged(std::vector<Write> merged);
  std::vector<Write> take_adjacent();

  Executor& executor_;
  TaskGroup& tasks_;
  const std::uint64_t size_min_;

  std::deque<Write> queue_;  // bounded by the staging area, which holds the same bytes
  bool writing_ = false;
  Instant paused_until_{};
  std::map<ChunkHandle, Reads> reads_;
  std::deque<ChunkHandle> read_order_;  // the keys of reads_, oldest first
};

}  // namespace gfs::chunkserver
