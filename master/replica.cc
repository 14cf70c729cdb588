#include "master/replica.h"

#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/cluster/keys/path_limit.h"
#include "master/cluster/masters/lost_group_check.h"
#include "master/cluster/servers/probes/takeover_check.h"
#include "master/files/backup/restore.h"
#include "master/health/web/history_copier.h"
#include "master/log/consensus/mending.h"
#include "master/log/consensus/recovery_error.h"
#include "master/log/consensus/superseded_file.h"
#include "master/log/recovery/epoch_adoption.h"

namespace gfs::master {

namespace {

constexpr std::uint64_t kTermSkip = 1000;

// A token names all masters, and the first of them may be down.
std::vector<bus::Address> masters_to_join(const Settings& settings) {
  std::vector<bus::Address> all;
  if (settings.keys != nullptr) all = settings.keys->masters();
  std::erase(all, settings.join);
  all.insert(all.begin(), settings.join);
  return all;
}

}  // namespace

Replica::Replica(Environment given, const Settings& given_settings, RaftDriver::Callbacks given_callbacks)
    : environment(given),
      settings(given_settings),
      callbacks(std::move(given_callbacks)),
      state(settings.chunk_size),
      log(environment.disk, environment.random, {.segment_max = settings.log_segment}),
      checkpoints(environment.executor, environment.disk, environment.random),
      events(
          environment.executor, environment.disk,
          {.kept = settings.events_kept,
           .kept_for_cursors = settings.events_kept_for_cursors,
           // Events expire in whole files, so a very small limit needs small files.
           .block = std::clamp<std::size_t>(settings.events_kept_for_cursors / 4, 1024, EventLog::Settings().block),
           .file = std::clamp<std::uint64_t>(settings.events_kept_for_cursors / 4, 1024, EventLog::Settings().file)}),
      checkpointer(environment.executor, checkpoints, log, state, {.after_bytes = settings.checkpoint_after}),
      reserve(environment.disk, settings.log_reserve),
      // The most that the log grows before old segments are deleted.
      disk_watch(environment.executor, environment.disk,
                 settings.log_segment + settings.log_reserve + 2 * settings.checkpoint_after),
      recent(environment.executor, {}),
      votes(environment.disk),
      servers({.suspect_after = settings.suspect_after, .lost_after = settings.lost_after}, settings.chunk_size),
      endpoint(environment.executor, environment.random, environment.bus,
               {.role = bus::kMaster, .program = "gfs-master " GFS_VERSION}),
      keys(environment.executor, state, settings.keys,
           {[this](MasterId id) {
              return group ? group->address_of(id.value == 0 ? group->raft().self() : id) : bus::Address();
            },
            [this] { return group ? group->raft().self() : MasterId(); },
            [this] {
              if (!group) return MasterId();
              return group->raft().alone() ? group->raft().self() : group->raft().leader();
            },
            [this] { return group && group->current(); }, [this] { return survivor ? survivor->view() : nullptr; }},
           settings.keep_key) {
  if (settings.keys != nullptr) trust = std::make_unique<GroupSurvey::Keys>(endpoint, environment.disk, *settings.keys);
  if (settings.new_admin) keys.add_admin(settings.first_admin);
}

Replica::~Replica() { endpoint.stop(); }

Task<> Replica::format() {
  identity.cluster = ClusterId::random(environment.random);
  if (settings.save_keys) co_await settings.save_keys(identity.cluster);
  co_await log.format(identity.cluster, identity.epoch);
  co_await save_identity(environment.disk, identity);
  log::info("formatted", {{"cluster", identity.cluster}});
}

Task<> Replica::restore() {
  const Backup& backup = *settings.restore;
  // Ask the backup's servers whether another master is running. Connecting to them needs the cluster's keys.
  state = co_await load_backup(backup, settings.chunk_size);
  endpoint.set_cluster(backup.about.cluster);
  if (settings.keys != nullptr) keys.refresh();
  const TakeoverCheck check = co_await check_takeover(endpoint, state, backup.about.epoch);
  if (!backup.master_is_off) co_await check.expect_majority();
  const std::uint64_t epoch = check.epoch;
  identity = {backup.about.cluster, epoch, false};
  (void)co_await choose_epoch(state, identity, std::nullopt);
  if (trust) {  // before the identity, which makes the directory one that can be started
    settings.keys->set_cluster(identity.cluster);
    trust->endorser.merge(backup.about.endorsements);
    co_await trust->endorser.save();
  }
  identity = co_await master::restore(environment.disk, checkpoints, log, backup, epoch);
  log::info("restored", {{"cluster", identity.cluster},
                         {"epoch", epoch},
                         {"index", state.index()},
                         {"made_ms", state.index() > backup.about.index ? state.shown_time() : backup.about.time_ms}});
}

Task<> Replica::join(Newcomer newcomer) {
  newcomer.chunk_size = settings.chunk_size;
  // It listens already, and without the key list it would tell clients that their keys are revoked.
  if (trust && settings.keys->used()) (void)trust->watch.refresh();
  identity = co_await join_group(environment.disk, votes, log, endpoint, std::move(newcomer));
}

Task<> Replica::open(std::function<Result<>()> listen, std::function<bus::Address(const std::string&)> address) {
  std::optional<Mending> mending = co_await load_mending(environment.disk);
  bool fresh = settings.format || settings.restore;
  if (!mending && !settings.join.empty() && !fresh) fresh = !co_await kIdentityFile.exists(environment.disk);
  // Checked before the lock leaves its file in a directory that is not ours, and again with the lock, because another
  // process may have formatted the directory meanwhile.
  if (fresh) {
    co_await (settings.restore ? check_restorable(environment.disk) : check_empty(environment.disk));
    co_await listen();  // an address that cannot be used must not leave a formatted directory
  }
  lock = settings.lock;
  if (!lock) lock = co_await environment.disk.lock("LOCK");
  if (!fresh) mending = co_await load_mending(environment.disk);  // another process may have completed it
  if (fresh) {
    if (settings.restore) co_await clear_unfinished(environment.disk);
    co_await check_empty(environment.disk);
    if (settings.restore) {
      co_await restore();
    } else if (settings.format) {
      co_await format();
    } else {
      co_await join({masters_to_join(settings), {}, {}, std::move(address)});
    }
  } else if (mending) {
    co_await listen();
    co_await mend(std::move(*mending), std::move(address));
  }
  if (!fresh) {
    co_await remove_damaged_mending(environment.disk);
    (void)co_await kIdentityFile.repair(environment.disk);
    identity = co_await load_identity(environment.disk);
    if (!settings.key_cluster.nil() && settings.key_cluster != identity.cluster)
      co_await fail(Code::wrong_cluster, "the key of this master is of cluster {}, its directory of cluster {}",
                    settings.key_cluster, identity.cluster);
    // The process that renamed the identity may have died before the name was durable.
    co_await environment.disk.sync_directory("");
  }
  if (identity.grouped ? !settings.recover_alone : !settings.adopt_epoch)
    co_await check_not_superseded(environment.disk);
  if (trust) {
    settings.keys->set_cluster(identity.cluster);
    co_await trust->endorser.load();
  }
  co_await recover();
  co_await reserve.open();
}

Task<> Replica::mend(Mending mending, std::function<bus::Address(const std::string&)> address) {
  if (settings.recover_alone) {
    co_await fail(Code::refused,
                  "this master's directory was damaged, and is being replaced: its files are in damaged/. To use them "
                  "instead, move them back, remove the file `mending`, and see `gfs-cli log repair`");
  }
  if (!mending.aside) co_await begin_mending(environment.disk, mending);
  const bool joined = co_await kIdentityFile.exists(environment.disk);
  if (!joined) co_await join({mending.masters, mending.cluster, mending.before, std::move(address)});
  co_await save_masters(environment.disk, mending.masters);
  co_await end_mending(environment.disk);
}

Task<std::optional<GroupPlace>> Replica::find_place() {
  Result<std::optional<GroupPlace>> loaded = co_await votes.load(identity.cluster, identity.grouped).outcome();
  if (!loaded && settings.recover_alone && is_damage(loaded.error())) loaded.emplace();
  std::optional<GroupPlace> place = co_await std::move(loaded);
  if (place && settings.adopt_epoch && !settings.recover_alone) {
    co_await fail(
        recovery_error("this directory belongs to a member of a group: only --recover-alone begins a log epoch there, "
                       "if all other masters are lost"));
  }
  if (place && place->installing != 0) {
    // If the checkpoint is missing, the crash happened before the log was changed.
    const bool there = co_await checkpoints.has(place->installing);
    if (there) {
      PROBE("a master began its log anew after a checkpoint of another one");
      co_await log.begin_after(identity.cluster, identity.epoch, place->installing);
    }
    place->installing = 0;
    co_await votes.save(identity.cluster, *place);
  }
  co_return place;
}

Task<> Replica::recover() {
  std::optional<GroupPlace> place = co_await find_place();
  const bool alone = !place || settings.recover_alone;
  checkpointer.keep(events);
  Checkpointer::Rest rest;
  rest.alone = alone;
  co_await checkpointer.recover(identity.cluster, identity.epoch, &rest);
  if ((settings.keys == nullptr || !settings.keys->used()) && !state.keys().empty() && !state.keys().open()) {
    co_await fail(Code::not_allowed,
                  "the cluster has keys, but this master's key (the file `key` in its directory) is missing; restore "
                  "it from a copy");
  }
  // A crash in lead_alone() may have removed the vote of a master that has left its group.
  const bool has_left = identity.epoch > 1 && state.epoch() == identity.epoch && state.masters().empty();
  if (identity.grouped && !place && !has_left && !MUTANT("missing_vote_means_alone")) {
    if (!settings.recover_alone) {
      co_await fail(Code::corrupt, "the file `vote` is missing, but this master belongs to a group");
    }
    place = GroupPlace{(co_await log_end.load(identity.epoch)).self, {}, 0};
  }
  // With the new epoch, it would supersede the masters that have the whole log.
  if (!alone && (state.index() > 0 ? state.epoch() : log.segment_epoch()) < identity.epoch) {
    co_await fail(Code::corrupt,
                  "the log was cut by `log repair`, or a recovery was interrupted; if all other masters are lost, use "
                  "--recover-alone");
  }
  if (place) {
    const LogEnd::Position found{identity.epoch, place->self, votes.number(), rest.terms.last_term(),
                                 rest.terms.last()};
    co_await check_log_end(*place, found);
  }
  if (alone) co_await lead_alone(place, rest);
  if (alone) place.reset();
  (void)events.follow();
  recent.begin_after(rest.applied);
  entries = std::make_unique<LogEntries>(environment.executor, environment.disk, log, recent,
                                         LogEntries::Settings{identity.epoch});
  const RaftDriver::Settings for_group{identity.cluster,
                                       identity.epoch,
                                       {},
                                       {.election_min = settings.election_timeout,
                                        .election_max = 2 * settings.election_timeout,
                                        .term_skip = kTermSkip},
                                       settings.election_timeout_max,
                                       settings.suspect_after + settings.heartbeat,
                                       settings.measure_heap};
  const RaftDriver::Parts parts{endpoint,         votes,      log,     state,  recent, *entries, checkpoints, events,
                                environment.disk, disk_watch, log_end, reserve};
  group = std::make_unique<RaftDriver>(parts, for_group, callbacks, place, std::move(rest));
}

Task<> Replica::check_log_end(GroupPlace place, LogEnd::Position found) {
  Result<> complete = co_await log_end.check(found).outcome();
  if (settings.recover_alone) {
    if (!complete) log::error("recovered_from_damage", {{"why", complete.error().message}});
    co_return;
  }
  co_await std::move(complete);
  co_await votes.save(identity.cluster, place);  // the last process may have died before its sync
  found.vote = votes.number();
  co_await log_end.retract(found);  // from now on, the id has a second copy
}

Task<std::uint64_t> Replica::check_recovery(MasterId self) {
  endpoint.set_cluster(identity.cluster);
  if (settings.keys != nullptr) keys.refresh();  // without their keys no other node can be asked
  const std::uint64_t epoch = co_await check_group_is_lost(endpoint, state, self, trust.get());
  const std::uint64_t taken = co_await superseding_epoch(environment.disk);
  co_return std::max({epoch, taken + 1, identity.epoch});  // a crash may have interrupted the begin of identity.epoch
}

// On a single master, every durable entry is committed, and a new log epoch may start. `lost` is its former membership.
Task<> Replica::lead_alone(std::optional<GroupPlace> lost, Checkpointer::Rest& rest) {
  std::optional<std::uint64_t> adopt = settings.adopt_epoch;
  if (lost) adopt = co_await check_recovery(lost->self);
  const Instant now = environment.executor.now();
  const WallMs wall = environment.executor.wall_now();
  const std::uint64_t before = log.last_index();
  const std::uint64_t epoch = co_await choose_epoch(state, identity, adopt);
  const bool is_new_epoch = epoch > state.epoch();
  state.start_clock(now, wall);
  co_await enter_epoch(environment.disk, log, state, identity, epoch, now, wall);
  co_await leave_group(log, state, now, wall);  // a restored backup may still list the old group
  if (is_new_epoch) {                           // the lost part of the log may have revoked some
    for (const std::string& key : describe_valid_keys(state)) log::warn("key_valid_after_restore", {{"key", key}});
  }
  if (is_new_epoch || lost || identity.grouped) co_await clear_superseded(environment.disk);
  if (lost || identity.grouped) {
    co_await log_end.remove();
    co_await votes.remove();
    Identity single = identity;
    single.grouped = false;
    co_await save_identity(environment.disk, single);
    identity = single;
    log::warn("group_left", {{"epoch", epoch}, {"why", "an operator said that all other masters are lost"}});
  }
  rest.terms.append(log.term(), log.last_index() - before);
  rest.applied = log.last_index();
  rest.members = {{rest.terms.base(), {}}};
}

void Replica::start(bus::Address address, const bus::Address& bound) {
  group->set_address(std::move(address));
  checkpointer.ask_terms([this](std::uint64_t index) { return group->raft().log().term_at(index); });
  checkpointer.on_written([this](std::uint64_t index) { group->note_checkpoint(index); });
  for (const auto& [id, known] : state.servers())
    servers.add(id, environment.executor.now() - (MUTANT("shrink_before_reports") ? settings.lost_after : 0s),
                state.presence(id) == Presence::left);
  ShippingService::Settings for_shadows{.epoch = identity.epoch, .shadows_max = settings.shadows_max};
  shipping = std::make_unique<ShippingService>(log, recent, *entries, checkpointer, checkpoints, for_shadows);
  shipping->watch(group->raft());
  const LogEntries::Settings for_people{.epoch = identity.epoch, .reads_max = 1};
  entries_for_people = std::make_unique<LogEntries>(environment.executor, environment.disk, log, recent, for_people);
  log_service = std::make_unique<LogService>(environment.disk, log, recent, *entries_for_people);
  following = std::make_unique<FollowerService>(state, servers, *group);
  endpoint.set_cluster(identity.cluster);
  endpoint.set_index([this] { return state.index(); });
  shipping->serve(endpoint);
  past_events.serve(endpoint);
  log_service->serve(endpoint);
  following->serve(endpoint);
  survivor = std::make_unique<Survivor>(endpoint, state, recent, *group, settings.keys);
  tasks.spawn(survivor->run());
  group->serve();
  node.serve();
  endpoint.serve<&DirectoryFaults::report>(faults);
  if (settings.keys != nullptr) {
    keys.serve(endpoint);
    limit_keys(endpoint, [this] { return &(survivor->view() != nullptr ? *survivor->view() : state).names(); });
    tasks.spawn(keys.run());
    tasks.spawn(trust->watch.introductions().serve(bound, bus::kMaster, [this] { return identity.epoch; }));
  }
  survey = std::make_unique<GroupSurvey>(endpoint, state, *group, trust.get(), settings.join);
  survey->serve();
  following->set_survey(*survey);
  tasks.spawn(survey->run());
  tasks.spawn(disk_watch.run());
  tasks.spawn(tidy());
  tasks.spawn(scrubber.emplace(*this).run());
  if (settings.history) tasks.spawn(copy_history(*this));
  group->start();
  if (settings.backup.disk != nullptr) tasks.spawn(continuous_backup.emplace(*this).run());
}

Task<> Replica::tidy() {
  while (true) {
    co_await environment.executor.sleep(1s);
    checkpointer.tick();
    events.trim(state);
    if (!alone()) (void)co_await note_masters().outcome();
    if (!group->leads() && reserve.spent()) (void)co_await reserve.restore().outcome();
    Result<> saved;
    if (trust) saved = co_await trust->endorser.save().outcome();
    if (!saved) log::write_limited(log::Level::warn, "endorsements_not_saved", {{"why", saved.error().text()}});
  }
}

Task<> Replica::reload_hints() {
  if (!alone()) noted_masters_ = co_await load_masters(environment.disk);
  if (trust) co_await trust->endorser.load();
}

std::vector<bus::Address> Replica::other_masters() const {
  std::vector<bus::Address> others;
  for (const bus::MasterInfo& one : state.masters()) {
    const bus::Address address = group->address_of(one.id);
    if (one.id != group->raft().self() && !address.empty()) others.push_back(address);
  }
  return others;
}

Task<> Replica::note_masters() {
  std::vector<bus::Address> others = other_masters();
  if (others == noted_masters_ || state.masters().empty()) co_return;
  co_await save_masters(environment.disk, others);
  noted_masters_ = std::move(others);
}

Task<> Replica::leave_alone(std::uint64_t checkpoint) {
  Identity member = identity;
  member.grouped = true;
  co_await group->leave_alone(checkpoint);
  co_await save_identity(environment.disk, member);
  identity = member;
}

Task<> Replica::stop() {
  if (group) co_await group->stop();
  if (continuous_backup) co_await continuous_backup->flush();
  tasks.cancel();
  endpoint.stop();
  co_await checkpointer.stop();
  co_await events.stop();
  co_await log_end.stop();
}

}  // namespace gfs::master
