// OverviewService: the cluster at a glance, as the leader sees it: JSON for the page, and the cluster's metrics.
//
// Owned by Leadership; lives on its loop. Changes nothing.
#pragma once

#include "base/monitoring/sheet.h"
#include "master/consensus/masters_service.h"
#include "master/services/admin_service.h"
#include "master/services/operations_service.h"
#include "master/web/load_history.h"
#include "master/web/trends.h"

namespace gfs::master {

class OverviewService {
 public:
  struct Sources {
    const MasterState& state;
    ChunkCensus& census;
    const GarbageCollector& collector;
    AdminService& admin;
    OperationsService& operations;
    MastersService& masters;
    bus::NodeService& node;
  };

  OverviewService(bus::Endpoint& endpoint, Sources sources, Duration heartbeat)
      : endpoint_(endpoint), from_(sources), heartbeat_(heartbeat), history_(endpoint, sources.node) {}

  void serve() { endpoint_.serve<&OverviewService::overview>(*this); }
  // Measures load and trends, for ever.
  Task<> run();
  // These have just happened.
  void note(const std::vector<bus::Event>& events);

  Task<bus::AskOverview::Reply> overview(bus::AskOverview ask, bus::Caller caller);
  Task<> observe(Sheet& sheet);

 private:
  Instant now() const { return endpoint_.executor().now(); }
  Task<bus::ListRepairs::Reply> repairs();
  Task<std::string> present();

  // Set once.
  bus::Endpoint& endpoint_;
  const Sources from_;
  const Duration heartbeat_;

  // State.
  LoadHistory history_;
  Trends trends_;
  std::deque<bus::Event> server_events_, other_events_;  // apart, so that a busy writer does not hide a lost server
};

}  // namespace gfs::master
