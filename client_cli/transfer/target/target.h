// Target: a tree that is copied into, in a cluster or on this machine. The planner of put, get and cp (TreePlanner) and
// that of the mirror (Reconciler) both make their changes through it.
//
// A *name* is a path relative to the target's top, and "" is the top itself. A target without a top takes whole paths as
// names. find() and list() never follow a symbolic link. All calls are made on one executor's thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client_cli/client/cluster/pages.h"
#include "client_cli/client/filesystem.h"
#include "client_cli/transfer/tree_cursor.h"

namespace gfs::transfer {

using bus::FileType;
using client::Filesystem;

using Xattrs = std::map<std::string, std::string>;  // those whose names begin with "user." or "gfs."

// Unlike in a plain Node, `size` is the offset of the file's end even if its start has expired.
struct Entry : Node {
  std::uint64_t begin = 0;  // the bytes before this offset have expired
  bool log = false;         // the file takes record appends
  bool packed = false;      // the file has not been written to since it was stored
  bool incomplete = false;  // its writer has not closed it; in a mirror, it is the copy of such a file
  bool has_xattrs = false;

  bool is_plain_file() const { return type == FileType::file && special.empty(); }
};

struct Page {
  struct Unreadable {
    std::string name, why;
  };
  std::vector<Entry> entries;
  std::string next;                         // the page covers the names up to this one; empty: it is the last page
  std::vector<Unreadable> unreadable = {};  // entries of a disk that are missing from it
};

// `tree` is a Target or a ClusterTree, and outlives the result.
template <class Listed>
client::Pages<Page> pages_of(Listed& tree, const std::string& directory = {}) {
  return client::Pages<Page>(std::bind_front(&Listed::list, &tree, directory));
}

// A file that is written from front to back. Its name shows nothing, the old file, or all of the new one.
class NewFile {
 public:
  struct Settings {
    std::string name;
    bool replace = false;
    bus::Attributes attributes = {};
    std::uint32_t replicas = 0;   // in a cluster; 0: those of its directory
    bus::FileInfo original = {};  // in a cluster: a file of it whose extended attributes are copied
    std::uint64_t size = 0;       // on a disk: as far as it is known
    bool through_link = false;    // on a disk: replaces the target of a link, instead of the link
    std::int64_t order = 0;       // on a disk: is recorded with the file
  };

  virtual ~NewFile() = default;
  // Leaves a hole before the bytes.
  virtual Task<> append(std::uint64_t hole, Bytes bytes) = 0;
  // On a disk, the name appears only with DiskTree::publish().
  virtual Task<> finish() = 0;
  virtual Task<> drop() { co_return; }
};

// An open file.
class Content {
 public:
  static constexpr std::uint64_t kBlock = 64 << 10;

  virtual ~Content() = default;
  virtual std::uint64_t begin() const { return 0; }  // the bytes before this offset have expired
  virtual std::uint64_t size() const = 0;
  // Returns the number of bytes from an offset to the end of its chunk.
  virtual std::uint64_t rest_of_chunk(std::uint64_t offset, std::uint64_t chunk_size) const {
    return chunk_size - offset % chunk_size;
  }
  // Holes read as zeros.
  virtual Task<Bytes> read(std::uint64_t offset, std::uint64_t size) = 0;
  // Returns the hash64 of each block of a range. A cluster need not read a range that is the start of a chunk.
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
//
// In a cluster its positions are the log's addresses (client/log_copy.h). On a disk they are the log's offsets, although the
// file leaves out the bytes that expired before they were copied.
class LogSink {
 public:
  virtual ~LogSink() = default;
  virtual std::uint64_t end() const = 0;
  // The piece is at end() or at the start of a later chunk. A later call may report the failure of this one.
  virtual Task<> append(client::Written piece) = 0;
  virtual Task<> sync() = 0;
};

// How a file takes the place of another one.
struct Replacement {
  bool incomplete = false;  // the new file is an intermediate version
  bool similar = false;     // the old file differs in few blocks, so clone() can use it again
};

class Target {
 public:
  virtual ~Target() = default;

  // Returns nothing if the name does not exist.
  virtual Task<std::optional<Entry>> find(std::string name) = 0;
  // Lists what is below `directory` and after the name `after`, in the order of listed_before().
  virtual Task<Page> list(std::string directory, std::string after) = 0;
  // Returns the number of files and links below a directory.
  virtual Task<std::uint64_t> count_files(std::string directory) = 0;
  virtual Task<Xattrs> xattrs(std::string name) = 0;

