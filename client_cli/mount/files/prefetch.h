// Prefetch: reads ahead of one handle that reads sequentially. The kernel reads ahead only 128 KiB.
//
// Owned by a handle; one thread. The view outlives it.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "client_cli/mount/files/file_view.h"

namespace gfs::mount {

class Prefetch {
 public:
  Prefetch(Services& services, FileView& view) : services_(services), view_(view) {}

  // As FileView::read(). The range is not empty, and lies within `file_size`.
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size, std::uint64_t file_size);

 private:
  struct Piece;

  void request(std::uint64_t offset, std::uint64_t end, std::uint64_t file_size);
  Task<> fetch(std::shared_ptr<Piece> piece, std::uint64_t offset, std::uint64_t size);
  // Returns no bytes if the piece does not have the first one.
  Task<Bytes> take(std::uint64_t offset, std::uint64_t size);
  Task<> drop_when_idle();

  // Set once.
  Services& services_;
  FileView& view_;

  // State.
  std::map<std::uint64_t, std::shared_ptr<Piece>> pieces_;  // by number
  std::uint64_t generation_ = 0;                            // of the view, when they were requested
  std::uint64_t expected_ = 0;                              // the end of the latest read
  std::uint64_t streak_ = 0;                                // bytes that were read in sequence
  bool used_ = false, watching_ = false;
  TaskGroup group_;
};

}  // namespace gfs::mount
