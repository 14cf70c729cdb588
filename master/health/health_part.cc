#include "master/health/health_part.h"

#include "bus/host_address.h"
#include "gossip/gossip_metrics.h"
#include "master/health/report/live_health.h"
#include "master/health/web/history_copier.h"
#include "master/log/consensus/machine_name.h"

namespace gfs::master {

AlertService::Settings alert_settings(const Settings& settings) {
  return {{settings.alert_after, settings.alert_repeat},
          2 * settings.lost_after,
          settings.send_alert,
          settings.alerts_to_chat};
}

void HealthPart::start(TaskGroup& tasks) {
  if (!log_.settings.history) return;
  tasks.spawn(copy_history(log_.endpoint, log_.state, *log_.group, history_, [this] { return page_url(); }));
}

void HealthPart::note_applied(const std::vector<bus::Event>& applied) {
  if (log_.settings.history) history_.events().note(applied, log_.state);
}

std::string HealthPart::page_url() const {
  if (!log_.settings.page_url) return {};
  const bus::Address own = log_.group->address_of(log_.group->raft().self());
  return log_.settings.page_url(std::string(bus::host_of(own)));
}

void HealthPart::explain_no_leader(AlertMessage& message) const {
  std::string own = message.master;
  std::vector<std::string> others;
  for (const bus::MasterInfo& one : log_.state.masters())
    (one.id == log_.group->raft().self() ? own : others.emplace_back()) = machine_name(log_.state, one);
  std::ranges::sort(others);
  message.summary =
      fmt::format("the master on {0} has no leader; the cluster is stopped, unless only {0} is cut off", own);
  if (!others.empty()) message.advice = fmt::format("Check the power and the network of {}.", list_of_names(others));
  message.page = page_url();
}

HealthPart::Leader::Leader(HealthPart& part, LogPart::Leader& log, ClusterPart::Leader& cluster,
                           FilesPart::Leader& files, std::function<Result<>()> check_serving)
    : part_(part),
      log_(log.part),
      cluster_(cluster),
      files_(files),
      work_(log_.executor, {log_.state, log.journal, log_.events, files.groups.monitor(), files.live, files.live_sizes,
                            [this] { return free_space(); }}),
      work_reports_(log_.state, log.journal, work_),
      health_(log_.executor,
              {log_.state, cluster.part.servers, *log_.group, cluster.census, files.admin, cluster.masters,
               files.groups.monitor(), work_, cluster.part.faults, [this] { return part_.page_url(); }}),
      alerts_(log_.executor, log_.state, log.journal, health_, work_, alert_settings(log_.settings)),
      overview_(log_.endpoint,
                {log_.state, cluster.census, cluster.collector, files.admin, health_, files.operations, cluster.masters,
                 part.node_, part.history_, log_.group->raft().self()},
                {log_.settings.heartbeat, log_.settings.replicas}),
      page_(log_.executor, log_.state,
            {overview_,
             {files.mounts.sessions, files.scheduler, files.groups.monitor(), files.events, files.gateways,
              log_.state.work()},
             {log_.state, files.admin, files.policies, files.gateways},
             [this, check = std::move(check_serving)]() -> Result<> {
               if (log_.group->current()) return check();
               return fail(Code::unavailable, "no majority of the masters answers the leader");
             }}) {
  watch_work();
}

void HealthPart::Leader::watch_work() {
  files_.admin.watch_codes([this] {
    std::vector<std::string_view> codes;
    for (const Stoppage& one : work_.stoppages()) codes.push_back(one.code());
    return codes;
  });
  files_.events.add_lags = [this](bus::ListCursors::Reply& reply) { return work_.add_lags(reply); };
  files_.groups.on_leaving = [this](ConsumerGroups::Key key, ClientId member, bool has_failed) {
    return work_reports_.note_leaving(WorkSubject::group(key.first, std::move(key.second)), member, has_failed);
  };
  files_.gateways.on_report = [this](bus::ReportGateway report, bus::Caller caller) {
    return work_reports_.note_gateway(std::move(report), std::move(caller));
  };
}

void HealthPart::Leader::serve() {
  work_reports_.serve(log_.endpoint);
  health_.serve(log_.endpoint);
  alerts_.serve(log_.endpoint);
  overview_.serve();
  page_.serve(log_.endpoint);
  note_outage();
}

void HealthPart::Leader::start(TaskGroup& tasks) {
  tasks.spawn(report_health_changes(&log_.executor, &files_.admin, &files_.live));
  tasks.spawn(work_.run());
  tasks.spawn(alerts_.run());
  tasks.spawn(alerts_.end_mutes());
  if (!log_.settings.history) return;
  tasks.spawn(overview_.run());
  tasks.spawn(overview_.watch());
}

void HealthPart::Leader::note_applied(const std::vector<bus::Event>& applied) {
  for (const bus::Event& event : applied) work_.note_event(event);
}

Task<> HealthPart::Leader::observe(Sheet& sheet) {
  gossip::add_gossip(sheet, cluster_.members ? cluster_.members->swim() : nullptr);
  files_.mounts.sessions.observe(sheet);
  files_.gateways.observe(sheet);
  co_await work_.observe(sheet);
  co_await overview_.observe(sheet);
}

std::optional<std::uint64_t> HealthPart::Leader::free_space() {
  const SpaceOutlook::FileSpace space = cluster_.outlook.for_files(log_.settings.replicas, log_.executor.now());
  return space.partial || space.total == 0 ? std::nullopt : std::optional(space.free);
}

void HealthPart::Leader::note_outage() {
  const std::optional<QuorumWatch::Outage> outage = log_.survey ? log_.survey->last_outage() : std::nullopt;
  const Instant now = log_.executor.now();
  if (!outage || now - outage->ended > 1min) return;
  const WallMs began = log_.executor.wall_now() - to_ms(now - outage->began);
  part_.history_.events().add({began, 0, "quorum.lost",
                               fmt::format("The cluster had no quorum for {}, because {} did not answer",
                                           spoken_time(outage->ended - outage->began), outage->silent)});
}

}  // namespace gfs::master
