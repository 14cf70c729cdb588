#include "master/leadership.h"

#include "base/log.h"
#include "base/mutant.h"
#include "base/runtime/chores.h"
#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "gossip/gossip_metrics.h"
#include "master/cluster/space/first_counts.h"
#include "master/files/backup/epoch_confirmation.h"
#include "master/files/mounts/older_clients.h"
#include "master/health/report/live_health.h"
#include "master/health/web/history_copier.h"
#include "master/log/consensus/machine_name.h"

namespace gfs::master {

namespace {

constexpr Duration kTick = 1s, kCensusTick = 100ms;
constexpr Duration kBehindLasting = 3s;  // longer than a deposed leader takes to step down
constexpr std::size_t kSeedsMax = 8;

Layout::Settings for_layout(const Settings& settings, std::uint64_t epoch) {
  return {.minimum_for_writing = settings.minimum_for_writing,
          .suspect_after = settings.suspect_after,
          .lost_after = settings.lost_after,
          .lease = settings.lease,
          .salvage_after = settings.salvage_after,
          .epoch = epoch,
          .cut_max = settings.cut_max,
          .room = settings.chunk_size};
}

// Requests for layouts wait for these commands, and take long if the chunkservers' disks or links are busy.
bool chunkservers_advance(bus::Endpoint& endpoint) {
  const Instant recently = endpoint.executor().now() - 2 * bus::ProgressNotices::kIntervalMax;
  const auto kinds = {bus::Configure::kind, bus::CopyChunk::kind, bus::SealChunk::kind, bus::TruncateChunk::kind,
                      bus::ExtendChunk::kind};
  return std::ranges::any_of(kinds, [&](std::string_view kind) { return endpoint.last_progress(kind) > recently; });
}

RepairPlanner::Settings for_repair(const Settings& settings) {
  RepairPlanner::Settings out;
  out.heal_after = settings.heal_after;
  out.clock.repair_after = settings.repair_after;
  out.clock.repair_after_leaving = settings.repair_after_leaving;
  out.clock.mass_pause = settings.mass_loss_pause;
  return out;
}

BalancePlanner::Settings for_balance(const Settings& settings) {
  BalancePlanner::Settings out;
  out.threshold = static_cast<double>(settings.balance_threshold) / 100;
  out.chunk_size = settings.chunk_size;
  return out;
}

// Derives a master's 16-byte gossip id. For the first master it equals the cluster id.
gossip::NodeId node_of(ClusterId cluster, MasterId master) {
  gossip::NodeId node{cluster.bytes};
  for (std::size_t i = 0; i < 8; ++i) node.bytes[i] = static_cast<std::uint8_t>(master.value >> (56 - 8 * i));
  return node;
}

Task<std::uint64_t> epoch_seen_by(GroupSurvey::Keys& keys, bus::Address server) {
  const bus::Introductions::Met met = co_await keys.introduce(std::move(server), bus::kChunkserver);
  co_return bus::epoch_of_version(met.node.version);
}

// What an operator needs of a master that serves no files.
bool is_diagnostic(std::string_view kind) {
  return kind == bus::Hello::kind || kind == bus::ClusterStatus::kind || kind == bus::ListServers::kind ||
         kind == bus::ListMasters::kind || kind == bus::AskOverview::kind || kind == bus::BeginBackup::kind ||
         kind == bus::ReadBackup::kind || kind == bus::Diagnose::kind;
}

}  // namespace

AlertService::Settings alert_settings(const Settings& settings) {
  return {{settings.alert_after, settings.alert_repeat},
          2 * settings.lost_after,
          settings.send_alert,
          settings.alerts_to_chat};
}

Leadership::Leadership(Replica& replica, bus::Bus* gossip, std::function<void(Error)> fatal)
    : replica_(replica),
      settings_(replica.settings),
      gossip_bus_(gossip),
      state_(replica.state),
      servers_(replica.servers),
      endpoint_(replica.endpoint),
      executor_(replica.environment.executor),
      memory_([&replica] { return replica.group->heap(); }),
      journal_(executor_, *replica.group, state_, std::move(fatal)),
      census_(state_, servers_),
      decisions_(executor_),
      probe_(state_, servers_, endpoint_),
      address_probe_(servers_, endpoint_),
      address_checks_(executor_, replica.environment.random, state_, servers_, address_probe_),
      lead_(state_, servers_, replica.log, endpoint_),
      files_(state_, journal_, {settings_.replicas, to_ms(settings_.trash)}),
      trees_(state_, census_),
      retention_(
          executor_, state_, journal_, [this] { return collector_.held_back(); }, settings_.let_go_every),
      restore_pause_(executor_, state_,
                     [this] {
                       const ClusterSpace space = admin_.space();
                       return space.few_fit || space.nearly_full + space.full > 0;
                     }),
      expiry_(
          executor_, state_, journal_, open_inodes_, barrier_, restore_pause_,
          [this] { return collector_.held_back(); }, to_ms(settings_.trash)),
      trash_(state_, journal_, expiry_, [this] { return collector_.held_back(); },
             {settings_.trash_items, to_ms(settings_.trash)}),
      policies_(state_, journal_, {settings_.replicas, settings_.minimum_for_writing, to_ms(settings_.trash)}),
      layout_(state_, journal_, servers_, probe_, decisions_, endpoint_, for_layout(settings_, replica.identity.epoch)),
      layouts_(state_, journal_, servers_, layout_, endpoint_, settings_.keys),
      snapshots_(state_, journal_, layout_, expiry_, executor_, settings_.snapshot_step),
      scheduler_(state_, journal_, snapshots_, layout_.writers, executor_),
      syncer_(state_, servers_, layout_, endpoint_),
      written_(state_, journal_, servers_, syncer_),
      packs_(state_, journal_, servers_, layout_, {settings_.replicas, to_ms(settings_.trash)}),
      open_packs_(state_, journal_, servers_, layout_, endpoint_, settings_.keys,
                  {settings_.replicas, to_ms(settings_.trash)}),
      objects_(state_, journal_, layout_, open_packs_, executor_, {settings_.replicas, to_ms(settings_.trash)}),
      compactor_(executor_, state_, journal_, servers_, layout_),
      registrar_(state_, journal_, servers_, address_probe_, replica.log,
                 {settings_.heartbeat, settings_.lease * (MUTANT("lease_times_ten") ? 10 : 1)}),
      collector_(state_, journal_, servers_, endpoint_, settings_.collect_after, replica.group->led_since()),
      copies_(state_, servers_, layout_.health, decisions_, endpoint_,
              {settings_.repair_per_server, settings_.repair_per_cluster}),
      repair_(state_, servers_, layout_, copies_, decisions_, endpoint_, for_repair(settings_)),
      balance_(state_, servers_, layout_, copies_, repair_.planner(), decisions_, endpoint_, for_balance(settings_)),
      outlook_({state_, servers_, collector_.tally(), repair_.planner().clock(),
                [this](ChunkHandle pack) { return compactor_.dead_bytes(pack); }, settings_.replicas}),
      mounts_(state_, journal_, servers_, outlook_, layout_, layouts_, open_packs_, open_inodes_, versions_.holds(),
              subtree_leases_, executor_, {settings_.replicas, to_ms(settings_.trash)}),
      operations_(state_, journal_, servers_, layout_.placer, repair_, balance_, decisions_, census_, outlook_),
      admin_(state_, servers_, replica.log, census_, layout_.activator, replica.checkpointer, collector_,
             replica.reserve, repair_, outlook_,
             {settings_.replicas, settings_.lease, settings_.trash_items, settings_.minimum_for_writing}),
      events_(state_, journal_, replica.events, live_, {}),
      groups_(state_, journal_, syncer_, executor_,
              {to_ms(settings_.trash), [this] { return collector_.held_back(); }, open_inodes_, barrier_}),
      keys_(executor_, state_, journal_, replica.keys,
            {settings_.keys, hex(replica.group->raft().self()), settings_.first_admin, settings_.make_admin,
             [this](ServerId server) { return servers_.up(server, executor_.now()); },
             [&replica](MasterId master) { return replica.group->followers().answers(master); }}),
      backups_(state_, journal_, replica.checkpointer, replica.checkpoints, settings_.keys, replica.keys),
      replica_search_(state_, journal_, servers_, layout_.restores, collector_, endpoint_),
      orphans_(state_, servers_, settings_.orphans_kept),
      masters_(state_, journal_, replica.checkpointer, *replica.group,
               [&replica](std::uint64_t checkpoint) { return replica.leave_alone(checkpoint); }),
      health_(executor_,
              {state_, servers_, *replica.group, census_, admin_, masters_, groups_.monitor(), work_, replica.faults,
               [&replica] { return page_url(replica); }, [this] { return older_clients(); }}),
      alerts_(executor_, state_, journal_, health_, work_, alert_settings(settings_)),
      overview_(endpoint_,
                {state_, census_, collector_, admin_, health_, operations_, masters_, replica.node, replica.history,
                 replica.group->raft().self()},
                {settings_.heartbeat, settings_.replicas}),
      page_(executor_, state_,
            {overview_,
             {mounts_.sessions, scheduler_, groups_.monitor(), events_, gateways_, state_.work()},
             {state_, admin_, policies_, gateways_},
             [this]() -> Result<> {
               if (replica_.group->current()) return check_serving();
               return fail(Code::unavailable, "no majority of the masters answers the leader");
             }}),
      presences_(executor_, state_, journal_, servers_,
                 [this](bus::Event event) { events_.notice(std::move(event)); }) {
  journal_.use_reserve(replica.reserve);
  journal_.watch_group_space([&replica] { return replica.group->followers().short_of_space(); });
  journal_.use_memory_guard(memory_);
  journal_.keep_in(replica.recent);
  if (settings_.keys != nullptr)
    journal_.name_clients([&replica](ClientId client) { return replica.keys.name_of(client); });
  (void)state_.take_dropped();  // by the replayed log: long ago
  journal_.on_applied([this] {
    note_deletions();
    const std::vector<bus::Event> events = replica_.events.follow();
    events_.note(events);
    live_sizes_.note(events);
    expiry_.note(events);
    journal_marker_.note(events);
    overwrite_stamper_.note(events);
    if (replica_.continuous_backup) replica_.continuous_backup->note(events);
    groups_.note_applied();
    if (settings_.history) replica_.history.events().note(events, state_);
    for (const bus::Event& event : events) work_.note_event(event);
  });
  guard();
  registrar_.on_host([this](const std::string& host) { note_host(host); });
  registrar_.on_seen([&replica](ServerId server, const bus::LogPosition& seen) {
    replica.group->note_visit(server, seen);
    return !replica.alone() && replica.group->witnesses().lacks(seen);
  });
  registrar_.on_heartbeat([this](const bus::Heartbeat& beat) {
    delays_.note(beat);
    collector_.tally().note_heartbeat(beat);
    port_checks_.note_delays(beat);
  });
  layout_.failures.on_failed_path = [this](ServerId from, ServerId to) { port_checks_.suspect({from, to}); };
  endpoint_.set_progress_check(
      [this](ChunkHandle) { return chunkservers_advance(endpoint_) || layout_.purges.has_waiters(); });
  registrar_.on_report([this, &replica](const bus::ReportChunks& page) {
    replica.group->note_heard(page.server);
    replica_search_.compare(page);
  });
  if (replica.trust) {
    backups_.add_endorsements([&replica] { return replica.trust->endorser.texts(); });
    lead_.ask_strangers([&replica](bus::Address server) { return epoch_seen_by(*replica.trust, std::move(server)); });
  }
  operations_.check_masters([this](const std::set<std::string>& hosts) { return masters_.needs(hosts); });
  registrar_.name_masters([&replica] { return addresses_of(replica.state, *replica.group); });
  registrar_.on_joining([this](bus::Caller caller, std::string node, bus::Address address) {
    return keys_.bind(std::move(caller), std::move(node), std::move(address), {});
  });
  masters_.on_joining([this](bus::Caller caller, std::string node, bus::Address address, std::string before) {
    return keys_.bind(std::move(caller), std::move(node), std::move(address), std::move(before));
  });
  registrar_.on_damage([this](ServerId server, ChunkHandle handle) {
    events_.notice_of_chunk("chunk.replica_corrupt", handle, server);
  });
  lead_.tell_address([this](const std::string& host) {
    const bus::Address own =
        settings_.advertise.empty() ? bus::advertised(addresses_.control, host) : settings_.advertise;
    return bus::is_wildcard(own) ? bus::Address() : own;
  });
  census_.count_withheld([this](ChunkHandle handle, const Chunk& chunk) {
    const RestorePlanner& restores = layout_.restores;
    if (restores.is_restoring(handle, chunk)) return true;
    return restores.is_old(handle, chunk) && !state_.epoch_confirmed() &&
           restores.find(handle, chunk, executor_.now()).what != RestorePlanner::Finding::What::keep;
  });
  collector_.keep_orphans(settings_.orphans_kept);
  collector_.spare([this](ChunkHandle handle) { return layout_.is_in_the_making(handle); });
  layouts_.on_located([this](ChunkHandle handle) { collector_.note_located(handle); });
  files_.before_finishing([this](InodeId file) {
    const bool exists = state_.names().inode(file) != nullptr;
    return layout_.freezer.wait_until_writable(exists ? state_.names().directory_of(file) : file);
  });
  admin_.watch_schedules([this] { return scheduler_.failing(); });
  watch_work();
  admin_.watch_deletions([this] { return expiry_.warnings(); });
  open_packs_.pause_while([this] { return backups_.is_being_written(); });
  admin_.watch_disk(replica.disk_watch);
  admin_.watch_directories(replica.faults);
  admin_.show_group(*replica.group);
  admin_.watch_memory(memory_);
  layout_.reconfigurer.on_joined = [this](ServerId server, ChunkHandle handle) {
    collector_.tally().note_joined(server, handle);
  };
  balance_.on_moved([this](const BalancePlanner::Move& move) {
    const std::optional<Chunk> chunk = state_.chunks().find(move.handle);
    if (!chunk) return;
    collector_.tally().note_moved_away(move.from, move.handle, known_length(state_, servers_, move.handle, *chunk));
  });
  trash_.give_way([this](std::uint64_t expected) { return admin_.space(expected); }, memory_);
  repair_.on_redundancy([this](ChunkHandle handle, bool whole) {
    events_.notice_of_chunk(whole ? "chunk.whole" : "chunk.under_replicated", handle);
  });
}

Leadership::~Leadership() {
  if (replica_.following) replica_.following->set_led(false);  // it may never have started
  // Fail the running requests. They are safe to retry, because the next leader knows their effects.
  endpoint_.leader().end(Error{Code::lost_link, "this master lost the leadership of its group", {}});
  endpoint_.set_progress_check({});
  state_.stop_clock();
  state_.on_attach({});
  state_.watch(nullptr);
}

Result<> Leadership::check_serving() const {
  const RaftDriver& group = *replica_.group;
  if (group.stopped()) return fail(Code::shutting_down, "the master is stopping");
  Result<> complete = group.check_complete();
  // A leader that has been deposed also lacks entries, until it hears of that.
  if (!complete && group.check_complete(kBehindLasting + 2 * group.round()))
    return fail(Code::unavailable, "another master may lead the group by now");
  if (!complete || !servers_.superseded()) return complete;
  return fail(replica_.alone() ? Code::refused : Code::unavailable,
              "this master is superseded: chunkservers have seen a later log epoch, so it serves no files. Use the "
              "master that they follow");
}

void Leadership::watch_work() {
  admin_.watch_codes([this] {
    std::vector<std::string_view> codes;
    for (const Stoppage& one : work_.stoppages()) codes.push_back(one.code());
    if (masters_.any_too_old()) codes.emplace_back("GFS_MASTERS_LAGGING");
    return codes;
  });
  events_.add_lags = [this](bus::ListCursors::Reply& reply) { return work_.add_lags(reply); };
  groups_.on_leaving = [this](ConsumerGroups::Key key, ClientId member, bool has_failed) {
    return work_reports_.note_leaving(WorkSubject::group(key.first, std::move(key.second)), member, has_failed);
  };
  gateways_.on_report = [this](bus::ReportGateway report, bus::Caller caller) {
    return work_reports_.note_gateway(std::move(report), std::move(caller));
  };
}

std::optional<std::uint64_t> Leadership::free_space() {
  const SpaceOutlook::FileSpace space = outlook_.for_files(settings_.replicas, executor_.now());
  return space.partial || space.total == 0 ? std::nullopt : std::optional(space.free);
}

Task<std::vector<std::string>> Leadership::older_clients() {
  return list_older_clients(&servers_, members_ ? members_->swim() : nullptr, &mounts_.sessions, &gateways_);
}

void Leadership::guard() {
  journal_.guard([this]() -> Result<> {
    if (Result<> serving = check_serving(); !serving) return serving;
    if (const std::string other = servers_.other_master(); !other.empty()) {
      return fail(Code::refused,
                  "the chunkservers follow another master, at {}, so this master rejects all changes. Use that master; "
                  "if it was stopped, restart this one",
                  other);
    }
    if (!servers_.any_ahead(executor_.now())) return {};
    return fail(
        Code::refused,
        "this master rejects all changes: its log is behind what the chunkservers have seen. Its data directory may "
        "have been restored from an old copy");
  });
}

void Leadership::serve() {
  endpoint_.leader().begin();
  endpoint_.leader().set_guard([this](std::string_view kind, bus::Role sender) -> Result<> {
    if ((sender & bus::kAnyClient) == 0 || is_diagnostic(kind)) return {};
    return check_serving();
  });
  files_.serve(endpoint_);
  trees_.serve(endpoint_);
  trash_.serve(endpoint_);
  policies_.serve(endpoint_);
  expiry_.serve(endpoint_);
  layouts_.serve();
  snapshots_.serve(endpoint_);
  scheduler_.serve(endpoint_);
  written_.serve(endpoint_);
  versions_.serve(endpoint_);
  packs_.serve(endpoint_);
  open_packs_.serve();
  objects_.serve(endpoint_);
  shares_.serve(endpoint_);
  gateways_.serve(endpoint_);
  work_reports_.serve(endpoint_);
  mounts_.serve(endpoint_);
  registrar_.serve(endpoint_);
  admin_.serve(endpoint_);
  operations_.serve(endpoint_);
  operations_.find_masters([this] {
    std::vector<bus::Address> others;
    for (const bus::MasterInfo& one : state_.masters()) {
      if (one.id != replica_.group->raft().self()) others.push_back(replica_.group->address_of(one.id));
    }
    return others;
  });
  events_.serve(endpoint_);
  groups_.serve(endpoint_);
  masters_.serve(endpoint_);
  if (settings_.keys != nullptr) keys_.serve(endpoint_);
  collector_.serve();
  backups_.serve(endpoint_);
  orphans_.serve(endpoint_);
  health_.serve(endpoint_);
  alerts_.serve(endpoint_);
  overview_.serve();
  page_.serve(endpoint_);
}

void Leadership::start(Addresses addresses) {
  addresses_ = std::move(addresses);
  state_.start_clock(executor_.now(), executor_.wall_now());
  state_.on_attach([this](InodeId directory, InodeId inode) {
    layout_.freezer.note_opened(directory, inode);
    expiry_.note_attached(directory, inode);
  });
  state_.watch(&subtree_leases_);
  serve();
  subtree_leases_.start();
  if (gossip_bus_ != nullptr) join_gossip(addresses_);
  note_host({});
  replica_.following->set_led(true);
  if (!replica_.alone()) take_over();
  note_outage();
  group_.spawn(tick());
  group_.spawn(advance_log_for_repairs());
  group_.spawn(count_chunks());
  if (replica_.alone()) group_.spawn(lead_.run());
  group_.spawn(trash_.run());
  group_.spawn(retention_.run());
  group_.spawn(expiry_.run());
  group_.spawn(restore_pause_.run(&endpoint_, &servers_));
  group_.spawn(groups_.recover_groups());
  group_.spawn(groups_.remover().run());
  group_.spawn(versions_.run());
  group_.spawn(replica_search_.run());
  group_.spawn(overwrite_stamper_.take_over(replica_.events));
  group_.spawn(confirm_epoch(&state_, &journal_, &layout_, &executor_,
                             RestoredSizes(state_, journal_, layout_.restores, syncer_, executor_)));
  group_.spawn(snapshots_.run());
  group_.spawn(scheduler_.run());
  policies_.on_replicas_changed([this](InodeId file) {
    compactor_.note_replicas(file);
    shared_goals_.note_replicas_changed();
  });
  group_.spawn(compactor_.run());
  group_.spawn(shared_goals_.run());
  group_.spawn(mounts_.sessions.run());
  group_.spawn(address_checks_.run());
  group_.spawn(port_checks_.run());
  group_.spawn(repair_.run());
  if (settings_.balance_threshold > 0) group_.spawn(balance_.run());
  group_.spawn(collector_.run());
  group_.spawn(events_.run());
  group_.spawn(live_sizes_.run());
  group_.spawn(report_health_changes(&executor_, &admin_, &live_));
  group_.spawn(masters_.run());
  group_.spawn(masters_.check_versions());
  if (settings_.keys != nullptr) group_.spawn(keys_.run());
  group_.spawn(presences_.run());
  group_.spawn(work_.run());
  group_.spawn(alerts_.run());
  group_.spawn(alerts_.end_mutes());
  if (settings_.history) group_.spawn(overview_.run());
  if (settings_.history) group_.spawn(overview_.watch());
  if (losses_) group_.spawn(losses_->run());
  if (broadcast_) group_.spawn(broadcast_->run());
}

void Leadership::take_over() {
  for (const auto& [id, known] : state_.servers())
    servers_.add(id, executor_.now(), state_.presence(id) == Presence::left);
  servers_.take_over([this](ServerId id) { return state_.presence(id) == Presence::left; }, executor_.now());
  // Only the leader that forgot a server has dropped it from its table.
  std::vector<ServerId> forgotten;
  for (const auto& [id, server] : servers_.all()) {
    if (!state_.servers().contains(id) && !MUTANT("forgotten_server_stays")) forgotten.push_back(id);
  }
  for (const ServerId id : forgotten) servers_.remove(id);
  for (const auto& [id, server] : servers_.all()) {
    if (!server.registered()) continue;
    bus::LeaderChanged news{replica_.identity.epoch, replica_.group->raft().term()};
    (void)endpoint_.cast(bus::Peer::on(server.route), std::move(news));
  }
}

void Leadership::note_outage() {
  const std::optional<QuorumWatch::Outage> outage = replica_.survey ? replica_.survey->last_outage() : std::nullopt;
  if (!outage || executor_.now() - outage->ended > 1min) return;
  const WallMs began = executor_.wall_now() - to_ms(executor_.now() - outage->began);
  replica_.history.events().add({began, 0, "quorum.lost",
                                 fmt::format("The cluster had no quorum for {}, because {} did not answer",
                                             spoken_time(outage->ended - outage->began), outage->silent)});
}

bus::Event Leadership::describe_leader() const {
  bus::MasterInfo self;
  self.id = replica_.group->raft().self();
  self.address = replica_.group->address_of(self.id);
  const auto logged = std::ranges::find(state_.masters(), self.id, &bus::MasterInfo::id);
  bus::Event event;
  event.machine = machine_name(state_, logged == state_.masters().end() ? self : *logged);
  event.address = self.address;
  return event;
}

void Leadership::leave_machine_of(ServerId server) {
  RaftDriver& group = *replica_.group;
  const auto slow = state_.servers().find(server);
  if (slow == state_.servers().end()) return;
  const auto is_there = [&](MasterId id) {
    return std::ranges::any_of(state_.masters(), [&](const bus::MasterInfo& master) {
      return master.id == id && machine_name(state_, master) == slow->second.name;
    });
  };
  const MasterId heir = group.followers().best_heir();
  if (heir.value != 0 && is_there(group.raft().self()) && !is_there(heir)) (void)group.hand_over(heir);
}

// A master stores no chunks. It learns from gossip which members are alive, probes those that seem dead, and broadcasts
// which servers it has declared lost.
void Leadership::join_gossip(Addresses addresses) {
  gossip::MemberRecord member;
  member.node = node_of(replica_.identity.cluster, replica_.group->raft().self());
  member.role = bus::kMaster;
  member.program = "gfs-master " GFS_VERSION;
  member.address = settings_.gossip_advertise.empty() ? addresses.gossip : settings_.gossip_advertise;
  members_.emplace(executor_, replica_.environment.random, *gossip_bus_, std::move(member),
                   gossip::GossipService::Settings{});
  members_->set_load([this] { return gossip::GossipService::Load{0, 0, endpoint_.counters().served}; });
  members_->serve(endpoint_);
  admin_.set_members(*members_);
  members_->on_change([this](const gossip::Change& change) {
    using enum gossip::MemberStatus;
    if (change.after != suspect && change.after != dead) return;
    group_.spawn(probe_.look_unless_overdue(ServerId{change.node.bytes}));
  });
  losses_.emplace(executor_, servers_, probe_, *members_);
  losses_->on_state = settings_.on_server_state;
  broadcast_.emplace(executor_, servers_, *members_,
                     [this](ServerId server) { return repair_.planner().drained(server); });
  members_->begin(replica_.identity.cluster);
  if (replica_.alone()) return;  // no seeds are needed, because the servers contact this master
  std::vector<bus::Address> seeds;
  for (const auto& [id, known] : state_.servers()) {
    const Result<bus::Address> seed = bus::gossip_at(known.control);
    if (seed && seeds.size() < kSeedsMax) seeds.push_back(*seed);
  }
  members_->set_seeds(std::move(seeds));
}

Task<> Leadership::observe(Sheet& sheet) {
  gossip::add_gossip(sheet, members_ ? members_->swim() : nullptr);
  mounts_.sessions.observe(sheet);
  gateways_.observe(sheet);
  co_await work_.observe(sheet);
  co_await overview_.observe(sheet);
}

Task<> Leadership::tick() {
  while (true) {
    co_await sleep_for_chore(executor_, kTick);
    servers_.note_tick(executor_.now());
    journal_.tick();
    layout_.tick();
    layout_.placer.note_repair_waits(outlook_.without({}, executor_.now()).missing > 0);
    layout_.truncation.conclude_interrupted();
  }
}

// A new checkpoint needs a new op, which an idle cluster does not have. This one changes nothing.
Task<> Leadership::advance_log_for_repairs() {
  while (true) {
    co_await sleep_for_chore(executor_, kTick);
    if (!replica_.faults.any_needs_entries()) continue;
    const OpBody nothing = SetLevelOp{state_.level()};
    if (state_.has_level(level_of(nothing))) (void)co_await journal_.commit(nothing).outcome();
  }
}

Task<> Leadership::count_chunks() {
  while (true) {
    co_await sleep_for_chore(executor_, kCensusTick);
    census_.advance(executor_.now());
    outlook_.advance(executor_.now());
    co_await complete_first_counts(&executor_, &census_, &outlook_);
  }
}

void Leadership::note_deletions() {
  std::vector<DroppedChunk> dropped = state_.take_dropped();
  collector_.tally().note_dropped(dropped);
  outlook_.note_applied(dropped);
  repair_.note_dropped(std::move(dropped));
}

Task<> Leadership::close() { co_await journal_.close(); }

Task<> Leadership::leave_gossip() {
  if (members_) co_await members_->leave();
}

// Records the host under which other machines reach this master. It is advertised if the master listens on a wildcard.
void Leadership::note_host(const std::string& host) {
  admin_.set_host(host);
  const bus::Address address =
      settings_.advertise.empty() ? bus::advertised(addresses_.control, host) : settings_.advertise;
  const bool known = !host.empty() || !settings_.advertise.empty() || !bus::is_wildcard(addresses_.control);
  if (known) replica_.group->set_address(address);
  const bus::Address in_group = replica_.group->address_of(replica_.group->raft().self());
  admin_.set_address(known || in_group.empty() ? address : in_group);
  if (members_) members_->set_host(host);
}

}  // namespace gfs::master
