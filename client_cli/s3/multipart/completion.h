// CompleteMultipartUpload. It only names the upload's file if the listed parts are exactly its slots. Otherwise it copies
// the parts into a new file.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

Task<HttpResponse> complete_upload(Call& call);

}  // namespace gfs::s3
