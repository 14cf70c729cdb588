#include "master/files/queues/queue_service.h"

#include <algorithm>

#include "master/state/mounts/inode_records.h"
#include "master/state/namespace/path.h"
#include "master/state/queues/arrivals.h"

namespace gfs::master {

namespace {

constexpr std::size_t kSettledMax = 1024;
constexpr std::uint32_t kLeaseMin = 100, kLeaseMax = 3'600'000;
constexpr Duration kTurnWaitMax = 30s;
constexpr Duration kMemberSlack = 5s;  // for a member's next request, after its lease or its wait has ended

Result<> check_take(std::uint32_t lease_ms, const std::vector<bus::SettledRecords>& settled) {
  if (lease_ms < kLeaseMin || lease_ms > kLeaseMax)
    return fail(Code::invalid_argument, "a lease of {} ms: it lasts from {} ms to an hour", lease_ms, kLeaseMin);
  if (settled.size() > kSettledMax)
    return fail(Code::too_large, "{} parts of ranges: at most {} are possible at once", settled.size(), kSettledMax);
  return {};
}

void add_rules(TakeFilesOp& op, const bus::TakeFiles& ask) {
  op.has_rules = ask.has_rules;
  if (op.has_rules) {
    op.rules = normalized(ask.rules);
    op.remove = ask.remove;
  }
  for (bus::SettledRecords& part : op.settled) part.dead = part.dead && op.has_rules;
}

std::vector<InodeId> files_done(const DirectoryGroup& group, const bus::TakeFiles& ask) {
  std::set<InodeId> files;
  for (const bus::SettledRecords& part : ask.settled) {
    if (part.fate == bus::Fate::done)
      std::ranges::copy(group.held_by(ask.member, part.range), std::inserter(files, files.end()));
  }
  return {files.begin(), files.end()};
}

// Stored digests of requests leave them out.
TakeRecordsOp without_dead_letters(TakeRecordsOp op) {
  for (bus::SettledRecords& part : op.settled) part.dead = false;
  return op;
}

bool any_done(const std::vector<bus::SettledRecords>& settled) {
  return std::ranges::count(settled, bus::Fate::done, &bus::SettledRecords::fate) > 0;
}

}  // namespace

void QueueService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&QueueService::take>(*this);
  endpoint.serve<&QueueService::take_files>(*this);
  endpoint.serve<&QueueService::retry>(*this);
  endpoint.serve<&QueueService::wait>(*this);
  endpoint.serve<&QueueService::list>(*this);
  endpoint.serve<&QueueService::remove>(*this);
}

Task<bus::TakeRecords::Reply> QueueService::take(bus::TakeRecords ask, bus::Caller caller) {
  co_await check_take(ask.lease_ms, ask.settled);
  if (ask.done.size() > ConsumerGroups::kTakenMax)
    co_await fail(Code::too_large, "{} finished ranges: at most {} are possible at once", ask.done.size(),
                  ConsumerGroups::kTakenMax);
  co_await state_.check_epoch(ask.epoch);
  const bool only_looks = ask.done.empty() && ask.settled.empty() && ask.range.from == ask.range.to;
  if (only_looks && state_.groups().find(ask.inode, ask.group) != nullptr) co_return conclude(ask);
  TakeRecordsOp op{ask.inode, ask.group, ask.member, ask.done, ask.range, 0, ask.generation, ask.settled, ask.tries};
  const std::uint32_t digest = digest_of(without_dead_letters(op));
  const ConsumerGroup* group = state_.groups().find(ask.inode, ask.group);
  const bool is_new = group != nullptr && ask.range.from == group->frontier && ask.range.to > ask.range.from;
  if (is_new && is_beyond_size(ask.inode, ask.range.to) && !syncs_.flies(ask.inode)) {
    co_await begin_sync(ask.inode);
    if (ask.loss_stamp != 0 && ask.loss_stamp < state_.loss_stamp(ask.inode)) op.range = {};
    // The op looks only for later losses. Masters may disagree about those from before log level 7.
    op.stamp_limit = bus::stamp_of(state_.epoch(), state_.index()) + 1;
  } else if (is_new && !co_await make_durable(ask)) {
    op.range = {};
  }
  op.until = journal_.now() + ask.lease_ms;
  Result<Decision> taken = co_await journal_.commit(std::move(op), caller.request, digest, caller.index).outcome();
  if (!taken && taken.error().code != Code::conflict) co_await fail(std::move(taken));
  co_return conclude(ask);
}

