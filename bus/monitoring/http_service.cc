#include "bus/monitoring/http_service.h"

#include "base/log.h"
#include "base/monitoring/sheet_text.h"
#include "bus/host_address.h"
#include "bus/monitoring/certificate.h"
#include "bus/security/identity.h"
#include "bus/security/token.h"

namespace gfs::bus {

namespace {

constexpr int kPortsAfterControl = 4;

}  // namespace

HttpService::HttpService(EventLoop& loop, Keyring& keys, Node node)
    : loop_(loop),
      keys_(keys),
      node_(std::move(node)),
      observer_(keys.on_change([this](bool) { on_keys(); })),
      hangups_([&loop, weak = std::weak_ptr(self_)] {
        loop.post_from_any_thread([weak] {
          if (const std::shared_ptr<HttpService*> self = weak.lock()) (*self)->reload_certificate();
        });
      }) {}

HttpService::~HttpService() { keys_.forget(observer_); }

Result<> HttpService::start(Settings settings) {
  settings_ = std::move(settings);
  if (settings_.http == "off") return {};
  const bool chosen = !settings_.http.empty();
  const auto at = parse_host_port(chosen ? settings_.http : settings_.control);
  if (!at && chosen) return fail(Code::invalid_argument, "--http {}: neither HOST:PORT nor off", settings_.http);
  if (!at) return {};  // the control address is not a TCP address
  at_ = *at;
  if (chosen) return listen();
  at_.port += kPortsAfterControl;
  if (const Result<> listening = listen(); !listening) {
    log::warn("no_http", {{"why", listening.error().message}, {"set", "http"}});
    encrypted_ = false;
  }
  return {};
}

std::string HttpService::url(const std::string& host) const {
  if (!server_) return {};
  const bool wildcard = at_.host == "0.0.0.0" || at_.host == "::";
  const std::string shown = !wildcard ? at_.host : host.empty() ? "127.0.0.1" : host;
  const bool brackets = shown.contains(':') && !shown.starts_with('[');
  return fmt::format("{}://{}:{}/", encrypted_ ? "https" : "http", brackets ? "[" + shown + "]" : shown, at_.port);
}

Result<> HttpService::listen() {
  encrypted_ = keys_.used() && !is_loopback(at_.host);
  Result<std::string> certificate = encrypted_ ? certificate_or_copy(settings_.certificate, at_.host) : std::string();
  if (certificate) return listen_with(std::move(*certificate));
  log::error("no_http", {{"why", certificate.error().message}, {"try", "correct the file, then send SIGHUP"}});
  return {};
}

Result<> HttpService::listen_with(std::string certificate) {
  server_.reset();
  auto serve = [this](HttpServer::Request request) { return this->serve(std::move(request)); };
  Result<std::unique_ptr<HttpServer>> started = HttpServer::start(loop_, at_.host, at_.port, certificate, serve);
  if (!started) return fail(std::move(started));
  server_ = std::move(*started);
  certificate_ = std::move(certificate);
  at_.port = server_->port();
  log::info("http", {{"host", at_.host}, {"port", at_.port}, {"tls", encrypted_}});
  return {};
}

void HttpService::reload_certificate() {
  if (!encrypted_) return;
  Result<std::string> certificate = certificate_in(settings_.certificate, at_.host);
  if (!certificate) return log::error("certificate_not_reloaded", {{"why", certificate.error().message}});
  if (server_ && *certificate == certificate_) return;
  const Result<> listening = listen_with(std::move(*certificate));
  if (!listening) return log::error("no_http", {{"why", listening.error().message}});
  log::info("certificate_reloaded", {{"file", settings_.certificate}});
}

void HttpService::on_keys() {
  if (!server_ || encrypted_ == (keys_.used() && !is_loopback(at_.host))) return;
  server_.reset();
  const Result<> listening = listen();
  if (!listening) log::error("no_http", {{"why", listening.error().message}});
}

int HttpService::refusal(const std::string& token) const {
  if (!keys_.used()) return 0;
  if (token.empty()) return 401;
  const Result<Token> parsed = Token::parse(token);
  const std::shared_ptr<const Identity> who = parsed ? keys_.find(KeyPair::from(parsed->secret).key) : nullptr;
  return who && who->role == kMetrics ? 0 : 403;
}

Task<HttpServer::Answer> HttpService::serve(HttpServer::Request request) {
  if (request.path == "/healthz") co_return HttpServer::Answer{.body = "ok\n"};
  if (request.path == "/readyz") {
    const Result<> ready = node_.ready();
    if (ready) co_return HttpServer::Answer{.body = "ok\n"};
    // This path needs no authentication, so it reveals no details.
    co_return HttpServer::Answer{.status = 503, .body = "not ready: " + name_of(ready.error().code) + "\n"};
  }
  if (request.path == "/" && !node_.page.empty()) {
    const int refused = refusal(request.token);
    co_return HttpServer::Answer{refused == 0 ? 200 : refused, "text/html; charset=utf-8", std::string(node_.page)};
  }
  const bool for_page = node_.overview && (request.path == "/overview" || request.path == "/history");
  if (node_.view &&
      (request.path == "/activity" || request.path == "/browse" || (for_page && refusal(request.token) != 0)))
    co_return co_await serve_view(std::move(request));
  if (!for_page && request.path != "/metrics" && request.path != "/status")
    co_return HttpServer::Answer{.status = 404, .body = "there are /metrics, /status, /healthz and /readyz\n"};
  if (const int status = refusal(request.token); status != 0)
    co_return HttpServer::Answer{
        .status = status, .body = "A bearer token is required. Create one with `gfs-cli key invite --role metrics`.\n"};
  if (for_page) {
    std::string json = co_await node_.overview(request.path == "/history");
    co_return HttpServer::Answer{.type = "application/json", .body = std::move(json)};
  }
  if (request.path == "/status")
    co_return HttpServer::Answer{.type = "application/json", .body = co_await node_.status() + "\n"};
  Sheet sheet;
  co_await node_.observe(sheet);
  co_return HttpServer::Answer{.type = "text/plain; version=0.0.4; charset=utf-8", .body = text_of(sheet)};
}

Task<HttpServer::Answer> HttpService::serve_view(HttpServer::Request request) {
  ViewPage ask{.view = request.path.substr(1), .path = request.query["path"], .from = request.query["from"]};
  if (keys_.used()) {
    if (request.token.empty())
      co_return HttpServer::Answer{
          .status = 401, .body = "A bearer token is required. Create one with `gfs-cli key invite --role reader`.\n"};
    const Result<Token> token = Token::parse(request.token);
    if (!token) co_return HttpServer::Answer{.status = 403, .body = "this token is incomplete\n"};
    ask.key = KeyPair::from(token->secret).key;
  }
  const ViewPage::Reply reply = co_await node_.view(std::move(ask));
  HttpServer::Answer answer{.status = static_cast<int>(reply.status), .body = reply.payload.str()};
  if (answer.status == 200) answer.type = "application/json";
  co_return answer;
}

}  // namespace gfs::bus
