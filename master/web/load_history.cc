#include "master/web/load_history.h"

#include <cmath>

#include "bus/monitoring/status_json.h"

namespace gfs::master {

namespace {

constexpr Duration kCountsPatience = 2s;
// An older program logs each question that it does not know.
constexpr Duration kAskOlderAgain = 10min;

double hundredths(double value) { return std::round(value * 100) / 100; }

}  // namespace

LoadHistory::Requests LoadHistory::summary(const bus::Rates& rates) {
  const bus::Rates::Requests sum = rates.of_clients();
  return {sum.all, sum.failed, sum.times.quantile(0.5), sum.times.quantile(0.99)};
}

Task<> LoadHistory::sample(std::vector<bus::ServerInfo> servers) {
  const Instant now = endpoint_.executor().now();
  std::erase_if(servers_, [&servers](const auto& one) {
    return std::ranges::count(servers, one.first, &bus::ServerInfo::server) == 0;
  });
  bus::Rates master, data;
  std::vector<Task<>> questions;
  questions.reserve(servers.size());
  for (bus::ServerInfo& one : servers) questions.push_back(ask(std::move(one), &data));
  (void)co_await all_of(std::move(questions));
  const bus::AskCounts::Reply own = co_await own_.counts({}, {});
  const std::optional<bus::AskCounts::Reply> before = std::exchange(own_counts_, own);
  if (!before) co_return;
  master.add(*before, own);
  points_.push_back({now, summary(master), summary(data), data.read, data.written});
  while (now - points_.front().at > kKept) points_.pop_front();
}

Task<> LoadHistory::ask(bus::ServerInfo server, bus::Rates* rates) {
  Asked& asked = servers_[server.server];
  if (endpoint_.executor().now() < asked.not_before) co_return;
  const bus::CallOptions options{.deadline = kCountsPatience, .receiver = server.server};
  Result<bus::AskCounts::Reply> counts =
      co_await endpoint_.call(bus::Peer::at(server.address), bus::AskCounts(), options).outcome();
  if (!counts && counts.error().code == Code::unknown_kind)
    asked.not_before = endpoint_.executor().now() + kAskOlderAgain;
  if (!counts) co_return;
  // All that a server has done belongs to this point only if it has just started.
  if (asked.counts || counts->counted_ms <= to_ms(2 * kStep))
    rates->add(asked.counts.value_or(bus::AskCounts::Reply()), *counts);
  asked.counts = std::move(*counts);
}

std::string LoadHistory::json() const {
  using Json = nlohmann::ordered_json;
  const auto of_time = [](std::optional<Duration> time) { return time ? Json(*time / 1us) : Json(); };
  const auto of_requests = [&of_time](const Requests& requests) {
    return Json{{"rate", hundredths(requests.all)},
                {"failed", hundredths(requests.failed)},
                {"p50_us", of_time(requests.median)},
                {"p99_us", of_time(requests.p99)}};
  };
  Json points = Json::array();
  for (const Point& point : points_) {
    points.push_back({{"age_ms", to_ms(endpoint_.executor().now() - point.at)},
                      {"master", of_requests(point.master)},
                      {"data", of_requests(point.data)},
                      {"read", std::llround(point.read)},
                      {"written", std::llround(point.written)}});
  }
  return bus::json_line({{"v", 1}, {"step_ms", to_ms(kStep)}, {"points", std::move(points)}});
}

}  // namespace gfs::master
