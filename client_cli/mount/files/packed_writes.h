// PackedWrites: the writes of a small file. Its whole content goes to an open pack, and a `store` step then replaces it.
//
// Owned by File; one thread.
#pragma once

#include "client_cli/mount/files/dirty_ranges.h"
#include "client_cli/mount/files/file_view.h"
#include "client_cli/mount/status.h"

namespace gfs::mount {

class PackedWrites {
 public:
  PackedWrites(Services& services, Node& node, FileView& view, DirtyRanges& dirty, const AttributeChange& pending)
      : services_(services), node_(node), view_(view), dirty_(dirty), pending_(pending) {}

  struct Resize {
    std::uint64_t size = 0;
    bool only_extends = false;  // nothing is stored if the file is at least that long
  };

  bool fits(std::uint64_t size) const;
  // Stores the file with its dirty ranges, or with a new size instead. Returns the time of the step, or nothing if the
  // file needs chunks of its own.
  Task<std::optional<std::int64_t>> store(bool closing, std::optional<Resize> resize);
  // Fails once if a restore may have undone the last store. Later writes would leave zeros in its place.
  Result<> check_epoch();

  void note_write(std::uint64_t offset, const std::string& bytes) {
    if (since_store_) since_store_->write(offset, bytes);
  }
  // This mount has begun to write to chunks of the file.
  void note_chunks() { has_chunks_ = true; }
  void note_emptied() {
    has_chunks_ = false;
    last_store_.reset();
  }
  void note_complete() { stores_ = 0; }
  void note_failure() { since_store_.reset(); }
  void drop_cache() { stored_ = {}; }

 private:
  // The content that this mount has stored last, so that the next store need not read it.
  struct Stored {
    ChunkHandle pack;
    std::uint64_t offset = 0;
    Bytes bytes;
  };
  // Where the last store went, as long as the file's content depends on it.
  struct LastStore {
    ChunkHandle pack;
    std::uint64_t offset = 0;
    std::uint64_t epoch = 0;
  };

  std::uint64_t size() const { return std::max(view_.size(), dirty_.end()); }
  Task<std::string> packed_content(InodeRecord base);

  // Set once.
  Services& services_;
  Node& node_;
  FileView& view_;
  DirtyRanges& dirty_;
  const AttributeChange& pending_;
  // State.
  std::optional<DirtyRanges> since_store_;  // the part of dirty_ that the store in flight lacks
  Stored stored_;
  std::optional<LastStore> last_store_;
  int stores_ = 0;
  bool has_chunks_ = false;
};

}  // namespace gfs::mount
