#include "chunkserver/chunkserver.h"

#include <algorithm>
#include <optional>

#include "base/log.h"
#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "bus/endpoint.h"
#include "bus/monitoring/directory_fault.h"
#include "bus/monitoring/node_metrics.h"
#include "bus/monitoring/node_service.h"
#include "bus/monitoring/status_json.h"
#include "bus/security/key_watch.h"
#include "bus/security/ticket.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/disks/identity.h"
#include "chunkserver/heartbeat/heartbeat_loop.h"
#include "chunkserver/heartbeat/journal_marks.h"
#include "chunkserver/heartbeat/link_test_service.h"
#include "chunkserver/heartbeat/master_memory.h"
#include "chunkserver/heartbeat/new_server.h"
#include "chunkserver/heartbeat/port_probe_service.h"
#include "chunkserver/heartbeat/probe_service.h"
#include "chunkserver/heartbeat/session.h"
#include "chunkserver/monitoring/counters.h"
#include "chunkserver/primary/append_service.h"
#include "chunkserver/primary/configure_service.h"
#include "chunkserver/primary/growth_feed.h"
#include "chunkserver/primary/primary_order.h"
#include "chunkserver/primary/write_service.h"
#include "chunkserver/primary/written_reports.h"
#include "chunkserver/repair/block_repairer.h"
#include "chunkserver/repair/quarantine_service.h"
#include "chunkserver/repair/resync.h"
#include "chunkserver/repair/scrubber.h"
#include "chunkserver/replica/background_pace.h"
#include "chunkserver/replica/fork_service.h"
#include "chunkserver/replica/growth_notifier.h"
#include "chunkserver/replica/inspect_service.h"
#include "chunkserver/replica/local_socket_service.h"
#include "chunkserver/replica/push_service.h"
#include "chunkserver/replica/read_service.h"
#include "chunkserver/replica/replica.h"
#include "chunkserver/replica/staging.h"
#include "gossip/gossip_metrics.h"
#include "gossip/gossip_service.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kFindMembersTime = 2s;
constexpr Duration kFindMembersEvery = 60s;

}  // namespace

struct ChunkServer::Parts {
  // The parts that need this server's identity. start() makes them once it has read it.
  struct Services {
    Services(Parts& parts, Identity identity, HeartbeatLoop::Settings for_heartbeats);

    Session session;
    HeartbeatLoop heartbeats;
    BackgroundPace pace;
    Replica replica;
    PushService pushes;
    PrimaryOrder order;
    ReservationService reservations;
    WriteService writes;
    AppendService appends;
    WrittenReports written;
    GrowthFeed feed;
    Resync copies;
    ConfigureService configures;
    GrowthNotifier growth;
    ReturnGate gate;
    ReadService reads;
    InspectService inspections;
    ForkService forks;
    JournalMarks journal_marks;
    LinkTestService link_tests;
    ProbeService probes;
    PortProbeService port_probes;
    LocalSocketService local_sockets;
    QuarantineService quarantine;
    Scrubber scrubber;
    BlockRepairer repairer;
    bus::NodeService node;
  };

  Parts(Executor& executor_of, Random& random_of, bus::Bus& bus_of, std::vector<DataDisk> disks, Settings settings_of,
        bus::Bus* gossip_of)
      : executor(executor_of),
        random(random_of),
        bus(bus_of),
        disk(*disks.front().disk),
        name(disks.front().name),
        gossip_bus(gossip_of),
        settings(std::move(settings_of)),
        endpoint(executor, random, bus,
                 {.role = bus::kChunkserver, .program = "gfs-chunkserver " GFS_VERSION, .protocol = settings.protocol}),
        store(executor, std::move(disks), disk_settings()),
        memory(executor, disk),
        staging(executor, settings.staging_max, settings.staging_age) {}
  ~Parts() { endpoint.stop(); }

