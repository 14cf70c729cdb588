#include "base/monitoring/http_server.h"

#include <microhttpd.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <mutex>
#include <optional>
#include <set>
#include <string_view>

#include "base/monitoring/http_socket.h"
#include "base/runtime/task_group.h"

namespace gfs {

namespace {

constexpr unsigned kConnections = 64, kConnectionsOfOne = 16;
constexpr std::size_t kMemory = 64 << 10;  // per connection; a browser also sends the cookies of other ports
constexpr unsigned kSilenceSeconds = 5;
constexpr std::string_view kBearer = "Bearer ";

// The name of the scheme is case-insensitive, and several spaces may follow it (RFC 9110, section 11).
std::string bearer_token(const char* authorization) {
  if (authorization == nullptr || ::strncasecmp(authorization, kBearer.data(), kBearer.size()) != 0) return {};
  const char* token = authorization + kBearer.size();
  return token + std::strspn(token, " ");
}

MHD_Result add_query_argument(void* request, MHD_ValueKind, const char* name, std::size_t name_size, const char* value,
                              std::size_t value_size) {
  if (value != nullptr)
    static_cast<HttpServer::Request*>(request)->query.try_emplace(std::string(name, name_size), value, value_size);
  return MHD_YES;
}

void on_tls_connection(void*, MHD_Connection* connection, void**, MHD_ConnectionNotificationCode event) {
  if (event == MHD_CONNECTION_NOTIFY_STARTED) redirect_plain_http(connection);
}

// The state of one request, from its headers until it completes.
struct PendingRequest {
  std::optional<HttpServer::Answer> answer;
};

}  // namespace

struct HttpServer::Parts {
  // Shared between the server's thread and the loop. A response may arrive after the server has been destroyed.
  struct SharedState {
    std::mutex mutex;  // guards the other fields and the responses
    bool closed = false;
    std::set<MHD_Connection*> waiting;
  };
  struct Loop {  // touched by the loop's thread only
    Serve serve;
    TaskGroup group;
  };

  Parts(Executor& executor_of, Serve serve) : executor(executor_of), loop(std::make_shared<Loop>()) {
    loop->serve = std::move(serve);
  }

  MHD_Result take(MHD_Connection* connection, const char* path, const std::shared_ptr<PendingRequest>& pending);
  void ask(MHD_Connection* connection, Request request, std::shared_ptr<PendingRequest> pending);

  static MHD_Result on_request(void* parts, MHD_Connection* connection, const char* path, const char* method,
                               const char* version, const char* body, std::size_t* body_size, void** state);
  static void on_end(void* parts, MHD_Connection* connection, void** state, MHD_RequestTerminationCode why);

