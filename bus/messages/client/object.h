// Client -> master: files as the objects of a bucket. docs/design/s3.md explains how a gateway uses these requests.
//
// `top` is a directory that must exist, usually a bucket. Symbolic links are never followed.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Extended attributes that gfs itself uses. Mounts do not show them.
inline constexpr std::string_view kOwnXattrPrefix = "gfs.";
// Describes an object, and is opaque to the master. It is dropped when the content of the file changes.
inline constexpr std::string_view kObjectXattr = "gfs.object";
// The tags of an object or a bucket. They are opaque to the master, and stay when the content changes.
inline constexpr std::string_view kTagsXattr = "gfs.tags";
// Names the key with which gateways read a public bucket.
inline constexpr std::string_view kPublicXattr = "gfs.public";
// Marks a directory that is removed together with its last object.
inline constexpr std::string_view kImplicitXattr = "gfs.implicit";
// Marks a directory whose subdirectories are buckets. Expiry removes neither.
inline constexpr std::string_view kBucketsXattr = "gfs.buckets";

struct FileVersion {
  InodeId inode;  // 0: any version, or no file at all
  std::int64_t ctime_ns = 0;
  bool operator==(const FileVersion&) const = default;
  GFS_FIELDS(inode, ctime_ns);
};

// Atomically creates or replaces an object, and creates its missing parents as implicit directories.
//   conflict: `expect` or `source_version` does not hold · already_exists: without `replace`
//   not_found: `top` or the unfinished file does not exist · sealed: as for StoreFile
struct CommitFile {
  static constexpr std::string_view kind = "master.commit_file";
  static constexpr Roles senders = kWriters;
  static constexpr std::size_t kDescriptionMax = 4080;
  enum class Content : std::uint8_t {
    empty = 1,
    unfinished = 2,  // `inode`, which is synced and has `size` bytes
    packed = 3,      // `size` bytes at `offset` of the open pack `inode`
    copy = 4,        // shares the chunks of `source`, which must not have been appended to
    directory = 5,   // a directory that is listed as an object
    buckets = 6,     // no object: creates `top` if necessary, and gives it kBucketsXattr
    tags = 7,        // no new object: only replaces the tags of an existing one, or of `top` if `key` is empty
  };
  Places places() const {
    Places all{.at = {top}};
    if (content == Content::unfinished) all.inodes = {inode};
    if (content == Content::copy) all.below = {source};
    return all;
  }
  using Reply = FileInfo;
  std::string top, key;     // the object's path is top/key
  std::string description;  // becomes kObjectXattr
  bool replace = true;
  FileVersion expect;
  Content content = Content::empty;
  InodeId inode;
  std::uint64_t offset = 0, size = 0;
  std::string source;
  FileVersion source_version;
  std::string tags;  // becomes kTagsXattr
  // CommitFileOp embeds this request, and its digest is stored.
  std::size_t unused_fields() const { return tags.empty() ? 1 : 0; }
  GFS_FIELDS(top, key, description, replace, expect, content, inode, offset, size, source, source_version, tags);
};

// Atomically removes an object, and the implicit directories below `top` that this leaves empty. A missing object is
// no error, unless it is expected.
//   conflict: `expect` does not hold · not_found: `top` does not exist
struct RemoveFile {
  static constexpr std::string_view kind = "master.remove_file";
  static constexpr Roles senders = kWriters;
  enum class Target : std::uint8_t {
    file = 1,
    directory = 2,  // it stops being an object, and becomes implicit
    tree = 3,       // a directory with everything in it
    bucket = 4,     // the same, but not_empty if it holds a file or an object
  };
  Places places() const { return {.at = {top}}; }
  using Reply = Done;
  std::string top, key;
  Target target = Target::file;
  FileVersion expect;
  GFS_FIELDS(top, key, target, expect);
};

// Lists the objects below `top` in the order of their keys. The key of a directory ends with a slash. Symbolic links,
// special files and names that begin with ".gfs-" are left out. A directory whose key exceeds kKeyMax is listed instead
// of its contents. A page may be short or even empty.
// In a shallow list of its parent, a key that is limited to a directory finds only that directory.
struct ListObjects {
  static constexpr std::string_view kind = "master.list_objects";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::size_t kKeyMax = 1024;
  static constexpr std::uint32_t kPageMax = 1024;
  Places places() const { return shallow ? Places{.along = {top}} : Places{.at = {top}}; }
  struct Entry {
    std::string key;
    FileVersion version;
    std::uint64_t size = 0;  // an offset; client::Objects subtracts `begin`
    std::int64_t mtime_ms = 0;
    std::string description;
    std::uint64_t epoch = 0;  // of the master's log
    std::uint64_t begin = 0;  // the first byte that retention has kept
    std::size_t unused_fields() const { return begin == 0 ? 1 : 0; }
    GFS_FIELDS(key, version, size, mtime_ms, description, epoch, begin);
  };
  struct Reply {
    std::vector<Entry> entries;
    std::string next;         // `from` for the next page; empty at the end
    bool descending = false;  // as requested
    GFS_FIELDS(entries, next, descending);
  };
  std::string top, prefix;
  std::string from;      // the lowest key that is wanted
  bool shallow = false;  // every directory beyond the prefix is listed instead of its contents
  std::uint32_t limit = kPageMax;
  // Only with `shallow` and without a prefix: lists the names before `from` in reverse order, or all if that is empty.
  bool descending = false;
  GFS_FIELDS(top, prefix, from, shallow, limit, descending);
};

// A gateway reports its counters, for the leader's metrics and web page. The report is not logged.
struct ReportGateway {
  static constexpr std::string_view kind = "master.report_gateway";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::int64_t kEveryMs = 30'000;
  Places places() const { return {.at = {root}}; }
  using Reply = Done;
  std::string address;  // "pi1:7590"
  std::string root;
  std::uint64_t requests = 0, client_errors = 0, server_errors = 0;
  std::uint64_t bytes_received = 0, bytes_sent = 0;
  std::string version = {};  // of the gateway's program
  bool stopping = false;     // this is its last report
  std::string page = {};     // the URL of its page for files
  GFS_FIELDS(address, root, requests, client_errors, server_errors, bytes_received, bytes_sent, version, stopping,
             page);
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::CommitFile::Content)
MSGPACK_ADD_ENUM(gfs::bus::RemoveFile::Target)
