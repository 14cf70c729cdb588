#include "master/log/log_part.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "bus/monitoring/directory_fault.h"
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

LogPart::Leader::Leader(LogPart& given, std::function<void(Error)> fatal)
    : part(given),
      memory([this] { return part.group->heap(); }),
      journal(part.executor, *part.group, part.state, std::move(fatal)) {
  journal.use_reserve(part.reserve);
  journal.watch_group_space([this] { return part.group->followers().short_of_space(); });
  journal.use_memory_guard(memory);
  journal.keep_in(part.recent);
}

LogPart::LogPart(Environment environment, const Settings& given_settings, MasterState& given_state)
    : executor(environment.executor),
      random(environment.random),
      disk(environment.disk),
      settings(given_settings),
      state(given_state),
      store(disk, random, {.segment_max = settings.log_segment}),
      checkpoints(executor, disk, random),
      events(
          executor, disk,
          {.kept = settings.events_kept,
           .kept_for_cursors = settings.events_kept_for_cursors,
           // Events expire in whole files, so a very small limit needs small files.
           .block = std::clamp<std::size_t>(settings.events_kept_for_cursors / 4, 1024, EventLog::Settings().block),
           .file = std::clamp<std::uint64_t>(settings.events_kept_for_cursors / 4, 1024, EventLog::Settings().file)}),
      checkpointer(executor, checkpoints, store, state, {.after_bytes = settings.checkpoint_after}),
      reserve(disk, settings.log_reserve),
      // The most that the log grows before old segments are deleted.
      disk_watch(executor, disk, settings.log_segment + settings.log_reserve + 2 * settings.checkpoint_after),
      recent(executor, {}),
      votes(disk),
      log_end(executor, disk),
      endpoint(executor, random, environment.bus,
               {.role = bus::kMaster, .program = "gfs-master " GFS_VERSION, .protocol = settings.protocol}) {
  if (settings.keys != nullptr) trust = std::make_unique<GroupSurvey::Keys>(endpoint, disk, *settings.keys);
}

Task<> LogPart::format() {
  identity.cluster = ClusterId::random(random);
  if (settings.save_keys) co_await settings.save_keys(identity.cluster);
  co_await store.format(identity.cluster, identity.epoch);
  co_await save_identity(disk, identity);
  log::info("formatted", {{"cluster", identity.cluster}});
}

Task<> LogPart::join(OwnAddress address) { return join_as({masters_to_join(settings), {}, {}, std::move(address)}); }

Task<> LogPart::join_as(Newcomer newcomer) {
  newcomer.chunk_size = settings.chunk_size;
  // It listens already, and without the key list it would tell clients that their keys are revoked.
  if (trust && settings.keys->used()) (void)trust->watch.refresh();
  identity = co_await join_group(disk, votes, store, endpoint, std::move(newcomer));
}

Task<> LogPart::mend(Mending mending, OwnAddress address) {
  if (settings.recover_alone) {
    co_await fail(Code::refused,
                  "this master's directory was damaged, and is being replaced: its files are in damaged/. To use them "
                  "instead, move them back, remove the file `mending`, and see `gfs-cli log repair`");
  }
  if (!mending.aside) co_await begin_mending(disk, mending);
  const bool joined = co_await kIdentityFile.exists(disk);
  if (!joined) co_await join_as({mending.masters, mending.cluster, mending.before, std::move(address)});
  co_await save_masters(disk, mending.masters);
  co_await end_mending(disk);
}

Task<> LogPart::open_existing() {
  co_await remove_damaged_mending(disk);
  (void)co_await kIdentityFile.repair(disk);
  identity = co_await load_identity(disk);
  if (!settings.key_cluster.nil() && settings.key_cluster != identity.cluster)
    co_await fail(Code::wrong_cluster, "the key of this master is of cluster {}, its directory of cluster {}",
                  settings.key_cluster, identity.cluster);
  // The process that renamed the identity may have died before the name was durable.
  co_await disk.sync_directory("");
}

Task<std::optional<GroupPlace>> LogPart::find_place() {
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
      co_await store.begin_after(identity.cluster, identity.epoch, place->installing);
    }
    place->installing = 0;
    co_await votes.save(identity.cluster, *place);
  }
  co_return place;
}

Task<> LogPart::recover(RaftDriver::Callbacks callbacks, Recovery recovery) {
  if (identity.grouped ? !settings.recover_alone : !settings.adopt_epoch) co_await check_not_superseded(disk);
  if (trust) {
    settings.keys->set_cluster(identity.cluster);
    co_await trust->endorser.load();
  }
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
  if (!alone && (state.index() > 0 ? state.epoch() : store.segment_epoch()) < identity.epoch) {
    co_await fail(Code::corrupt,
                  "the log was cut by `log repair`, or a recovery was interrupted; if all other masters are lost, use "
                  "--recover-alone");
  }
  if (place) {
    const LogEnd::Position found{identity.epoch, place->self, votes.number(), rest.terms.last_term(),
                                 rest.terms.last()};
    co_await check_log_end(*place, found);
  }
  if (alone) co_await lead_alone(place, rest, recovery);
  if (alone) place.reset();
  (void)events.follow();
  recent.begin_after(rest.applied);
  entries = std::make_unique<LogEntries>(executor, disk, store, recent, LogEntries::Settings{identity.epoch});
  const RaftDriver::Settings for_group{identity.cluster,
                                       identity.epoch,
                                       {},
                                       {.election_min = settings.election_timeout,
                                        .election_max = 2 * settings.election_timeout,
                                        .term_skip = kTermSkip},
                                       settings.election_timeout_max,
                                       settings.suspect_after + settings.heartbeat,
                                       settings.measure_heap};
  const RaftDriver::Parts parts{endpoint,    votes,  store, state,      recent,  *entries,
                                checkpoints, events, disk,  disk_watch, log_end, reserve};
  group = std::make_unique<RaftDriver>(parts, for_group, std::move(callbacks), place, std::move(rest));
  co_await reserve.open();
}

