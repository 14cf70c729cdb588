// Reads many small files with a few requests: one to the master, and one for each run of neighbors in a pack.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "bus/messages/client/pack.h"
#include "client_cli/client/filesystem.h"

namespace gfs::transfer {

struct PackedFile {
  bus::FileInfo info;
  Bytes bytes;  // of the same moment
};
using PackedFiles = std::map<std::string, PackedFile>;  // by path

inline constexpr std::size_t kPackedAtOnce = bus::LocatePacked::kPathsMax;

// Takes at most kPackedAtOnce paths, and never fails. The caller opens the files that are missing in the result, and
// learns of any error in that way.
Task<PackedFiles> read_packed(client::Filesystem& filesystem, std::vector<std::string> paths);

}  // namespace gfs::transfer
