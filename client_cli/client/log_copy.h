// Copies an appended file (a log) so that every byte keeps its address, and every gap stays a gap
// (bus/files/file_map.h). The source comes from open_by_address().
//
//   std::unique_ptr<LogWriter> copy = co_await LogWriter::open(target, "/sites/yard/log");
//   while (true) {
//     Written piece = co_await read_log(*source, copy->end());
//     if (piece.bytes.empty()) break;
//     co_await copy->append(piece.offset, std::move(piece.bytes), piece.gaps);
//   }
//   co_await copy->sync();
//
// The length of the copy is the only position. Each append names the address that it must get, and the primary rejects
// it if the file ends elsewhere. Neither a crash nor a second writer can therefore duplicate a record.
//
// Used on the thread of the Filesystem, which outlives the writer.
#pragma once

#include <memory>
#include <string>

#include "client_cli/client/filesystem.h"

namespace gfs::client {

class ChunkWriter;
class OpenFile;

// Like File::read_written(), but the bytes do not end in the middle of a record (record_format.h). They exceed 1 MiB
// only if they are a single record.
Task<Written> read_log(File& log, std::uint64_t offset);

// One append() runs at a time, but sync() may run concurrently with it. After an error, open the file again.
//   conflict: another writer has moved the end of the file. Nothing was written in the wrong place.
//   sealed: the file has a gap where the bytes belong, so this copy cannot be continued.
class LogWriter {
 public:
  // Creates the file if it is missing.
  static Task<std::unique_ptr<LogWriter>> open(Filesystem& filesystem, std::string path);
  LogWriter(std::shared_ptr<OpenFile> file, ChunkWriter& chunks);
  ~LogWriter();

  const FileInfo& info() const;
  // The address after the last byte, including the appends that are in flight.
  std::uint64_t end() const { return end_; }

  // Appends at most 16 MiB atomically. `address` is end() or the start of a later chunk. Returns as soon as the bytes
  // fit into the window, so an error may be reported by a later call. With `gaps`, as in Written, a copy that begins
  // at a later chunk gets the offsets of its source too.
  Task<> append(std::uint64_t address, Bytes bytes, std::uint64_t gaps = 0);
  // Returns when the file up to the present end() is on the disks of its servers, and the master knows that size.
  Task<> sync();

 private:
  struct Writing;

  // Waits for the outcome of an append, and records it.
  Task<> settle(std::uint64_t address, Future<Appended> appended);
  // Turns a conflict into `sealed` if no append can ever get this address.
  Task<Error> explain(Error error, std::uint64_t address);
  // Syncs the file up to `end`, and returns the address at which the chunk with that end really ends.
  Task<std::uint64_t> sync_through(std::uint64_t end);
  // Seals the last chunk at end(), and continues in the chunk with this index.
  Task<> skip_to(std::uint32_t index, std::uint64_t gaps);

  const std::shared_ptr<OpenFile> file_;
  std::uint64_t end_;
  const std::unique_ptr<Writing> writing_;
};

}  // namespace gfs::client
