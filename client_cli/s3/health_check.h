// HealthCheck: tells a load balancer whether the gateway can serve requests now. One thread.
#pragma once

#include "base/runtime/single_flight.h"
#include "client_cli/s3/call.h"

namespace gfs::s3 {

class HealthCheck {
 public:
  explicit HealthCheck(Shared& shared) : shared_(shared) {}

  // No bucket and no key can have the name in this request.
  static bool is_asked(const HttpRequest& request);
  // The status is 200 or 503. Anyone may ask, so the leader gets at most one request a second from this.
  Task<HttpResponse> answer();

 private:
  Task<> check();

  Shared& shared_;
  SingleFlight<int> checks_;
  std::optional<Instant> checked_;
  bool is_healthy_ = false;
};

}  // namespace gfs::s3
