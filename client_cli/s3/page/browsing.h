// The requests of the page that read directories and files.
#pragma once

#include "client_cli/s3/page/visit.h"

namespace gfs::s3::page {

// The root, and what the key may do.
Task<HttpResponse> describe_session(Visit& visit);
// One page of the directory `path`, which begins at `from`. The answer is 304 if If-None-Match has its ETag.
Task<HttpResponse> list_directory(Visit& visit);
Task<HttpResponse> describe_entry(Visit& visit);
// A piece of a file from `offset` on, or else its last piece. It includes appends that are not synced yet.
Task<HttpResponse> read_text(Visit& visit);
// Serves the file of a link. Its type follows from its name alone, so that it never runs as a script.
Task<HttpResponse> serve_file(Visit& visit);
// Returns a link that is valid for `seconds`.
Task<HttpResponse> share_file(Visit& visit);

}  // namespace gfs::s3::page
