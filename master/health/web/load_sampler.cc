#include "master/health/web/load_sampler.h"

#include <cmath>

namespace gfs::master {

namespace {

constexpr Duration kCountsPatience = 2s;

std::uint64_t rounded_rate(double value) { return static_cast<std::uint64_t>(std::llround(std::max(value, 0.0))); }

bus::CopyHistory::Requests requests_of_clients(const bus::Rates& rates) {
  const bus::Rates::Requests sum = rates.of_clients();
  const auto quantile = [&sum](double share) { return sum.times.quantile(share).value_or(-1us) / 1us; };
  return {rounded_rate(100 * sum.all), rounded_rate(100 * sum.failed), quantile(0.5), quantile(0.99)};
}

}  // namespace

Task<> LoadSampler::sample(std::vector<bus::ServerInfo> servers, std::vector<bus::Address> other_masters) {
  const Instant now = endpoint_.executor().now();
  std::erase_if(servers_, [&servers](const auto& one) {
    return std::ranges::count(servers, one.first, &bus::ServerInfo::server) == 0;
  });
  std::erase_if(masters_, [&](const auto& one) { return std::ranges::count(other_masters, one.first) == 0; });
  bus::Rates master, data, all;
  std::vector<Task<>> questions;
  questions.reserve(servers.size() + other_masters.size());
  for (const bus::ServerInfo& one : servers) questions.push_back(ask(one.address, one.server, {&data, &all}));
  for (const bus::Address& one : other_masters) questions.push_back(ask(one, {}, {&all}));
  (void)co_await all_of(std::move(questions));
  const bus::AskCounts::Reply own = co_await own_.counts({}, {});
  const std::optional<bus::AskCounts::Reply> before = std::exchange(own_counts_, own);
  if (!before) co_return;
  master.add(*before, own);
  all.add(*before, own);
  keys_ = all.busiest_keys();
  const Instant end = endpoint_.executor().now();
  history_.add_load({to_ms(end - now), requests_of_clients(master), requests_of_clients(data), rounded_rate(data.read),
                     rounded_rate(data.written)},
                    end);
}

Task<> LoadSampler::ask(bus::Address address, ServerId server, std::vector<bus::Rates*> sums) {
  std::optional<bus::AskCounts::Reply>& last = server.nil() ? masters_[address] : servers_[server];
  const bus::CallOptions options{.deadline = kCountsPatience, .receiver = server};
  Result<bus::AskCounts::Reply> counts =
      co_await endpoint_.call(bus::Peer::at(address), bus::AskCounts(), options).outcome();
  if (!counts) co_return;
  // Without an earlier sample, a node's totals belong to this interval only if it has just started.
  if (last || counts->counted_ms <= to_ms(2 * PageHistory::kStep)) {
    const bus::AskCounts::Reply before = std::move(last).value_or(bus::AskCounts::Reply());
    for (bus::Rates* sum : sums) sum->add(before, *counts);
  }
  last = std::move(*counts);
}

}  // namespace gfs::master
