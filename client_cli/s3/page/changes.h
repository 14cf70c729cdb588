// The requests of the page that change files. None replaces a file unless the parameter `replace` has its ETag. None
// deletes past the trash without `permanently`, or the contents of a folder without `recursive`.
#pragma once

#include "client_cli/s3/page/visit.h"

namespace gfs::s3::page {

// Tells what is at `path`, and whether the trash would keep it, before the user sends a file or confirms a replacement.
Task<HttpResponse> check_target(Visit& visit);
Task<HttpResponse> upload_file(Visit& visit);
// With `existing`, an existing directory is no error.
Task<HttpResponse> create_folder(Visit& visit);
// Renames `path` to `to`.
Task<HttpResponse> rename_entry(Visit& visit);
Task<HttpResponse> delete_entry(Visit& visit);

}  // namespace gfs::s3::page
