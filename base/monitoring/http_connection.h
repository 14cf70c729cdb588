// HttpConnection: sends POST requests one after the other, and keeps the connection open between them.
//
// Certificates are verified, and redirects are not followed. The calls block. Used by one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/monitoring/http_post.h"

namespace gfs {

// Returns the file with the certificate authorities that this machine trusts, or nullptr if there is none.
const char* system_authorities();

class HttpConnection {
 public:
  struct Settings {
    std::string authorities = {};  // a PEM file that replaces the authorities of the system
    std::string user = {};         // for basic authentication, unless it is empty
    std::string password = {};
  };

  // unavailable: libcurl is not installed.
  static Result<HttpConnection> create(const Settings& settings);

  // Returns the reply, whatever its status. `gives_up` is called at least once a second. unavailable: there was no reply.
  Result<HttpReply> post(HttpPost request, const std::function<bool()>& gives_up);

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;
  explicit HttpConnection(Handle handle) : handle_(std::move(handle)) {}

  Handle handle_;
};

}  // namespace gfs
