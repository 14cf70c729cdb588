#include "master/cluster/layout/chunk_activator.h"

#include <algorithm>

#include "base/probe.h"
#include "master/state/namespace/rules.h"
#include "master/state/stepwise_copy.h"

namespace gfs::master {

namespace {

constexpr int kRoundsMax = 8, kReadyRoundsMax = 4;
// A waiting client is told that its request makes progress. Orders that keep failing are none, so it gets an error.
constexpr int kOrdersAlwaysTried = 2;
constexpr Duration kFurtherOrdersWithin = 5s;
constexpr Duration kLook = 250ms;
constexpr Duration kUnloggedWait = 500ms;  // the ordinary activation then joins the one that the primary has begun
constexpr Duration kRenewalFirst = 100ms, kRenewalLast = 5s;  // pauses between versions that only answer a conflict
constexpr Duration kRenewalsKept = 60s;

bool has_own_minimum(const MasterState& state, InodeId file) {
  const Namespace& names = state.names();
  return names.inode(file) != nullptr && effective_policy(names, names.directory_of(file)).minimum_for_writing > 0;
}

}  // namespace

Task<> ChunkActivator::activate(ChunkHandle handle, Version failed) { return join_attempt(handle, {.failed = failed}); }

Task<> ChunkActivator::settle(ChunkHandle handle) {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) co_await fail(Code::not_found, "chunk {} no longer exists", handle);
  auto found = inactive_.find(handle);
  const bool renew = found != inactive_.end() && found->second.version == chunk->configuration.version &&
                     now() - found->second.since >= suspect_after_;
  co_await join_attempt(handle, {.renew = renew, .background = true});
}

SessionId ChunkActivator::session_of(ServerId server) const {
  const Server* present = servers_.find(server);
  return present != nullptr ? present->session : SessionId{};
}

Task<ChunkActivator::Sessions> ChunkActivator::activate_unlogged(ChunkHandle handle, Chunk chunk) {
  Sessions sessions;
  for (const ServerId server : chunk.configuration.members) sessions[server] = session_of(server);
  std::string what = "activating a new chunk";
  (void)co_await with_deadline(executor_, now() + kUnloggedWait, std::move(what),
                               orders_.configure(handle, chunk, false));
  co_await state_.check_file(chunk.inode);
  if (must_be_frozen(handle, chunk)) co_await fail(Code::conflict, "a snapshot of file {} has begun", chunk.inode);
  opened_(chunk.inode);
  co_return sessions;
}

Task<> ChunkActivator::conclude_unlogged(ChunkHandle handle, Chunk chunk, Sessions sessions) {
  const Configuration& first = chunk.configuration;
  const std::optional<Chunk> logged = state_.chunks().find(handle);
  if (!logged) (void)co_await orders_.release(first.primary, handle, first.version, false).outcome();
  if (!logged || logged->configuration.version != first.version) co_return;
  for (const auto& [server, session] : sessions) {
    if (session_of(server) == session) servers_.note(server, handle, first.version, 0);
  }
  active_.note(handle, {first.version, sessions.at(first.primary)});
}

Task<> ChunkActivator::add_member(ChunkHandle handle, ServerId learner) {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk || chunk->configuration.unwritten || chunk->configuration.has(learner)) co_return;
  Situation larger = health_.situation(handle, *chunk);
  larger.new_member = learner;
  larger.reserved = reserved_(handle, *chunk);
  (void)co_await reconfigurer_.change(handle, *chunk, std::move(larger));
  co_await join_attempt(handle, {.background = true});
}

Task<> ChunkActivator::drop_impaired(ChunkHandle handle) {
  if (!servers_.impaired().any(now())) co_return;
  written_.note(handle, now());
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) co_return;
  std::optional<Situation> without = health_.without_impaired(handle, *chunk);
  if (!without) co_return;
  PROBE("writers continue without an impaired member");
  (void)co_await reconfigurer_.change(handle, *chunk, *std::move(without)).outcome();  // else they stay slow
}

Task<> ChunkActivator::make_writable(ChunkHandle handle, Version failed) {
  co_await drop_impaired(handle);
  co_await make_ready(handle, failed, false);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (chunk && !must_be_frozen(handle, *chunk)) opened_(chunk->inode);
}

bool ChunkActivator::is_active(ChunkHandle handle, const Chunk& chunk) const {
  if (!active_.is_led(handle, chunk)) return false;
  if (must_be_frozen(handle, chunk) && !active_.is_frozen(handle, chunk)) return false;
  const Inode* inode = state_.names().inode(chunk.inode);
  if (inode != nullptr && inode->ack != chunk.configuration.ack) return false;
  return health_.all_usable(handle, chunk.configuration);
}

