// Connections: the open connections of a Listener. It gives each the certificate that was current when it was accepted, and
// closes those whose clients are idle or stalled when their places are needed. One thread.
#pragma once

#include <gnutls/gnutls.h>
#include <microhttpd.h>

#include <map>
#include <memory>

#include "base/runtime/executor.h"

namespace gfs::s3 {

// The connections that a listening socket has not accepted yet.
std::size_t waiting_clients(int listening);

class Connections {
 public:
  static constexpr std::size_t kProgressStep = 8 << 10;  // a client that only trickles counts as stalled

  explicit Connections(Executor& executor) : executor_(executor) {}

  // For later connections. `pem` has a certificate and its key. invalid_argument: TLS cannot use them.
  Result<> use_certificate(std::string pem);

  void add(MHD_Connection* connection);
  void remove(MHD_Connection* connection) { open_.erase(connection); }
  // The connection has moved several kilobytes of a body, or has stopped waiting for the cluster.
  void note_progress(MHD_Connection* connection);
  void note_request(MHD_Connection* connection, bool is_running);
  std::size_t size() const { return open_.size(); }

  // Closes up to `wanted` of those that have waited longest for their clients. Requests are spared for as long as any
  // connection has none, and a request that waits for the cluster is never closed.
  void close_stalled(std::size_t wanted);

 private:
  using Credentials = std::shared_ptr<std::remove_pointer_t<gnutls_certificate_credentials_t>>;
  struct Open {
    Instant progress{};
    Credentials credentials;  // GnuTLS does not copy them
    bool has_request = false;
    std::uint64_t acknowledged = 0;  // bytes of responses, when they last counted as progress
  };

  Executor& executor_;
  Credentials credentials_;
  std::map<MHD_Connection*, Open> open_;
};

}  // namespace gfs::s3
