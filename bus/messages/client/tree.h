// Client -> master: whole trees, one page at a time.
//
// All requests traverse the tree in the same order: a directory precedes its contents, and names are sorted bytewise.
// The `next` field of a page is the position at which the following page starts.
//
// Each page is a consistent view. If the tree changes between pages, a path is still returned at most once. A path that
// exists throughout is returned exactly once, unless it or an ancestor is renamed. All requests fail with not_found if
// the top directory no longer exists.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Asks for everything below a directory. not_a_directory.
struct ListTree {
  static constexpr std::string_view kind = "master.list_tree";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.at = {path}}; }
  struct Entry {
    FileInfo info;      // its path is relative to the top: "a/b"
    bool last = false;  // it is the last entry of its directory
    GFS_FIELDS(info, last);
  };
  struct Reply {
    std::vector<Entry> entries;
    std::string next;  // ask again with after = next; empty: this was the last page
    GFS_FIELDS(entries, next);
  };
  std::string path;
  std::string after;
  std::uint32_t limit = 1000;  // at most 1000
  GFS_FIELDS(path, after, limit);
};

// Returns the usage totals of a directory and of each directory below it. May fail with not_a_directory.
struct ListUsage {
  static constexpr std::string_view kind = "master.list_usage";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.at = {path}}; }
  struct Directory {
    std::string path;                                     // relative to the top
    std::uint64_t files = 0, directories = 0, bytes = 0;  // below it, without itself; bytes as FileInfo::size
    GFS_FIELDS(path, files, directories, bytes);
  };
  struct Reply {
    Directory top;  // its path is empty
    std::vector<Directory> directories;
    std::string next;  // ask again with after = next; empty: this was the last page. Other pages may be empty, too
    GFS_FIELDS(top, directories, next);
  };
  std::string path;
  std::string after;
  std::uint32_t limit = 1000;  // at most 1000; 0: only the top, and no more pages
  GFS_FIELDS(path, after, limit);
};

// Lists the files at or below `path` that have a chunk without a readable replica. Only the leader answers.
struct ListAtRisk {
  static constexpr std::string_view kind = "master.list_at_risk";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.at = {path}}; }
  struct Entry {
    FileInfo info;            // its path is relative to the top, and empty for the top itself
    std::uint32_t chunk = 0;  // the index of the affected chunk
    // If this range of the chunk is not empty, only reading it tells whether the chunk is readable. More entries for
    // the same file may follow.
    std::uint64_t check_offset = 0, check_size = 0;
    GFS_FIELDS(info, chunk, check_offset, check_size);
  };
  struct Reply {
    std::vector<Entry> entries;  // may be empty before the last page
    // The `after` and `first_chunk` of the next page. They are empty and 0 in the last page.
    std::string next;
    std::uint32_t next_chunk = 0;
    GFS_FIELDS(entries, next, next_chunk);
  };
  std::string path;
  bool endangered = false;  // searches for chunks with exactly one readable replica instead
  std::string after;
  std::uint32_t first_chunk = 0;  // unless it is 0, the search resumes inside the file `after`
  std::uint32_t limit = 1000;     // at most 1000
  GFS_FIELDS(path, endangered, after, first_chunk, limit);
};

}  // namespace gfs::bus
