// File: an open file, as Filesystem::open gives it.
//
// Used on the Filesystem's thread. It may be let go of on any thread; it ends with the Filesystem.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/runtime/executor.h"
#include "base/runtime/task.h"
#include "bus/messages/types.h"

namespace gfs::client {

using bus::FileInfo;
using bus::FileType;

// Bytes that were written to a file, and where they are.
struct Written {
  std::uint64_t offset = 0;
  Bytes bytes;
  std::uint64_t missed = 0;  // as many bytes after the offset asked for are not kept any more
  std::uint64_t gaps = 0;    // internal: the size of the gaps before the bytes (bus/files/file_map.h)
};

// An offset is the number of bytes before it. Reads and writes before info().begin fail with not_kept.
// Several reads and writes may be in flight. close() and sync() wait for those that were started before.
// Destroying a File without close() keeps what was acknowledged; the master's size may lag until the next sync.
class File {
 public:
  virtual ~File() = default;

  virtual const FileInfo& info() const = 0;  // as of open()
  // The current size: what others had acknowledged at open(), and what this handle wrote.
  virtual std::uint64_t size() const = 0;
  // Whether the size or a read came from a replica that vouches only for synced bytes, while a server that may have later
  // writes is down.
  virtual bool in_doubt() const { return false; }
  // The lowest offset at which a read has returned zeros that a write in flight may still replace.
  virtual std::uint64_t first_unsettled() const { return UINT64_MAX; }
  virtual Executor& executor() const = 0;  // the Filesystem's

  // Up to `size` bytes; fewer only at the end of the file. Holes read as zeros. Checksums are verified end to end.
  // conflict: a power cut or a restore has made the file shorter.
  virtual Task<Bytes> read(std::uint64_t offset, std::uint64_t size) = 0;
  // The same, but it also fails with conflict if a truncation has made the file shorter than size().
  virtual Task<Bytes> read_exactly(std::uint64_t offset, std::uint64_t size) = 0;
  // Sequential read with read-ahead, from info().begin on: the next piece (at most 1 MiB), empty at the end.
  // conflict: as for read_exactly().
  virtual Task<Bytes> next() = 0;
  virtual void seek(std::uint64_t offset) = 0;  // next() goes on there
  // Committed bytes from `offset` on, whatever the size was at open(): at most 1 MiB of one chunk. Bytes that were
  // never written are skipped: the offset in the result is that of the first written byte. Empty if there are none yet.
  // Bytes that the file does not keep any more are skipped, too (Written::missed); other reads of them fail: not_kept.
  virtual Task<Written> read_written(std::uint64_t offset) = 0;

  // Done when all members of every chunk touched have acknowledged it (in their page caches).
  virtual Task<> write(std::uint64_t offset, Bytes bytes) = 0;
  // Sequential write with a window of bytes in flight: returns as soon as the window has room. The next append(),
  // sync() or close() reports an earlier failure.
  virtual Task<> append(Bytes bytes) = 0;

  // Done when everything written so far is on every member's disk and the master knows the size. io_error: a power cut
  // or a restore has lost written bytes; every later sync() and close() of this File fails, too.
  virtual Task<> sync() = 0;
  // sync(), and the file is closed.
  virtual Task<> close() = 0;
};

}  // namespace gfs::client
