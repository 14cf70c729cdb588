// The disk writes of RaftDriver.
#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/probe.h"
#include "bus/monitoring/directory_fault.h"
#include "master/log/consensus/raft_driver.h"
#include "master/log/events/event_shipping.h"
#include "master/log/monitoring/counters.h"
#include "master/state/consensus/group_members.h"

namespace gfs::master {

namespace {

constexpr Duration kFullPause = 1s;
constexpr Duration kFetchTime = 10s;
constexpr Duration kFetchAgain = 500ms;

}  // namespace

Task<std::uint64_t> RaftDriver::append(std::vector<std::string> ops) {
  // At most one op of a batch sets the members (MastersService).
  std::optional<raft::Members> members;
  std::size_t setter = 0;
  while (setter < ops.size() && !members) members = co_await members_set_by(ops[setter++]);
  if (raft_.alone() && !members) {
    const std::size_t count = ops.size();
    const std::uint64_t last = co_await sync_to_log(&ops);
    note_written(count);
    co_return last;
  }
  if (phase_ != Phase::leading || !raft_.leads() || raft_.handing_over())
    co_await fail(Code::unavailable, "the leadership of the masters is changing");
  align();
  // The journal has only one batch in flight, so all earlier entries are committed.
  bool placed = !members || setter == 1 || raft_.propose(setter - 1);
  if (members) placed = placed && raft_.propose(std::move(*members));
  const std::size_t left = ops.size() - (members ? setter : 0);
  placed = placed && (left == 0 || raft_.propose(left));
  CHECK(placed, "a leader that hands nothing over takes entries");
  for (std::string& op : ops) tail_.push_back(std::move(op));
  Appending& appending = appending_.emplace(Appending{raft_.last(), {}});
  const std::uint64_t last = appending.last;
  Future<void> done = appending.done.future();
  turn();
  co_await std::move(done);
  co_return last;
}

// A single master writes its log first, and updates the algorithm afterwards.
void RaftDriver::note_written(std::uint64_t count) {
  (void)raft_.propose(count);
  (void)raft_.next_write();
  raft_.written(now());
}

Task<> RaftDriver::mark() {
  if (raft_.alone()) {
    const std::uint64_t before = parts_.log.last_index();
    co_await parts_.log.mark();
    if (parts_.log.last_index() > before) note_written(1);
    co_return;
  }
  std::vector<std::string> nothing{std::string()};
  (void)co_await append(std::move(nothing));
}

void RaftDriver::begin_write() {
  if (writing_ || installing_) return;
  std::optional<raft::Raft::Write> next = raft_.next_write();
  if (!next) return;
  writing_ = true;
  write_began_ = now();
  overtaken_.reset();
  std::vector<Batch> batches;
  for (std::uint64_t index = next->first; index <= next->last; ++index) {
    const std::uint64_t term = raft_.log().term_at(index);
    if (batches.empty() || batches.back().term != term) {
      batches.push_back({term, {}});
      batches.back().ops.reserve(next->last - index + 1);
    }
    batches.back().ops.push_back(entry(index));
  }
  group_.spawn(write(std::move(*next), std::move(batches)));
}

Task<> RaftDriver::write(raft::Raft::Write write, std::vector<Batch> batches) {
  Result<> done;
  if (write.vote) {
    GroupPlace place{raft_.self(), *write.vote, 0};
    done = co_await parts_.votes.save(settings_.cluster, place).outcome();
    if (write_began_ >= stalled_) timing_.note_sync(now() - write_began_, now());
  }
  if (done && write.keep) done = co_await parts_.log_end.retract(position_at(raft_.durable())).outcome();
  if (done && write.keep) done = co_await parts_.log.cut_after(*write.keep).outcome();
  for (Batch& batch : batches) {
    if (done) done = co_await write_batch(std::move(batch)).outcome();
  }
  writing_ = false;
  if (stopped_) co_return;
  if (!done) {
    log::error("log_failed", {{"index", parts_.log.last_index()}, {"why", done.error().text()}});
    callbacks_.fatal(std::move(done).error());
    co_return;
  }
  raft_.written(now());
  parts_.log_end.advance(position_at(raft_.durable()));
  turn();
}

LogEnd::Position RaftDriver::position_at(std::uint64_t index) const {
  CHECK(index <= parts_.log.last_index(), "only written entries count as durable");
  return {settings_.epoch, raft_.self(), parts_.votes.number(), raft_.log().term_at(index), index};
}

Task<> RaftDriver::write_batch(Batch batch) {
  parts_.log.set_term(batch.term);
  while (!stopped_) {
    const Result<std::uint64_t> done = co_await sync_to_log(&batch.ops).outcome();
    if (!done && done.error().code != Code::no_space) co_await fail(Error(done.error()));
    disk_full_ = !done;
    if (done) co_return;
    // The others may have these entries already, so they stay.
    PROBE("a member of a group had no space for its log");
    log::write_limited(log::Level::error, "log_disk_full", {{"why", done.error().text()}});
    co_await wait_for_space();
  }
  co_await fail(Code::shutting_down, "the master is stopping");
}

// The reserve is kept for as long as the group can do without this master, because other programs may take its space.
Task<> RaftDriver::wait_for_space() {
  if (raft_.leads() && followers_.others_suffice()) {
    raft_.step_down(now());
    turn();
  }
  co_await executor().sleep(kFullPause);
  if (!raft_.leads() && !leader().empty()) {
    // A new term cannot be written before these entries, and until then the leader hears nothing else from here.
    const bus::ReportDirectoryFault fault{hex(raft_.self()), "its disk is full"};
    co_await bus::report_directory_fault(parts_.endpoint, std::vector{leader()}, fault);
  }
  const bool needed = raft_.leads() ? !followers_.others_suffice() : raft_.leader().value == 0 || reserve_needed_;
  if (needed) (void)co_await parts_.reserve.spend();
}

Task<std::uint64_t> RaftDriver::sync_to_log(const std::vector<std::string>* ops) {
  const Instant begun = now();
  const std::uint64_t last = co_await trace::within(trace::Span::child("disk.sync"), parts_.log.append(ops));
  counted.log_syncs.add(now() - begun);
  if (begun >= stalled_) timing_.note_sync(now() - begun, now());
  counted.log_entries += ops->size();
  co_return last;
}

Task<> RaftDriver::leave_alone(std::uint64_t checkpoint) {
  if (!raft_.alone()) co_return;
  GroupPlace place{raft_.self(), {raft_.term(), raft_.self()}, 0};
  co_await parts_.votes.save(settings_.cluster, place);
  // New members must start from the checkpoint, because earlier entries may belong to older log epochs.
  raft_.note_checkpoint(checkpoint, checkpoint);
}

void RaftDriver::note_checkpoint(std::uint64_t index) {
  if (!raft_.alone()) raft_.note_checkpoint(index, parts_.log.first_index() - 1);
}

Task<> RaftDriver::fetch(raft::Raft::Checkpoint wanted) {
  const bus::Peer leader = bus::Peer::at(address_of(wanted.from));
  log::info("checkpoint_fetched", {{"from", leader.address}, {"index", wanted.index}});
  CheckpointStore::Fetch next = [this, leader, index = wanted.index](std::uint64_t offset) -> Task<Bytes> {
    if (stopped_) co_await fail(Code::shutting_down, "the master is stopping");
    bus::FetchCheckpoint ask{index, offset};
    bus::CallOptions options;
    options.deadline = kFetchTime;
    bus::FetchCheckpoint::Reply piece = co_await parts_.endpoint.call(leader, std::move(ask), options);
    co_return std::move(piece.payload);
  };
  const bus::EventPosition through{settings_.epoch, wanted.index, bus::EventPosition::kWhole};
  Result<> taken = co_await fetch_events(parts_.endpoint, leader, parts_.events, through).outcome();
  if (taken) taken = co_await parts_.checkpoints.take(wanted.index, std::move(next)).outcome();
  if (taken) {
    // The events before the checkpoint must be durable before it is installed.
    parts_.events.cut();
    taken = co_await parts_.events.write().outcome();
  }
  if (!taken) {
    log::write_limited(log::Level::warn, "checkpoint_not_fetched", {{"why", taken.error().text()}});
    co_await executor().sleep(kFetchAgain);
  }
  if (!taken || !raft_.wanted() || raft_.wanted()->index != wanted.index) {
    fetching_ = false;
    turn();
    co_return;
  }
  CHECK(wanted.index > raft_.commit(), "a checkpoint replaces the log only if it has all committed entries");
  installing_ = true;  // nothing more is written
  while (writing_) co_await executor().sleep(1ms);
  GroupPlace place{raft_.self(), raft_.vote(), wanted.index};
  const std::uint64_t committed = std::min(raft_.commit(), raft_.durable());
  Result<> noted = co_await parts_.log_end.retract(position_at(committed)).outcome();
  if (noted) noted = co_await parts_.votes.save(settings_.cluster, place).outcome();
  if (noted) noted = co_await parts_.checkpoints.keep_taken(wanted.index).outcome();
  if (!noted) {
    callbacks_.fatal(std::move(noted).error());
    co_return;
  }
  callbacks_.reopen();
}

}  // namespace gfs::master
