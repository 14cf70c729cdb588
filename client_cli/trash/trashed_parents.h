// A tree that was removed entry by entry, as on a mount, leaves its directories in the trash as empty items.
#pragma once

#include "client_cli/client/filesystem.h"

namespace gfs::client {

inline bool is_empty_directory(const bus::ListTrash::Item& item) { return item.files == 0 && item.directories == 1; }

// Restores the missing directories above a path that the trash has as empty items, with their policies and modes.
Task<> restore_parents(Filesystem& filesystem, std::string path);

}  // namespace gfs::client
