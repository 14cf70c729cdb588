#include "master/cluster/cluster_part.h"

#include "base/mutant.h"
#include "base/runtime/chores.h"
#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "master/cluster/keys/path_limit.h"
#include "master/cluster/space/first_counts.h"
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

}  // namespace

ClusterPart::ClusterPart(LogPart& given)
    : log(given),
      faults(log.executor),
      servers({.suspect_after = log.settings.suspect_after, .lost_after = log.settings.lost_after},
              log.settings.chunk_size),
      keys(log.executor, log.state, log.settings.keys,
           {[this](MasterId id) {
              return log.group ? log.group->address_of(id.value == 0 ? log.group->raft().self() : id) : bus::Address();
            },
            [this] { return log.group ? log.group->raft().self() : MasterId(); },
            [this] {
              if (!log.group) return MasterId();
              return log.alone() ? log.group->raft().self() : log.group->raft().leader();
            },
            [this] { return log.group && log.group->current(); }, [this] { return stale_view(); }},
           log.settings.keep_key) {
  log.on_fault = [this](bus::ReportDirectoryFault fault) { return faults.report(std::move(fault), {}); };
  if (log.settings.new_admin) keys.add_admin(log.settings.first_admin);
}

void ClusterPart::serve() {
  const Instant heard = log.executor.now() - (MUTANT("shrink_before_reports") ? log.settings.lost_after : 0s);
  for (const auto& [id, known] : log.state.servers()) servers.add(id, heard, log.state.presence(id) == Presence::left);
  following.emplace(log.state, servers, *log.group);
  following->serve(log.endpoint);
  following->set_survey(*log.survey);
  log.endpoint.serve<&DirectoryFaults::report>(faults);
  if (log.settings.keys == nullptr) return;
  keys.serve(log.endpoint);
  limit_keys(log.endpoint, [this] { return &(stale_view() != nullptr ? *stale_view() : log.state).names(); });
}

void ClusterPart::start(TaskGroup& tasks, const bus::Address& bound) {
  if (log.settings.keys == nullptr) return;
  tasks.spawn(keys.run());
  tasks.spawn(log.trust->watch.introductions().serve(bound, bus::kMaster, [this] { return log.identity.epoch; }));
}

void ClusterPart::prepare_calls(ClusterId cluster) {
  log.endpoint.set_cluster(cluster);
  if (log.settings.keys != nullptr) keys.refresh();  // without their keys no other node can be asked
}

ClusterPart::Leader::Leader(ClusterPart& given, LogPart::Leader& log, bus::Bus* gossip)
    : part(given),
      log_(log.part),
      settings_(log_.settings),
      state_(log_.state),
      servers_(part.servers),
      endpoint_(log_.endpoint),
      executor_(log_.executor),
      journal_(log.journal),
      gossip_bus_(gossip),
      census(state_, servers_),
      decisions(executor_),
      probe(state_, servers_, endpoint_),
      address_probe(servers_, endpoint_),
      address_checks(executor_, log_.random, state_, servers_, address_probe),
      port_checks(state_, servers_, endpoint_),
      lead(state_, servers_, log_.store, endpoint_),
      layout(state_, journal_, servers_, probe, decisions, endpoint_, for_layout(settings_, log_.identity.epoch)),
      layouts(state_, journal_, servers_, layout, endpoint_, settings_.keys),
      syncer(state_, servers_, layout, endpoint_),
      barrier(state_, journal_, servers_, layout, syncer, endpoint_),
      packs(state_, journal_, servers_, layout, {settings_.replicas, to_ms(settings_.trash)}),
      open_packs(state_, journal_, servers_, layout, endpoint_, settings_.keys,
                 {settings_.replicas, to_ms(settings_.trash)}),
      compactor(executor_, state_, journal_, servers_, layout),
      shared_goals(executor_, state_, journal_),
      registrar(state_, journal_, servers_, address_probe, log_.store,
                {settings_.heartbeat, settings_.lease * (MUTANT("lease_times_ten") ? 10 : 1)}),
      collector(state_, journal_, servers_, endpoint_, settings_.collect_after, log_.group->led_since()),
      copies(state_, servers_, layout.health, decisions, endpoint_,
             {settings_.repair_per_server, settings_.repair_per_cluster}),
      repair(state_, servers_, layout, copies, decisions, endpoint_, for_repair(settings_)),
      balance(state_, servers_, layout, copies, repair.planner(), decisions, endpoint_, for_balance(settings_)),
      outlook({state_, servers_, collector.tally(), repair.planner().clock(),
               [this](ChunkHandle pack) { return compactor.dead_bytes(pack); }, settings_.replicas}),
      version_watch(state_, servers_, *log_.group, endpoint_, settings_.repair_after_leaving),
      keys(executor_, state_, journal_, part.keys,
           {settings_.keys, hex(log_.group->raft().self()), settings_.first_admin, settings_.make_admin,
            [this](ServerId server) { return servers_.up(server, executor_.now()); },
            [this](MasterId master) { return log_.group->followers().answers(master); }}),
      masters(state_, journal_, log_.checkpointer, *log_.group,
              [this](std::uint64_t checkpoint) { return log_.leave_alone(checkpoint); }),
      presences(executor_, state_, journal_, servers_, [this](bus::Event event) { on_presence(std::move(event)); }),
      delays(state_, servers_, layout, endpoint_, [this](ServerId server) { leave_machine_of(server); }) {
  journal_.guard([this] { return check_changing(); });
  (void)state_.take_dropped();  // by the replayed log: long ago
  (void)state_.take_unmeasured();
  connect_servers();
  connect_chunks();
  connect_keys();
}

