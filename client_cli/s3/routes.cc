#include "client_cli/s3/routes.h"

#include <algorithm>

#include "client_cli/s3/handlers/buckets.h"
#include "client_cli/s3/handlers/fixed_settings.h"
#include "client_cli/s3/handlers/lists.h"
#include "client_cli/s3/handlers/reads.h"
#include "client_cli/s3/handlers/tagging.h"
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
    {"GET", Scope::bucket, "tagging", get_tags},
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
    {"PUT", Scope::bucket, "tagging", change_tags},
    {"PUT", Scope::bucket, "", create_bucket},
    {"POST", Scope::bucket, "delete", delete_objects},
    {"DELETE", Scope::bucket, "tagging", change_tags},
    {"DELETE", Scope::bucket, "", delete_bucket},
    {"GET", Scope::object, "acl", get_fixed_setting},
    {"GET", Scope::object, "tagging", get_tags},
    {"GET", Scope::object, "attributes", get_object_attributes, "",
     "x-amz-object-attributes x-amz-max-parts x-amz-part-number-marker"},
    {"GET", Scope::object, "uploadId", list_parts, "max-parts part-number-marker"},
    {"GET", Scope::object, "", get_object, kReadParameters, "if-"},
    {"HEAD", Scope::object, "", get_object, kReadParameters, "if-"},
    {"PUT", Scope::object, "acl", change_fixed_setting},
    {"PUT", Scope::object, "tagging", change_tags},
    {"PUT", Scope::object, "uploadId", upload_part, "partNumber"},
    {"PUT", Scope::object, "", put_object, "", "if-match if-none-match if-unmodified-since x-amz-tagging"},
    {"PUT", Scope::copy, "uploadId", copy_part, "partNumber", "x-amz-copy-source-if- x-amz-copy-source-range", true},
    {"PUT", Scope::copy, "", copy_object, "", "x-amz-copy-source-if- if-match if-none-match x-amz-tagging", true},
    {"POST", Scope::object, "uploads", create_upload, "", "x-amz-tagging"},
    {"POST", Scope::object, "uploadId", complete_upload, "", "if-match if-none-match x-amz-mp-object-size", true},
    {"DELETE", Scope::object, "tagging", change_tags},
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
    {"acl=private", "acl=bucket-owner-full-control", "acl=bucket-owner-read", "storage-class=standard",
     "bucket-object-lock-enabled=false", "object-ownership=bucketownerenforced", "expected-bucket-owner=gfs"});

// These ask for something optional, so a reply without it is still right.
constexpr auto kHintParameters = std::to_array<std::string_view>({"metadata", "allow-unordered", "bucket-region"});

struct Alternative {
  std::string_view word;  // in the name of a parameter or header
  std::string_view advice;
};
constexpr auto kAlternatives = std::to_array<Alternative>({
    {"version", "gfs keeps earlier contents in the trash and in snapshots (`gfs-cli snapshot schedule`)"},
    {"object-lock", "gfs has locked snapshots instead (`gfs-cli snapshot schedule --lock`)"},
    {"retention", "gfs has locked snapshots instead (`gfs-cli snapshot schedule --lock`)"},
    {"legal-hold", "gfs has locked snapshots instead (`gfs-cli snapshot create --lock`)"},
    {"lifecycle", "gfs has expiry instead (`gfs-cli setpolicy --expire`)"},
    {"policy", "use `gfs-cli s3 key add --bucket` or `gfs-cli s3 public` instead"},
    {"acl", "use `gfs-cli s3 key add --bucket` or `gfs-cli s3 public` instead"},
    {"grant", "use `gfs-cli s3 key add --bucket` or `gfs-cli s3 public` instead"},
    {"cors", "start gfs-s3 with --cors instead"},
    {"encryption", "gfs does not encrypt at rest, so encrypt its disks or the objects"},
    {"replication", "gfs has mirrors instead (`gfs-cli mirror`)"},
    {"notification", "gfs has events and workers instead (`gfs-cli watch`, `gfs-cli consume`)"},
});

std::unexpected<Error> unsupported(std::string_view what, std::string_view name) {
  const auto* found =
      std::ranges::find_if(kAlternatives, [name](const Alternative& one) { return name.contains(one.word); });
  if (found == kAlternatives.end()) return reject(kNotImplemented, "the {} {} is not supported here", what, name);
  return reject(kNotImplemented, "the {} {} is not supported: {}", what, name, found->advice);
}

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

bool reduce_to_public_read(const HttpRequest& request, Target& target) {
  if ((request.method != "GET" && request.method != "HEAD") || scope_of(request, target) != Scope::object) return false;
  for (const auto& [name, value] : target.query) {
    // An overridden content type could turn any object into a page with scripts.
    if (name.starts_with("response-")) return false;
    if (!name.empty() && std::ranges::find(kRoutes, name, &Route::selector) != kRoutes.end()) return false;
  }
  std::erase_if(target.query, [](const auto& one) { return one.first != "partNumber" && one.first != "versionId"; });
  return true;
}

Result<const Route*> find_route(const HttpRequest& request, const Target& target) {
  const Scope scope = scope_of(request, target);
  if (scope == Scope::copy && target.key.empty()) return reject(kInvalidRequest, "a copy needs a key");
  const Route* route = std::ranges::find_if(kRoutes, [&](const Route& one) {
    return one.method == request.method && one.scope == scope &&
           (one.selector.empty() || target.query.contains(one.selector));
  });
  if (route == kRoutes.end() && !target.query.empty()) return unsupported("parameter", target.query.begin()->first);
  if (route == kRoutes.end()) return reject(kNotImplemented, "this kind of request is not supported");
  for (const auto& [name, value] : target.query) {
    // Parameters that begin with "x-" only label a request.
    const bool is_neutral = name.starts_with("x-") || (name == "versionId" && value == "null") ||
                            (request.method == "GET" && std::ranges::count(kHintParameters, name) > 0);
    if (name != route->selector && !is_neutral && std::ranges::count(split(route->parameters, ' '), name) == 0)
      return unsupported("parameter", name);
  }
  for (const auto& [name, value] : request.headers) {
    if (!is_supported(*route, name, value)) return unsupported("header", name);
  }
  return route;
}

}  // namespace gfs::s3
