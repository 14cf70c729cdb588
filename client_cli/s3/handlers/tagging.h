// The requests that read, replace and delete the tags of an object or a bucket.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

Task<HttpResponse> get_tags(Call& call);
Task<HttpResponse> change_tags(Call& call);
// conflict: the call's object or bucket is no longer `subject`.
Task<> replace_tags(Call& call, Object subject, std::string tags);

// The tags that a request gives to its new object, in their stored form.
Result<std::string> requested_tags(Call& call);

}  // namespace gfs::s3
