// ListBuckets, both versions of ListObjects, and ListObjectVersions, in which each object has the one version "null".
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

// The parameters that all lists of keys have.
struct ListQuery {
  static constexpr std::uint64_t kLimitMax = 1000;
  static Result<ListQuery> of(const Call& call, std::string_view limit_name);

  // The common prefix that stands for a key; empty if the key itself is listed.
  std::string group_of(std::string_view key) const;
  std::string encoded(std::string_view key) const;

  std::string prefix, delimiter;
  std::uint64_t limit = kLimitMax;
  bool url_encoded = false;
};

Task<HttpResponse> list_buckets(Call& call);
Task<HttpResponse> list_objects(Call& call);
Task<HttpResponse> list_objects_v2(Call& call);
Task<HttpResponse> list_versions(Call& call);

}  // namespace gfs::s3