bus::TakeRecords::Reply QueueService::conclude(const bus::TakeRecords& ask) {
  const ConsumerGroups::Key key{ask.inode, ask.group};
  const Duration lasts = std::chrono::milliseconds(ask.lease_ms) + kMemberSlack;
  bus::TakeRecords::Reply reply = see(ask);
  monitor_.note_member(key, ask.member, lasts);
  if (!ask.done.empty() || any_done(ask.settled)) monitor_.note_progress(key);
  if (ask.watch) monitor_.note_look(key);
  if (reply.taken) turns_.pass_on(key, ask.member);
  if (ask.watch) reply.standby = !turns_.claim(key, ask.member, executor_.now() + lasts);
  return reply;
}

Task<bus::TakeFiles::Reply> QueueService::take_files(bus::TakeFiles ask, bus::Caller caller) {
  co_await check_take(ask.lease_ms, ask.settled);
  co_await state_.check_epoch(ask.epoch);
  const ConsumerGroups::Key key{ask.inode, ask.group};
  TakeFilesOp op{ask.inode,   ask.group, ask.member, ask.match, ask.from_now, journal_.now() + ask.lease_ms,
                 ask.settled, ask.first, ask.count};
  add_rules(op, ask);
  co_await precheck(state_, op);
  if (!monitor_.note_first_number(key, ask.member, ask.first)) op.count = 0;
  // A restored master does not know yet which files have grown or changed.
  if (state_.restored().is_unsettled()) op.count = 0;
  // A report to a group that was removed does not create it again.
  const DirectoryGroup* group = state_.directory_groups().find(key);
  const bool exists = group != nullptr;
  const bool changes =
      exists ? !op.settled.empty() || (op.count > 0 && has_file_job(key)) : op.settled.empty() || op.count > 0;
  std::vector<InodeId> done = exists ? files_done(*group, ask) : std::vector<InodeId>();
  if (changes || (exists && op.remove && !group->members().remove))
    (void)co_await journal_.commit(op, {}, 0, caller.index);
  (void)co_await remover_.remove_due(std::move(done)).outcome();
  monitor_.note_member(key, ask.member, std::chrono::milliseconds(ask.lease_ms) + kMemberSlack);
  (void)monitor_.note_first_number(key, ask.member, ask.first);
  if (any_done(ask.settled)) monitor_.note_progress(key);
  if (ask.count > 0) turns_.pass_on(key, ask.member);
  bus::TakeFiles::Reply reply = see(ask);
  if (ask.remove) reply.jobs = co_await remover_.freeze_inputs(std::move(op), std::move(reply.jobs));
  co_return reply;
}

Task<bus::RetryFiles::Reply> QueueService::retry(bus::RetryFiles ask, bus::Caller caller) {
  if (ask.paths.size() > bus::RetryFiles::kPathsMax)
    co_await fail(Code::too_large, "{} paths: at most {} are possible at once", ask.paths.size(),
                  bus::RetryFiles::kPathsMax);
  co_await ConsumerGroups::check(ask.group, {});
  RetryFilesOp op{std::move(ask)};
  co_return bus::RetryFiles::Reply{(co_await journal_.commit(std::move(op), caller.request, 0, caller.index)).files};
}

bool QueueService::has_file_job(const ConsumerGroups::Key& key) const {
  const DirectoryGroup* group = state_.directory_groups().find(key);
  return group != nullptr && !state_.restored().is_unsettled() &&
         group->next_due().value_or(INT64_MAX) <= journal_.now();
}

// A job whose file has changed since it was taken has no path. The member only settles it.
bus::TakeFiles::Reply QueueService::see(const bus::TakeFiles& ask) const {
  const ConsumerGroups::Key key{ask.inode, ask.group};
  bus::TakeFiles::Reply reply{.more = has_file_job(key)};
  const DirectoryGroup* group = state_.directory_groups().find(key);
  if (group == nullptr) return reply;
  reply.has_rules = ask.has_rules && group->rules() == normalized(ask.rules);
  reply.appended = group->marked(DirectoryGroup::Mark::appended).size();
  for (const InodeId file : group->held_by(ask.member, {ask.first, ask.first + bus::TakeFiles::kCountMax})) {
    const FileJob& job = group->jobs().at(file);
    std::string path;
    if (job.state == FileJob::State::current) path = covered_path(state_.names(), ask.inode, *group, file);
    if (path.size() > kPathMax) path = shorten_path(path);
    reply.jobs.push_back({job.number, std::move(path), file, job.version, job.tries,
                          state_.restored().append_time(job.since), group->may_repeat(job)});
    if (reply.jobs.back().path.empty()) continue;
    reply.jobs.back().revision = state_.names().inode(file)->revision;
    reply.jobs.back().size = record_of(state_, file).size;
  }
  return reply;
}

