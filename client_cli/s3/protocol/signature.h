// Verifies AWS signatures: version 4 in headers and URLs, and version 2 in URLs. Any region is accepted. Pure.
#pragma once

#include "base/time.h"
#include "client_cli/client/objects/access_keys.h"
#include "client_cli/s3/protocol/names.h"

namespace gfs::s3 {

// The signatures of a chunked body. Each one covers the one before it, starting with that of the request.
struct SignatureChain {
  std::string key, date, scope, previous;

  Result<> check_chunk(std::string_view sha256, std::string_view signature);
  Result<> check_trailer(std::string_view text, std::string_view signature);
};

struct Signer {
  std::string id;                       // of the access key
  std::optional<SignatureChain> chain;  // only with version 4
};

Result<Signer> authenticate(const HttpRequest& request, const Target& target, const client::AccessKeys& keys,
                            WallMs now);

bool is_signed(const HttpRequest& request, const Target& target);
// Checks the signature of the field "policy", in version 4 or 2.
Result<Signer> authenticate_form(const Fields& fields, const client::AccessKeys& keys);

// An SDK that presigns a URL without a body adds the checksum of the empty body, whatever is uploaded later.
void drop_placeholder_checksums(Fields& query);
// Removes the parameters of a URL's signature from the query, and moves those that stand for headers into `headers`.
void unfold_query(Fields& query, Fields& headers);

}  // namespace gfs::s3