bool ChunkActivator::must_be_frozen(ChunkHandle handle, const Chunk& chunk) const {
  return (chunk.shared() && !is_open_pack(handle, chunk)) || frozen_.contains(handle) ||
         is_in_closed_tree(chunk.inode) || awaits_copy(state_.names(), chunk.inode) ||
         closed_files_.contains(chunk.inode) || state_.names().is_barred(chunk.inode);
}

bool ChunkActivator::is_in_closed_tree(InodeId inode) const {
  return std::ranges::any_of(closed_trees_, [&](InodeId head) { return state_.names().is_within(inode, head); });
}

void ChunkActivator::forget_if(const std::function<bool(ChunkHandle)>& gone) {
  std::erase_if(inactive_, [&](const auto& one) { return gone(one.first); });
  std::erase_if(failed_, [&](const auto& one) { return gone(one.first); });
  std::erase_if(renewals_, [&](const auto& one) { return gone(one.first); });
}

Task<> ChunkActivator::make_ready(ChunkHandle handle, Version failed, bool frozen) {
  for (int round = 0; round < kReadyRoundsMax; ++round) {
    std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (!chunk || must_be_frozen(handle, *chunk) != frozen) co_return;
    const bool failing = failed.value != 0 && failed == chunk->configuration.version;
    const bool is_frozen = active_.is_frozen(handle, *chunk);
    const bool ready = frozen ? is_frozen : is_active(handle, *chunk) && !is_frozen;
    if (!failing && ready) co_return;
    Result<> activated = co_await activate(handle, failing ? failed : Version{}).outcome();
    chunk = state_.chunks().find(handle);
    if (!chunk) co_return;
    co_await std::move(activated);
    // Nobody may write before the log says that the version was active. It may have a successor by now.
    if (chunk->configuration.settled != chunk->configuration.version) continue;
    if (active_.is_frozen(handle, *chunk) == frozen) co_return;
  }
  co_await fail(Code::unavailable, "chunk {}: its configuration keeps changing", handle);
}

Task<> ChunkActivator::join_attempt(ChunkHandle handle, Purpose purpose) {
  Task<> landing = attempts_.join(handle, attempt(handle, purpose)).landing;
  co_await std::move(landing);
}

Task<> ChunkActivator::attempt(ChunkHandle handle, Purpose purpose) {
  bool renewed = false, renew = keeps_failing(handle, purpose.failed) || purpose.renew;
  const Instant begun = now();
  for (int round = 0, orders = 0; round < kRoundsMax; ++round) {
    std::optional<Chunk> found = state_.chunks().find(handle);
    if (!found) co_await fail(Code::not_found, "chunk {} no longer exists", handle);
    Chunk chunk = *std::move(found);
    if (restores_.is_old(handle, chunk)) {
      co_await reconfigurer_.restore(handle);
      continue;
    }
    Situation situation = health_.situation(handle, chunk);
    // A member that has promised a version could no longer take its replica out of quarantine.
    const auto is_missing = [](const MemberStatus& one) { return one.standing == Standing::missing; };
    if (restores_.is_restoring(handle, chunk) && std::ranges::all_of(situation.members, is_missing))
      co_await fail(Code::unavailable, "chunk {}: no member has held it since the master was restored", handle);
    if (std::exchange(renew, false)) {
      PROBE("a version that keeps failing is renewed");
      situation.renew = true;
    }
    const Inode* inode = state_.names().inode(chunk.inode);
    if (inode != nullptr && inode->ack != chunk.configuration.ack) situation.renew = true;
    if (active_.has_lagging_member(handle, chunk.configuration.version)) situation.renew = true;
    situation.reserved = purpose.background ? reserved_(handle, chunk) : failures_.too_full_to_take_over(handle, chunk);
    const bool changed = co_await reconfigurer_.change(handle, chunk, std::move(situation));
    if (changed) continue;
    if (++orders > kOrdersAlwaysTried && now() - begun > kFurtherOrdersWithin) break;
    const Version version = chunk.configuration.version;
    Result<bool> active = co_await order(handle, std::move(chunk)).outcome();
    if (!active) note_inactive(handle, version);
    if (!active && active.error().code == Code::conflict && !std::exchange(renewed, true)) {
      co_await renew_after_conflict(handle, version);
      continue;
    }
    if (!active && active.error().code == Code::conflict) {
      co_await fail(Code::unavailable, "chunk {} version {}: its primary did not take the version after it either: {}",
                    handle, version, active.error().message);
    }
    const bool done = co_await std::move(active);
    if (done) co_return;
  }
  co_await fail(Code::unavailable, "chunk {}: its configuration did not settle", handle);
}

