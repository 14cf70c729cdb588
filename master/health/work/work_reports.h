// WorkReports: takes the requests of bus/messages/client/work.h, and the starts and ends of workers and gateways. A report
// costs a log entry only if it changes the records.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <deque>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/client/object.h"
#include "master/health/work/work_monitor.h"

namespace gfs::master {

class WorkReports {
 public:
  WorkReports(const MasterState& state, Journal& journal, WorkMonitor& monitor)
      : state_(state), journal_(journal), monitor_(monitor) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::Done> set_expected(bus::SetExpected ask, bus::Caller caller);
  Task<bus::Done> report_worker(bus::ReportWorker ask, bus::Caller caller);
  Task<bus::ReportWatcher::Reply> report_watcher(bus::ReportWatcher ask, bus::Caller caller);
  Task<> note_leaving(WorkSubject group, ClientId member, bool has_failed);
  Task<> note_gateway(bus::ReportGateway report, bus::Caller caller);

 private:
  Task<> record(ServiceChange change, std::uint32_t dead_letters = 0);
  Task<> commit(NoteWorkOp op);

  const MasterState& state_;
  Journal& journal_;
  WorkMonitor& monitor_;
  std::size_t in_flight_ = 0;
  std::deque<ClientId> left_;  // the latest members that have left, whose reports may still be on their way
  TaskGroup commits_;
};

}  // namespace gfs::master
