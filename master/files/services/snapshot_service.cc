#include "master/files/services/snapshot_service.h"

#include <set>

#include "base/log.h"
#include "base/probe.h"
#include "base/runtime/chores.h"
#include "master/files/services/answers/snapshot_answers.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/tree_copy.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

namespace {

constexpr Duration kTick = 1s;
constexpr Duration kWaitMin = 100ms;  // before a reply that says `pending`
constexpr Duration kPause = 1ms;      // between two steps, so that requests are served however fast the log is
constexpr int kSourcesMax = 8;        // how often the source may be replaced during one attempt
// How often and for how long a step waits for writers, in pause_for_writers().
constexpr Duration kWriterPoll = 10ms, kWriterWaitMax = 100ms;

// With an `inode` of {0} the op can only be refused.
BeginCopyOp begin_op(const CopyRequest& request, InodeId inode) {
  return {request.source,    request.target,      request.named,  inode,
          request.id.client, request.id.sequence, request.digest, request.every};
}

bool is_possible(const MasterState& state, const CopyRequest& request) {
  const bool locked = state.schedules().is_locked({request.source, request.every});
  return check_copy(state.names(), request.source, request.target, request.named, UINT64_MAX, request.only, locked)
      .has_value();
}

// No request could name an entry whose path is longer than kPathMax. A mount can create such paths, though, and they must
// not prevent the snapshots of all directories above them.
Result<> check_longest_path(const CopyRequest& request, std::size_t below) {
  if (request.named) return {};
  const std::size_t target = path_of_copy(request.target, request.named).size();
  const bool longer = target > request.source.size() || request.source == "/";
  const std::size_t limit =
      (request.source == "/" ? 0 : request.source.size()) + below > kPathMax ? kDeepPathMax : kPathMax;
  if (!longer || below == 0 || target + below <= limit) return {};
  return fail(Code::invalid_argument, "an entry below {} would get a path of {} bytes, and the limit is {}",
              request.source, target + below, limit);
}

Result<> check_size_for_one_entry(const MasterState& state, const CopyRequest& request, InodeId head) {
  if (copied_usage(state.names(), head, request.only).names() <= kCopiedAtOnce &&
      tree_chunks(state, head, request.only))
    return {};
  return fail(Code::unavailable, "{} grew while it was being frozen", request.source);
}

}  // namespace

void SnapshotService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&SnapshotService::create>(*this);
  endpoint.serve<&SnapshotService::list>(*this);
  endpoint.serve<&SnapshotService::remove>(*this);
  endpoint.serve<&SnapshotService::compare>(*this);
}

Task<> SnapshotService::run() {
  while (true) {
    if (state_.names().pending_copy() && large_turn_.available() > 0) {
      PROBE("a leader completes a snapshot that was begun earlier");
      const Result<Decision> done = co_await copy(state_.names().pending_copy()->request).outcome();
      if (!done) log::write_limited(log::Level::warn, "snapshot_not_finished", {{"why", done.error().text()}});
    }
    co_await sleep_for_chore(executor_, kTick);
  }
}

Task<Decision> SnapshotService::copy(CopyRequest request) {
  const Key key{request.id, request.digest};
  if (!attempts_.flies(key) && !is_pending(request)) {
    if (std::optional<Decision> before = state_.repeated({request.id, request.digest, 0})) co_return *std::move(before);
  }
  const bool in_steps = needs_steps(request);
  Semaphore& turns = in_steps ? large_turn_ : small_turn_;
  Semaphore::Held turn;
  if (!attempts_.flies(key)) turn = co_await turns.take(1);
  Task<Decision> landing = attempts_.join(key, attempt(std::move(request), in_steps, std::move(turn))).landing;
  co_return co_await std::move(landing);
}