  DiskSet::Settings disk_settings() const {
    DiskSet::Settings out;
    out.store.journal_segment = settings.journal_segment;
    out.store.direct_io_min = settings.direct_io_min;
    out.store.space_reserve = settings.space_reserve;
    out.health.errors_max = settings.disk_errors_max;
    out.probe_every = settings.disk_probe;
    out.forget = settings.forget_disks;
    out.chunk_size = settings.chunk_size;
    return out;
  }
  ReplicaSettings replica_settings() const {
    ReplicaSettings out;
    out.data_wait = settings.data_wait;
    out.marks_max = settings.commit_marks;
    return out;
  }
  QuarantineService::Settings quarantine_settings() const {
    QuarantineService::Settings out;
    out.limit.replicas = {settings.collect_limit, settings.collect_percent, settings.collect_window,
                          settings.quarantine_time};
    out.limit.chunk_size = settings.chunk_size;
    out.quarantine = settings.quarantine_time;
    out.purge_when_full = settings.purge_when_full;
    return out;
  }
  WriteSettings write_settings() const {
    WriteSettings out;
    out.chunk_size = settings.chunk_size;
    out.data_wait = settings.data_wait;
    return out;
  }

  Task<> start();
  Duration pause_of_move(std::uint64_t bytes, Duration took) const;
  Task<> report_damage();
  Task<> stop();
  Result<> listen();
  void connect_data_path(ServerId self);
  void connect_to_master(ServerId self);
  void serve();
  void join_gossip(ServerId self);
  Task<> find_members();
  void give_up(Error error);

  // Set once.
  Executor& executor;
  Random& random;
  bus::Bus& bus;
  Disk& disk;            // the first data directory ...
  std::string name;      // ... as it was given
  bus::Bus* gossip_bus;  // null: no gossip
  Settings settings;

  // State.
  std::unique_ptr<DiskLock> lock;
  bus::ListenAt bound;
  bus::Address gossiping;
  bool ready = false;
  WaitList<> registered;
  std::optional<Error> fatal_error;
  WaitList<Error> fatal;
  bus::Endpoint endpoint;
  DiskSet store;
  MasterMemory memory;
  Staging staging;
  std::unique_ptr<Services> services;
  std::optional<gossip::GossipService> members;
  std::optional<bus::KeyWatch> key_watch;
  TaskGroup tasks;
};

ChunkServer::Parts::Services::Services(Parts& parts, Identity identity, HeartbeatLoop::Settings for_heartbeats)
    : session(SessionId::random(parts.random)),
      heartbeats(parts.endpoint, parts.disk, parts.store, session, parts.memory, identity, std::move(for_heartbeats)),
      pace(parts.settings.yield_rate),
      replica(parts.executor, parts.store, parts.staging, pace, parts.replica_settings()),
      pushes(parts.endpoint, parts.staging,
             [this](ChunkHandle handle) {
               return order.leads(handle).value == 0 ? replica.marks().primary(handle) : bus::Address();
             }),
      order(parts.endpoint, parts.store, parts.staging, pushes, replica, session, heartbeats, identity.server,
            parts.write_settings()),
      reservations(parts.executor, parts.staging, pushes, order),
      writes(parts.endpoint, parts.store, pushes, reservations, order),
      appends(parts.endpoint, parts.store, pushes, reservations, order, heartbeats),
      written(parts.executor, order, heartbeats),
      feed(parts.executor, parts.store, order),
      copies(parts.endpoint, parts.store, heartbeats, pace),
      configures(parts.endpoint, parts.store, replica, copies, order, identity.server),
      growth(parts.endpoint, parts.store, replica.marks(), heartbeats, identity.server, {}),
      reads(parts.endpoint, parts.store, replica.marks(), growth, gate, session, heartbeats, pace, identity.server),
      inspections(parts.store, gate, identity.server),
      forks(parts.store),
      journal_marks(parts.executor, parts.disk),
      link_tests(parts.endpoint),
      probes(parts.endpoint, identity.server, parts.settings.chunk_size),
      port_probes(parts.endpoint),
      local_sockets(parts.bus, parts.bound.control, parts.settings.advertise.control),
      quarantine(parts.executor, parts.disk, parts.store, heartbeats, parts.quarantine_settings()),
      scrubber(parts.endpoint, parts.disk, parts.store, heartbeats, pace, identity.server,
               {parts.settings.scrub_pass, parts.settings.scrub_rate}),
      repairer(parts.endpoint, parts.store, heartbeats, identity.server),
      node(parts.endpoint, parts.settings.report, add_bytes) {}

