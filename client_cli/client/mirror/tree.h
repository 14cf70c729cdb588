// The two sides of a mirror. Tree is what both sides offer, and Target adds the changes.
//
// A *name* is a path relative to the mirrored directory, and "" is that directory itself. find() and list() never follow
// a symbolic link. All calls are made on one executor's thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client_cli/client/filesystem.h"
#include "client_cli/client/transfer/tree_cursor.h"

namespace gfs::mirror {

using bus::FileType;
using client::Filesystem;

// The mirror's own entries in the target. They are never copied or removed as part of the tree.
inline const std::string kMarkerName = ".gfs-mirror";
inline const std::string kPartsName = ".gfs-mirror.parts";  // incomplete copies
inline const std::string kTrashName = ".gfs-mirror.trash";  // only on a local disk
inline const std::string kKeptName = ".gfs-mirror.kept";    // old copies of logs that the source cannot replace
// The top of an ext4 file system has this directory. It is copied like any other, but never removed.
inline const std::string kLostAndFound = "lost+found";

// Whether the name is one of the mirror's own or a cluster's directory of snapshots, or is below one. A marker deeper in
// the tree is an ordinary file.
bool is_reserved(std::string_view name);
std::string parent_name(std::string_view name);
bool is_at_or_below(std::string_view name, std::string_view top);

// Unlike in a plain Node, `size` is the offset of the file's end even if its start has expired.
struct Entry : transfer::Node {
  bool log = false;     // the file takes record appends
  bool packed = false;  // the file has not been written to since it was stored
};

struct Page {
  std::vector<Entry> entries;
  std::string next;  // the page covers the names up to this one; empty: it is the last page
};

// An open file.
class Content {
 public:
  static constexpr std::uint64_t kBlock = 64 << 10;

  virtual ~Content() = default;
  virtual std::uint64_t begin() const { return 0; }  // the bytes before this offset have expired
  virtual std::uint64_t size() const = 0;
  // Holes and gaps read as zeros.
  virtual Task<Bytes> read(std::uint64_t offset, std::uint64_t size) = 0;
  // Returns the hash64 of each block of a range that starts at the beginning of a chunk and ends in that chunk.
  virtual Task<std::vector<std::uint64_t>> hashes(std::uint64_t offset, std::uint64_t size) = 0;
  // Several writes may be in progress.
  virtual Task<> write(std::uint64_t offset, Bytes bytes) = 0;
  virtual Task<> resize(std::uint64_t size) = 0;
  // Makes the whole file durable, including the bytes that an interrupted copy has left in it.
  virtual Task<> sync() = 0;
};

// Whether two files have the same bytes up to `end`, as far as both have kept them.
Task<bool> same_bytes(Content& one, Content& other, std::uint64_t end, std::uint64_t chunk_size);

// The copy of a log. It must be opened again after any error.
class LogSink {
 public:
  virtual ~LogSink() = default;
  virtual std::uint64_t end() const = 0;
  // `offset` is end() or the start of a later chunk. A later call may report the failure of this one.
  virtual Task<> append(std::uint64_t offset, Bytes bytes) = 0;
  virtual Task<> sync() = 0;
};

class Tree {
 public:
  virtual ~Tree() = default;
  // Returns nothing if the name does not exist.
  virtual Task<std::optional<Entry>> find(std::string name) = 0;
  // Lists what is below `directory` and after the name `after`, in the order of transfer::listed_before().
  virtual Task<Page> list(std::string directory, std::string after) = 0;
  // Returns the number of files and links below a directory.
  virtual Task<std::uint64_t> count_files(std::string directory) = 0;
};

class Target : public Tree {
 public:
  // All fields are zero for a local disk, except the path.
  struct Identity {
    ClusterId cluster;
    std::string path;
    std::uint64_t epoch = 0;  // changes when the cluster is restored from a backup
    std::uint64_t chunk_size = 0;
  };
  virtual Task<Identity> identify() = 0;
  // Creates the directory if it is missing.
  virtual Task<> prepare() = 0;
  // Returns the attributes that a copy of this entry gets.
  virtual bus::Attributes storable(const Entry& entry) const { return entry.attributes; }

  // With `write`, a missing file is created.
  virtual Task<std::unique_ptr<Content>> open(std::string name, bool write) = 0;
  virtual Task<std::unique_ptr<LogSink>> open_log(std::string name) = 0;
  // Stores each file atomically. The paths are names.
  virtual Task<std::vector<Result<>>> store(std::vector<Filesystem::SmallFile> files) = 0;
  // An existing directory is not an error.
  virtual Task<> make_directory(std::string name) = 0;
  virtual Task<> make_link(Entry link) = 0;
  virtual Task<> set_attributes(Entry entry) = 0;
  // Replaces a file or link at `to`.
  virtual Task<> rename(std::string from, std::string to) = 0;
  // Copies a file within the target. After a failure, `to` may hold a part of it.
  virtual Task<> clone(std::string from, std::string to) = 0;
  // Both remove a file or a tree, which need not exist. discard() bypasses the trash.
  virtual Task<> remove(std::string name) = 0;
  virtual Task<> discard(std::string name) = 0;
  // Makes the changes durable that were made through the functions above.
  virtual Task<> sync() = 0;
};

}  // namespace gfs::mirror
