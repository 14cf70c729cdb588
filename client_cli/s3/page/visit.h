// Visit: one authenticated request of the page, with everything that its handler needs.
//
// Paths are those of the cluster. They are percent-encoded in queries and in JSON, because they need not be UTF-8.
#pragma once

#include <nlohmann/json.hpp>

#include "client_cli/s3/call.h"
#include "client_cli/s3/page/tokens.h"

namespace gfs::s3::page {

using Json = nlohmann::ordered_json;

inline constexpr ErrorCode kMissing{404, "Missing"};
inline constexpr ErrorCode kNeedsConfirmation{409, "NeedsConfirmation"};
inline constexpr ErrorCode kChanged{409, "Changed"};
inline constexpr ErrorCode kBeingWritten{409, "BeingWritten"};
inline constexpr ErrorCode kRestrictedKey{403, "RestrictedKey"};

struct Visit {
  bool has(std::string_view name) const { return call.target.query.contains(name); }
  // The parameter as a path in the gateway's root, without the names that S3 hides.
  Result<std::string> path(std::string_view name = "path") const;
  // The same, but not the root itself.
  Result<std::string> entry_path(std::string_view name = "path") const;
  // Whether the page may show this path.
  bool shows(std::string_view path) const;

  // Finds a file or directory without following symbolic links. Otherwise it fails with kMissing.
  Task<Object> require(std::string path, client::Objects::Use use = {});
  // Whether entries that are removed from this directory go to the trash.
  Task<bool> has_trash(std::string directory);
  // Makes the file the subject of `call`, so that a handler of S3 can serve it.
  Result<> aim_at(std::string_view path);
  // A link with which the page itself shows a file. It changes only once an hour, so browsers can keep what they have read.
  std::string view_link(std::string_view path) const;

  Call call;
  Tokens tokens;
  Grant grant;
};

// Unlike parse_query(), this accepts any bytes.
Result<Fields> parse_parameters(std::string_view query);
std::string encoded(std::string_view path);
HttpResponse json_response(const Json& json, unsigned status = 200);

}  // namespace gfs::s3::page
