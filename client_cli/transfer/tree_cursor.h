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

// Whether two files or links count as equal without being read. Files are compared by size and modification time.
bool same_content(const Node& source, const Node& there);
// An attribute that the source does not have matches any value.
bool same_attributes(const bus::Attributes& source, const bus::Attributes& there);
// Whether a listing of a tree has the first relative path before the second.
bool listed_before(std::string_view first, std::string_view second);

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

class Host;
// Opens a tree in the cluster. The cursor fails if the master returns a name that would lead out of it. `for_get`: the
// attributes are those that this process can set on local files.
Result<Tree> remote_tree(Host& host, const bus::FileInfo& top, bool for_get = false);
// Returns the empty tree of a path that does not exist.
Tree missing_remote_tree(Host& host, std::string top);

// Whether `name` is below `directory`. Both are relative to the same top, or both are absolute.
bool is_below(std::string_view name, std::string_view directory);
inline bool is_at_or_below(std::string_view name, std::string_view top) { return name == top || is_below(name, top); }

// A fingerprint identifies the entries of a tree, to detect a change between its listing and its deletion. An entry in
// the cluster is identified by its inode. A local entry is identified by its size and time, because file systems such as
// exFAT have no stable inode numbers.
// Returns `sum` with this entry added. `name` is relative to the top of the tree that is identified.
std::uint64_t add_to_fingerprint(std::uint64_t sum, std::string_view name, const Node& node);

// Returns the fingerprint of the current entry and everything below it, and moves past them.
Result<std::uint64_t> take_fingerprint(TreeCursor& tree);

}  // namespace gfs::transfer
