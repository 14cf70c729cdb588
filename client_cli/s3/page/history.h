// The requests of the page for the trash and for snapshots. The cluster allows them only to unrestricted keys.
//
// An item of the trash is identified by `item` and `until`, which together are its position in the master's list.
#pragma once

#include "client_cli/s3/page/visit.h"

namespace gfs::s3::page {

Task<bool> is_restricted_key(Visit& visit);

// What restore_item needs to undo a removal. Empty if the trash cannot be read.
Task<Json> position_in_trash(Visit& visit, bus::Remove::Reply removed);

// Examines a part of the trash after the given item, and returns the latest items that were removed from below `path`.
Task<HttpResponse> list_trash(Visit& visit);
// Restores an item to `path`, together with its journals if it is a database. It never replaces a file.
Task<HttpResponse> restore_item(Visit& visit);
// The contents that the file `path` has in the latest snapshots of it.
Task<HttpResponse> list_versions(Visit& visit);

}  // namespace gfs::s3::page
