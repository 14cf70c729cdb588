// Listener: serves HTTP or HTTPS with libmicrohttpd, on the thread of an event loop.
#pragma once

#include "base/runtime/event_loop.h"
#include "client_cli/s3/server/connections.h"
#include "client_cli/s3/server/exchange.h"

namespace gfs::s3 {

class Listener {
 public:
  // Further connections take the places of stalled ones, or else wait.
  static constexpr unsigned kConnectionsMax = 256;

  Listener(EventLoop& loop, std::function<Task<HttpResponse>(HttpRequest)> handle);
  ~Listener();

  // Returns the port. `certificate` and the errors are those of HttpServer::start().
  Result<int> listen(const std::string& host, int port, std::string certificate);
  // Open connections keep the earlier certificate.
  Result<> use_certificate(std::string certificate) { return connections_.use_certificate(std::move(certificate)); }
  void redirect_plain_http() { redirects_ = true; }
  bool is_idle() const { return exchanges_.empty() && host_.tasks.empty(); }

 private:
  static void* on_target(void* self, const char* target, MHD_Connection* connection);
  static void on_end(void* self, MHD_Connection* connection, void** exchange, MHD_RequestTerminationCode why);
  static void on_connection(void* self, MHD_Connection* connection, void** context,
                            MHD_ConnectionNotificationCode what);
  void run();
  void run_after(Duration delay);

  EventLoop& loop_;
  std::string certificate_;
  MHD_Daemon* daemon_ = nullptr;
  int socket_ = -1;  // the daemon owns it
  Connections connections_{loop_};
  Instant next_closing_{};
  EventLoop::WatchId watch_ = 0;
  TimerId timer_ = 0;
  bool is_due_ = false, redirects_ = false;
  std::map<void*, std::shared_ptr<Exchange>> exchanges_;
  Exchange::Host host_;
};

}  // namespace gfs::s3
