// The requests of a multipart upload, other than its completion.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

Task<HttpResponse> create_upload(Call& call);
Task<HttpResponse> upload_part(Call& call);
Task<HttpResponse> copy_part(Call& call);
Task<HttpResponse> abort_upload(Call& call);
Task<HttpResponse> list_parts(Call& call);
Task<HttpResponse> list_uploads(Call& call);

}  // namespace gfs::s3