Task<> ChunkServer::Parts::start() {
  if (settings.masters.empty()) co_await fail(Code::invalid_argument, "no master was given");
  if (settings.keys != nullptr) {
    const auto node = [this] { return ready ? endpoint.self().text() : std::string(); };
    key_watch.emplace(endpoint, *settings.keys).follow({settings.masters, settings.keep_key, node});
  }
  const bus::Address& advertised =
      settings.advertise.control.empty() ? settings.listen.control : settings.advertise.control;
  if (settings.maybe_unmounted) co_await check_new_server(endpoint, settings.masters, advertised, name);
  Result<> made = co_await disk.make_directories("").outcome();
  if (!made && made.error().code != Code::read_only) co_await std::move(made);
  const bool formatted = co_await has_identity(disk);
  if (!formatted) co_await listen();  // an address that cannot be used must not leave a formatted directory
  lock = co_await disk.lock("LOCK");
  (void)co_await kIdentityFile.repair(disk);
  Identity identity = co_await load_identity(disk, random);
  if (!identity.cluster.nil()) {
    endpoint.set_cluster(identity.cluster);
    co_await memory.load(identity.cluster);
  }
  const ServerId self = identity.server;
  endpoint.set_self(self);
  store.on_damage = [this, self](ChunkHandle handle, std::uint32_t block, const std::string& reason) {
    log::error("block_damaged", {{"server", self}, {"chunk", handle}, {"block", block}, {"reason", reason}});
    if (!services) return;
    services->heartbeats.report_damage(handle, block, reason);
    services->repairer.note_damage(handle);
  };
  store.on_broken = [this](const Error& error) {
    give_up({Code::read_only, "the disk can no longer be trusted: " + error.message, {}});
  };
  store.on_changed = [this] {
    if (services) services->heartbeats.report_again();
  };
  co_await store.open(identity, random);
  if (formatted) co_await listen();
  HeartbeatLoop::Settings for_heartbeats;
  for_heartbeats.masters = settings.masters;
  for_heartbeats.control = settings.advertise.control.empty() ? bound.control : settings.advertise.control;
  for_heartbeats.data = settings.advertise.data.empty() ? bound.data : settings.advertise.data;
  for_heartbeats.rack = settings.rack;
  for_heartbeats.name = settings.name;
  services = std::make_unique<Services>(*this, identity, std::move(for_heartbeats));
  connect_data_path(self);
  connect_to_master(self);
  serve();
  if (key_watch) {
    services->heartbeats.on_leader = [this](const bus::Address& leader) {
      if (key_watch) key_watch->prefer(leader);
    };
    tasks.spawn(
        key_watch->introductions().serve(bound.control, bus::kChunkserver, [this] { return memory.seen().epoch; }));
  }
  if (gossip_bus != nullptr) join_gossip(self);
  tasks.spawn(services->heartbeats.run(), [this](Result<void> ended) {
    if (!ended) give_up(ended.error());
  });
  tasks.spawn(services->heartbeats.attend());
  tasks.spawn(store.run());
  tasks.spawn(store.balance([this](std::uint64_t bytes, Duration took) { return pause_of_move(bytes, took); }));
  tasks.spawn(report_damage());
  tasks.spawn(services->quarantine.run());
  tasks.spawn(services->scrubber.run());
  tasks.spawn(services->repairer.run());
  tasks.spawn(services->link_tests.run());
  tasks.spawn(services->written.run());
}

Result<> ChunkServer::Parts::listen() {
  if (gossip_bus != nullptr) {
    Result<bus::ListenAt> listening = gossip_bus->listen({settings.gossip, {}, {}});
    if (!listening) return fail(std::move(listening));
    gossiping = listening->control;
  }
  Result<bus::ListenAt> listening = bus.listen(settings.listen);
  if (!listening) return fail(std::move(listening));
  bound = std::move(*listening);
  return {};
}

