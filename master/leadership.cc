#include "master/leadership.h"

#include "master/migration/group_recovery.h"

namespace gfs::master {

namespace {

// What an operator needs of a master that serves no files.
bool is_diagnostic(std::string_view kind) {
  return kind == bus::Hello::kind || kind == bus::ClusterStatus::kind || kind == bus::ListServers::kind ||
         kind == bus::ListMasters::kind || kind == bus::AskOverview::kind || kind == bus::BeginBackup::kind ||
         kind == bus::ReadBackup::kind || kind == bus::Diagnose::kind;
}

}  // namespace

Leadership::Leadership(Replica& replica, bus::Bus* gossip, std::function<void(Error)> fatal)
    : replica_(replica),
      log_(replica.log, std::move(fatal)),
      cluster_(replica.cluster, log_, gossip),
      files_(log_, cluster_),
      health_(replica.health, log_, cluster_, files_, [this] { return check_serving(); }),
      upgrade_({replica.log.executor, replica.log.disk, replica.state, log_.journal, *replica.log.group, files_.backups,
                replica.cluster.faults}) {
  log_.journal.on_applied([this] {
    cluster_.note_applied();
    const std::vector<bus::Event> events = replica_.note_applied();
    files_.note_applied(events);
    health_.note_applied(events);
  });
}

Leadership::~Leadership() {
  cluster_.stop();
  // Fail the running requests. They are safe to retry, because the next leader knows their effects.
  replica_.log.endpoint.leader().end(Error{Code::lost_link, "this master lost the leadership of its group", {}});
  replica_.state.stop_clock();
  files_.stop();
}

void Leadership::start(ClusterPart::Addresses addresses) {
  bus::Endpoint& endpoint = replica_.log.endpoint;
  replica_.state.start_clock(endpoint.executor().now(), endpoint.executor().wall_now());
  endpoint.leader().begin();
  endpoint.leader().set_guard([this](std::string_view kind, bus::Role sender) -> Result<> {
    if ((sender & bus::kAnyClient) == 0 || is_diagnostic(kind)) return {};
    return check_serving();
  });
  cluster_.serve(tasks_, std::move(addresses));
  files_.serve();
  health_.serve();
  cluster_.watch(tasks_);
  if (upgrade_.check_done()) return start_loops();
  tasks_.spawn(upgrade_and_start_loops());
}

Task<> Leadership::upgrade_and_start_loops() {
  co_await upgrade_.run();
  start_loops();
}

void Leadership::start_loops() {
  tasks_.spawn(recover_groups(replica_.log.executor, replica_.state, log_.journal, files_.groups));
  cluster_.start(tasks_);
  files_.start(tasks_);
  health_.start(tasks_);
}

Task<> Leadership::close() { co_await log_.journal.close(); }

Task<> Leadership::leave_gossip() {
  if (cluster_.members) co_await cluster_.members->leave();
}

Result<> Leadership::check_serving() const {
  if (Result<> serving = cluster_.check_serving(); !serving) return serving;
  return upgrade_.check_done();
}

}  // namespace gfs::master
