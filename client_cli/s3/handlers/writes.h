// PutObject, CopyObject, DeleteObject and DeleteObjects.
#pragma once

#include "client_cli/s3/call.h"
#include "client_cli/s3/protocol/description.h"

namespace gfs::s3 {

Task<HttpResponse> put_object(Call& call);
Task<HttpResponse> copy_object(Call& call);
Task<HttpResponse> delete_object(Call& call);
Task<HttpResponse> delete_objects(Call& call);

// The object that x-amz-copy-source names, if its conditions hold.
Task<Object> find_copy_source(Call& call);
// The responses to an upload and to a copy, of an object or of a part.
HttpResponse stored_response(const Description& description);
HttpResponse copied_response(std::string_view root, const Description& description, WallMs mtime);

}  // namespace gfs::s3
