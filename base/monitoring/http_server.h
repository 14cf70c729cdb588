// HttpServer: answers GET requests of monitoring systems and browsers.
//
// It uses libmicrohttpd, whose single thread only does I/O. Responses are computed on the node's loop. The number of
// connections (in total and per address), the request size and the idle time are limited.
// With TLS, a plain HTTP request to the same port is redirected (https_redirect.h).
//
// Owned by the composition root, and used on the loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/result.h"
#include "base/runtime/executor.h"

namespace gfs {

class HttpServer {
 public:
  struct Request {
    std::string path;                               // without the query string
    std::string token;                              // the bearer token, if any
    std::map<std::string, std::string> query = {};  // decoded
  };
  struct Answer {
    int status = 200;
    std::string type = "text/plain; charset=utf-8";
    std::string body = {};
  };
  using Serve = std::function<Task<Answer>(Request)>;

  // `certificate` is the text of a PEM file with a certificate and its key, or empty for plain HTTP. Fails with in_use
  // or invalid_argument.
  static Result<std::unique_ptr<HttpServer>> start(Executor& loop, const std::string& host, int port,
                                                   const std::string& certificate, Serve serve);
  ~HttpServer();  // pending requests get status 503 or no response

  int port() const;

 private:
  struct Parts;
  explicit HttpServer(std::unique_ptr<Parts> parts);
  std::unique_ptr<Parts> parts_;
};

}  // namespace gfs
