// RangeReader: serves reads at given offsets from a ReadAhead, for as long as they follow each other.
//
// It is for callers that cannot say that they read sequentially, such as the kernel. One thread.
#pragma once

#include "base/runtime/executor.h"
#include "client_cli/client/io/read_ahead.h"

namespace gfs::client {

class RangeReader {
 public:
  // `read` returns any range, or fewer bytes at the end of the file. `streams` counts the readers that are reading ahead,
  // to limit their memory, and outlives them.
  RangeReader(Executor& executor, std::size_t& streams, ReadAhead::ReadPiece read)
      : executor_(executor), streams_(streams), read_(std::move(read)) {}

  // The range is not empty, and lies within `file_size`. Bytes that were requested in another `generation` are outdated.
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size, std::uint64_t file_size, std::uint64_t generation);

 private:
  struct Stream;
  Task<> drop_when_idle();

  // Set once.
  Executor& executor_;
  std::size_t& streams_;
  const ReadAhead::ReadPiece read_;

  // State.
  std::shared_ptr<Stream> stream_;
  std::uint64_t generation_ = 0;
  std::uint64_t expected_ = 0;  // the end of the latest read
  std::uint64_t streak_ = 0;    // bytes that were read in sequence
  bool used_ = false;
  TaskGroup idle_;
};

}  // namespace gfs::client
