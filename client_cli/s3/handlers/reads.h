// GetObject, HeadObject and GetObjectAttributes.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

Task<HttpResponse> get_object(Call& call);
// The same, but a log includes its unsynced appends. S3 leaves them out, so that a GET agrees with a listing.
Task<HttpResponse> get_with_unsynced(Call& call);
Task<HttpResponse> get_object_attributes(Call& call);

}  // namespace gfs::s3
