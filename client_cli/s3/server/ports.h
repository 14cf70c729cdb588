// Ports: the gateway's listeners, for S3 and for the page, with their certificates. One thread.
#pragma once

#include "client_cli/s3/server/listener.h"
#include "client_cli/s3/server/options.h"

namespace gfs::s3 {

class Ports {
 public:
  Ports(EventLoop& loop, Gateway& gateway, const Options& options);

  // A supervised gateway first waits for its addresses. Missing certificates are created.
  Result<> listen();
  // The present certificates stay if the files cannot be used. A missing file is not replaced by a self-signed one.
  void reload_certificates();
  bool is_idle() const { return s3_.listener.is_idle() && page_.listener.is_idle(); }

  int s3_port() const { return s3_.address.port; }
  std::string s3_url() const { return s3_.url(s3_.address.host); }
  // Has the machine's name instead of a wildcard. Empty: the page is off.
  std::string page_url() const;

 private:
  struct Port {
    Result<> listen();
    void reload_certificate();
    std::string url(const std::string& host) const;

    bus::ListenPort address;  // the host is empty if the port is off
    std::string certificate;  // the path of the file; empty: plain HTTP
    Listener listener;
  };

  Port s3_, page_;
};

}  // namespace gfs::s3
