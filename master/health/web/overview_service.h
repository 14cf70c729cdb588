// OverviewService: the cluster at a glance, as the leader sees it: JSON for the page, and the cluster's metrics.
//
// Owned by Leadership; lives on its loop. Changes only the page's history.
#pragma once

#include "base/monitoring/sheet.h"
#include "master/cluster/masters/masters_service.h"
#include "master/files/services/operations_service.h"
#include "master/health/report/health_service.h"
#include "master/health/web/load_sampler.h"
#include "master/health/web/master_events.h"

namespace gfs::master {

class OverviewService {
 public:
  struct Sources {
    const MasterState& state;
    ChunkCensus& census;
    const GarbageCollector& collector;
    AdminService& admin;
    HealthService& health;
    OperationsService& operations;
    MastersService& masters;
    bus::NodeService& node;
    PageHistory& history;
    MasterId self;
  };

  struct Settings {
    Duration heartbeat;
    std::uint32_t replicas = 3;  // of new files
  };

  OverviewService(bus::Endpoint& endpoint, Sources sources, Settings settings)
      : endpoint_(endpoint), from_(sources), settings_(settings), load_(endpoint, sources.node, sources.history) {}

  void serve();
  // Measures load and growth, forever.
  Task<> run();
  // Follows the masters and the progress of repair, forever.
  Task<> watch();

  Task<bus::AskOverview::Reply> overview(bus::AskOverview ask, bus::Caller caller);
  Task<bus::CopyHistory::Reply> copy_history(bus::CopyHistory ask, bus::Caller caller);
  Task<> observe(Sheet& sheet);
  const bus::Rates::Keys& load_by_key() const { return load_.keys(); }

 private:
  Instant now() const { return endpoint_.executor().now(); }
  Task<bus::ListRepairs::Reply> repairs();
  Task<> note_repair();
  Task<std::string> present();

  // Set once.
  bus::Endpoint& endpoint_;
  const Sources from_;
  const Settings settings_;

  // State.
  LoadSampler load_;
  bool repairing_ = false;  // chunks needed repair at the last check
};

}  // namespace gfs::master
