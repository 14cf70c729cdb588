// The policy of a form upload: a signed JSON document that says which fields the form may have. Pure.
#pragma once

#include "base/time.h"
#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

struct SizeRange {
  std::uint64_t least = 0, most = UINT64_MAX;
};

// Checks the expiration and every condition of the field "policy", and that each other field has a condition. `fields`
// includes "bucket". Returns the sizes that the file may have.
Result<SizeRange> check_policy(const Fields& fields, WallMs now);

}  // namespace gfs::s3
