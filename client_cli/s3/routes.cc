#include "client_cli/s3/routes.h"

#include <algorithm>

#include "client_cli/s3/handlers/buckets.h"
#include "client_cli/s3/handlers/fixed_settings.h"
#include "client_cli/s3/handlers/lists.h"
#include "client_cli/s3/handlers/reads.h"
#include "client_cli/s3/handlers/writes.h"
#include "client_cli/s3/multipart/completion.h"
#include "client_cli/s3/multipart/parts.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

using Scope = Route::Scope;

constexpr std::string_view kReadParameters =
    "partNumber response-cache-control response-content-disposition response-content-encoding "
    "response-content-language response-content-type response-expires";

// The first match counts.
constexpr auto kRoutes = std::to_array<Route>({
    {"GET", Scope::service, "", list_buckets, "prefix max-buckets continuation-token"},
    {"GET", Scope::bucket, "location", get_fixed_setting},
    {"GET", Scope::bucket, "versioning", get_fixed_setting},
    {"GET", Scope::bucket, "acl", get_fixed_setting},
    {"GET", Scope::bucket, "tagging", get_fixed_setting},
    {"GET", Scope::bucket, "uploads", list_uploads,
     "prefix delimiter encoding-type max-uploads key-marker upload-id-marker"},
    {"GET", Scope::bucket, "versions", list_versions,
     "prefix delimiter encoding-type max-keys key-marker version-id-marker"},
    {"GET", Scope::bucket, "list-type", list_objects_v2,
     "prefix delimiter encoding-type max-keys continuation-token start-after fetch-owner"},
    {"GET", Scope::bucket, "", list_objects, "prefix delimiter encoding-type max-keys marker"},
    {"HEAD", Scope::bucket, "", head_bucket},
    {"PUT", Scope::bucket, "versioning", change_fixed_setting},
    {"PUT", Scope::bucket, "acl", change_fixed_setting},
    {"PUT", Scope::bucket, "tagging", change_fixed_setting},
    {"PUT", Scope::bucket, "", create_bucket},
    {"POST", Scope::bucket, "delete", delete_objects},
    {"DELETE", Scope::bucket, "tagging", change_fixed_setting},
    {"DELETE", Scope::bucket, "", delete_bucket},
    {"GET", Scope::object, "acl", get_fixed_setting},
    {"GET", Scope::object, "tagging", get_fixed_setting},
    {"GET", Scope::object, "uploadId", list_parts, "max-parts part-number-marker"},
    {"GET", Scope::object, "", get_object, kReadParameters, "if-"},
    {"HEAD", Scope::object, "", get_object, kReadParameters, "if-"},
    {"PUT", Scope::object, "acl", change_fixed_setting},
    {"PUT", Scope::object, "tagging", change_fixed_setting},
    {"PUT", Scope::object, "uploadId", upload_part, "partNumber"},
    {"PUT", Scope::object, "", put_object, "", "if-match if-none-match if-unmodified-since"},
    {"PUT", Scope::copy, "uploadId", copy_part, "partNumber", "x-amz-copy-source-if- x-amz-copy-source-range", true},
    {"PUT", Scope::copy, "", copy_object, "", "x-amz-copy-source-if- if-match if-none-match", true},
    {"POST", Scope::object, "uploads", create_upload},
    {"POST", Scope::object, "uploadId", complete_upload, "", "if-match if-none-match x-amz-mp-object-size", true},
    {"DELETE", Scope::object, "tagging", change_fixed_setting},
    {"DELETE", Scope::object, "uploadId", abort_upload},
    {"DELETE", Scope::object, "", delete_object, "", "if-match if-unmodified-since"},
});

// The x-amz-* headers that any request may have: with any value, and with the value that asks for no feature.
constexpr auto kCommonHeaders = std::to_array<std::string_view>({"date",
                                                                 "content-sha256",
                                                                 "decoded-content-length",
                                                                 "trailer",
                                                                 "user-agent",
                                                                 "api-version",
                                                                 "te",
                                                                 "copy-source",
                                                                 "metadata-directive",
                                                                 "tagging-directive",
                                                                 "object-annotation-directive",
                                                                 "sdk-checksum-algorithm",
                                                                 "checksum-algorithm",
                                                                 "checksum-mode",
                                                                 "checksum-type",
                                                                 "checksum-crc32",
                                                                 "checksum-crc32c",
                                                                 "checksum-crc64nvme",
                                                                 "checksum-sha1",
                                                                 "checksum-sha256",
                                                                 "request-payer",
                                                                 "bypass-governance-retention",
                                                                 "optional-object-attributes"});
constexpr auto kNeutralHeaders = std::to_array<std::string_view>(
    {"acl=private", "acl=bucket-owner-full-control", "storage-class=standard", "bucket-object-lock-enabled=false",
     "object-ownership=bucketownerenforced", "expected-bucket-owner=gfs"});

bool is_supported(const Route& route, std::string_view name, std::string_view value) {
  constexpr std::string_view kAmazon = "x-amz-";
  if (name.starts_with(kAmazon)) {
    const std::string_view rest = name.substr(kAmazon.size());
    if (value.empty() || rest.starts_with("meta-") || std::ranges::count(kCommonHeaders, rest) > 0 ||
        std::ranges::count(kNeutralHeaders, fmt::format("{}={}", rest, lowercase(value))) > 0)
      return true;
  } else if (!name.starts_with("if-") && name != "content-range") {
    return true;
  }
  return std::ranges::any_of(split(route.headers, ' '),
                             [name](std::string_view prefix) { return name.starts_with(prefix); });
}

Scope scope_of(const HttpRequest& request, const Target& target) {
  if (request.headers.contains("x-amz-copy-source")) return Scope::copy;
  return target.bucket.empty() ? Scope::service : target.key.empty() ? Scope::bucket : Scope::object;
}

}  // namespace

Result<const Route*> find_route(const HttpRequest& request, const Target& target) {
  const Scope scope = scope_of(request, target);
  if (scope == Scope::copy && target.key.empty()) return reject(kInvalidRequest, "a copy needs a key");
  const Route* route = std::ranges::find_if(kRoutes, [&](const Route& one) {
    return one.method == request.method && one.scope == scope &&
           (one.selector.empty() || target.query.contains(one.selector));
  });
  if (route == kRoutes.end()) return reject(kNotImplemented, "this kind of request is not supported");
  for (const auto& [name, value] : target.query) {
    // Parameters that begin with "x-" only label a request.
    const bool is_neutral = name.starts_with("x-") || (name == "versionId" && value == "null");
    if (name != route->selector && !is_neutral && std::ranges::count(split(route->parameters, ' '), name) == 0)
      return reject(kNotImplemented, "the parameter {} is not supported here", name);
  }
  for (const auto& [name, value] : request.headers) {
    if (!is_supported(*route, name, value))
      return reject(kNotImplemented, "the header {} asks for a feature that is not supported", name);
  }
  return route;
}

}  // namespace gfs::s3
