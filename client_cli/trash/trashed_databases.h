// Keeps a database and its journals together when they leave the trash. The journal of another database, or of an earlier
// state of the same one, would corrupt it.
#pragma once

#include <span>

#include "client_cli/client/filesystem.h"

namespace gfs::client {

using TrashItem = bus::ListTrash::Item;

// Whether the file at this path has the header of a database.
Task<bool> is_database_file(Filesystem& filesystem, std::string path);

// Returns the existing companions of the item's path if they are those of a later database. refused: there are some,
// and `may_replace` is false.
Task<std::vector<std::string>> later_companions(Filesystem& filesystem, TrashItem item, bool may_replace);

// Returns the item that was the database's companion when the database was removed, or null. All candidates have one path.
const TrashItem* companion_among(const TrashItem& database, std::span<const TrashItem> candidates);

// If the item that was restored to `target` is a database, this restores its companions beside it. Returns warnings.
Task<std::vector<std::string>> restore_companions(Filesystem& filesystem, TrashItem database, std::string target);

}  // namespace gfs::client