Task<bus::CreateSnapshot::Reply> SnapshotService::create(bus::CreateSnapshot ask, bus::Caller caller) {
  const bool named = !ask.target.starts_with('/');
  if (ask.only.size() > bus::CreateSnapshot::kOnlyMax)
    co_await fail(Code::too_large, "{} names: a snapshot can choose at most {}", ask.only.size(),
                  bus::CreateSnapshot::kOnlyMax);
  CopyRequest request{ask.source, ask.target, named, caller.request,
                      digest_of(SnapshotOp{ask.source, ask.target, named, 0})};
  const std::set<std::string> only(ask.only.begin(), ask.only.end());
  request.only.assign(only.begin(), only.end());
  std::unique_ptr<ExpiryService::Admission> admitted;
  const Result<InodeId> head = state_.names().find(ask.source);
  const bool is_new = !attempts_.flies({request.id, request.digest}) && !is_pending(request) &&
                      !state_.repeated({request.id, request.digest, 0});
  if (!named && is_new && head && state_.names().is_in_snapshot(*head))
    admitted = co_await expiry_.admit(*head, ask.target);
  const Duration wait = ask.wait_ms == 0 ? Duration(24h) : std::max<Duration>(ask.wait_ms * 1ms, kWaitMin);
  bus::CreateSnapshot::Reply reply;
  Result<Decision> made = fail(Code::deadline, "");
  // Without progress the request stays unanswered, so that the deadline of its client applies.
  for (bool late = true; late && !reply.pending;) {
    const std::uint64_t before = progress_;
    const Instant until = executor_.now() + wait;
    Task<Decision> copied = copy(request);
    made = co_await with_deadline(executor_, until, "snapshot", std::move(copied)).outcome();
    late = !made && made.error().code == Code::deadline && executor_.now() >= until;
    reply.pending = late && ask.wait_ms != 0 && progress_ != before && needs_steps(request);
  }
  if (reply.pending) co_return reply;
  const std::optional<Decision> recorded = state_.repeated({request.id, request.digest, 0});
  if (recorded && caller.index) *caller.index = recorded->index;
  Decision decision = co_await std::move(made);
  if (!decision.ok()) co_await fail(decision.error());
  reply.info = std::move(decision.info);
  reply.info.path = path_of_copy(ask.target, named);
  reply.files = decision.files;
  reply.directories = decision.directories;
  reply.chunks = decision.handle.value;
  // SnapshotOp does not record the number, so this is the present one. A writable copy may have got more chunks since.
  const Namespace& names = state_.names();
  if (reply.chunks == 0 && names.inode(reply.info.inode) != nullptr && names.whole(reply.info.inode).names() <= step_) {
    if (const Result<TreeChunks> tree = tree_chunks(state_, reply.info.inode)) reply.chunks = tree->chunks.size();
  }
  log::info("snapshot_made",
            {{"source", ask.source}, {"path", reply.info.path}, {"files", reply.files}, {"chunks", reply.chunks}});
  co_return reply;
}

Task<bus::ListSnapshots::Reply> SnapshotService::list(bus::ListSnapshots ask, bus::Caller caller) {
  co_return answer(state_, ask, caller);
}

Task<bus::RemoveSnapshot::Reply> SnapshotService::remove(bus::RemoveSnapshot ask, bus::Caller caller) {
  RemoveSnapshotOp op{std::move(ask.name)};
  const Decision removed = co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::RemoveSnapshot::Reply{removed.files, removed.directories};
}

Task<bus::CompareTrees::Reply> SnapshotService::compare(bus::CompareTrees ask, bus::Caller) {
  // A file that was written after the backup still has the chunks of its snapshot until the search has found its copies.
  if (state_.restored().is_unsettled() && layout_.restores.awaits_search())
    co_await fail(Code::unavailable, "the restored master does not know yet which files changed after the backup");
  co_return co_await answer(state_, ask);
}

bool SnapshotService::is_pending(const CopyRequest& request) const {
  const std::optional<PendingCopy>& pending = state_.names().pending_copy();
  return pending && pending->request.id == request.id && pending->request.digest == request.digest;
}

bool SnapshotService::needs_steps(const CopyRequest& request) const {
  if (is_pending(request) || request.every != 0) return true;
  const Namespace& names = state_.names();
  const Result<InodeId> head = names.find(request.source);
  if (!head || !request.only.empty()) return false;
  std::uint64_t size = copied_usage(names, *head).names();
  if (size > step_) return true;
  for (const InodeId file : files_below(names, *head)) size += names.inode(file)->chunks;
  return size > step_;
}

