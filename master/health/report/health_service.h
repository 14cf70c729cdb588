// HealthService: gathers what the leader knows about each machine, and serves the diagnosis of it (diagnosis.h).
//
// Owned by Leadership; lives on its loop. Changes no state.
#pragma once

#include <functional>
#include <string>

#include "bus/machines.h"
#include "master/cluster/masters/masters_service.h"
#include "master/files/queues/group_monitor.h"
#include "master/files/services/admin_service.h"
#include "master/health/report/diagnosis.h"
#include "master/health/work/work_monitor.h"

namespace gfs::master {

class HealthService {
 public:
  struct Sources {
    const MasterState& state;
    const ServerTable& servers;
    const RaftDriver& group;
    ChunkCensus& census;
    AdminService& admin;
    MastersService& masters;
    GroupMonitor& groups;
    WorkMonitor& work;
    const DirectoryFaults& faults;
    std::function<std::string()> page;  // the URL of this master's web page
  };
  // The cluster at one moment.
  struct Report {
    std::vector<bus::Machine> machines;
    HealthFacts facts;
    Diagnosis diagnosis;
  };

  HealthService(Executor& executor, Sources sources)
      : executor_(executor), from_(std::move(sources)), since_(executor.now()) {}

  void serve(bus::Endpoint& endpoint) { endpoint.serve<&HealthService::explain>(*this); }

  Task<Report> report();
  std::string page() const { return from_.page(); }
  Task<bus::Diagnose::Reply> explain(bus::Diagnose ask, bus::Caller caller);

 private:
  HealthFacts::Chunkserver facts_of(const std::string& machine, const bus::ServerInfo& info) const;
  HealthFacts::Master facts_of(const std::string& machine, const bus::ListMasters::Master& info) const;

  Executor& executor_;
  const Sources from_;
  const Instant since_;  // when this master became the leader
};

}  // namespace gfs::master
