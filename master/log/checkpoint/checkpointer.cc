#include "master/log/checkpoint/checkpointer.h"

#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/probe.h"
#include "master/log/monitoring/counters.h"
#include "master/state/consensus/group_members.h"

namespace gfs::master {

namespace {

constexpr Duration kAfterFailure = 60s;
constexpr std::size_t kWaitingMax = 1024;

}  // namespace

Task<> Checkpointer::recover(ClusterId cluster, std::uint64_t epoch, Rest* rest) {
  cluster_ = cluster;
  epoch_ = epoch;
  others_ = co_await store_.open();
  std::string broken;
  const std::uint64_t index = co_await load_newest(others_, &broken);
  // Even a damaged checkpoint shows how far the log went.
  if (!others_.empty()) log_.must_reach(others_.front());
  std::erase(others_, index);
  last_.index = index;
  if (index != 0) log_.must_join(state_.epoch());
  if (events_ != nullptr) {
    co_await events_->open(cluster, index == 0 ? bus::EventPosition() : EventLog::position(state_));
    events_->observe(state_);
  }
  rest->terms = raft::TermLog(index, index == 0 ? 0 : std::max<std::uint64_t>(store_.loaded_term(), 1));
  rest->members = {{index, members_of(state_.masters())}};
  rest->applied = index;
  LogStore::Replay replay = [this, rest](const LogRecord& record) { return this->replay(record, rest); };
  LogStore::Rest pause;
  if (events_ != nullptr) pause = [this] { return events_->catch_up(); };
  Result<> opened = co_await log_.open(cluster, epoch, index, std::move(replay), std::move(pause)).outcome();
  if (!opened) opened.error().message += broken;
  log_.set_term(std::max(log_.term(), rest->terms.last_term()));  // if the checkpoint is all that there is
  co_await std::move(opened);
}

void Checkpointer::begin_after(ClusterId cluster, std::uint64_t epoch, std::uint64_t index,
                               std::vector<std::uint64_t> others) {
  cluster_ = cluster;
  epoch_ = epoch;
  last_.index = index;
  others_ = std::move(others);
  std::erase(others_, index);
}

Result<> Checkpointer::apply(const Bytes& bytes, std::uint64_t index, bool late) {
  if (bytes.empty()) return {};
  Result<Op> op = decode_op(bytes);
  if (!op) return fail(std::move(op));
  state_.apply(*op, index);
  if (events_ != nullptr) (void)events_->follow();
  const std::uint64_t read = log_.segment_epoch();
  if (late ? state_.epoch() <= read : state_.epoch() == read) return {};
  return fail(Code::corrupt, "an entry of epoch {} follows a state of epoch {}", log_.segment_epoch(), state_.epoch());
}

Result<> Checkpointer::replay(const LogRecord& record, Rest* rest) {
  const std::uint64_t term = std::max<std::uint64_t>(record.header.term, 1);
  if (term < rest->terms.last_term()) return fail(Code::corrupt, "its term {} is below the one before it", term);
  rest->terms.append(term, 1);
  if (const Result<std::optional<raft::Members>> members = members_set_by(record.op.view()); !members) {
    return fail(Error(members.error()));
  } else if (*members) {
    rest->members.push_back({record.header.index, **members});
  }
  if (rest->alone) return apply(record.op, ++rest->applied, false);
  rest->open.push_back(record.op.str());
  while (!rest->open.empty() && rest->applied < record.header.committed()) {
    Result<> applied = apply(Bytes::of(std::move(rest->open.front())), ++rest->applied, true);
    if (!applied) return applied;
    rest->open.pop_front();
  }
  return {};
}

Task<std::uint64_t> Checkpointer::load_newest(std::vector<std::uint64_t> indices, std::string* broken) {
  for (std::uint64_t index : indices) {
    Result<MasterState> loaded = co_await store_.load(index, cluster_, epoch_, state_.chunk_size()).outcome();
    if (loaded) {
      state_ = std::move(*loaded);
      co_return index;
    }
    const bool damaged = loaded.error().code == Code::corrupt || loaded.error().code == Code::io_error;
    if (!damaged) co_await std::move(loaded);
    PROBE("a damaged checkpoint was skipped");
    log::error("checkpoint_broken", {{"index", index}, {"why", loaded.error().text()}});
    *broken += "; " + loaded.error().text();
  }
  co_return 0;
}

void Checkpointer::tick() {
  if (running_ || executor_.now() < not_before_ || gets_another()) return;
  if (bytes_since() < settings_.after_bytes) return;
  begin();
}

Task<Checkpointer::Written> Checkpointer::now() {
  if (next_.size() >= kWaitingMax)
    co_await fail(Code::overloaded, "{} callers wait for the next checkpoint already", next_.size());
  Future<Written> written = next_.wait();
  begin();
  co_return co_await std::move(written);
}

Task<> Checkpointer::stop() {
  store_.give_up();
  co_await group_.idle();
}

void Checkpointer::begin() {
  if (std::exchange(running_, true)) return;
  group_.spawn(run(), [this](Result<>) { running_ = false; });
}

Task<> Checkpointer::run() {
  do {
    WaitList<Written> waiting = std::exchange(next_, {});
    Result<Written> written = co_await write().outcome();
    waiting.tell(std::move(written));
  } while (!next_.empty());
}

// Its events are here already, and none of their blocks ends where the state is: after a start from a checkpoint of now
// they would be lost.
bool Checkpointer::gets_another() const { return events_ != nullptr && events_->last() > EventLog::position(state_); }

Task<Checkpointer::Written> Checkpointer::write() {
  if (gets_another()) co_await fail(Code::unavailable, "a later checkpoint is being fetched from another master");
  const Instant began = executor_.now();
  const std::uint64_t bytes_before = log_.bytes_read_and_written();
  Written written;
  written.index = state_.index();
  if (written.index == last_.index) co_return last_;
  const std::uint64_t term = term_at_ ? term_at_(written.index) : log_.term();
  CheckpointHeader header{cluster_, state_.epoch(), term, written.index, 0};
  FrozenState frozen(state_);
  if (events_ != nullptr) {
    events_->cut();
    Result<> kept = co_await events_->write().outcome();
    if (!kept) log::warn("events_not_written", {{"index", written.index}, {"why", kept.error().text()}});
  }
  Result<std::uint64_t> size = co_await store_.write(header, std::move(frozen)).outcome();
  if (!size) {
    ++failures_;
    others_.push_back(written.index);  // it exists if only the sync of its name failed
    not_before_ = executor_.now() + kAfterFailure;
    log::warn("checkpoint_failed", {{"index", written.index}, {"why", size.error().text()}});
    co_await std::move(size);
  }
  PROBE("the master wrote a checkpoint");
  written.bytes = *size;
  written.took = executor_.now() - began;
  bytes_at_last_ = bytes_before;
  counted.checkpoints.add(written.took);
  counted.checkpoint_written = executor_.wall_now();
  log::info("checkpoint", {{"index", written.index}, {"bytes", written.bytes}, {"ms", to_ms(written.took)}});
  const std::uint64_t before = last_.index;
  last_ = written;
  Result<> cleared = co_await clear_away(before).outcome();
  if (!cleared) log::warn("checkpoint_not_cleared", {{"why", cleared.error().text()}});
  if (on_written_) on_written_(written.index);
  co_return written;
}

// Removes old checkpoints, and the log that no checkpoint needs. `before`: the checkpoint before the new one (0: none).
// It stays, and so does the log after it.
Task<> Checkpointer::clear_away(std::uint64_t before) {
  CHECK(before < last_.index, "the log is trimmed only behind two checkpoints");
  std::vector<std::uint64_t> go = std::exchange(others_, {});
  if (before != 0) others_.push_back(before);  // removed after the next checkpoint
  Result<> cleared;
  for (std::uint64_t index : go) {
    if (index == last_.index) continue;  // it was damaged, and the new one replaced it
    Result<> gone = co_await store_.remove(index).outcome();
    if (gone) continue;
    others_.push_back(index);
    cleared = std::move(gone);
  }
  if (before != 0) co_await log_.trim(before);
  co_await std::move(cleared);
}

}  // namespace gfs::master