Task<Decision> SnapshotService::attempt(CopyRequest request, bool in_steps, Semaphore::Held turn) {
  const Semaphore::Held held = std::move(turn);  // a parameter would last as long as the finished task
  const Namespace& names = state_.names();
  if (in_steps && is_pending(request)) co_return co_await finish_pending();
  if (in_steps && names.pending_copy()) {
    Result<Decision> earlier = co_await finish_pending().outcome();
    if (!earlier && names.pending_copy()) co_await fail(std::move(earlier));
  }
  for (int round = 0; round < kSourcesMax; ++round) {
    const bool possible = !state_.repeated({request.id, request.digest, 0}) && is_possible(state_, request);
    Task<Decision> next;
    if (possible) {
      next = capture(request, in_steps, *names.find(request.source));
    } else if (in_steps) {
      next = journal_.commit(begin_op(request, {}), request.id, request.digest);  // records the refusal
    } else {
      next = journal_.commit(SnapshotOp{request.source, request.target, request.named, 0, request.only}, request.id,
                             request.digest);
    }
    Result<Decision> decided = co_await std::move(next).outcome();
    if (decided && possible && in_steps) co_return co_await finish_pending();
    if (decided || decided.error().code != Code::conflict) co_return std::move(decided);
  }
  co_return fail(Code::unavailable, "{} keeps being replaced", request.source);
}

Task<Decision> SnapshotService::capture(CopyRequest request, bool in_steps, InodeId head) {
  const Namespace& names = state_.names();
  if (!in_steps) co_await check_size_for_one_entry(state_, request, head);
  TreeFreeze freeze(state_, journal_, layout_, executor_, head, step_, progress_, request.only);
  co_await freeze.prepare();
  const auto still_possible = [&] {
    const Result<InodeId> source = names.find(request.source);
    return source && *source == head && is_possible(state_, request);
  };
  const Journal::Condition is_frozen = [&]() -> Result<> {
    if (!still_possible()) return fail(Code::conflict, "{} was replaced meanwhile", request.source);
    if (Result<> frozen = freeze.check(); !frozen) return frozen;
    return check_longest_path(request, freeze.longest_path());
  };
  const Instant until = executor_.now() + kFreezeTime;
  while (true) {
    co_await freeze.close(until);
    if (!still_possible()) co_await fail(Code::conflict, "{} was replaced meanwhile", request.source);
    Task<Decision> logged;
    if (in_steps) {
      logged = journal_.commit_if(is_frozen, begin_op(request, head));
    } else {
      co_await check_size_for_one_entry(state_, request, head);
      const SnapshotOp op{request.source, request.target, request.named,
                          tree_chunks(state_, head, request.only)->digest, request.only};
      logged = journal_.commit_if(is_frozen, op, request.id, request.digest);
    }
    Result<Decision> decided = co_await std::move(logged).outcome();
    if (decided || decided.error().code != Code::conflict) co_return std::move(decided);
    if (executor_.now() >= until)
      co_await fail(Code::unavailable, "{}: its contents keep changing: {}", request.source, decided.error().message);
  }
}

Task<Decision> SnapshotService::finish_pending() {
  const std::optional<PendingCopy>& pending = state_.names().pending_copy();
  const InodeId head = pending->head;
  const CopyRequest request = pending->request;
  while (pending && !pending->open.empty()) {
    const ContinueCopyOp step{head, step_};
    (void)co_await journal_.commit(step);
    ++progress_;
    co_await executor_.sleep(kPause);
    co_await pause_for_writers();
  }
  const FinishCopyOp finish{head, request.source};
  // The journal would not apply an op whose request id has expired, or has been used for something else.
  const RequestId id = state_.repeated({request.id, request.digest, 0}) ? RequestId{} : request.id;
  co_return co_await journal_.commit(finish, id, request.digest);
}

// A writer needs about ten round trips, one after another, until it has its own copy of a chunk. Each of them would wait
// for a step. The last pause is for the activation of the new chunk.
Task<> SnapshotService::pause_for_writers() {
  const Instant end = executor_.now() + kWriterWaitMax;
  for (bool busy = layout_.copies.is_busy(); busy && executor_.now() < end;) {
    busy = layout_.copies.is_busy();
    co_await executor_.sleep(kWriterPoll);
  }
}

}  // namespace gfs::master
