// SplitReader: reads the bytes, lines or records of one split.
//
// It reads a few MiB, asks the master whether the file is unchanged, and only then gives them out. Writers claim a file
// before they overwrite it (docs/design/versions.md), so everything that it gives is of the version that was divided.
//
// After a temporary error, next() continues where it was. Memory: two batches and a line or record. Used on the
// Filesystem's thread, which outlives it.
#pragma once

#include "client_cli/client/io/file_map.h"
#include "client_cli/client/record_reader.h"
#include "client_cli/splits/split.h"

namespace gfs::client {

class SplitReader {
 public:
  static constexpr std::uint64_t kLineMax = 16 << 20;

  // `on_skipped` may be empty. It gets the bytes of the range that are no record, or an unfinished last line.
  SplitReader(Filesystem& filesystem, Split split, UnframedHandler on_skipped = {})
      : filesystem_(filesystem), split_(std::move(split)), on_skipped_(std::move(on_skipped)), at_(split_.begin) {}
  SplitReader(const SplitReader&) = delete;
  SplitReader& operator=(const SplitReader&) = delete;

  // Call this first. Both functions fail with conflict if the file has changed other than by growing, and with
  // not_kept if retention has deleted bytes that they need.
  Task<> open();
  // Returns the next record, block of whole lines or block of bytes, and nothing at the end.
  Task<std::optional<Record>> next();
  // Returns the part of the first line that lies before the range.
  Task<std::string> read_line_start();

 private:
  Task<std::optional<Record>> next_bytes();
  Task<std::optional<Record>> next_lines();
  Task<std::optional<Record>> next_record();

  // Returns an offset from which a RecordReader finds every record of the split, and none inside another.
  Task<std::uint64_t> find_record_start();
  Result<> check_border_in(const Record& record) const;
  Task<Written> read_frames(std::uint64_t offset);
  void report_unframed(std::uint64_t offset, std::uint64_t size) const;

  Result<> check_kept(std::uint64_t offset) const;
  // Reads from `offset` to `end`, or only to the next gap.
  Task<Bytes> read(std::uint64_t offset, std::uint64_t end);
  // The same for at most one batch. It also confirms the earlier reads, if they ended no later.
  Task<Bytes> read_confirmed(std::uint64_t offset, std::uint64_t end);
  Task<bus::MountLook::Reply> look(std::uint32_t wants);
  Task<> check_nothing_lost();

  // Set once.
  Filesystem& filesystem_;
  const Split split_;
  const UnframedHandler on_skipped_;
  FileMap map_;
  std::shared_ptr<File> file_;

  // State.
  std::uint64_t at_;                 // the range has been read up to here
  std::optional<std::string> line_;  // the unfinished line before `at_`
  std::optional<RecordReader> frames_;
  Result<> divisible_;
};

}  // namespace gfs::client
