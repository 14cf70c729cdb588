// GetObject, HeadObject and GetObjectAttributes.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

Task<HttpResponse> get_object(Call& call);
Task<HttpResponse> get_object_attributes(Call& call);

}  // namespace gfs::s3
