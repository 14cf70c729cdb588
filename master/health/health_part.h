// HealthPart: owns everything that operators are told: the health report, the watch over the users' work, alerts and
// the web page.
//
// Owned by Replica, and its Leader by Leadership; lives on their loop.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/monitoring/sheet.h"
#include "bus/monitoring/node_service.h"
#include "master/files/files_part.h"
#include "master/health/alerts/alert_service.h"
#include "master/health/web/overview_service.h"
#include "master/health/web/page_history.h"
#include "master/health/web/page_service.h"
#include "master/health/work/work_reports.h"

namespace gfs::master {

AlertService::Settings alert_settings(const Settings& settings);

class HealthPart {
 public:
  class Leader;

  explicit HealthPart(LogPart& log) : log_(log), node_(log.endpoint, log.settings.report) {}

  void serve() { node_.serve(); }
  void start(TaskGroup& tasks);
  // Takes the events of the applied ops, on a follower too.
  void note_applied(const std::vector<bus::Event>& applied);
  // The URL of this master's web page; empty: it serves none.
  std::string page_url() const;
  // Fills in the texts of the alert that this master has no leader.
  void explain_no_leader(AlertMessage& message) const;

 private:
  LogPart& log_;
  PageHistory history_;
  bus::NodeService node_;
};

// The pieces that exist only during a term as the leader.
class HealthPart::Leader {
 public:
  // `check_serving` says why clients get no service, if they get none.
  Leader(HealthPart& part, LogPart::Leader& log, ClusterPart::Leader& cluster, FilesPart::Leader& files,
         std::function<Result<>()> check_serving);

  void serve();
  // Starts the loops that may change the state.
  void start(TaskGroup& tasks);
  void note_applied(const std::vector<bus::Event>& applied);

  // For monitoring: the cluster as this master sees it.
  Task<> observe(Sheet& sheet);
  Task<bus::AskOverview::Reply> for_page(bus::AskOverview ask) { return overview_.overview(ask, {}); }
  Task<bus::ViewPage::Reply> for_page(bus::ViewPage ask) { return page_.view(std::move(ask), {}); }

 private:
  void watch_work();
  // For files; nullopt while some servers have not reported theirs.
  std::optional<std::uint64_t> free_space();
  // Adds the time without a quorum that this election has ended to the events of the web page.
  void note_outage();

  HealthPart& part_;
  LogPart& log_;
  ClusterPart::Leader& cluster_;
  FilesPart::Leader& files_;

  WorkMonitor work_;
  WorkReports work_reports_;
  HealthService health_;
  AlertService alerts_;
  OverviewService overview_;
  PageService page_;
};

}  // namespace gfs::master
