// CreateBucket, HeadBucket and DeleteBucket.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

Task<HttpResponse> create_bucket(Call& call);
Task<HttpResponse> head_bucket(Call& call);
Task<HttpResponse> delete_bucket(Call& call);

}  // namespace gfs::s3
