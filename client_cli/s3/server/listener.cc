#include "client_cli/s3/server/listener.h"

#include <unistd.h>

#include "base/monitoring/http_socket.h"

namespace gfs::s3 {

namespace {

constexpr std::size_t kConnectionMemory = 96 << 10;  // for the headers, and for one read of the body
constexpr unsigned kSilenceSeconds = 60;
constexpr Duration kClosingPeriod = 200ms;

MHD_Result on_request(void*, MHD_Connection*, const char*, const char* method, const char*, const char* data,
                      std::size_t* size, void** exchange) {
  return static_cast<Exchange*>(*exchange)->proceed(method, data, *size);
}

}  // namespace

Listener::Listener(EventLoop& loop, std::function<Task<HttpResponse>(HttpRequest)> handle)
    : loop_(loop),
      host_{std::move(handle), [this] { run_after(Duration::zero()); },
            [this](MHD_Connection* connection) { connections_.note_progress(connection); }} {}

Listener::~Listener() {
  if (daemon_ == nullptr) return;
  for (const auto& [key, exchange] : exchanges_) exchange->end();
  host_.tasks.cancel();
  loop_.unwatch(watch_);
  MHD_stop_daemon(daemon_);
  loop_.cancel(timer_);
}

Result<int> Listener::listen(const std::string& host, int port, std::string certificate) {
  Result<int> socket = listen_on(host, port, kConnectionsMax);
  if (!socket) return socket;
  socket_ = *socket;
  certificate_ = std::move(certificate);
  unsigned flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME;
  std::vector<MHD_OptionItem> options{
      {MHD_OPTION_LISTEN_SOCKET, *socket},
      {MHD_OPTION_CONNECTION_LIMIT, kConnectionsMax},
      {MHD_OPTION_CONNECTION_MEMORY_LIMIT, kConnectionMemory},
      {MHD_OPTION_CONNECTION_TIMEOUT, kSilenceSeconds},
      {MHD_OPTION_URI_LOG_CALLBACK, reinterpret_cast<std::intptr_t>(&on_target), this},
      {MHD_OPTION_NOTIFY_CONNECTION, reinterpret_cast<std::intptr_t>(&on_connection), this},
      {MHD_OPTION_NOTIFY_COMPLETED, reinterpret_cast<std::intptr_t>(&on_end), this}};
  if (!certificate_.empty()) {
    flags |= MHD_USE_TLS;
    options.push_back({MHD_OPTION_HTTPS_MEM_CERT, 0, certificate_.data()});
    options.push_back({MHD_OPTION_HTTPS_MEM_KEY, 0, certificate_.data()});
    options.push_back({MHD_OPTION_HTTPS_PRIORITIES, 0, const_cast<char*>(kTlsVersions)});
  }
  options.push_back({MHD_OPTION_END});
  daemon_ = MHD_start_daemon(flags, 0, nullptr, nullptr, &on_request, nullptr, MHD_OPTION_ARRAY, options.data(),
                             MHD_OPTION_END);
  if (daemon_ == nullptr) {
    ::close(*socket);
    return fail(Code::invalid_argument, "cannot serve HTTP{}", certificate_.empty() ? "" : " with this certificate");
  }
  watch_ = loop_.watch(MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, false, [this] { run(); });
  return bound_port(*socket);
}

// Only this callback sees the target before it is decoded.
void* Listener::on_target(void* self, const char* target, MHD_Connection* connection) {
  Listener& listener = *static_cast<Listener*>(self);
  const auto exchange = std::make_shared<Exchange>(listener.host_, connection, target == nullptr ? "" : target);
  listener.exchanges_[exchange.get()] = exchange;
  listener.connections_.note_request(connection, true);
  return exchange.get();
}

void Listener::on_connection(void* self, MHD_Connection* connection, void** /*context*/,
                             MHD_ConnectionNotificationCode what) {
  Listener& listener = *static_cast<Listener*>(self);
  if (what == MHD_CONNECTION_NOTIFY_STARTED) {
    if (listener.redirects_ && !listener.certificate_.empty()) gfs::redirect_plain_http(connection);
    return listener.connections_.add(connection);
  }
  // At its limit, libmicrohttpd listens again only in the run after the one that has closed a connection.
  if (listener.connections_.size() >= kConnectionsMax) listener.run_after(Duration::zero());
  listener.connections_.remove(connection);
}

void Listener::on_end(void* self, MHD_Connection* connection, void** exchange, MHD_RequestTerminationCode) {
  static_cast<Listener*>(self)->connections_.note_request(connection, false);
  if (const auto ended = static_cast<Listener*>(self)->exchanges_.extract(std::exchange(*exchange, nullptr)))
    ended.mapped()->end();
}

void Listener::run() {
  is_due_ = false;
  MHD_run(daemon_);
  if (connections_.size() >= kConnectionsMax && loop_.now() >= next_closing_) {
    next_closing_ = loop_.now() + kClosingPeriod;
    connections_.close_stalled(waiting_clients(socket_));
  }
  MHD_UNSIGNED_LONG_LONG wait_ms = 1000;
  (void)MHD_get_timeout(daemon_, &wait_ms);
  run_after(std::min<Duration>(std::chrono::milliseconds(wait_ms), 1s));
}

void Listener::run_after(Duration delay) {
  if (is_due_) return;
  is_due_ = delay == Duration::zero();
  loop_.cancel(timer_);
  timer_ = loop_.after(delay, [this] { run(); });
}

}  // namespace gfs::s3
