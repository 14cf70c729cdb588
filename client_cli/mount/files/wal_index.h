// WalIndex: a copy of what this mount has written to NAME-shm while SQLite is attached to that file.
//
// SQLite maps the file and never syncs it, so it does not learn of a failed write. If the kernel then read the older pages
// from the cluster, SQLite would forget its latest commits. No other mount can attach meanwhile, so the copy stays current.
//
// Pure. Owned by File.
#pragma once

#include <algorithm>
#include <string_view>

#include "client_cli/mount/files/dirty_ranges.h"

namespace gfs::mount {

class WalIndex {
 public:
  static constexpr std::string_view kSuffix = "-shm";
  // The bytes that SQLite locks: during a write transaction, during a checkpoint, and while a connection is attached.
  static constexpr std::uint64_t kWriterByte = 120, kCheckpointByte = 121, kUserByte = 128;

  bool is_attached() const { return attached_; }
  // The file must not appear shorter than this, or the kernel would discard its dirty mapped pages.
  std::uint64_t size() const { return written_.end(); }
  void set_attached(bool attached) {
    attached_ = attached;
    if (!attached) written_.clear();
  }
  void note_write(std::uint64_t offset, const std::string& bytes) {
    if (attached_ && offset < kBytesMax) written_.write(offset, bytes.substr(0, kBytesMax - offset));
  }
  void note_resize(std::uint64_t size) {
    if (size < written_.end()) written_.clear();
  }
  // Corrects the bytes that a read of this range has returned.
  Bytes apply_to(Bytes stored, DirtyRanges::Range range) const {
    if (range.offset >= written_.end()) return stored;
    std::vector<Patch> patches;
    written_.collect(range, patches);
    std::string bytes = stored.str();
    bytes.resize(std::max(bytes.size(), std::min(range.size, written_.end() - range.offset)));
    apply_patches(patches, range.offset, bytes);
    return Bytes::of(std::move(bytes));
  }

 private:
  static constexpr std::uint64_t kBytesMax = 64 << 20;  // the index of eight million pages

  bool attached_ = false;
  DirtyRanges written_;
};

}  // namespace gfs::mount
