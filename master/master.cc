#include "master/master.h"

#include <cstdlib>
#include <utility>

#include "base/escape.h"
#include "base/log.h"
#include "bus/host_address.h"
#include "bus/monitoring/status_json.h"
#include "master/cluster/masters/follower_service.h"
#include "master/leadership.h"
#include "master/log/failed_start.h"
#include "master/replica.h"
#include "master/replica_metrics.h"

namespace gfs::master {

namespace {

constexpr Duration kHandOver = 300ms;  // at a clean stop
constexpr Duration kReopen = 2s;
constexpr Duration kAskLeader = 2s;

}  // namespace

struct Master::Parts {
  Parts(Executor& executor_of, Random& random_of, bus::Bus& bus_of, Disk& disk_of, Settings settings_of,
        bus::Bus* gossip_of)
      : executor(executor_of),
        random(random_of),
        bus(bus_of),
        disk(disk_of),
        gossip_bus(gossip_of),
        settings(std::move(settings_of)) {}

  Task<> start();
  Task<> open();
  Task<> stop();
  Task<> reopen();
  Result<> listen();
  bus::Address address(const std::string& host) const;
  bus::Address known_address() const;
  void lead(bool leads);
  void die(Error error);
  // For the web page. The leader may be this master.
  template <class Request>
  Task<typename Request::Reply> ask_leader(Request ask);
  bool knows_leader() const {
    return leadership || (replica && replica->log.group && replica->log.group->raft().leader().value != 0);
  }

  // The environment.
  Executor& executor;
  Random& random;
  bus::Bus& bus;
  Disk& disk;
  bus::Bus* gossip_bus;  // null: this master does not gossip
  Settings settings;

