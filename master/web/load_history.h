// LoadHistory: the cluster's rates and latencies of the last hour. Each point asks this master and the chunkservers that
// are up for their counts. Only in memory: it begins with the leadership.
//
// Owned by OverviewService; lives on the master's loop.
#pragma once

#include <deque>
#include <map>

#include "bus/monitoring/node_service.h"
#include "bus/monitoring/rates.h"

namespace gfs::master {

class LoadHistory {
 public:
  static constexpr Duration kStep = 10s, kKept = 1h;

  LoadHistory(bus::Endpoint& endpoint, bus::NodeService& own) : endpoint_(endpoint), own_(own) {}

  // Once in each step.
  Task<> sample(std::vector<bus::ServerInfo> servers);
  std::string json() const;

 private:
  // Of clients.
  struct Requests {
    double all = 0, failed = 0;
    std::optional<Duration> median, p99;
  };
  struct Point {
    Instant at;
    Requests master, data;
    double read = 0, written = 0;
  };
  struct Asked {
    std::optional<bus::AskCounts::Reply> counts;
    Instant not_before{};
  };

  static Requests summary(const bus::Rates& rates);
  Task<> ask(bus::ServerInfo server, bus::Rates* rates);

  bus::Endpoint& endpoint_;
  bus::NodeService& own_;
  std::optional<bus::AskCounts::Reply> own_counts_;
  std::map<ServerId, Asked> servers_;
  std::deque<Point> points_;
};

}  // namespace gfs::master
