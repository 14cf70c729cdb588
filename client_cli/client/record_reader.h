// RecordReader: reads the records of a file in order, from an offset on, across its chunks.
//
// It gives exactly the committed records that a RecordWriter appended. It skips gaps after sealed chunks and bytes that
// are no record, by searching for the next magic, and reports such bytes to on_unframed(). A record spans two
// chunks only in a copy of the file, which has no gaps.
//
// At the committed end it gives nothing; a later call continues with the records that were appended since.
//
// `offset` must be the start of a record (Record::after or Appended::offset). From the middle of a record, bytes in it
// that look like a frame would be taken for a record.
//
// It lets other tasks run every few MiB, whatever the bytes are. Memory: one record and 2 MiB. One thread; destroyed
// before the Filesystem.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "client_cli/client/filesystem.h"

namespace gfs::client {

struct Record {
  std::uint64_t offset = 0;  // of its frame in the file
  std::uint64_t after = 0;   // where the next record may begin
  Bytes bytes;
  std::uint64_t missed = 0;  // as many bytes before it were not read, because the file does not keep them any more
};

// Receives the position of bytes that were skipped because they are not a record, such as a line written with `>>`.
using UnframedHandler = std::function<void(std::uint64_t offset, std::uint64_t size)>;

class RecordReader {
 public:
  // `chunk_size`: Filesystem::chunk_size().
  RecordReader(std::shared_ptr<File> file, std::uint64_t chunk_size, std::uint64_t offset = 0)
      : executor_(file->executor()),
        source_([file](std::uint64_t from) { return file->read_written(from); }),
        chunk_size_(chunk_size),
        begin_(offset) {}
  // Reads from `source`, which gives bytes as File::read_written does and outlives the reader.
  using Source = std::function<Task<Written>(std::uint64_t offset)>;
  RecordReader(Executor& executor, Source source, std::uint64_t chunk_size, std::uint64_t offset)
      : executor_(executor), source_(std::move(source)), chunk_size_(chunk_size), begin_(offset) {}

  Task<std::optional<Record>> next();
  // Continues from `offset`, the start of a record, forwards or back, if its bytes are still buffered; else false.
  bool skip_to(std::uint64_t offset);
  std::uint64_t skipped() const { return skipped_; }  // bytes so far that were no record, without gaps
  // next() calls the handler for each run of skipped bytes, when it reaches the next record or the end of the file.
  void on_unframed(UnframedHandler handler) { on_unframed_ = std::move(handler); }

 private:
  std::string_view buffered() const { return std::string_view(buffer_).substr(used_); }
  // Drops the first `size` buffered bytes.
  void drop(std::size_t size);
  // Does the same with bytes that are not a record.
  void skip(std::size_t size);
  void report_unframed();
  // The bytes after the buffered ones; empty at the end.
  Task<Written> more();
  // The distance to the next whole record after the first buffered byte; to the buffer's end if there is none.
  Task<std::size_t> later_record();
  // Counts bytes that were searched, and lets other tasks run after every few MiB.
  Task<> looked_at(std::size_t bytes);

  Executor& executor_;
  const Source source_;
  const std::uint64_t chunk_size_;
  std::string buffer_;    // bytes without a gap
  std::size_t used_ = 0;  // of buffer_, already dropped
  std::uint64_t begin_;   // where buffer_[used_] is in the file
  Written later_;         // bytes of a later chunk, read while some of this one are still buffered
  std::uint64_t skipped_ = 0;
  std::uint64_t unframed_at_ = 0, unframed_ = 0;  // the run of skipped bytes that is not reported yet
  UnframedHandler on_unframed_;
  std::uint64_t missed_ = 0;  // not reported yet
  std::size_t looked_ = 0;    // bytes searched since other tasks could run
};

}  // namespace gfs::client
