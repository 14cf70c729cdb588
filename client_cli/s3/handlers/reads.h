// GetObject and HeadObject.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

Task<HttpResponse> get_object(Call& call);

}  // namespace gfs::s3
