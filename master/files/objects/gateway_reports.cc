#include "master/files/objects/gateway_reports.h"

#include <algorithm>

#include "master/state/namespace/path.h"

namespace gfs::master {

namespace {

constexpr std::size_t kGatewaysMax = 64, kGatewayAddressMax = 300, kGatewayVersionMax = 32;
constexpr Duration kGatewayKept = 1h;

bool is_gateway_address(std::string_view text) {
  return text.size() <= kGatewayAddressMax && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace

void GatewayReports::serve(bus::Endpoint& endpoint) { endpoint.serve<&GatewayReports::report>(*this); }

Task<bus::Done> GatewayReports::report(bus::ReportGateway ask, bus::Caller caller) {
  if (!is_gateway_address(ask.address) || !is_gateway_address(ask.page))
    co_await fail(Code::invalid_argument, "a gateway's address has at most {} printable characters",
                  kGatewayAddressMax);
  (void)co_await split_path(ask.root);
  ask.version.resize(std::min(ask.version.size(), kGatewayVersionMax));
  latest_[ask.address] = {ask, executor_.now()};
  if (ask.stopping) latest_.erase(ask.address);
  if (latest_.size() > kGatewaysMax)
    latest_.erase(std::ranges::min_element(latest_, {}, [](const auto& one) { return one.second.at; }));
  // A gateway is ready even if the log accepts no entry.
  if (on_report) (void)co_await on_report(std::move(ask), std::move(caller)).outcome();
  co_return bus::Done{};
}

std::vector<GatewayReports::Gateway> GatewayReports::list() const {
  std::vector<Gateway> all;
  for (const auto& [address, one] : latest_) {
    if (executor_.now() - one.at < kGatewayKept) all.push_back({one.report, executor_.now() - one.at});
  }
  return all;
}

std::vector<std::string> GatewayReports::pages_for(std::string_view path) const {
  std::vector<std::string> pages;
  for (const auto& [report, silent] : list()) {
    if (!report.page.empty() && to_ms(silent) <= 2 * bus::ReportGateway::kEveryMs &&
        (report.root == "/" || is_in(report.root, path)))
      pages.push_back(report.page);
  }
  return pages;
}

void GatewayReports::observe(Sheet& sheet) const {
  for (const auto& [report, silent] : list()) {
    const Sheet::Labels labels{{"gateway", report.address}};
    sheet.gauge("gfs_s3_report_age_seconds", "Time since the gateway's last report.", silent, labels);
    sheet.counter("gfs_s3_requests_total", "Requests that the gateway has received.", report.requests, labels);
    sheet.counter("gfs_s3_client_errors_total", "Requests that were refused.", report.client_errors, labels);
    sheet.counter("gfs_s3_server_errors_total", "Requests that failed in the gateway or the cluster.",
                  report.server_errors, labels);
    sheet.counter("gfs_s3_received_bytes_total", "Bytes of objects that were uploaded.", report.bytes_received, labels);
    sheet.counter("gfs_s3_sent_bytes_total", "Bytes of objects that were downloaded.", report.bytes_sent, labels);
  }
}

}  // namespace gfs::master
