// HttpService: a daemon's read-only HTTP interface, for Prometheus, load balancers and browsers.
//
//   /healthz   the process is alive
//   /readyz    it serves its cluster; 503 if not, with the reason
//   /metrics   in Prometheus' format
//   /status    JSON
//   /          masters only: the web page, which fetches /overview, /history, /activity and /browse
//
// In a cluster with keys, all paths but the first two need a bearer token with the role `metrics`, and non-loopback
// addresses use TLS. A browser does not send a token at first, so the refusal contains the empty page, which prompts
// for it. SIGHUP reloads the certificate. An unusable certificate never stops the daemon.
// The page also accepts the tokens that master/health/web/page_service.h lists.
//
// Owned by the composition root, and used on the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/monitoring/http_server.h"
#include "base/monitoring/sheet.h"
#include "base/runtime/event_loop.h"
#include "base/runtime/hangup.h"
#include "bus/messages/cluster/web_page.h"
#include "bus/monitoring/host_port.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

class HttpService {
 public:
  struct Node {
    std::function<Task<>(Sheet&)> observe;
    std::function<Task<std::string>()> status;  // JSON
    std::function<Result<>()> ready;
    std::string_view page = {};                                    // HTML; empty: it has none
    std::function<Task<std::string>(bool history)> overview = {};  // JSON for the page
    std::function<Task<ViewPage::Reply>(ViewPage)> view = {};      // the same, authorized by the leader
  };
  struct Settings {
    std::string http;         // "HOST:PORT", "off", or empty: four ports after `control`, if that is free
    Address control;          // as bound
    std::string certificate;  // the path of the PEM file, which is created if it is missing
  };

  // `keys` must outlive this object.
  HttpService(EventLoop& loop, Keyring& keys, Node node);
  ~HttpService();

  // Fails with in_use or invalid_argument only if the address was set explicitly. With the default address, it logs the
  // problem, and the daemon runs without HTTP.
  Result<> start(Settings settings);
  // The URL of "/"; empty while nothing is served. `host` takes the place of a wildcard address.
  std::string url(const std::string& host) const;

 private:
  Result<> listen();
  Result<> listen_with(std::string certificate);
  // Keeps the present certificate if the file cannot be used.
  void reload_certificate();
  // Switches to TLS when the cluster enables keys.
  void on_keys();
  Task<HttpServer::Answer> serve(HttpServer::Request request);
  Task<HttpServer::Answer> serve_view(HttpServer::Request request);
  // Returns 0 if the token is accepted, or else the HTTP status of the refusal.
  int refusal(const std::string& token) const;

  EventLoop& loop_;
  Keyring& keys_;
  const Node node_;
  Keyring::ObserverId observer_;
  Settings settings_;
  ListenPort at_;
  bool encrypted_ = false;   // it serves TLS, or will once the certificate can be used
  std::string certificate_;  // as it is served
  std::unique_ptr<HttpServer> server_;
  // A reload that is still queued on the loop must not outlive this object.
  const std::shared_ptr<HttpService*> self_ = std::make_shared<HttpService*>(this);
  HangupListener hangups_;
};

}  // namespace gfs::bus
