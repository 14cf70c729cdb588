// RecordReader: reads the records of a file in order, from an offset on, across its chunks.
//
// It gives exactly the committed records that a RecordWriter appended. It skips bytes that are no record, by searching for
// the next magic, and reports them to on_unframed().
//
// At the committed end it gives nothing; a later call continues with the records that were appended since.
//
// `offset` must be the start of a record (Record::after or Appended::offset). From the middle of a record, bytes in it
// that look like a frame would be taken for a record. check_record_offset() is for an offset that a user gives.
//
// It lets other tasks run every few MiB, whatever the bytes are. Memory: one record and 2 MiB. One thread; destroyed
// before the Filesystem.
#pragma once

#include <deque>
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
  bus::RecordRange addresses = {};  // internal: what groups and job ids have for `offset` and `after`
};

// invalid_argument: no record begins or ends at this offset, which may be one that release 0.7.0 has given. It accepts
// expired offsets, and those beyond the end that a truncation explains better.
Task<> check_record_offset(std::shared_ptr<File> file, std::uint64_t offset);

// Receives the position of bytes that were skipped because they are not a record, such as a line written with `>>`.
using UnframedHandler = std::function<void(std::uint64_t offset, std::uint64_t size)>;

class RecordReader {
 public:
  explicit RecordReader(std::shared_ptr<File> file, std::uint64_t offset = 0)
      : RecordReader(file->executor(), [file](std::uint64_t from) { return file->read_written(from); }, offset) {}
  // Reads from `source`, which gives bytes as File::read_written does and outlives the reader.
  using Source = std::function<Task<Written>(std::uint64_t offset)>;
  RecordReader(Executor& executor, Source source, std::uint64_t offset)
      : executor_(executor), source_(std::move(source)), begin_(offset), runs_{{offset, 0}} {}

  Task<std::optional<Record>> next();
  // Continues from this address of a record, forwards or back, if its bytes are still buffered; else false.
  bool skip_to_address(std::uint64_t address);
  std::uint64_t skipped() const { return skipped_; }  // bytes so far that were no record
  // next() calls the handler for each run of skipped bytes, when it reaches the next record or the end of the file.
  void on_unframed(UnframedHandler handler) { on_unframed_ = std::move(handler); }

 private:
  // From `offset` on, up to the next run, each address is higher than its offset by `gaps`.
  struct Run {
    std::uint64_t offset = 0, gaps = 0;
  };

  void add(const Written& piece);
  std::uint64_t address_of(std::uint64_t offset) const;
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
  std::string buffer_;    // consecutive bytes
  std::size_t used_ = 0;  // of buffer_, already dropped
  std::uint64_t begin_;   // where buffer_[used_] is in the file
  std::deque<Run> runs_;  // of buffer_; never empty
  Written later_;         // bytes that do not continue the buffered ones
  std::uint64_t skipped_ = 0;
  std::uint64_t unframed_at_ = 0, unframed_ = 0;  // the run of skipped bytes that is not reported yet
  UnframedHandler on_unframed_;
  std::uint64_t missed_ = 0;  // not reported yet
  std::size_t looked_ = 0;    // bytes searched since other tasks could run
};

}  // namespace gfs::client
