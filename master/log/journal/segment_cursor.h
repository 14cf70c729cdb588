// SegmentCursor: reads the entries of one log segment from its file, forwards, while the master writes to the file.
//
// Each piece is one read of some 1 MiB; nothing is kept in memory between pieces. The cursor verifies every record, and
// that it follows the one before it. The caller names the last durable entry: what follows it may be half written.
//
// Owned by LogEntries, one for each reader; lives on its loop.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/disk/disk.h"
#include "base/runtime/executor.h"
#include "master/log/journal/log_store.h"

namespace gfs::master {

class SegmentCursor {
 public:
  struct Bounds {
    std::uint64_t through = 0;  // the last entry that may be read
    std::size_t bytes = 0;      // of entries; at least one entry is read
    std::size_t count = 0;
  };

  // Opens the segment at its first entry. not_found: it was removed; corrupt.
  // `stored`: all reads bypass the page cache.
  static Task<SegmentCursor> open(Disk& disk, LogStore::Segment segment, ClusterId cluster, bool stored = false);

  std::uint64_t first() const { return first_; }  // of the segment
  std::uint64_t next() const { return next_; }
  std::uint64_t offset() const { return offset_; }
  std::uint64_t epoch() const { return epoch_; }  // of the segment
  // The next entries, at least one. corrupt, with file, offset and index.
  Task<std::vector<Bytes>> read(Bounds bounds);
  // Reads until `index` is the next entry; other tasks get their turns in between.
  Task<> skip_to(std::uint64_t index, Executor& executor);

 private:
  Future<Bytes> read_file(std::size_t size) {
    return stored_ ? file_->read_stored(offset_, size) : file_->read(offset_, size);
  }

  bool stored_ = false;
  std::string path_;
  std::shared_ptr<File> file_;
  std::uint64_t first_ = 0;
  std::uint64_t epoch_ = 0;
  std::uint64_t salt_ = 0;
  std::uint64_t next_ = 0;
  std::uint64_t offset_ = 0;
  std::uint32_t before_ = 0;  // crc of the record before
};

}  // namespace gfs::master
