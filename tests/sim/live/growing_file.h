// GrowingFile: a file of the simulation of live events, with its only writer, which knows its exact size and path.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "tests/sim/keys/client_process.h"

namespace gfs::sim::live {

// The name of one is a prefix of the other's.
inline constexpr std::array<std::string_view, 2> kWatched{"/logs", "/logs2"};

// Repeats a rename whose outcome is unknown.
Task<> rename_for_certain(client::Filesystem* filesystem, std::string source, std::string target);

class GrowingFile {
 public:
  enum class Kind : std::uint8_t { records, truncated_records, writes };

  // `subdirectory` is the current name of the directory for files in each of kWatched.
  GrowingFile(ClientProcess& writer, const std::string& subdirectory, int number);

  Task<> create();
  // Performs one random operation.
  Task<> change();
  Task<> grow();

  std::string_view directory() const { return kWatched.at(directory_); }
  std::string path() const;
  InodeId inode() const { return appender_ ? appender_->info().inode : file_->info().inode; }
  std::uint64_t size() const { return size_; }
  bool only_grows() const { return kind_ != Kind::truncated_records; }

 private:
  Task<> rename(std::size_t directory);

  ClientProcess& writer_;
  const std::string& subdirectory_;
  const int number_;
  const Kind kind_;
  std::size_t directory_;
  int renames_ = 0, snapshots_ = 0;
  std::uint64_t size_ = 0;
  std::shared_ptr<client::Appender> appender_;
  std::shared_ptr<client::File> file_;  // of Kind::writes
};

}  // namespace gfs::sim::live
