// LiveFiles: the files and snapshots that the writers have stored and not removed, with their acknowledged contents.
//
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace gfs::sim::full_disks {

class LiveFiles {
 public:
  struct File {
    std::string content;
    bool may_be_longer = false;  // an append has an unknown outcome
    bool is_final = false;       // it has chunks of its own, was synced, and never changes
  };

  File& operator[](const std::string& path) { return files_[path]; }
  void remove(const std::string& path) { files_.erase(path); }
  const std::map<std::string, File>& all() const { return files_; }

  // Returns the size of all files. A snapshot counts in full, although it may share chunks.
  std::uint64_t bytes() const;
  // Judges the bytes that were read from a file. Returns the violation, or an empty string.
  std::string check(const std::string& path, std::string_view read) const;

 private:
  std::map<std::string, File> files_;
};

}  // namespace gfs::sim::full_disks