Task<bus::WaitForTurn::Reply> QueueService::wait(bus::WaitForTurn ask, bus::Caller) {
  const ConsumerGroups::Key key{ask.inode, ask.group};
  if (ask.leaving) {
    monitor_.note_left(key, ask.member);
    turns_.leave(key, ask.member);
    if (on_leaving) co_await on_leaving(key, ask.member, ask.failed);
    co_return bus::WaitForTurn::Reply{};
  }
  if (state_.directory_groups().find(key) == nullptr && state_.groups().find(ask.inode, ask.group) == nullptr)
    co_return bus::WaitForTurn::Reply{true};
  const Duration longest = std::min<Duration>(std::chrono::milliseconds(ask.wait_ms), kTurnWaitMax);
  monitor_.note_member(key, ask.member, longest + kMemberSlack);
  co_return bus::WaitForTurn::Reply{co_await turns_.wait(key, ask.member, executor_.now() + longest)};
}

Task<bool> QueueService::make_durable(bus::TakeRecords ask) {
  // A sync that is already running may have begun before these records were appended.
  for (int round = 0; round < 2 && is_beyond_size(ask.inode, ask.range.to); ++round) co_await join_sync(ask.inode);
  co_return !is_beyond_size(ask.inode, ask.range.to) &&
      (ask.loss_stamp == 0 || state_.loss_stamp(ask.inode) <= ask.loss_stamp);
}

Task<> QueueService::join_sync(InodeId file) { co_await syncs_.join(file, sync(file)).landing; }

Task<> QueueService::begin_sync(InodeId file) {
  const auto queued = std::make_shared<Promise<void>>();
  Future<void> ready = queued->future();
  // The journal sets its timer for the batch after this one.
  const auto logging = [this, queued] { executor_.after(Duration::zero(), [queued] { queued->set({}); }); };
  TaskGroup waiting;
  waiting.spawn(syncs_.join(file, sync(file, logging)).landing,
                [queued](Result<> done) { queued->set(std::move(done)); });
  co_await std::move(ready);
}

Task<> QueueService::sync(InodeId file, std::function<void()> logging) {
  const SetSizeOp op = co_await syncer_.sync(file, kChunksMax - 1);
  if (!is_beyond_size(file, op.size)) co_return;
  if (logging) logging();
  (void)co_await journal_.commit(op);
}

bool QueueService::is_beyond_size(InodeId file, std::uint64_t offset) const {
  if (MUTANT("queue_taken_before_sync")) return false;
  const Inode* inode = state_.names().inode(file);
  return inode != nullptr && inode->chunks > 0 && offset > inode->size && state_.names().check_changeable(file);
}

// Whether the member has the range follows from the state, not from the decision: the request may repeat one from
// before its lease ended.
bus::TakeRecords::Reply QueueService::see(const bus::TakeRecords& ask) const {
  bus::TakeRecords::Reply reply;
  reply.tries = 0;
  reply.loss_stamp = state_.loss_stamp(ask.inode);
  if (const Inode* file = state_.names().inode(ask.inode)) reply.synced = file->size;
  const ConsumerGroup* group = state_.groups().find(ask.inode, ask.group);
  if (group == nullptr) return reply;  // removed meanwhile
  reply.frontier = group->frontier;
  reply.generation = group->generation;
  const RestorePoint& restored = state_.restored();
  if (group->generation <= restored.cut().index) {  // otherwise its jobs have new ids
    reply.repeats_to = restored.repeats(ask.inode).to;
    reply.repeats_since_ms = restored.append_time(restored.repeats(ask.inode).since);
  }
  const WallMs now = journal_.now();
  for (const TakenRange& one : group->taken) {
    if (one.range == ask.range && one.member == ask.member && one.until > now) {
      reply.taken = true;
      reply.tries = one.tries;
      reply.since_ms = restored.append_time(one.since);
    }
    if (one.until <= now && reply.again.to == 0) reply.again = one.range;
    if (one.until <= now || one.member == ask.member) continue;
    const auto left = static_cast<std::uint64_t>(one.until - now);
    reply.over_ms = reply.over_ms == 0 ? left : std::min(reply.over_ms, left);
  }
  return reply;
}

Task<bus::ListGroups::Reply> QueueService::list(bus::ListGroups, bus::Caller) {
  co_return bus::ListGroups::Reply{monitor_.list()};
}

Task<bus::Done> QueueService::remove(bus::RemoveGroup ask, bus::Caller caller) {
  RemoveGroupOp op{ask.inode, std::move(ask.group)};
  (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::Done{};
}

}  // namespace gfs::master
