// Finds the handler of a request. A request with a parameter or header that its handler would ignore gets 501. Pure.
#pragma once

#include "client_cli/s3/call.h"

namespace gfs::s3 {

struct Route {
  enum class Scope : std::uint8_t { service, bucket, object, copy };  // copy: an object, and x-amz-copy-source

  std::string_view method;
  Scope scope;
  std::string_view selector;  // a parameter that must be present
  Handler handler;
  std::string_view parameters;  // further ones that it uses, separated by spaces
  std::string_view headers;     // prefixes of the x-amz-* and if-* headers that it uses
  bool may_be_slow = false;     // clients accept white space before its XML, and an error with status 200
};

// Returns whether a public bucket allows this request without a signature. If so, it drops the parameters that mean
// nothing to S3, which web pages add to defeat caches.
bool reduce_to_public_read(const HttpRequest& request, Target& target);
Result<const Route*> find_route(const HttpRequest& request, const Target& target);

}  // namespace gfs::s3
