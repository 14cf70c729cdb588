#include "master/log/journal/journal.h"

#include <algorithm>
#include <iterator>

#include "base/log.h"
#include "base/mutant.h"
#include "base/trace/span.h"
#include "master/log/journal/log_format.h"
#include "master/log/journal/op_costs.h"
#include "master/log/monitoring/counters.h"

namespace gfs::master {

namespace {

// The log is as it was.
bool is_refusal(Code code) { return code == Code::no_space || code == Code::unavailable; }

}  // namespace

Journal::Journal(Executor& executor, OpLog& log, MasterState& state, std::function<void(Error)> fatal)
    : executor_(executor), log_(log), state_(state), fatal_(std::move(fatal)) {}

WallMs Journal::now() {
  if (MUTANT("ages_by_wall_clock")) return std::max(executor_.wall_now(), state_.last_time());
  state_.start_clock(executor_.now(), executor_.wall_now());
  return state_.time_at(executor_.now());
}

std::int64_t Journal::ahead() { return std::clamp<WallMs>(executor_.wall_now(), 0, MasterState::kShownMax) - now(); }

Task<Decision> Journal::commit(OpBody body, RequestId request, std::uint32_t digest,
                               std::shared_ptr<std::uint64_t> index) {
  return enqueue(std::move(body), request, digest, std::move(index), {});
}

Task<Decision> Journal::commit_if(Condition condition, OpBody body, RequestId request, std::uint32_t digest) {
  return enqueue(std::move(body), request, digest, {}, std::move(condition));
}

Task<Decision> Journal::enqueue(OpBody body, RequestId request, std::uint32_t digest,
                                std::shared_ptr<std::uint64_t> index, Condition condition) {
  Op op{{request, digest, now(), ahead()}, std::move(body)};
  if (name_of_ && !request.client.nil()) op.header.by = name_of_(request.client);
  op.header.readers = has_readers_();
  if (state_.index() == 0 || std::holds_alternative<SetLevelOp>(op.body)) op.header.level = kLevel;
  std::string text = encode_op(op);
  if (std::optional<Decision> settled = state_.check(op)) {
    if (index) *index = settled->index;
    if (settled->code == Code::record_expired) ++counted.rejected;
    if (settled->index != 0) ++counted.replayed;
    if (!settled->ok()) co_await fail(settled->error());
    co_return *std::move(settled);
  }
  co_await check_guard();
  if (filter_) co_await filter_(op.body);
  if (((reserve_ != nullptr && reserve_->spent()) || group_is_short_()) && !frees_space(op.body))
    co_await with_advice(
        "free some space on the masters' own disks, which `health detail` names",
        fail(Code::no_space,
             "the master's disk is full: until it has space again, only changes that free space are accepted"));
  if (memory_ != nullptr) co_await memory_->check_growth(memory_growth(state_, op.body));
  // A larger record could be written, but not read back.
  if (text.size() > kRecordMax)
    co_await fail(Code::too_large, "a change of {} bytes: at most {} are possible", text.size(), kRecordMax);
  // An entry that cannot be decoded would stop every follower, and every later start.
  if (const Result<Op> read = decode_op(Bytes::borrowed(text.data(), text.size())); !read)
    co_await fail(Code::invalid_argument, "this change could not be read back from the log: {}", read.error().message);
  if (closed_) co_await fail(Code::shutting_down, "the master is stopping");
  if (waiting_.size() >= kWaitingMax)
    co_await fail(Code::overloaded, "{} changes are already waiting for the log", waiting_.size());
  Waiting& waiting =
      waiting_.emplace_back(Waiting{std::move(op), std::move(text), std::move(index), {}, std::move(condition)});
  Future<Decision> decided = waiting.promise.future();
  trace::Span span = trace::Span::child("log.commit");
  if (!writing_) {
    writing_ = true;
    const trace::Scope scope(span.ref());
    group_.spawn(write_batches());
  }
  Result<Decision> decision = co_await std::move(decided).outcome();
  span.end(decision);
  co_return std::move(decision);
}

// All earlier batches are applied by now. So an op with a condition begins a batch, and is checked here.
std::vector<Journal::Waiting> Journal::take_batch() {
  if (Waiting& first = waiting_.front(); first.condition) {
    Result<> holds = first.promise.abandoned() ? fail(Code::cancelled, "its caller is gone") : first.condition();
    if (!holds) {
      first.promise.set(fail(std::move(holds)));
      waiting_.erase(waiting_.begin());
      return {};
    }
    first.condition = {};
  }
  std::size_t bytes = 0;
  auto end = waiting_.begin();
  while (end != waiting_.end() && bytes < kBatchBytesMax && !end->condition) bytes += (end++)->text.size();
  std::vector<Waiting> batch(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(end));
  waiting_.erase(waiting_.begin(), end);
  return batch;
}

Task<> Journal::write_batches() {
  co_await executor_.sleep(Duration::zero());  // ops of this turn of the loop join the batch
  while (!waiting_.empty()) {
    std::vector<Waiting> batch = take_batch();
    if (batch.empty()) continue;
    Result<std::uint64_t> durable = co_await write_batch(batch).outcome();
    ++batches_;
    std::uint64_t index = durable ? *durable - batch.size() : 0;
    if (!durable && !is_refusal(durable.error().code)) {
      lost_ = std::move(batch);
      lose(std::move(durable).error());
      co_return;
    }
    if (!durable && durable.error().code == Code::no_space)
      log::write_limited(log::Level::error, "log_disk_full", {{"why", durable.error().text()}});
    for (Waiting& one : batch) {
      if (!durable) {
        one.promise.set(fail(Error(durable.error())));
        continue;
      }
      Decision decision = state_.apply(one.op, ++index);
      Counters::Ops& ops = counted.ops[one.op.body.index()];
      ++(decision.ok() ? ops.ok : ops.refused);
      if (recent_ != nullptr) recent_->add(index, std::move(one.text));
      if (one.index) *one.index = decision.index;
      if (decision.ok()) {
        one.promise.set(std::move(decision));
      } else {
        one.promise.set(fail(decision.error()));
      }
    }
    if (applied_) applied_();
  }
  writing_ = false;
}

// On a full disk, ops that need space are refused and leave the batch. The others are written with the space of the
// reserve.
Task<std::uint64_t> Journal::write_batch(std::vector<Waiting>& batch) {
  auto append = [this, &batch] {
    std::vector<std::string> texts;
    texts.reserve(batch.size());
    for (const Waiting& one : batch) texts.push_back(one.text);
    return log_.append(std::move(texts));
  };
  Result<std::uint64_t> durable = co_await append().outcome();
  if (durable || durable.error().code != Code::no_space || reserve_ == nullptr) co_return std::move(durable);
  const bool spent = co_await reserve_->spend();
  if (!spent) co_await fail(std::move(durable).error());
  std::vector<Waiting> possible;
  for (Waiting& one : batch) {
    if (frees_space(one.op.body)) {
      possible.push_back(std::move(one));
    } else {
      one.promise.set(fail(Error(durable.error())));
    }
  }
  batch = std::move(possible);
  if (batch.empty()) co_return log_.last_index();
  co_return co_await append();
}

Task<> Journal::restore_reserve() {
  Result<> restored = co_await reserve_->restore().outcome();
  if (!restored) log::write_limited(log::Level::warn, "log_reserve_not_kept", {{"why", restored.error().text()}});
  restoring_ = false;
}

void Journal::lose(Error error) {
  closed_ = true;
  failed_ = true;
  log::error("log_failed", {{"index", log_.last_index()}, {"why", error.text()}});
  fatal_(std::move(error));
}

void Journal::tick() {
  if (reserve_ != nullptr && reserve_->spent() && !restoring_ && !closed_) {
    restoring_ = true;
    group_.spawn(restore_reserve());
  }
  const bool idle = !writing_ && !closed_ && batches_ == seen_;
  seen_ = batches_;
  if (!idle || batches_ == marked_) return;
  marked_ = batches_;
  writing_ = true;
  group_.spawn(write_mark());
}

Task<> Journal::write_mark() {
  const std::uint64_t before = log_.last_index();
  Result<> marked = co_await log_.mark().outcome();
  if (!marked && !is_refusal(marked.error().code)) {
    lose(std::move(marked).error());
    co_return;
  }
  if (recent_ != nullptr && log_.last_index() > before) recent_->add(log_.last_index(), {});
  co_await write_batches();  // ops that came meanwhile
}

Task<> Journal::close() {
  closed_ = true;
  co_await group_.idle();
  if (failed_) co_await fail(Code::io_error, "the log failed after index {}", log_.last_index());
}

}  // namespace gfs::master
