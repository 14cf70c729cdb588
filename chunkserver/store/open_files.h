// OpenFiles: a cache of open data files. The least recently used ones are closed first.
//
// A file stays open while it is in use (shared ownership). If the process runs out of file descriptors, half of the
// cache is closed, and the open is tried again. So a lack of descriptors never costs a replica.
//
// Owned by ChunkStore; lives on its executor's thread.
#pragma once

#include <list>
#include <map>
#include <memory>

#include "base/disk/disk.h"
#include "base/id.h"

namespace gfs::chunkserver {

class OpenFiles {
 public:
  OpenFiles(Disk& disk, std::size_t max) : disk_(disk), max_(max) {}

  // not_found: it does not exist and `create` is not set.
  Task<std::shared_ptr<File>> open(ChunkHandle handle, bool create);
  // Null: it is not open now.
  std::shared_ptr<File> find(ChunkHandle handle);
  void close(ChunkHandle handle);
  // Another file has this name now: an open that is running returns that one.
  void replaced(ChunkHandle handle);
  std::size_t size() const { return files_.size(); }

 private:
  struct Slot {
    std::shared_ptr<File> file;
    std::list<ChunkHandle>::iterator place;
  };
  void shrink_to(std::size_t size);

  Disk& disk_;
  std::size_t max_;
  std::uint64_t replacements_ = 0;
  std::list<ChunkHandle> by_use_;  // least recently used first
  std::map<ChunkHandle, Slot> files_;
};

}  // namespace gfs::chunkserver
