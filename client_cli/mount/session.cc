#include "client_cli/mount/session.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/scoped_timer.h"

namespace gfs::mount {

namespace {

constexpr Duration kLeaseTime = allowing_for_drift(std::chrono::milliseconds(bus::MountOpen::kLeaseMs));
constexpr Duration kPollTime = 3s;
constexpr Duration kContendedTime = 10s;
constexpr Duration kAfterError = 1s;
constexpr std::size_t kContendedMax = 4096;

// An upper bound of the encoded size.
std::size_t encoded_size(const MountStep& step) {
  return 512 + step.entry.name.size() + step.to.name.size() + step.target.size() + 64 * step.locks.size();
}

Error lost_locks_error() {
  return {Code::refused, "this mount has lost its locks because its lease expired; repeat the operation", {}};
}

}  // namespace

Session::Session(Connection& connection, Observer& observer, bus::MountOpen description)
    : connection_(connection), observer_(observer), description_(std::move(description)) {
  choose_id();
}

void Session::choose_id() { description_.mount = std::max<std::uint64_t>(connection_.context.random.next(), 1); }

Task<> Session::open() {
  if (term_ != 0) co_return;
  if (closed_) co_await fail(Code::cancelled, "the mount has ended");
  Task<> opened = opening_.join(0, begin()).landing;
  co_await std::move(opened);
}

Task<> Session::begin() {
  const Result<bus::Done> opened = co_await connection_.ask(description_).outcome();
  if (!opened && opened.error().code == Code::not_allowed) co_await fail(Code::read_only, "{}", opened.error().message);
  if (!opened) co_await fail(Error(opened.error()));
  term_ = 1;
  connection_.note_activity();
  start_polling();
}

void Session::note_activity() {
  connection_.note_activity();
  if (!std::exchange(polls_idly_, false)) return;
  group_.cancel(poll_task_);
  start_polling();
}

Task<> Session::barrier() {
  const std::size_t queued = (waiting_.size() + bus::MountApply::kStepsMax - 1) / bus::MountApply::kStepsMax;
  const std::uint64_t batch = last_batch_ + queued;
  start_sending();
  while (sending_ && finished_batch_ < batch) co_await changed_.wait();
}

Task<> Session::close() {
  while (sending_) co_await changed_.wait();
  closed_ = true;
  if (term_ == 0) co_return;
  const bus::MountClose ask{description_.mount};
  const Result<bus::Done> done = co_await connection_.ask(ask).outcome();
  if (!done && done.error().code != Code::not_found) co_await fail(Error(done.error()));
}

Task<Session::Applied> Session::submit(MountStep step, Duration delay, std::uint64_t epoch) {
  if (is_reader_ && step.kind != MountStep::Kind::lock) co_await fail(Code::read_only, "the key has the role reader");
  note_activity();
  if (step.time_ns == 0) step.time_ns = connection_.time_ns();
  std::erase_if(waiting_, [](const Waiting& one) { return one.promise.abandoned(); });
  waiting_.push_back({std::move(step), {}, epoch});
  Future<Applied> applied = waiting_.back().promise.future();
  std::optional<ScopedTimer> due;
  if (delay > Duration::zero()) {
    due.emplace(connection_.executor(), connection_.now() + delay, [this] { start_sending(); });
  } else {
    start_sending();
  }
  co_return co_await std::move(applied);
}

void Session::start_sending() {
  if (!waiting_.empty() && !std::exchange(sending_, true)) group_.spawn(send_batches());
}

Task<> Session::send_batches() {
  while (!waiting_.empty()) {
    Result<> sent = co_await open().outcome();
    std::vector<Waiting> batch = take_batch();
    if (sent && !batch.empty()) sent = co_await send(&batch).outcome();
    finished_batch_ = last_batch_;
    changed_.tell();
    if (sent) continue;
    for (Waiting& one : batch) one.promise.set(fail(Error(sent.error())));
  }
  sending_ = false;
  changed_.tell();
}

std::vector<Session::Waiting> Session::take_batch() {
  std::vector<Waiting> batch;
  for (std::size_t bytes = 0; !waiting_.empty() && batch.size() < bus::MountApply::kStepsMax; waiting_.pop_front()) {
    if (waiting_.front().promise.abandoned()) continue;
    bytes += encoded_size(waiting_.front().step);
    if (bytes > bus::MountApply::kBytesMax && !batch.empty()) break;
    batch.push_back(std::move(waiting_.front()));
  }
  return batch;
}

Task<> Session::send(std::vector<Waiting>* batch) {
  bus::MountApply ask{description_.mount, term_, ++last_batch_, {}};
  for (const Waiting& one : *batch) {
    ask.steps.push_back(one.step);
    ask.epochs.push_back(one.epoch);
  }
  observer_.batch_begins(ask);
  const auto is_same_term = [this, &ask] { return ask.mount == description_.mount && ask.term == term_; };
  const Instant asked = connection_.now();  // not of a repeat, which is answered even after the locks are lost
  Result<bus::MountApply::Reply> reply = co_await connection_.ask_once(ask).outcome();
  while (!reply && reply.error().code != Code::lease_lost && Connection::is_temporary(reply.error().code)) {
    co_await connection_.pause_after(reply.error());
    reply = co_await connection_.ask_once(ask).outcome();
  }
  if (reply && reply->results.size() == batch->size()) {
    if (is_same_term()) extend_lease(asked);
    observer_.batch_applied(ask, *reply, asked);
    deliver(*batch, *reply, is_same_term());
    co_return;
  }
  if (reply) reply = fail(Code::malformed, "{} results for {} steps", reply->results.size(), batch->size());
  if (reply.error().code == Code::lease_lost) {
    while (is_same_term()) co_await changed_.wait();  // poll() learns the new term
    co_await fail(lost_locks_error());
  }
  for (const Waiting& one : *batch) observer_.step_unknown(one.step);
  if (reply.error().code != Code::not_found) co_await fail(std::move(reply));
  if (ask.mount == description_.mount) lose_locks(0);
  co_await fail(Code::io_error, "the master has ended the session of this mount, so a change may have happened or not");
}

void Session::deliver(std::vector<Waiting>& batch, const bus::MountApply::Reply& reply, bool same_term) {
  std::map<InodeId, const bus::InodeRecord*> records;
  for (const bus::InodeRecord& record : reply.records) {
    records[record.inode] = &record;
    observer_.record_arrived(record, reply.stamp);
  }
  for (std::size_t i = 0; i < batch.size(); ++i) {
    Applied applied{reply.results[i], {}, reply.stamp};
    if (applied.result.code != 0) {
      batch[i].promise.set(fail(Error{static_cast<Code>(applied.result.code), applied.result.text, {}}));
    } else if (!same_term && batch[i].step.kind == MountStep::Kind::lock) {
      batch[i].promise.set(fail(lost_locks_error()));
    } else {
      if (const auto found = records.find(applied.result.inode); found != records.end())
        applied.record = *found->second;
      observer_.step_applied(batch[i].step, applied, !batch[i].promise.abandoned());
      batch[i].promise.set(std::move(applied));
    }
  }
}

void Session::start_polling() {
  poll_task_ = group_.next_id();
  group_.spawn(poll(description_.mount));
}

// Only locks need the lease, and a batch may be about to take one.
Duration Session::poll_time() const {
  if (connection_.is_idle() && !sending_ && connection_.context.lock_holders.empty()) return client::kIdlePoll;
  return lease_end_ - connection_.now() > kLeaseTime / 2 ? kPollTime : Duration::zero();
}

Task<> Session::poll(std::uint64_t mount) {
  while (mount == description_.mount && !closed_) {
    const Instant asked = connection_.now();
    const Duration wait = poll_time();
    polls_idly_ = wait > kPollTime;
    observer_.fill_in(connection_.counters);
    bus::MountWait ask{mount,
                       term_,
                       {returning_.begin(), returning_.end()},
                       connection_.counters,
                       static_cast<std::uint32_t>(to_ms(wait)),
                       GFS_VERSION};
    const Result<bus::MountWait::Reply> reply = co_await connection_.ask_once(std::move(ask), wait).outcome();
    if (mount != description_.mount || closed_) co_return;
    polls_idly_ = false;
    if (!reply && reply.error().code == Code::not_found) {
      lose_locks(0);
      if (!is_reader_) group_.spawn(open());  // without a session, removed files do not wait for this mount
      co_return;
    }
    if (!reply) {
      co_await connection_.pause_after(reply.error());
      continue;
    }
    if (reply->term != term_) lose_locks(reply->term);
    extend_lease(asked);
    connection_.note_clock(reply->wall_ms, reply->recalled.empty() ? asked + wait : asked);
    for (const InodeId file : reply->recalled) {
      if (returning_.insert(file).second) group_.spawn(give_back(file));
    }
  }
}

Task<> Session::give_back(InodeId file) {
  PROBE("a mount's token was recalled");
  note_contention(file);
  const Result<> given = co_await observer_.give_back_token(file).outcome();
  if (!given) co_await connection_.executor().sleep(kAfterError);
  returning_.erase(file);
}

void Session::extend_lease(Instant asked) {
  lease_end_ = std::max(lease_end_, asked + kLeaseTime);
  changed_.tell();
}

void Session::lose_locks(std::uint64_t term) {
  PROBE("a mount lost its locks");
  log::warn(term == 0 ? "session_ended" : "locks_lost", {{"mount", hex(description_.mount)}});
  term_ = term;
  if (term == 0) {
    choose_id();
    lease_end_ = {};
    polls_idly_ = false;
  }
  observer_.locks_lost();
  for (Waiting& one : std::exchange(waiting_, {})) one.promise.set(fail(lost_locks_error()));
  changed_.tell();
}

bool Session::has_lease() const { return connection_.now() < lease_end_ || MUTANT("mount_skips_fence"); }

Task<> Session::wait_for_lease() {
  const bus::LockHolder before = holder();
  while (!has_lease() && before.mount == description_.mount && before.term == term_) {
    PROBE("a mount waited for its lease");
    co_await changed_.wait();
  }
}

bool Session::is_contended(InodeId file) const {
  const auto found = contended_.find(file);
  return found != contended_.end() && found->second > connection_.now();
}

void Session::note_contention(InodeId file) {
  if (contended_.size() >= kContendedMax) contended_.clear();
  contended_[file] = connection_.now() + kContendedTime;
}

}  // namespace gfs::mount
