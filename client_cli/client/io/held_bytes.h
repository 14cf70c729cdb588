// HeldBytes: the content of a file without a name, kept in memory for as long as the file may turn out to be small
// enough for an open pack. No reader can see such a file, so its bytes need not reach the servers before it is synced.
//
// Pure. Owned by OpenFile.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace gfs::client {

class HeldBytes {
 public:
  // A limit of 0 holds nothing.
  explicit HeldBytes(std::uint64_t limit) : limit_(limit) {}

  // Returns false if the bytes are not held. The caller must then write the held bytes first.
  bool write(std::uint64_t offset, const Bytes& bytes) {
    if (limit_ == 0 || offset > limit_ || bytes.size() > limit_ - offset) return false;
    content_.resize(std::max<std::size_t>(content_.size(), offset + bytes.size()));
    content_.replace(offset, bytes.size(), bytes.view());
    return true;
  }
  // From now on the file is written to its own chunks. The content stays here until clear().
  void stop() { limit_ = 0; }
  void clear() { content_ = std::string(); }

  // Whether the content is the whole file, and nothing of it was sent to a chunk.
  bool is_whole_file() const { return limit_ > 0; }
  const std::string& content() const { return content_; }

 private:
  std::uint64_t limit_;
  std::string content_;
};

}  // namespace gfs::client
