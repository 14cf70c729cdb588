// HostCache: caches the IP addresses of the hosts that one bus connects to.
//
// The last successful lookup stays in use until another succeeds, so a DNS outage causes no failures. A name is
// resolved again when its entry is a minute old, or when none of its addresses accepts a connection. In the latter case
// the delay between lookups grows from 0.25 to 10 s.
//
// Owned by ZmqBus; lives on its executor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bus/names/name_service.h"

namespace gfs::bus {

class HostCache {
 public:
  using Found = std::function<void(const Result<HostNumbers>&)>;

  static constexpr Duration kFresh = 1min;
  static constexpr Duration kPauseMin = 250ms;
  static constexpr Duration kPauseMax = 10s;
  static constexpr std::size_t kHostsMax = 4096;

  HostCache(Executor& executor, NameService& names) : executor_(executor), names_(names) {}
  HostCache(const HostCache&) = delete;
  HostCache& operator=(const HostCache&) = delete;
  ~HostCache();

  // Returns the cached addresses, if any. The address that last accepted a connection comes first.
  HostNumbers known(const std::string& host);
  // Resolves a host that is not cached. Calls `found` once, asynchronously, and has no timeout of its own. The errors
  // are unreachable (unknown host) and overloaded.
  void find(const std::string& host, Found found);

  // Report the result of a connection attempt.
  void note_connected(const std::string& host, const std::string& number);
  void note_failed(const std::string& host);

  // Called when known().front() of a host has changed.
  void on_change(std::function<void(const std::string& host)> observer) { observer_ = std::move(observer); }

 private:
  struct Host {
    HostNumbers numbers;
    std::string preferred;  // the address that last accepted a connection; cleared by a failure
    Error error;            // set if the last lookup failed
    std::vector<Found> waiting;
    NameService::QueryId query = 0;  // in flight; 0: none
    Instant asked{}, not_before{}, used{};
    Duration pause = kPauseMin;
  };

  Host& host_of(const std::string& name);
  void ask(const std::string& name, Host& host);
  void on_answer(const std::string& name, Result<HostNumbers> answer);
  void move_preferred_first(const std::string& name, Host& host, const std::string& before);

  // Set once.
  Executor& executor_;
  NameService& names_;
  std::function<void(const std::string&)> observer_;

  // State.
  std::map<std::string, Host> hosts_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // lets posted callbacks detect destruction
};

}  // namespace gfs::bus