  // State.
  bool reopening = false;
  bus::ListenAt listening;
  bus::Address gossiping;
  std::unique_ptr<Replica> replica;
  std::unique_ptr<Leadership> leadership;
  bool stopping = false;
  TaskGroup group;
};

Result<> Master::Parts::listen() {
  if (!listening.control.empty()) return {};
  if (gossip_bus != nullptr) {
    Result<bus::ListenAt> bound = gossip_bus->listen({settings.gossip, {}, {}});
    if (!bound) return fail(std::move(bound));
    gossiping = bound->control;
  }
  Result<bus::ListenAt> bound = bus.listen({settings.listen.control, {}, settings.listen.events});
  if (!bound) return fail(std::move(bound));
  listening = std::move(*bound);
  return {};
}

// For the other masters, if they reach this machine at `host`.
bus::Address Master::Parts::address(const std::string& host) const {
  return settings.advertise.empty() ? bus::advertised(listening.control, host) : settings.advertise;
}

// Empty: it listens on a wildcard, and the log says where others reach it.
bus::Address Master::Parts::known_address() const {
  return settings.advertise.empty() && bus::is_wildcard(listening.control) ? bus::Address() : address({});
}

Task<> Master::Parts::open() {
  RaftDriver::Callbacks callbacks;
  callbacks.lead = [this](bool leads) { lead(leads); };
  callbacks.applied = [this] { (void)replica->note_applied(); };
  callbacks.reopen = [this] {
    if (!stopping && !std::exchange(reopening, true)) group.spawn(reopen());
  };
  callbacks.fatal = [this](Error error) { die(std::move(error)); };
  for (bool mended = false;;) {
    replica = std::make_unique<Replica>(LogPart::Environment{executor, random, bus, disk}, settings);
    Task<> opening = replica->open([this] { return listen(); },
                                   [this](const std::string& host) { return address(host); }, callbacks);
    Result<> opened = co_await std::move(opening).outcome();
    if (opened) co_return;
    if (mended) co_await std::move(opened);
    mended = co_await handle_failed_start(&replica->log, std::move(opened).error());
    co_await executor.sleep(Duration::zero());  // the replica's endpoint may have resumed this task
    replica.reset();
  }
}

Task<> Master::Parts::start() {
  co_await open();
  if (replica->log.alone()) {
    leadership = std::make_unique<Leadership>(*replica, gossip_bus, [this](Error error) { die(std::move(error)); });
    replica->cluster.prepare_calls(replica->log.identity.cluster);
    if (listening.control.empty()) co_await leadership->check();
  }
  co_await listen();
  replica->start(known_address(), listening.control);
  if (leadership) leadership->start({listening.control, gossiping});
  if (settings.send_alert) {
    const auto look = [this, cluster = replica->log.identity.cluster] {
      AlertMessage message{
          {std::string(kNoLeaderAlert), !knows_leader() && !reopening}, cluster, address({}), executor.wall_now()};
      if (message.alert.firing && replica && replica->log.group) replica->health.explain_no_leader(message);
      return message;
    };
    group.spawn(watch_for_leader(executor, alert_settings(settings), look));
  }
  log::info("ready", {{"listen", listening.control},
                      {"cluster", replica->log.identity.cluster},
                      {"epoch", replica->log.identity.epoch},
                      {"index", replica->log.store.last_index()},
                      {"files", replica->state.names().files()},
                      {"chunks", replica->state.chunks().size()}});
}

void Master::Parts::lead(bool leads) {
  if (stopping && leads) return;
  leadership.reset();
  if (!leads) return;
  if (settings.on_lead) settings.on_lead(replica->log.group->raft().term());
  leadership = std::make_unique<Leadership>(*replica, gossip_bus, [this](Error error) { die(std::move(error)); });
  leadership->start({listening.control, gossiping});
}

// A checkpoint of another master has come, and takes the place of this one's log.
Task<> Master::Parts::reopen() {
  leadership.reset();
  settings.new_admin = !replica->cluster.keys.new_admin().nil();
  co_await replica->stop();
  replica.reset();
  // These are for one start only.
  settings.format = settings.recover_alone = false;
  settings.adopt_epoch.reset();
  settings.restore.reset();
  Result<> opened = co_await open().outcome();
  if (!opened) {
    reopening = false;
    die(std::move(opened).error());
    co_return;
  }
  replica->start(known_address(), listening.control);
  reopening = false;
  log::info("reopened", {{"index", replica->log.store.last_index()}});
}

Task<> Master::Parts::stop() {
  stopping = true;
  for (const Instant end = executor.now() + kReopen; reopening && executor.now() < end;) co_await executor.sleep(1ms);
  if (reopening) {  // it waits for a leader that lets it in
    group.cancel();
    replica.reset();
    co_return;
  }
  if (leadership && !replica->log.alone() && replica->log.group->followers().best_heir().value != 0) {
    (void)replica->log.group->hand_over(replica->log.group->followers().best_heir());
    // The heir may need this one's vote.
    const auto handed = [this] { return !leadership && replica->log.group->raft().leader().value != 0; };
    for (const Instant end = executor.now() + kHandOver + 2 * replica->log.group->round();
         !handed() && executor.now() < end;)
      co_await executor.sleep(1ms);
  }
  Result<> closed;
  if (leadership) closed = co_await leadership->close().outcome();
  if (leadership) co_await leadership->leave_gossip();
  co_await executor.sleep(Duration::zero());  // lets the last answers leave
  group.cancel();
  const bool alone = replica->log.alone();
  leadership.reset();
  co_await replica->stop();
  // Only a hint for the next start, which can then check the end of the log, too.
  Result<> marked;
  if (closed && alone) marked = co_await replica->log.store.mark().outcome();
  if (closed && alone && marked) marked = co_await replica->log.store.remove_padding().outcome();
  if (!marked) log::warn("log_not_marked", {{"why", marked.error().text()}});
  replica->log.lock.reset();
  co_await std::move(closed);
}

void Master::Parts::die(Error error) {
  if (replica) replica->log.endpoint.stop();
  if (settings.fatal) {
    executor.post([report = settings.fatal, error = std::move(error)] { report(error); });
    return;
  }
  log::error("master_stops", {{"why", error.text()}});
  std::_Exit(1);
}

Master::Master(Executor& executor, Random& random, bus::Bus& bus, Disk& disk, Settings settings, bus::Bus* gossip)
    : parts_(std::make_unique<Parts>(executor, random, bus, disk, std::move(settings), gossip)) {}

Master::~Master() {
  if (parts_->replica) parts_->replica->log.endpoint.stop();
}

Task<> Master::observe(Sheet& sheet) {
  Parts& parts = *parts_;
  if (!parts.replica || !parts.replica->log.group) co_return;  // it takes over another master's checkpoint
  add_replica(sheet, *parts.replica);
  sheet.gauge("gfs_master_is_leader", "1 if this master leads.", leads());
  sheet.gauge("gfs_master_has_leader", "1 if it knows who leads.", parts.knows_leader());
  if (parts.leadership) co_await parts.leadership->observe(sheet);
}

Task<std::string> Master::status() {
  Parts& parts = *parts_;
  nlohmann::ordered_json json{{"v", 1}};
  if (parts.leadership) {
    json.update(bus::json_of(co_await parts.leadership->status()));
  } else if (parts.replica && parts.replica->log.group) {
    bus::Hello::Reply group;
    describe_group(parts.replica->state, *parts.replica->log.group, group);
    json["role"] = "follower";
    json["cluster"] = parts.replica->log.identity.cluster.text();
    json["leader"] = group.masters.empty() || group.term == 0 ? "" : group.masters.front();
  }
  co_return bus::json_line(json);
}

template <class Request>
Task<typename Request::Reply> Master::Parts::ask_leader(Request ask) {
  if (!knows_leader()) {
    const std::string loss = replica && replica->log.survey ? replica->log.survey->quorum_loss() : std::string();
    co_await fail(Code::unavailable,
                  "this master knows no leader: too few masters are running, or it is cut off from the others{}",
                  loss.empty() ? "" : " (" + escape_for_terminal(loss) + ")");
  }
  Task<typename Request::Reply> answer =
      leadership
          ? leadership->for_page(ask)
          : replica->log.endpoint.call(bus::Peer::at(replica->log.group->leader()), ask, {.deadline = kAskLeader});
  Result<typename Request::Reply> reply = co_await std::move(answer).outcome();
  if (!reply && reply.error().cause == Cause::other_protocol)
    co_await fail(Code::unavailable, "{}", reply.error().message);
  if (!reply) co_await fail(Code::unavailable, "the leader does not answer this master");
  co_return std::move(*reply);
}

Task<std::string> Master::overview(bool history) {
  const bus::AskOverview ask{history};
  co_return (co_await parts_->ask_leader(ask)).payload.str();
}

Task<bus::ViewPage::Reply> Master::view_page(bus::ViewPage ask) { return parts_->ask_leader(std::move(ask)); }

Result<> Master::ready() const {
  const Replica* replica = parts_->replica.get();
  if (replica != nullptr && replica->log.survey && replica->log.survey->removed())
    return fail(Code::refused, "this master was removed from its group");
  if (!parts_->knows_leader()) return fail(Code::unavailable, "no master leads, as far as this one knows");
  if (!replica->log.group->current()) {
    return fail(
        Code::unavailable, "{}",
        leads() ? "no majority of the masters answers this leader" : "this master does not keep up with the leader");
  }
  return parts_->leadership ? parts_->leadership->check_serving() : replica->log.group->check_complete(kAskLeader);
}

Task<> Master::start() { return parts_->start(); }
Task<> Master::stop() { return parts_->stop(); }
bus::ListenAt Master::listening() const { return parts_->listening; }
bool Master::is_new_admin_pending() const {
  return parts_->replica ? !parts_->replica->cluster.keys.new_admin().nil() : parts_->settings.new_admin;
}
bool Master::leads() const { return parts_->leadership != nullptr; }

}  // namespace gfs::master
