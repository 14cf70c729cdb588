// SegmentStream: reads a log segment for replay, a few MiB at a time.
//
// It keeps the bytes of the records that no later record shows to be durable, because a start writes them again.
//
// Owned by LogStore while it opens; lives on its loop.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "base/disk/disk.h"
#include "master/log/journal/log_reader.h"

namespace gfs::master {

class SegmentStream {
 public:
  // `last`: as for read_segment(). `size`: of the file.
  SegmentStream(std::shared_ptr<File> file, std::string name, std::uint64_t size, bool last)
      : file_(std::move(file)), name_(std::move(name)), size_(size), last_(last) {}

  // Reads the header first, and then the next records. Errors are those of read_segment().
  Task<> advance();
  bool has_ended() const { return content_.torn || content_.end == size_; }
  // With the records of the last advance().
  const SegmentContent& content() const { return content_; }
  // After an error: the first index that is damaged.
  std::uint64_t damaged() const { return damaged_; }

  // Writes the end of the segment again, from the last sector that is known to be durable.
  Task<> rewrite_end();

 private:
  struct Piece {
    std::uint64_t offset = 0;
    Bytes bytes;
  };

  Task<Bytes> read_next(std::uint64_t size);
  void keep(std::uint64_t offset, const Bytes& bytes);

  const std::shared_ptr<File> file_;
  const std::string name_;
  const std::uint64_t size_;
  const bool last_;

  SegmentContent content_;
  std::uint64_t damaged_ = 0;
  std::deque<std::pair<std::uint64_t, std::uint64_t>> unsure_;  // the index and end of each such record
  std::uint64_t sure_end_ = kSegmentHeaderSize;
  std::deque<Piece> kept_;
};

}  // namespace gfs::master