// A background move leaves the disks idle half of the time, and stays below `yield_rate` while clients are served.
Duration ChunkServer::Parts::pause_of_move(std::uint64_t bytes, Duration took) const {
  if (!services || settings.yield_rate == 0 || !services->pace.serves_clients(executor.now())) return took;
  return std::max<Duration>(took, std::chrono::nanoseconds(bytes * 1'000'000'000 / settings.yield_rate));
}

Task<> ChunkServer::Parts::report_damage() {
  while (true) {
    co_await endpoint.executor().sleep(10s);
    const bus::ReportDirectoryFault fault{endpoint.self().text(), store.unrepaired(), true};
    if (!fault.why.empty()) co_await bus::report_directory_fault(endpoint, {services->heartbeats.leader()}, fault);
  }
}

void ChunkServer::Parts::connect_data_path(ServerId self) {
  Services& to = *services;
  to.replica.on_peers = [&to](const std::vector<bus::Address>& peers) { to.pushes.expect(peers); };
  to.replica.on_fenced = [&to](ChunkHandle handle, Version version) {
    to.order.end_below(handle, version);
    to.growth.changed(handle);
  };
  to.replica.marks().on_committed = [&to](ChunkHandle handle) { to.growth.changed(handle); };
  to.replica.marks().led_here = [&to](ChunkHandle handle, Version version) {
    return to.order.committed(handle, version);
  };
  to.order.on_written = [&to](ChunkHandle handle, bool over) {
    to.written.note(handle, over);
    to.feed.note(handle);
  };
  to.order.on_synced = [&to](ChunkHandle handle) { to.written.note_synced(handle); };
  to.configures.on_overwritten = [&to](ChunkHandle handle) { to.written.note_overwritten(handle); };
  to.reads.has_unreported_overwrite = [&to](ChunkHandle handle) { return to.written.has_overwrite(handle); };
  to.forks.on_forked = [&to](ChunkHandle source, ChunkHandle fork) { to.written.note_fork(source, fork); };
  if (settings.on_acknowledged) {
    to.order.on_acknowledged = [this, self](ChunkHandle handle, Version version, Serial serial, RequestId id) {
      settings.on_acknowledged(self, handle, version, serial, id);
    };
  }
  if (settings.on_applied) {
    to.replica.on_applied = [this, self](ChunkHandle handle, Version version, Serial serial, RequestId id) {
      settings.on_applied(self, handle, version, serial, id);
    };
  }
  to.scrubber.is_mutating =
      to.inspections.is_mutating = [&to](ChunkHandle handle) { return to.order.is_mutating(handle); };
  // Every other wait of a handler has a timeout of its own.
  endpoint.set_progress_check(
      [this, &to](ChunkHandle handle) { return !store.stalled(handle) && to.order.members_answer(handle); });
}

void ChunkServer::Parts::connect_to_master(ServerId self) {
  Services& to = *services;
  // A restored master may not know the chunks that clients are writing to, so they must ask it again.
  to.heartbeats.on_new_epoch = [&to] { to.order.freeze_all(); };
  to.heartbeats.on_comparison = [&to](SessionId session) { to.gate.expect(session); };
  to.heartbeats.on_registered = [this, &to] {
    if (members) members->set_host(to.heartbeats.host());
    if (ready) return;
    ready = true;
    log::info("ready", {{"listen", bound.control}, {"data", bound.data}});
    if (members) tasks.spawn(find_members());
    registered.tell();
  };
  if (settings.keys != nullptr) {
    endpoint.set_limit([this, &to](const bus::Caller& caller, const bus::Places& places) -> Result<> {
      if (!places.part) return fail(Code::not_allowed, "the key of {} has a limit", caller.sender->name);
      return bus::check_ticket(*settings.keys, caller.sender->key, caller.ticket, *places.part,
                               to.heartbeats.master_says());
    });
  }
  to.heartbeats.add_measurements = [&to](bus::Heartbeat& beat) {
    beat.delays = to.order.delays().take();
    beat.link_rate = to.link_tests.recent_result();
    beat.collected_bytes = to.quarantine.collected_bytes();
  };
  endpoint.guard_orders([&to](const bus::Peer& from) { return to.heartbeats.check_order(from); });
  to.quarantine.on_turn = [this, &to] {
    to.copies.forget_old_copies();
    tasks.spawn(store.tidy(to.heartbeats.master_now()));
  };
  to.quarantine.on_collected = [this, &to, self](ChunkHandle handle, Version version, Garbage why,
                                                 std::uint64_t index) {
    ++(why == Garbage::orphan ? counted.orphans_collected : counted.stale_collected);
    to.order.end_below(handle, version.next());
    if (why == Garbage::orphan) to.order.release(handle, version);
    to.growth.changed(handle);
    if (settings.on_collected) settings.on_collected(self, handle, version, why == Garbage::orphan, index);
  };
}

void ChunkServer::Parts::serve() {
  Services& to = *services;
  to.quarantine.serve(endpoint);
  to.node.serve();
  to.port_probes.serve();
  endpoint.serve<&JournalMarks::mark>(to.journal_marks);
  endpoint.serve<&Scrubber::status>(to.scrubber);
  endpoint.serve<&Scrubber::control>(to.scrubber);
  endpoint.serve<&ReservationService::reserve>(to.reservations);
  endpoint.serve<&WriteService::write>(to.writes);
  endpoint.serve<&WriteService::write_batch>(to.writes);
  endpoint.serve<&WriteService::sync>(to.writes);
  endpoint.serve<&WriteService::add_to_pack>(to.writes);
  endpoint.serve<&WriteService::truncate>(to.writes);
  endpoint.serve<&WriteService::extend>(to.writes);
  endpoint.serve<&WriteService::release>(to.writes);
  endpoint.serve<&AppendService::append>(to.appends);
  endpoint.serve<&AppendService::seal_chunk>(to.appends);
  endpoint.serve<&GrowthFeed::await>(to.feed);
  endpoint.serve<&InspectService::inspect>(to.inspections);
  endpoint.serve<&InspectService::read_positions>(to.inspections);
  endpoint.serve<&InspectService::measure>(to.inspections);
  endpoint.serve<&InspectService::read>(to.inspections);
  endpoint.serve<&InspectService::read_orphan>(to.inspections);
  endpoint.serve<&Resync::make_equal>(to.copies);
  endpoint.serve<&Resync::clone>(to.copies);
  endpoint.serve<&ForkService::copy>(to.forks);
  endpoint.serve<&ForkService::read_origins>(to.forks);
  endpoint.serve<&PrimaryOrder::ask_committed>(to.order);
  endpoint.serve<&Replica::prepare_version>(to.replica);
  endpoint.serve<&Replica::committed>(to.replica);
  endpoint.serve<&ReadService::read>(to.reads);
  endpoint.serve<&ReadService::length>(to.reads);
  endpoint.serve<&Replica::adopt_version>(to.replica);
  endpoint.serve<&Replica::apply_write>(to.replica);
  endpoint.serve<&Replica::apply_batch>(to.replica);
  endpoint.serve<&Replica::sync_replica>(to.replica);
  endpoint.serve<&ConfigureService::configure>(to.configures);
  endpoint.serve<&HeartbeatLoop::log_seen>(to.heartbeats);
  endpoint.serve<&HeartbeatLoop::leader_changed>(to.heartbeats);
  endpoint.serve<&ProbeService::hello>(to.probes);
  endpoint.serve<&ProbeService::probe>(to.probes);
  endpoint.serve<&LocalSocketService::offer>(to.local_sockets);
  endpoint.serve<&LinkTestService::test>(to.link_tests);
  endpoint.serve<&LinkTestService::exchange>(to.link_tests);
  endpoint.serve<&PushService::forwarding>(to.pushes);
  endpoint.serve_data<&PushService::push>(to.pushes);
}

void ChunkServer::Parts::join_gossip(ServerId self) {
  gossip::MemberRecord member;
  member.node = {self.bytes};
  member.role = bus::kChunkserver;
  member.rack = settings.rack;
  member.program = "gfs-chunkserver " GFS_VERSION;
  member.address = settings.gossip_advertise.empty() ? gossiping : settings.gossip_advertise;
  members.emplace(executor, random, *gossip_bus, std::move(member),
                  gossip::GossipService::Settings{.protocol = settings.protocol});
  members->set_load([this] {
    const DiskSet::Totals totals = store.totals();
    return gossip::GossipService::Load{totals.used, totals.free, endpoint.counters().served};
  });
  members->serve(endpoint);
}

// Asks the master for members to begin gossip with, and asks again from time to time: all earlier ones may be gone one
// day.
Task<> ChunkServer::Parts::find_members() {
  members->begin(endpoint.cluster());
  while (true) {
    bus::Peer master = bus::Peer::at(services->heartbeats.leader());
    bus::CallOptions options{kFindMembersTime};
    Result<bus::FindMembers::Reply> reply =
        co_await endpoint.call(std::move(master), bus::FindMembers{}, options).outcome();
    const bool found = reply && !reply->members.empty();
    if (found) members->set_seeds(std::move(reply->members));
    co_await executor.sleep(found ? kFindMembersEvery : kFindMembersTime);
  }
}

Task<> ChunkServer::Parts::stop() {
  const bool broken = fatal_error.has_value();
  if (members && !broken) co_await members->leave();
  if (services) co_await services->heartbeats.leave(broken);
  key_watch.reset();
  endpoint.stop();
  bus.attach(nullptr);
  tasks.cancel();
  // Writes that have begun are completed; no new ones arrive.
  co_await (broken ? memory.idle() : memory.flush(endpoint.cluster()));
  Result<> closed = co_await store.close().outcome();
  services.reset();
  lock.reset();
  co_await std::move(closed);
}

void ChunkServer::Parts::give_up(Error error) {
  if (fatal_error) return;
  fatal_error = std::move(error);
  fatal.tell(*fatal_error);
}

ChunkServer::ChunkServer(Executor& executor, Random& random, bus::Bus& bus, std::vector<DataDisk> disks,
                         Settings settings, bus::Bus* gossip)
    : parts_(std::make_unique<Parts>(executor, random, bus, std::move(disks), std::move(settings), gossip)) {}

ChunkServer::ChunkServer(Executor& executor, Random& random, bus::Bus& bus, Disk& disk, Settings settings,
                         bus::Bus* gossip)
    : ChunkServer(executor, random, bus, std::vector<DataDisk>{{"data", &disk, {}}}, std::move(settings), gossip) {}

ChunkServer::~ChunkServer() = default;

Task<> ChunkServer::observe(Sheet& sheet) {
  bus::add_endpoint(sheet, parts_->endpoint);
  sheet.gauge("gfs_chunkserver_registered", "1 while a master has this server's report.", registered() ? 1 : 0);
  parts_->store.observe(sheet);
  add_counters(sheet);
  gossip::add_gossip(sheet, parts_->members ? parts_->members->swim() : nullptr);
  sheet.gauge("gfs_push_buffer_bytes", "Pushed bytes that wait for their order.", parts_->staging.bytes());
  sheet.gauge("gfs_push_buffer_limit_bytes", "The setting staging.", parts_->settings.staging_max);
  sheet.gauge("gfs_scrub_oldest_unverified_seconds", "Since the last whole pass.",
              parts_->services ? parts_->services->scrubber.unverified_for() : Duration::zero());
  co_return;
}

Task<std::string> ChunkServer::status() {
  const nlohmann::ordered_json json{{"v", 1},
                                    {"role", "chunkserver"},
                                    {"cluster", parts_->endpoint.cluster().text()},
                                    {"server", parts_->endpoint.self().text()},
                                    {"name", parts_->settings.name},
                                    {"registered", registered()},
                                    {"disks", bus::json_of(parts_->store.disks())}};
  co_return bus::json_line(json);
}

Result<> ChunkServer::is_ready() const {
  if (registered()) return {};
  return fail(Code::unavailable, "no master has registered this server");
}

Task<> ChunkServer::start() {
  const Result<> started = co_await parts_->start().outcome();
  if (started) co_return;
  bus::Endpoint& endpoint = parts_->endpoint;
  co_await bus::report_failed_start(endpoint, parts_->settings.masters, endpoint.self().text(), started.error());
  co_await fail(started.error());
}

Task<> ChunkServer::stop() { return parts_->stop(); }

bus::ListenAt ChunkServer::listening() const { return parts_->bound; }

bool ChunkServer::registered() const { return parts_->services && parts_->services->heartbeats.registered(); }

Task<> ChunkServer::ready() {
  if (parts_->ready) co_return;
  co_await parts_->registered.wait();
}

Task<Error> ChunkServer::fatal() {
  if (parts_->fatal_error) co_return *parts_->fatal_error;
  co_return co_await parts_->fatal.wait();
}

}  // namespace gfs::chunkserver
