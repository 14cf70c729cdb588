// TreeCursor: reads a local tree or a tree in the cluster one entry at a time, so that memory does not grow with it.
//
// The top comes first. Each directory is followed by its contents, and the names in a directory are ordered bytewise.
// Because both kinds of tree use this order, two trees can be compared in one pass.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "bus/messages/types.h"

namespace gfs::transfer {

struct Node {
  std::string name;  // relative to the top of the tree; empty for the top itself
  bus::FileType type = bus::FileType::file;
  std::uint64_t size = 0;
  bus::Attributes attributes;    // only those that are known
  std::string target;            // of a link
  std::uint32_t replicas = 0;    // 0: the default of the destination
  std::string_view special;      // "a fifo", for an entry that is not a plain file, directory or link
  InodeId inode;                 // only in the cluster
  std::int64_t rounding_ms = 0;  // the mtime may have been rounded down by this much
  std::int64_t written_ms = 0;   // the order, as in bus::FileInfo

  bool is_directory() const { return type == bus::FileType::directory; }
  bool has_mtime(std::int64_t ms) const { return ms >= attributes.mtime_ms && ms <= attributes.mtime_ms + rounding_ms; }
};

class TreeCursor {
 public:
  explicit TreeCursor(std::string top) : top_(std::move(top)) {}
  virtual ~TreeCursor() = default;

  const std::string& top() const { return top_; }
  // Returns null at the end, and for a tree whose top does not exist. The pointer is valid until the cursor moves.
  virtual const Node* current() const = 0;
  // Moves to the next entry. If the current entry is a directory, that is the first entry in it.
  virtual Result<> next() = 0;
  // Moves past the current entry and everything below it.
  virtual Result<> skip() = 0;

  // Whether the current entry is below the directory with this name.
  bool is_below(std::string_view directory) const;

 private:
  const std::string top_;
};
using Tree = std::unique_ptr<TreeCursor>;

// Whether `name` is below `directory`. Both are relative to the same top.
bool is_below(std::string_view name, std::string_view directory);
inline bool is_at_or_below(std::string_view name, std::string_view top) { return name == top || is_below(name, top); }

// Identifies the entries of a tree, to detect a change between the time it was listed and the time it is deleted. An
// entry in the cluster is identified by its inode. A local entry is identified by its size and time, because file systems
// such as exFAT have no stable inode numbers.
class Fingerprint {
 public:
  // `name` is relative to the top of the tree that is identified.
  void add(std::string_view name, const Node& node);
  std::uint64_t value() const { return value_; }

 private:
  std::uint64_t value_ = 0;
};

// Returns the fingerprint of the current entry and everything below it, and moves past them.
Result<std::uint64_t> take_fingerprint(TreeCursor& tree);

}  // namespace gfs::transfer
