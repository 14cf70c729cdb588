// LoadSampler: measures the cluster's request rates and latencies, from the counters of this master and of the
// chunkservers that are up. The load by key also includes the other masters.
//
// Owned by OverviewService; lives on the master's loop.
#pragma once

#include <map>

#include "bus/monitoring/node_service.h"
#include "bus/monitoring/rates.h"
#include "master/health/web/page_history.h"

namespace gfs::master {

class LoadSampler {
 public:
  LoadSampler(bus::Endpoint& endpoint, bus::NodeService& own, PageHistory& history)
      : endpoint_(endpoint), own_(own), history_(history) {}

  // Call once in each PageHistory::kStep. Each call but the first adds a point to the history.
  Task<> sample(std::vector<bus::ServerInfo> servers, std::vector<bus::Address> other_masters);
  // The load by key in the last step, the busiest first.
  const bus::Rates::Keys& keys() const { return keys_; }

 private:
  // `server` is nil for a master. Adds the node's load to each of `sums`.
  Task<> ask(bus::Address address, ServerId server, std::vector<bus::Rates*> sums);

  bus::Endpoint& endpoint_;
  bus::NodeService& own_;
  PageHistory& history_;
  std::optional<bus::AskCounts::Reply> own_counts_;
  std::map<ServerId, std::optional<bus::AskCounts::Reply>> servers_;
  std::map<bus::Address, std::optional<bus::AskCounts::Reply>> masters_;
  bus::Rates::Keys keys_;
};

}  // namespace gfs::master
