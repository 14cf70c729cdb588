// Client -> master: stores many small files in one batch. Their contents are concatenated in one unnamed file
// (BeginFile), the pack. Each file then gets its name and its byte range in the pack.
//
// The pack's chunk becomes read-only, and exists until the last of its files is deleted. A file is copied to its own
// chunk before it is modified, or read by a client that does not support packs (LocateForRead::packs).
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Creates the files of a pack in order, and stops at the first failure. Send another request for the remaining files.
//   not_found: the pack does not exist · invalid_argument: it has more than one chunk, or a file is not inside it
struct FinishPack {
  static constexpr std::string_view kind = "master.finish_pack";
  static constexpr Roles senders = kWriters;
  static constexpr std::size_t kFilesMax = 512;
  static constexpr std::uint64_t kFileMax = 1 << 20;  // bytes; larger files have chunks of their own
  struct File {
    std::string path;
    std::uint64_t offset = 0, size = 0;  // in the pack
    bool replace = false;                // as in FinishFile
    Attributes attributes;
    GFS_FIELDS(path, offset, size, replace, attributes);
  };
  struct Reply {
    std::uint32_t done = 0;  // the number of files that were created
    std::uint16_t code = 0;  // the error code of the next file; 0: all were created
    std::string text;
    GFS_FIELDS(done, code, text);
  };
  Places places() const {
    Places all{.pack = inode};
    for (const File& file : files) all.below.push_back(file.path);
    return all;
  }
  InodeId inode;
  std::vector<File> files;
  GFS_FIELDS(inode, files);
};

// Asks where many packed files are, so that neighbors can be read with one request. Symbolic links are not followed.
// The reply leaves out paths that name no packed file, files that cannot be read now, and those beyond kBytesMax.
struct LocatePacked {
  static constexpr std::string_view kind = "master.locate_packed";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::size_t kPathsMax = 256;
  static constexpr std::uint64_t kBytesMax = 8 << 20, kRangeMax = 1 << 20;
  struct File {
    std::uint32_t path = 0;    // the position in `paths`
    std::uint64_t offset = 0;  // in the range
    FileInfo info;             // without its path
    GFS_FIELDS(path, offset, info);
  };
  struct Range {
    ChunkLayout layout;  // as if the range were one packed file
    std::vector<File> files;
    GFS_FIELDS(layout, files);
  };
  struct Reply {
    std::vector<Range> ranges;
    GFS_FIELDS(ranges);
  };
  Places places() const { return {.at = {paths.begin(), paths.end()}}; }
  std::vector<std::string> paths;
  GFS_FIELDS(paths);
};

}  // namespace gfs::bus
