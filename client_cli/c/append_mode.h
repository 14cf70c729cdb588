// AppendMode: the writes to a file that was opened with GFS_APPEND. They are raw appends, in the order of the calls.
//
// A buffered file writes its data again after a failure. A failed write is therefore remembered, and a next write with
// the same bytes continues it under the same id, so that the file gets them once.
//
// Used on the client's thread, and may be destroyed on any thread.
#pragma once

#include <memory>
#include <optional>

#include "client_cli/client/append/appender.h"
#include "client_cli/client/filesystem.h"

namespace gfs::c {

class AppendMode {
 public:
  AppendMode(client::Filesystem& filesystem, const client::FileInfo& file);

  // Returns the offset of the first byte. Bytes that do not fit into one append are divided into several.
  Task<std::uint64_t> append(Bytes bytes);
  Task<> sync();

 private:
  struct Write {
    Bytes bytes;
    std::uint64_t done = 0;                // bytes that are in the file
    std::uint64_t offset = 0;              // of the first byte
    std::optional<std::int64_t> since_ms;  // set once the next piece may have been sent
  };

  Task<> append_piece(Write* write);

  const std::uint64_t piece_max_;
  const std::shared_ptr<client::OpenAppender> appender_;
  std::uint64_t sequence_ = 0;
  std::optional<Write> unfinished_;
  Semaphore turn_{1};
};

}  // namespace gfs::c
