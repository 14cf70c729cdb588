// The command line of gfs-s3.
#pragma once

#include "bus/monitoring/host_port.h"
#include "client_cli/s3/gateway.h"

namespace gfs::s3 {

inline constexpr std::string_view kProgram = "gfs-s3";

struct Options {
  Settings gateway;
  client::Settings client;  // without a master if the cluster is local
  std::string local;
  bus::ListenPort listen;
  std::string secret;       // the path of the file; empty: requests are not authenticated
  std::string certificate;  // the path of the file; empty: plain HTTP
  bus::ListenPort page;     // the host is empty if the page is off
  std::string page_certificate;
};

// If the program is not to run, this prints why, and returns the exit status.
std::expected<Options, int> parse_options(int count, char** arguments);

}  // namespace gfs::s3