void ClusterPart::Leader::connect_servers() {
  registrar.on_host([this](const std::string& host) { note_host(host); });
  registrar.on_seen([this](ServerId server, const bus::LogPosition& seen) {
    log_.group->note_visit(server, seen);
    return !log_.alone() && log_.group->witnesses().lacks(seen);
  });
  registrar.on_heartbeat([this](const bus::Heartbeat& beat) {
    delays.note(beat);
    collector.tally().note_heartbeat(beat);
    port_checks.note_delays(beat);
  });
  registrar.name_masters([this] { return addresses_of(state_, *log_.group); });
  layout.failures.on_failed_path = [this](ServerId from, ServerId to) { port_checks.suspect({from, to}); };
  lead.tell_address([this](const std::string& host) {
    const bus::Address own =
        settings_.advertise.empty() ? bus::advertised(addresses_.control, host) : settings_.advertise;
    return bus::is_wildcard(own) ? bus::Address() : own;
  });
}

void ClusterPart::Leader::connect_chunks() {
  endpoint_.set_progress_check(
      [this](ChunkHandle) { return chunkservers_advance(endpoint_) || layout.purges.has_waiters(); });
  census.count_withheld([this](ChunkHandle handle, const Chunk& chunk) {
    const RestorePlanner& restores = layout.restores;
    if (restores.is_restoring(handle, chunk)) return true;
    return restores.is_old(handle, chunk) && !state_.epoch_confirmed() &&
           restores.find(handle, chunk, executor_.now()).what != RestorePlanner::Finding::What::keep;
  });
  collector.keep_orphans(settings_.orphans_kept);
  collector.spare([this](ChunkHandle handle) { return layout.is_in_the_making(handle); });
  layouts.on_located([this](ChunkHandle handle) { collector.note_located(handle); });
  layout.reconfigurer.on_joined = [this](ServerId server, ChunkHandle handle) {
    collector.tally().note_joined(server, handle);
  };
  balance.on_moved([this](const BalancePlanner::Move& move) {
    const std::optional<Chunk> chunk = state_.chunks().find(move.handle);
    if (!chunk) return;
    collector.tally().note_moved_away(move.from, move.handle, known_length(state_, servers_, move.handle, *chunk));
  });
}

void ClusterPart::Leader::connect_keys() {
  if (settings_.keys != nullptr) journal_.name_clients([this](ClientId client) { return part.keys.name_of(client); });
  if (log_.trust)
    lead.ask_strangers([this](bus::Address server) { return epoch_seen_by(*log_.trust, std::move(server)); });
  registrar.on_joining([this](bus::Caller caller, std::string node, bus::Address address) {
    return keys.bind(std::move(caller), std::move(node), std::move(address), {});
  });
  masters.on_joining([this](bus::Caller caller, std::string node, bus::Address address, std::string before) {
    return keys.bind(std::move(caller), std::move(node), std::move(address), std::move(before));
  });
}

void ClusterPart::Leader::serve(TaskGroup& tasks, Addresses addresses) {
  addresses_ = std::move(addresses);
  layouts.serve();
  packs.serve(endpoint_);
  open_packs.serve();
  registrar.serve(endpoint_);
  masters.serve(endpoint_);
  if (settings_.keys != nullptr) keys.serve(endpoint_);
  collector.serve();
  if (gossip_bus_ != nullptr) join_gossip(tasks);
  note_host({});
  part.following->set_led(true);
  if (!log_.alone()) take_over();
}

void ClusterPart::Leader::watch(TaskGroup& tasks) {
  tasks.spawn(tick());
  tasks.spawn(count_chunks());
  tasks.spawn(version_watch.run());
  if (log_.alone()) tasks.spawn(lead.run());
}

void ClusterPart::Leader::start(TaskGroup& tasks) {
  tasks.spawn(advance_log_for_repairs());
  tasks.spawn(compactor.run());
  tasks.spawn(shared_goals.run());
  tasks.spawn(layout.holes.run());
  tasks.spawn(layout.holes.run_passes());
  tasks.spawn(address_checks.run());
  tasks.spawn(port_checks.run());
  tasks.spawn(repair.run());
  if (settings_.balance_threshold > 0) tasks.spawn(balance.run());
  tasks.spawn(collector.run());
  tasks.spawn(masters.run());
  if (settings_.keys != nullptr) tasks.spawn(keys.run());
  tasks.spawn(presences.run());
  if (losses) tasks.spawn(losses->run());
  if (broadcast) tasks.spawn(broadcast->run());
}

