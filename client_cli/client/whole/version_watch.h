// VersionWatch: for a command that reads a file in any state, and reports if it may not have got one version.
//
// It needs no answer, because a shadow may be serving. Used on the Filesystem's thread.
#pragma once

#include "client_cli/client/whole/version_reader.h"

namespace gfs::client {

class VersionWatch {
 public:
  static constexpr std::string_view kWasWritten =
      "was being written while it was read, so the copy may be incomplete or mix versions";

  // The file has just been opened, and outlives this.
  VersionWatch(Filesystem& filesystem, const File& file)
      : filesystem_(filesystem), file_(file), reader_(filesystem, file.info().path) {}

  // Call this before the first read. The file is kept from then on, even if it is removed.
  Task<> begin();
  // Call this after the last one. Returns the words that follow the file's name in a warning, or nothing.
  // conflict: the file has changed during the read, other than by growing.
  Task<std::string> warning();

 private:
  Task<> in_one_try(Task<> request);

  Filesystem& filesystem_;
  const File& file_;
  VersionReader reader_;
  bool watching_ = false;
  bool unanswered_ = false;
};

}  // namespace gfs::client
