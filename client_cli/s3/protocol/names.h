// The target of a request, and the rules for the names in it. Pure.
#pragma once

#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

struct Target {
  std::string sent_path;
  std::string path, bucket, key;  // decoded once; a plus sign stays
  bool by_host = false;           // the bucket is not part of the path
  Fields query;
};

// A `host` below `domain` names the bucket.
Result<Target> parse_target(std::string_view text, std::string_view host = {}, std::string_view domain = {});
Result<Fields> parse_query(std::string_view query);
// The name in a Host header, without the port and brackets.
std::string host_name(std::string_view host);
// Whether a Host header has a name that no foreign web page can point at this machine.
bool is_local_host(std::string_view host, std::string_view domain);

// Whether a file or directory with this name is visible through S3.
bool is_visible_name(std::string_view name);
// A key must be a path of visible names, and may end with a slash.
Result<> check_key(std::string_view key);
inline std::string without_slash(std::string_view key) {
  return std::string(key.substr(0, key.size() - (key.ends_with('/') ? 1 : 0)));
}

}  // namespace gfs::s3
