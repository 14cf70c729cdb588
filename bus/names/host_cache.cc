#include "bus/names/host_cache.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace gfs::bus {

namespace {

constexpr std::size_t kWaitingMax = 1024;  // for one host

}  // namespace

HostCache::~HostCache() {
  for (const auto& [name, host] : hosts_) {
    if (host.query != 0) names_.forget(host.query);
  }
}

HostCache::Host& HostCache::host_of(const std::string& name) {
  auto found = hosts_.find(name);
  if (found == hosts_.end()) {
    if (hosts_.size() >= kHostsMax) {
      const auto oldest = std::ranges::min_element(hosts_, {}, [](const auto& one) { return one.second.used; });
      if (oldest->second.query != 0) names_.forget(oldest->second.query);
      hosts_.erase(oldest);
    }
    found = hosts_.emplace(name, Host{}).first;
  }
  found->second.used = executor_.now();
  return found->second;
}

HostNumbers HostCache::known(const std::string& name) {
  Host& host = host_of(name);
  if (!host.numbers.empty() && executor_.now() - host.asked >= kFresh) ask(name, host);
  return host.numbers;
}

void HostCache::find(const std::string& name, Found found) {
  Host& host = host_of(name);
  ask(name, host);
  if (host.query != 0 && host.waiting.size() < kWaitingMax) {
    host.waiting.push_back(std::move(found));
    return;
  }
  // A lookup has just failed, or too many callers are waiting.
  Error error = host.query == 0
                    ? host.error
                    : Error{Code::overloaded, name + ": too many connections are waiting for its address", {}};
  executor_.post([alive = std::weak_ptr(alive_), found = std::move(found), error = std::move(error)] {
    if (!alive.expired()) found(fail(Error(error)));
  });
}

void HostCache::ask(const std::string& name, Host& host) {
  const Instant now = executor_.now();
  if (host.query != 0 || now < host.not_before) return;
  host.asked = now;
  host.query = names_.ask(name, executor_, [this, alive = std::weak_ptr(alive_), name](const auto& answer) {
    if (!alive.expired()) on_answer(name, answer);
  });
}

void HostCache::on_answer(const std::string& name, Result<HostNumbers> answer) {
  auto found = hosts_.find(name);
  if (found == hosts_.end()) return;
  Host& host = found->second;
  host.query = 0;
  host.not_before = executor_.now() + host.pause;
  host.pause = std::min(host.pause * 2, kPauseMax);
  std::vector<Found> waiting = std::exchange(host.waiting, {});
  if (answer) {
    const std::string before = host.numbers.empty() ? "" : host.numbers.front();
    host.numbers = *answer;
    move_preferred_first(name, host, before);
  } else {
    host.error = answer.error();
    log::write_limited(log::Level::info, "host_not_found",
                       {{"host", name}, {"why", host.error.message}, {"known", !host.numbers.empty()}});
  }
  for (Found& one : waiting) one(answer);
}

void HostCache::note_connected(const std::string& name, const std::string& number) {
  auto found = hosts_.find(name);
  if (found == hosts_.end() || found->second.numbers.empty()) return;
  Host& host = found->second;
  host.pause = kPauseMin;
  host.preferred = number;
  move_preferred_first(name, host, std::string(host.numbers.front()));
}

void HostCache::note_failed(const std::string& name) {
  Host& host = host_of(name);
  host.preferred.clear();
  ask(name, host);
}

void HostCache::move_preferred_first(const std::string& name, Host& host, const std::string& before) {
  const auto preferred = std::ranges::find(host.numbers, host.preferred);
  if (preferred != host.numbers.end()) std::rotate(host.numbers.begin(), preferred, preferred + 1);
  if (observer_ && host.numbers.front() != before) observer_(name);
}

}  // namespace gfs::bus