Task<> LogPart::check_log_end(GroupPlace place, LogEnd::Position found) {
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

// On a single master, every durable entry is committed, and a new log epoch may start. `lost` is its former membership.
Task<> LogPart::lead_alone(std::optional<GroupPlace> lost, Checkpointer::Rest& rest, const Recovery& recovery) {
  std::optional<std::uint64_t> adopt = settings.adopt_epoch;
  if (lost) {
    const std::uint64_t lowest = co_await recovery.check_group_is_lost(lost->self);
    const std::uint64_t taken = co_await superseding_epoch(disk);
    adopt = std::max({lowest, taken + 1, identity.epoch});  // a crash may have interrupted the begin of identity.epoch
  }
  const Instant now = executor.now();
  const WallMs wall = executor.wall_now();
  const std::uint64_t before = store.last_index();
  const std::uint64_t epoch = co_await choose_epoch(state, identity, adopt);
  const bool is_new_epoch = epoch > state.epoch();
  state.start_clock(now, wall);
  co_await enter_epoch(disk, store, state, identity, epoch, now, wall);
  co_await leave_group(store, state, now, wall);  // a restored backup may still list the old group
  if (is_new_epoch) recovery.on_new_epoch();
  if (is_new_epoch || lost || identity.grouped) co_await clear_superseded(disk);
  if (lost || identity.grouped) {
    co_await log_end.remove();
    co_await votes.remove();
    Identity single = identity;
    single.grouped = false;
    co_await save_identity(disk, single);
    identity = single;
    log::warn("group_left", {{"epoch", epoch}, {"why", "an operator said that all other masters are lost"}});
  }
  rest.terms.append(store.term(), store.last_index() - before);
  rest.applied = store.last_index();
  rest.members = {{rest.terms.base(), {}}};
}

void LogPart::serve(bus::Address address) {
  group->set_address(std::move(address));
  checkpointer.ask_terms([this](std::uint64_t index) { return group->raft().log().term_at(index); });
  checkpointer.on_written([this](std::uint64_t index) { group->note_checkpoint(index); });
  endpoint.set_cluster(identity.cluster);
  endpoint.set_index([this] { return state.index(); });
  past_events_.serve(endpoint);
  group->serve();
  survey = std::make_unique<GroupSurvey>(endpoint, state, *group, trust.get(), settings.join);
  survey->serve();
}

void LogPart::start(TaskGroup& tasks) {
  tasks.spawn(survey->run());
  tasks.spawn(disk_watch.run());
  tasks.spawn(tidy());
  tasks.spawn(scrubber_.emplace(*this).run());
  group->start();
}

Task<> LogPart::stop() {
  endpoint.stop();
  co_await checkpointer.stop();
  co_await events.stop();
  co_await log_end.stop();
}

Task<> LogPart::tidy() {
  while (true) {
    co_await executor.sleep(1s);
    checkpointer.tick();
    events.trim(state);
    if (!alone()) (void)co_await note_masters().outcome();
    if (!group->leads() && reserve.spent()) (void)co_await reserve.restore().outcome();
    Result<> saved;
    if (trust) saved = co_await trust->endorser.save().outcome();
    if (!saved) log::write_limited(log::Level::warn, "endorsements_not_saved", {{"why", saved.error().text()}});
  }
}

Task<> LogPart::reload_hints() {
  if (!alone()) noted_masters_ = co_await load_masters(disk);
  if (trust) co_await trust->endorser.load();
}

std::vector<bus::Address> LogPart::other_masters() const {
  std::vector<bus::Address> others;
  for (const bus::MasterInfo& one : state.masters()) {
    const bus::Address address = group->address_of(one.id);
    if (one.id != group->raft().self() && !address.empty()) others.push_back(address);
  }
  return others;
}

Task<> LogPart::note_masters() {
  std::vector<bus::Address> others = other_masters();
  if (others == noted_masters_ || state.masters().empty()) co_return;
  co_await save_masters(disk, others);
  noted_masters_ = std::move(others);
}

Task<> LogPart::leave_alone(std::uint64_t checkpoint) {
  Identity member = identity;
  member.grouped = true;
  co_await group->leave_alone(checkpoint);
  co_await save_identity(disk, member);
  identity = member;
}

Task<> LogPart::report_fault(bus::ReportDirectoryFault fault) {
  (void)co_await on_fault(fault);
  co_await bus::report_directory_fault(endpoint, other_masters(), fault);
}

}  // namespace gfs::master
