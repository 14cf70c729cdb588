#include "client_cli/s3/server/ports.h"

#include <unistd.h>

#include "base/host_name.h"
#include "base/log.h"
#include "base/runtime/service_manager.h"
#include "bus/monitoring/certificate.h"
#include "bus/names/resolve_listen.h"

namespace gfs::s3 {

namespace {

std::string with_port(const std::string& host, int port) {
  return fmt::format("{}:{}", host.contains(':') ? "[" + host + "]" : host, port);
}

}  // namespace

Ports::Ports(EventLoop& loop, Gateway& gateway, const Options& options)
    : s3_{options.listen,
          options.certificate,
          {loop, [&gateway](HttpRequest request) { return gateway.handle(std::move(request)); }}},
      page_{options.page, options.page_certificate, {loop, [&gateway](HttpRequest request) {
                                                       return gateway.handle_page(std::move(request));
                                                     }}} {}

Result<> Ports::listen() {
  if (Result<> listening = s3_.listen(); !listening || page_.address.host.empty()) return listening;
  page_.listener.redirect_plain_http();
  return page_.listen();
}

void Ports::reload_certificates() {
  s3_.reload_certificate();
  page_.reload_certificate();
}

std::string Ports::page_url() const {
  const std::string& host = page_.address.host;
  return host.empty() ? host : page_.url(host == "0.0.0.0" || host == "::" ? own_host_name() : host) + "/";
}

Result<> Ports::Port::listen() {
  // By hand, a missing address is more likely a mistake.
  if (is_supervised()) bus::wait_for_addresses({with_port(address.host, address.port)});
  Result<std::string> text = certificate.empty() ? std::string() : bus::certificate_in(certificate, address.host);
  if (!text) return fail(std::move(text));
  Result<int> bound = listener.listen(address.host, address.port, *std::move(text));
  if (!bound) return fail(std::move(bound));
  address.port = *bound;
  return {};
}

void Ports::Port::reload_certificate() {
  if (certificate.empty()) return;
  Result<std::string> text = fail(Code::not_found, "{} does not exist", certificate);
  if (::access(certificate.c_str(), F_OK) == 0) text = bus::certificate_in(certificate, address.host);
  const Result<> used = text ? listener.use_certificate(*std::move(text)) : fail(std::move(text));
  if (!used) return log::error("certificate_not_reloaded", {{"why", used.error().message}});
  log::info("certificate_reloaded", {{"file", certificate}});
}

std::string Ports::Port::url(const std::string& host) const {
  return fmt::format("{}://{}", certificate.empty() ? "http" : "https", with_port(host, address.port));
}

}  // namespace gfs::s3