  struct Identity {
    ClusterId cluster;  // nil for a disk
    std::string path;
    std::uint64_t epoch = 0;  // changes when the cluster is restored from a backup
    std::uint64_t chunk_size = 0;
    bool may_be_mount = false;  // the disk may be a mount of a cluster
    bool lacks_modes = false;   // the disk, or the one that it was copied from, has no modes and owners
  };
  // A disk that has a top refuses all calls once another directory has the top's path, until this is called again.
  virtual Task<Identity> identify() = 0;
  // In any other epoch a cluster refuses to rename or complete files, because a restore may have lost a part of them.
  virtual void require_epoch(std::uint64_t) {}
  // Creates the top if it is missing.
  virtual Task<> prepare() = 0;
  // Whether files consist of chunks, which can end in gaps and which clones share.
  virtual bool has_chunks() const = 0;
  // Returns the attributes that a copy of this entry gets.
  virtual bus::Attributes storable(const Entry& entry) const { return entry.attributes; }

  // With `write`, a missing file is created.
  virtual Task<std::unique_ptr<Content>> open(std::string name, bool write) = 0;
  virtual Task<std::unique_ptr<LogSink>> open_log(std::string name) = 0;
  // Opens the copy of a log for reading, with the positions of a LogSink. It begins after the last bytes that it has missed.
  virtual Task<std::unique_ptr<Content>> read_log(std::string name) = 0;
  virtual Task<std::unique_ptr<NewFile>> create(NewFile::Settings settings) = 0;
  // Stores each file atomically. The paths are names.
  virtual Task<std::vector<Result<>>> store(std::vector<Filesystem::SmallFile> files) = 0;
  // An existing directory is not an error, unless the target is a cluster and `is_top` is set. On a disk, a directory that
  // `is_private` is closed to other users.
  struct NewDirectory {
    std::string name;
    bool is_top = false, is_private = false;
  };
  virtual Task<> make_directory(NewDirectory directory) = 0;
  virtual Task<> make_link(Entry link, bool replace) = 0;
  virtual Task<> set_attributes(Entry entry) = 0;
  // Removes the attribute if there is no value. refused: the target cannot store it.
  virtual Task<> set_xattr(std::string name, std::string key, std::optional<std::string> value) = 0;
  // Marks an incomplete file as complete. This may change its modification time.
  virtual Task<> complete(std::string name) = 0;

  // `to` must not exist.
  virtual Task<> rename(std::string from, std::string to) = 0;
  // Renames a file or link atomically. A file at `to` goes to the trash.
  virtual Task<> replace(std::string from, std::string to, Replacement how) = 0;
  // Does to a file what replace() would do to it. The file need not exist.
  virtual Task<> retire(std::string name, Replacement how) = 0;
  // Gives `to` the bytes of `from`, or of a similar earlier version, and returns how many bytes that has written. After a
  // failure, `to` may hold a part of them.
  virtual Task<std::uint64_t> clone(std::string from, std::string to) = 0;
  // Keeps a file, which is about to be replaced, under a second name. This needs no space, except on exFAT.
  virtual Task<> link(std::string from, std::string to) = 0;
  // Both remove a file or a tree, which need not exist. discard() bypasses the trash.
  virtual Task<> remove(std::string name) = 0;
  virtual Task<> discard(std::string name) = 0;
  // Empties the trash until this many bytes are free, and returns the free bytes. A cluster returns UINT64_MAX.
  virtual Task<std::uint64_t> make_room(std::uint64_t bytes) = 0;
  // Returns the space that emptying the whole trash would free.
  virtual Task<std::uint64_t> trashed_bytes() { co_return 0; }
  // Makes the changes durable that were made through the functions above.
  virtual Task<> sync() = 0;
  // After a failed sync, the page cache may hold bytes that the disk has not taken. Later reads then bypass them.
  virtual void distrust_cache() {}
};

// The Filesystem outlives the target. `path` is that of the top, or empty.
std::unique_ptr<Target> cluster_target(Filesystem& filesystem, std::string path);

// Returns the fingerprint of the file or tree with this name, or nothing if it does not exist.
Task<std::optional<std::uint64_t>> fingerprint_of(Target& target, std::string name);
// Returns the hash64 of a whole block of zeros.
std::uint64_t hash_of_hole();
inline bool means_no_entry(Code code) { return code == Code::not_found || code == Code::not_a_directory; }
inline bool is_zero(std::string_view bytes) { return bytes.find_first_not_of('\0') == std::string_view::npos; }

}  // namespace gfs::transfer
