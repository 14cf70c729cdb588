// Sends a POST request to a webhook or a collector, with libcurl. The calls block, so use them on worker threads.
//
// libcurl is loaded at the first use. It brings thirty libraries, which most processes never need.
#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace gfs {

inline bool is_http_address(std::string_view text) {
  return text.starts_with("http://") || text.starts_with("https://");
}

// Fails with invalid_argument if the address has no host or contains a space. Errors never quote the address, because
// its path is often a secret.
Result<> check_http_address(std::string_view address);

// Loads libcurl now, because a fork() while another thread is loading it would deadlock the child.
void prepare_posts();

struct HttpPost {
  std::string address = {};
  std::string body;
  std::vector<std::string> headers = {"Content-Type: application/json"};
  Duration patience = {};
};
struct HttpReply {
  long status = 0;
  std::string body;  // its first 4 KiB
};

// Returns the reply, whatever its status. Certificates are checked, and redirects are not followed. Ends within a second
// after `stop` is set. unavailable: there was no reply.
Result<HttpReply> http_post(HttpPost post, const std::atomic<bool>& stop);

// The same for JSON. A status other than 2xx is an error.
Result<> post_json(const std::string& address, const std::string& json, Duration patience,
                   const std::atomic<bool>& stop);

}  // namespace gfs