  Executor& executor;
  std::shared_ptr<Loop> loop;
  std::shared_ptr<SharedState> shared_state = std::make_shared<SharedState>();
  std::string certificate;
  int port = 0;
  MHD_Daemon* daemon = nullptr;
};

namespace {

MHD_Result reply(MHD_Connection* connection, const HttpServer::Answer& answer) {
  MHD_Response* response =
      MHD_create_response_from_buffer(answer.body.size(), const_cast<char*>(answer.body.data()), MHD_RESPMEM_MUST_COPY);
  if (response == nullptr) return MHD_NO;
  MHD_add_response_header(response, "Content-Type", answer.type.c_str());
  MHD_add_response_header(response, "Cache-Control", "no-store");
  MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
  if (answer.status == 401) MHD_add_response_header(response, "WWW-Authenticate", "Bearer");
  if (answer.status == 405) MHD_add_response_header(response, "Allow", "GET, HEAD");
  const MHD_Result queued = MHD_queue_response(connection, static_cast<unsigned>(answer.status), response);
  MHD_destroy_response(response);
  return queued;
}

}  // namespace

// Called for the request headers, for each piece of the body, at the end of the request, and when the response is
// ready.
MHD_Result HttpServer::Parts::on_request(void* parts, MHD_Connection* connection, const char* path, const char* method,
                                         const char*, const char*, std::size_t* body_size, void** state) {
  if (*state == nullptr) {
    *state = new std::shared_ptr<PendingRequest>(std::make_shared<PendingRequest>());
    return MHD_YES;
  }
  if (*body_size != 0) {  // discard the body
    *body_size = 0;
    return MHD_YES;
  }
  const std::string_view asks = method;
  if (asks != "GET" && asks != "HEAD")
    return reply(connection, {.status = 405, .body = "Only GET and HEAD are supported.\n"});
  return static_cast<Parts*>(parts)->take(connection, path, *static_cast<std::shared_ptr<PendingRequest>*>(*state));
}

void HttpServer::Parts::on_end(void*, MHD_Connection*, void** state, MHD_RequestTerminationCode) {
  delete static_cast<std::shared_ptr<PendingRequest>*>(*state);
  *state = nullptr;
}

MHD_Result HttpServer::Parts::take(MHD_Connection* connection, const char* path,
                                   const std::shared_ptr<PendingRequest>& pending) {
  std::unique_lock lock(shared_state->mutex);
  if (!pending->answer && shared_state->closed) pending->answer = {.status = 503, .body = "the server stops\n"};
  if (pending->answer) {
    const Answer answer = std::move(*pending->answer);
    lock.unlock();
    return reply(connection, answer);
  }
  Request request{path, bearer_token(MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Authorization"))};
  MHD_get_connection_values_n(connection, MHD_GET_ARGUMENT_KIND, &add_query_argument, &request);
  MHD_suspend_connection(connection);
  shared_state->waiting.insert(connection);
  ask(connection, std::move(request), pending);
  return MHD_YES;
}

void HttpServer::Parts::ask(MHD_Connection* connection, Request request, std::shared_ptr<PendingRequest> pending) {
  auto on_loop = [weak = std::weak_ptr(loop), shared_state = shared_state, connection, pending = std::move(pending),
                  request = std::move(request)]() mutable {
    const std::shared_ptr<Loop> alive = weak.lock();
    if (!alive) return;
    alive->group.spawn(alive->serve(std::move(request)), [shared_state, connection, pending](Result<Answer> made) {
      const std::lock_guard lock(shared_state->mutex);
      if (shared_state->waiting.erase(connection) == 0) return;
      pending->answer = made ? std::move(*made) : Answer{.status = 503, .body = made.error().message + "\n"};
      MHD_resume_connection(connection);
    });
  };
  executor.post_from_any_thread(std::move(on_loop));
}

Result<std::unique_ptr<HttpServer>> HttpServer::start(Executor& loop, const std::string& host, int port,
                                                      const std::string& certificate, Serve serve) {
  const Result<int> listening = listen_on(host, port, kConnections);
  if (!listening) return fail(Error(listening.error()));
  auto parts = std::make_unique<Parts>(loop, std::move(serve));
  parts->certificate = certificate;
  parts->port = bound_port(*listening);
  unsigned flags = MHD_USE_EPOLL_INTERNAL_THREAD | MHD_ALLOW_SUSPEND_RESUME;
  std::vector<MHD_OptionItem> options{
      {MHD_OPTION_LISTEN_SOCKET, *listening, nullptr},
      {MHD_OPTION_CONNECTION_LIMIT, kConnections, nullptr},
      {MHD_OPTION_PER_IP_CONNECTION_LIMIT, kConnectionsOfOne, nullptr},
      {MHD_OPTION_CONNECTION_MEMORY_LIMIT, kMemory, nullptr},
      {MHD_OPTION_CONNECTION_TIMEOUT, kSilenceSeconds, nullptr},
      {MHD_OPTION_NOTIFY_COMPLETED, reinterpret_cast<std::intptr_t>(&Parts::on_end), parts.get()}};
  if (!certificate.empty()) {
    flags |= MHD_USE_TLS;
    char* text = parts->certificate.data();
    options.push_back({MHD_OPTION_HTTPS_MEM_CERT, 0, text});
    options.push_back({MHD_OPTION_HTTPS_MEM_KEY, 0, text});
    options.push_back({MHD_OPTION_HTTPS_PRIORITIES, 0, const_cast<char*>(kTlsVersions)});
    options.push_back({MHD_OPTION_NOTIFY_CONNECTION, reinterpret_cast<std::intptr_t>(&on_tls_connection), nullptr});
  }
  options.push_back({MHD_OPTION_END, 0, nullptr});
  parts->daemon = MHD_start_daemon(flags, 0, nullptr, nullptr, &Parts::on_request, parts.get(), MHD_OPTION_ARRAY,
                                   options.data(), MHD_OPTION_END);
  if (parts->daemon == nullptr) {
    ::close(*listening);
    return fail(Code::invalid_argument, "cannot serve HTTP{}", certificate.empty() ? "" : " with this certificate");
  }
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(parts)));
}

HttpServer::HttpServer(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

HttpServer::~HttpServer() {
  {
    const std::lock_guard lock(parts_->shared_state->mutex);
    parts_->shared_state->closed = true;
    for (MHD_Connection* one : std::exchange(parts_->shared_state->waiting, {})) MHD_resume_connection(one);
  }
  MHD_stop_daemon(parts_->daemon);
}

int HttpServer::port() const { return parts_->port; }

}  // namespace gfs