Task<bool> ChunkActivator::order(ChunkHandle handle, Chunk chunk) {
  const Configuration& configuration = chunk.configuration;
  const SessionId session = session_of(configuration.primary);
  std::vector<SessionId> sessions;
  for (ServerId server : configuration.members) sessions.push_back(session_of(server));
  const std::optional<Chunk> before = state_.chunks().find(handle);
  // A writer then needs a new version, for which the directory's minimum applies (Reconfigurer::change()).
  const bool is_only_for_reading = restores_.is_restoring(handle, chunk) && has_own_minimum(state_, chunk.inode) &&
                                   configuration.members.size() < health_.situation(handle, chunk).minimum;
  const bool frozen = before && (must_be_frozen(handle, *before) || is_only_for_reading);
  if (before && !frozen) opened_(before->inode);
  // Then it may repeat its first answer: an earlier master asked, and could not log it any more.
  const Held* led = servers_.held(configuration.primary, handle);
  const bool led_before = led != nullptr && led->version == configuration.version;
  Result<bus::Configure::Reply> answer = co_await order_while_members_stay(handle, chunk, frozen).outcome();
  // A failure report may have led to the next version meanwhile: then the answer does not matter.
  auto outdated = [&] {
    const std::optional<Chunk> found = state_.chunks().find(handle);
    return !found || found->configuration.version != configuration.version;
  };
  if (outdated() || (!answer && answer.error().code == Code::cancelled)) co_return false;
  if (!answer) {
    co_await failures_.order_failed(handle, std::move(chunk), std::move(answer).error());
    co_return false;
  }
  // A version that was active before repeats its first answer: what that says of damage may be outdated.
  const bool first = configuration.settled != configuration.version;
  if (first) {
    ActivateOp op{handle, configuration.version};
    (void)co_await journal_.commit(std::move(op));
  }
  for (std::size_t i = 0; i < configuration.members.size(); ++i) {
    const ServerId server = configuration.members[i];
    // An activation says what a member holds only if this process of it took part: the disk may have gone back in time
    // since an earlier one. Then the member's own report counts.
    const Held* held = servers_.held(server, handle);
    const bool took_part = first && (sessions[i].nil() || session_of(server) == sessions[i]);
    if (!took_part && (held == nullptr || held->in_doubt)) continue;
    if (led_before && held != nullptr && held->in_doubt) continue;
    const bool damaged = first && std::ranges::find(answer->damaged, server) != answer->damaged.end();
    servers_.note(server, handle, configuration.version, answer->length, damaged);
  }
  health_.forget_failures(handle);
  active_.note(handle, {configuration.version, session, frozen, answer->length});
  renewals_.erase(handle);
  inactive_.erase(handle);
  co_return !outdated();
}

Task<bus::Configure::Reply> ChunkActivator::order_while_members_stay(ChunkHandle handle, Chunk chunk, bool frozen) {
  Promise<bus::Configure::Reply> promise;
  Future<bus::Configure::Reply> answer = promise.future();
  TaskGroup group;
  group.spawn(wait_for_loss(handle, chunk.configuration),
              [&promise](Result<>) { promise.set(fail(Code::cancelled, "a member went away meanwhile")); });
  group.spawn(orders_.configure(handle, std::move(chunk), frozen),
              [&promise](Result<bus::Configure::Reply> result) { promise.set(std::move(result)); });
  co_return co_await std::move(answer);
}

Task<> ChunkActivator::wait_for_loss(ChunkHandle handle, Configuration configuration) {
  std::vector<ServerId>& members = configuration.members;
  auto lost = [&](ServerId server) { return servers_.overdue(server, now()); };
  std::erase_if(members, lost);
  while (std::ranges::none_of(members, lost)) {
    co_await executor_.sleep(kLook);
    if (!servers_.impaired().any(now())) continue;
    if (configuration.unwritten) co_await drop_impaired(handle);  // only a writer activates such a chunk
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (!chunk || chunk->configuration.version != configuration.version) co_return;
  }
}

// A primary that restarted never resumes its version: the same members get the next one. If that does not help, further
// versions would only move the log away from what the members hold.
Task<> ChunkActivator::renew_after_conflict(ChunkHandle handle, Version version) {
  Renewal& last = renewals_[handle];
  if (now() > last.next + kRenewalsKept) last = {};
  const Instant due = std::max(last.next, now());
  last.pause = std::clamp(2 * last.pause, kRenewalFirst, kRenewalLast);
  last.next = due + last.pause;
  if (due > now()) co_await executor_.sleep(due - now());
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk || chunk->configuration.version != version) co_return;
  PROBE("a restarted primary gets the next version");
  co_await reconfigurer_.renew(handle, *chunk);
}

void ChunkActivator::note_inactive(ChunkHandle handle, Version version) {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk || chunk->configuration.version != version) return;
  Failure& failure = inactive_[handle];
  if (failure.version != version) failure = {version, now()};
}

bool ChunkActivator::keeps_failing(ChunkHandle handle, Version failed) {
  if (failed.value == 0) return false;
  Failure& failure = failed_[handle];
  if (failure.version != failed || health_.is_busy(handle)) failure = {failed, now()};
  if (now() - failure.since < suspect_after_) return false;
  failed_.erase(handle);
  return true;
}

}  // namespace gfs::master
