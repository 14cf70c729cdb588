// The location, versioning and ACLs. Each has one fixed value, and only that value can be set.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

Task<HttpResponse> get_fixed_setting(Call& call);
Task<HttpResponse> change_fixed_setting(Call& call);

}  // namespace gfs::s3
