// Exchange: one request and its response, between the callbacks of libmicrohttpd and the handler's coroutines.
//
// The connection is suspended whenever the handler is not ready, so a body moves only as fast as the cluster does. A
// handler is never cancelled: if the client goes away, its reads fail, and it cleans up. One thread.
#pragma once

#include <microhttpd.h>

#include "base/runtime/task_group.h"
#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

class Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  struct Host {
    std::function<Task<HttpResponse>(HttpRequest)> handle;
    std::function<void()> wake;  // lets libmicrohttpd run soon
    std::function<void(MHD_Connection*)> note_progress;
    TaskGroup tasks;
  };

  Exchange(Host& host, MHD_Connection* connection, std::string target)
      : host_(host), connection_(connection), target_(std::move(target)) {}

  // Called for the headers, for each piece of the body, at its end, and again after a suspension. It sets `size` to the
  // number of bytes that it has not taken.
  MHD_Result proceed(const char* method, const char* data, std::size_t& size);
  // The connection is no longer valid after this.
  void end();

 private:
  void start(const char* method);
  Task<Bytes> read_body(std::size_t size);
  MHD_Result take_body(const char* data, std::size_t& size);
  void deliver();
  MHD_Result respond();
  ssize_t fill(char* buffer, std::size_t size);
  MHD_Result suspend();
  void resume();

  Host& host_;
  MHD_Connection* connection_;
  const std::string target_;
  bool started_ = false, suspended_ = false;

  // The request.
  bool awaits_permission_ = false;  // its body is not accepted until the handler reads it
  bool is_read_ = false, has_ended_ = false;
  std::optional<Promise<Bytes>> reader_;
  std::size_t wanted_ = 0;
  std::string received_;
  std::uint64_t discarded_ = 0;

  // The response.
  std::optional<HttpResponse> response_;
  Bytes unsent_;
  bool is_fetching_ = false;
  ssize_t stream_end_ = 0;  // libmicrohttpd's code for the end of the stream, or for an error
};

}  // namespace gfs::s3
