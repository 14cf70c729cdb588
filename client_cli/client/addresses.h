// For the few callers that need the addresses of a file instead of its offsets (bus/files/file_map.h).
//
// Used on the Filesystem's thread.
#pragma once

#include "client_cli/client/filesystem.h"

namespace gfs::client {

// Opens a file for reading, to copy or compare it chunk by chunk. All its positions and sizes are addresses, and read()
// returns zeros for the gaps.
Task<std::shared_ptr<File>> open_by_address(Filesystem& filesystem, std::string path);

// Returns the offset of a byte that release 0.7.0 or an earlier one has named by its address.
//   not_kept: it has expired · invalid_argument: the file has no such address
Task<std::uint64_t> convert_old_offset(Filesystem& filesystem, std::string path, std::uint64_t old_offset);

}  // namespace gfs::client
