// FilesAtRisk: lists the files of a tree that are unreadable, or that one more loss would make unreadable.
//
// The master knows which replicas are missing, but not which blocks are bad. Where that matters, this class reads the
// range in question. One thread.
#pragma once

#include <deque>
#include <optional>

#include "client_cli/client/filesystem.h"

namespace gfs::client {

class FilesAtRisk {
 public:
  enum class Risk : std::uint8_t { unreadable, endangered };
  // `path` is a directory or a file. The search starts behind the relative path `after`.
  FilesAtRisk(std::string path, Risk risk, std::string after = {})
      : ask_{std::move(path), risk == Risk::endangered, std::move(after)} {}

  // Returns the next file, or nothing at the end.
  Task<std::optional<FileInfo>> next(Filesystem& filesystem);

 private:
  Task<> fetch_page(Filesystem& filesystem);

  bus::ListAtRisk ask_;
  bool more_ = true;
  std::deque<bus::ListAtRisk::Entry> entries_;
  std::string last_path_;  // a file can have several entries
};

}  // namespace gfs::client
