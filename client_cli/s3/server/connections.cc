#include "client_cli/s3/server/connections.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <tuple>
#include <vector>

#include "base/log.h"

namespace gfs::s3 {

namespace {

constexpr Duration kIdleAfter = 3s, kStalledAfter = 10s;

int socket_of(MHD_Connection* connection) {
  return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

tcp_info tcp_state(int socket) {
  tcp_info state{};
  socklen_t size = sizeof state;
  (void)::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &state, &size);
  return state;
}

}  // namespace

std::size_t waiting_clients(int listening) { return tcp_state(listening).tcpi_unacked; }

Result<> Connections::use_certificate(std::string pem) {
  gnutls_certificate_credentials_t made = nullptr;
  int status = gnutls_certificate_allocate_credentials(&made);
  if (status < 0) return fail(Code::overloaded, "cannot load the certificate: {}", gnutls_strerror(status));
  Credentials credentials(made, gnutls_certificate_free_credentials);
  const gnutls_datum_t text{reinterpret_cast<unsigned char*>(pem.data()), static_cast<unsigned>(pem.size())};
  status = gnutls_certificate_set_x509_key_mem(made, &text, &text, GNUTLS_X509_FMT_PEM);
  if (status < 0) return fail(Code::invalid_argument, "cannot load the certificate: {}", gnutls_strerror(status));
  credentials_ = std::move(credentials);
  return {};
}

// The handshake has not begun yet.
void Connections::add(MHD_Connection* connection) {
  open_[connection] = {executor_.now(), credentials_};
  if (!credentials_) return;
  if (const MHD_ConnectionInfo* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION))
    (void)gnutls_credentials_set(static_cast<gnutls_session_t>(info->tls_session), GNUTLS_CRD_CERTIFICATE,
                                 credentials_.get());
}

void Connections::note_progress(MHD_Connection* connection) {
  if (const auto found = open_.find(connection); found != open_.end()) found->second.progress = executor_.now();
}

void Connections::note_request(MHD_Connection* connection, bool is_running) {
  note_progress(connection);
  if (const auto found = open_.find(connection); found != open_.end()) found->second.has_request = is_running;
}

void Connections::close_stalled(std::size_t wanted) {
  // Idle connections go first. One that is reused all the time never counts as idle, so that wait is limited.
  const bool has_unused = std::ranges::any_of(open_, [](const auto& one) { return !one.second.has_request; });
  const Duration stalled_after = has_unused ? 2 * kStalledAfter : kStalledAfter;
  std::vector<std::tuple<bool, Instant, MHD_Connection*>> stalled;
  for (auto& [connection, open] : open_) {
    // A slow reader can drain the socket's buffer for a long time before libmicrohttpd asks for more.
    const std::uint64_t acknowledged = tcp_state(socket_of(connection)).tcpi_bytes_acked;
    if (open.has_request && acknowledged >= open.acknowledged + kProgressStep) {
      open.acknowledged = acknowledged;
      open.progress = executor_.now();
    }
    const bool is_spared =
        open.has_request &&
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_SUSPENDED)->suspended != MHD_NO;
    if (!is_spared && executor_.now() - open.progress >= (open.has_request ? stalled_after : kIdleAfter))
      stalled.emplace_back(open.has_request, open.progress, connection);
  }
  std::ranges::sort(stalled);
  stalled.resize(std::min(stalled.size(), wanted));
  // libmicrohttpd then finds the connection broken, and cleans up as usual.
  for (const auto& [has_request, since, connection] : stalled) ::shutdown(socket_of(connection), SHUT_RDWR);
  if (!stalled.empty())
    log::write_limited(log::Level::warn, "s3_stalled_connections_closed", {{"why", "other clients are waiting"}});
}

}  // namespace gfs::s3