void ClusterPart::Leader::stop() {
  if (part.following) part.following->set_led(false);  // it may never have started
  endpoint_.set_progress_check({});
}

void ClusterPart::Leader::note_applied() {
  std::vector<DroppedChunk> dropped = state_.take_dropped();
  collector.tally().note_dropped(dropped);
  outlook.note_applied(dropped);
  repair.note_dropped(std::move(dropped));
  for (const ChunkRange& range : state_.take_unmeasured()) layout.holes.note(range);
}

Result<> ClusterPart::Leader::check_serving() const {
  const RaftDriver& group = *log_.group;
  if (group.stopped()) return fail(Code::shutting_down, "the master is stopping");
  Result<> complete = group.check_complete();
  // A leader that has been deposed also lacks entries, until it hears of that.
  if (!complete && group.check_complete(kBehindLasting + 2 * group.round()))
    return fail(Code::unavailable, "another master may lead the group by now");
  if (!complete || !servers_.superseded()) return complete;
  return fail(log_.alone() ? Code::refused : Code::unavailable,
              "this master is superseded: chunkservers have seen a later log epoch, so it serves no files. Use the "
              "master that they follow");
}

Result<> ClusterPart::Leader::check_changing() const {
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
}

// A master stores no chunks. It learns from gossip which members are alive, probes those that seem dead, and broadcasts
// which servers it has declared lost.
void ClusterPart::Leader::join_gossip(TaskGroup& tasks) {
  gossip::MemberRecord member;
  member.node = node_of(log_.identity.cluster, log_.group->raft().self());
  member.role = bus::kMaster;
  member.program = "gfs-master " GFS_VERSION;
  member.address = settings_.gossip_advertise.empty() ? addresses_.gossip : settings_.gossip_advertise;
  members.emplace(executor_, log_.random, *gossip_bus_, std::move(member),
                  gossip::GossipService::Settings{.protocol = settings_.protocol});
  members->set_load([this] { return gossip::GossipService::Load{0, 0, endpoint_.counters().served}; });
  members->serve(endpoint_);
  members->on_change([this, &tasks](const gossip::Change& change) {
    using enum gossip::MemberStatus;
    if (change.after != suspect && change.after != dead) return;
    tasks.spawn(probe.look_unless_overdue(ServerId{change.node.bytes}));
  });
  losses.emplace(executor_, servers_, probe, *members);
  losses->on_state = settings_.on_server_state;
  broadcast.emplace(executor_, servers_, *members,
                    [this](ServerId server) { return repair.planner().drained(server); });
  members->begin(log_.identity.cluster);
  if (log_.alone()) return;  // no seeds are needed, because the servers contact this master
  std::vector<bus::Address> seeds;
  for (const auto& [id, known] : state_.servers()) {
    const Result<bus::Address> seed = bus::gossip_at(known.control);
    if (seed && seeds.size() < kSeedsMax) seeds.push_back(*seed);
  }
  members->set_seeds(std::move(seeds));
}

void ClusterPart::Leader::take_over() {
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
    bus::LeaderChanged news{log_.identity.epoch, log_.group->raft().term()};
    (void)endpoint_.cast(bus::Peer::on(server.route), std::move(news));
  }
}

// Records the host under which other machines reach this master. It is advertised if the master listens on a wildcard.
void ClusterPart::Leader::note_host(const std::string& host) {
  const bus::Address address =
      settings_.advertise.empty() ? bus::advertised(addresses_.control, host) : settings_.advertise;
  const bool known = !host.empty() || !settings_.advertise.empty() || !bus::is_wildcard(addresses_.control);
  if (known) log_.group->set_address(address);
  const bus::Address in_group = log_.group->address_of(log_.group->raft().self());
  on_own_address(host, known || in_group.empty() ? address : in_group);
  if (members) members->set_host(host);
}

void ClusterPart::Leader::leave_machine_of(ServerId server) {
  RaftDriver& group = *log_.group;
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

Task<> ClusterPart::Leader::tick() {
  while (true) {
    co_await sleep_for_chore(executor_, kTick);
    servers_.note_tick(executor_.now());
    journal_.tick();
    layout.tick();
    layout.placer.note_repair_waits(outlook.without({}, executor_.now()).missing > 0);
    layout.truncation.conclude_interrupted();
  }
}

// A new checkpoint needs a new op, which an idle cluster does not have. This one changes nothing.
Task<> ClusterPart::Leader::advance_log_for_repairs() {
  while (true) {
    co_await sleep_for_chore(executor_, kTick);
    if (!part.faults.any_needs_entries()) continue;
    const OpBody nothing = SetLevelOp{kLevel};
    (void)co_await journal_.commit(nothing).outcome();
  }
}

Task<> ClusterPart::Leader::count_chunks() {
  while (true) {
    co_await sleep_for_chore(executor_, kCensusTick);
    census.advance(executor_.now());
    outlook.advance(executor_.now());
    co_await complete_first_counts(&executor_, &census, &outlook);
  }
}

}  // namespace gfs::master
