#include "master/log/directory_scrubber.h"

#include "base/disk/scrub_interval.h"
#include "base/disk/small_file.h"
#include "base/log.h"
#include "master/log/log_part.h"

namespace gfs::master {

namespace {

constexpr Duration kFirstBackoff = 5s;
constexpr Duration kHistoryWait = 1min;
constexpr Duration kEntryWait = 20s;
constexpr const char* kLacksEvents = "events/ lacks events that another master has";
constexpr int kBackoffDoublingsMax = 10;

void log_failed_repair(const Result<>& done) {
  if (!done) log::write_limited(log::Level::warn, "file_not_repaired", {{"why", done.error().text()}});
}

}  // namespace

DirectoryScrubber::DirectoryScrubber(LogPart& log) : log_(log), due_(now() + kScrubIntervalMin), had_history_(now()) {
  log.events.has_peers = [&log] { return !log.alone(); };
  log.checkpoints.on_damage = log.entries->on_damage = [this] { due_ = now(); };
}

Instant DirectoryScrubber::now() const { return log_.executor.now(); }

Task<> DirectoryScrubber::run() {
  for (Instant small_due = due_;;) {
    co_await log_.executor.sleep(1s);
    co_await restore_history();
    const bool small_is_due = now() >= small_due, scrub_is_due = now() >= std::max(due_, not_before_);
    // A repair must not write into an empty mount point.
    if ((small_is_due || scrub_is_due) && !(co_await kIdentityFile.exists(log_.disk).outcome()).value_or(true)) {
      unrepaired_ = "both copies of `identity` are missing, so the disk may be unmounted";
    } else if (small_is_due) {
      small_due = now() + kScrubIntervalMin;
      co_await repair_small_files();
    } else if (scrub_is_due) {
      log_failed_repair(co_await scrub().outcome());
    }
    if (!damage_.empty() || !unrepaired_.empty()) co_await report(false);
  }
}

Task<> DirectoryScrubber::repair_small_files() {
  const auto note = [this](const Result<>& done) {
    log_failed_repair(done);
    if (!done && done.error().code == Code::io_error) unrepaired_ = done.error().message;
  };
  unrepaired_ = co_await kIdentityFile.repair(log_.disk);
  note(co_await log_.votes.repair().outcome());
  note(co_await log_.log_end.repair().outcome());
  note(co_await log_.reload_hints().outcome());
  note(co_await log_.reserve.open().outcome());
}

Task<> DirectoryScrubber::restore_history() {
  EventLog& events = log_.events;
  if (events.awaits_history()) {
    const Result<> asked = co_await refetch_events_before(events.oldest(), kLacksEvents).outcome();
    if (!asked && now() < had_history_ + kHistoryWait) co_return;
    events.accept_history();
  }
  had_history_ = now();
}

Task<> DirectoryScrubber::scrub() {
  const Result<std::uint64_t> verified = co_await verify_log_and_checkpoints().outcome();
  if (!verified && !is_damage(verified.error())) co_await fail(verified.error());
  if (!verified) damage_ = verified.error().message;
  const Result<std::uint64_t> events = co_await scrub_events().outcome();
  due_ = now() + scrub_interval(verified.value_or(0) + events.value_or(0));
  if (damage_.empty()) {
    failures_ = 0;
    co_return co_await forget_mendings(log_.disk);
  }
  log::error("file_damaged", {{"why", damage_}, {"then", "it is replaced"}});
  due_ = not_before_ = now() + kFirstBackoff * (1 << std::min(failures_++, kBackoffDoublingsMax));
  co_await replace_log_and_checkpoints();
  log::warn("file_repaired", {{"why", std::exchange(damage_, {})}});
  co_await report(false);
}

// A checkpoint may remove any of these files meanwhile.
Task<std::uint64_t> DirectoryScrubber::verify_log_and_checkpoints() {
  std::uint64_t bytes = 0;
  std::vector<std::uint64_t> indices = log_.checkpointer.others();
  indices.push_back(log_.checkpointer.last().index);
  std::erase(indices, 0);
  for (const std::uint64_t index : indices) {
    Result<std::uint64_t> size = co_await log_.checkpoints.check(index).outcome();
    if (!size && size.error().code == Code::not_found && index != log_.checkpointer.last().index) continue;
    bytes += co_await std::move(size);
  }
  const LogStore& log = log_.store;
  const std::uint64_t end = log_.recent.last();  // later entries may still be cut off
  for (LogStore::Segment at = log.segment_after(0); at.first != 0 && at.first <= end;
       at = log.segment_after(at.first)) {
    at.last = std::min(at.last, end);
    Result<std::uint64_t> size = co_await verify_segment(at).outcome();
    if (!size) co_await log_.checkpointer.idle();
    if (at.first >= log.first_index()) bytes += co_await std::move(size);
  }
  co_return bytes;
}

Task<std::uint64_t> DirectoryScrubber::verify_segment(LogStore::Segment segment) {
  SegmentCursor cursor = co_await SegmentCursor::open(log_.disk, segment, log_.store.cluster(), true);
  co_await cursor.skip_to(segment.last + 1, log_.executor);
  co_return cursor.offset();
}

Task<std::uint64_t> DirectoryScrubber::scrub_events() {
  if (log_.alone() || !log_.group->current()) co_return 0;
  EventLog& events = log_.events;
  const Result<std::uint64_t> verified = co_await events.verify().outcome();
  if (verified && (!events.may_lack_history() || events.oldest() == longest_history_)) co_return *verified;
  co_await (verified ? refetch_events_before(events.oldest(), kLacksEvents)
                     : refetch_events_before(events.last(), verified.error().message));
  co_return events.bytes();
}

Task<> DirectoryScrubber::refetch_events_before(bus::EventPosition before, std::string why) {
  if (co_await refetch_events(log_.endpoint, log_.other_masters(), log_.events, before)) {
    damage_ = std::move(why);
    due_ = now();
  } else {
    longest_history_ = log_.events.oldest();
  }
}

Task<> DirectoryScrubber::replace_log_and_checkpoints() {
  log_.store.end_segment();
  const auto wait_until = [this](std::function<bool()> done) -> Task<> {
    for (const Instant end = now() + kEntryWait; !done(); co_await log_.executor.sleep(500ms)) {
      if (now() > end) co_await fail(Code::unavailable, "the log does not advance");
      co_await report(true);
    }
  };
  co_await wait_until([this] { return !log_.store.is_ending_segment(); });
  std::uint64_t needed = log_.store.last_index();
  for (int round = 0; round < 2; ++round) {
    co_await wait_until([this, needed] { return log_.state.index() >= needed; });
    needed = (co_await log_.checkpointer.now()).index + 1;
  }
}

Task<> DirectoryScrubber::report(bool needs_entries) {
  const bus::ReportDirectoryFault fault{hex(log_.group->raft().self()), damage_.empty() ? unrepaired_ : damage_, true,
                                        needs_entries};
  co_await log_.report_fault(fault);
}

}  // namespace gfs::master
