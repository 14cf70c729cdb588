// CopyRecord: remembers that a command created its destination, so that repeating the command continues that copy.
//
// A record is a small file in $XDG_STATE_HOME/gfs/copies (~/.local/state/gfs/copies by default). There is one for each
// destination. It holds the identity of the directory, so it does not apply to another directory at the same path. The
// 1000 most recently used records are kept. Records are optional: errors are ignored, and earlier_copy.h decides without.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

namespace gfs::cli {

class CopyRecord {
 public:
  enum class Claim : std::uint8_t {
    none,    // the command has not created this directory
    copy,    // it has, without --delete
    mirror,  // it has, with --delete
    shared,  // it has, but other trees were copied into the directory later
  };

  // `source` and `destination` are absolute paths. A trailing slash makes a different command.
  CopyRecord(std::string_view verb, std::string_view source, std::string_view destination);

  // An empty identity is unknown, and never matches.
  Claim claim(const std::string& identity) const;
  void save(const std::string& identity, bool deletes) const;
  // Notes that a tree was copied into the destination, if any command has a record for it.
  void mark_shared() const;

 private:
  std::string command_;
  std::filesystem::path file_;  // empty if there is no home directory
};

// Returns the inode number and creation time of a local directory, or an empty string if its file system has no creation
// times. An inode number alone is reused too soon.
std::string local_identity(const std::string& path);

}  // namespace gfs::cli
