// GatewayReports: the latest report of each S3 gateway, for metrics and the web page. A new leader starts without any.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <map>

#include "base/monitoring/sheet.h"
#include "bus/endpoint.h"
#include "bus/messages/client/object.h"

namespace gfs::master {

class GatewayReports {
 public:
  struct Gateway {
    bus::ReportGateway report;
    Duration silent{};
  };

  explicit GatewayReports(Executor& executor) : executor_(executor) {}

  void serve(bus::Endpoint& endpoint);
  Task<bus::Done> report(bus::ReportGateway ask, bus::Caller caller);
  // Those that have reported within the last hour, by address.
  std::vector<Gateway> list() const;
  // The URLs of the running gateways' pages that show this path.
  std::vector<std::string> pages_for(std::string_view path) const;
  void observe(Sheet& sheet) const;

  // Called for each valid report. May be empty.
  std::function<Task<>(bus::ReportGateway, bus::Caller)> on_report;

 private:
  struct Received {
    bus::ReportGateway report;
    Instant at{};
  };

  Executor& executor_;
  std::map<std::string, Received> latest_;
};

}  // namespace gfs::master
