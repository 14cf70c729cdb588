#include "client_cli/mirror/run.h"

#include <algorithm>

#include "bus/protocol.h"

namespace gfs::mirror {

namespace {

constexpr Duration kBusyCheckpoint = 3s;
constexpr Duration kScanEvery = 24h, kVerifyEvery = 7 * 24h;

bool is_older(WallMs time, Duration age, WallMs now) { return time < now - to_ms(age) || time > now + to_ms(age); }

}  // namespace

Run::Run(const Options& options, Pairing& pairing, Target& target, Totals& totals, std::string top)
    : pairing_(pairing),
      context_{options,
               pairing.source().filesystem().executor(),
               ClusterTree(pairing.source().filesystem(), std::move(top)),
               target,
               pairing.marker_file(),
               totals} {}

Task<Backlog::Summary> Run::copy(bus::EventPosition start, bus::EventPosition now) {
  context_.backlog.advance(start);
  goal_ = now;
  if (!context_.continuous()) limit_ = now;
  if (!context_.continuous() || context_.marker.scanned_ms == 0) start_scan(start);
  const bus::EventPosition end = context_.continuous() ? Work::kRoutine : co_await pairing_.source().position();
  co_await copiers_.databases.finish_switch();
  co_await copiers_.open_copies.load();
  Promise<void> ended;
  Future<void> result = ended.future();
  const auto finish = [&ended](Result<> done) { ended.set(std::move(done)); };
  TaskGroup tasks;
  if (context_.continuous()) tasks.spawn(events_.find_active_logs());
  tasks.spawn(events_.run(end), [&](Result<> read) {
    events_read_ = true;
    if (!read) finish(std::move(read));
  });
  tasks.spawn(transfers_.run(), finish);
  tasks.spawn(reconcile(), finish);
  tasks.spawn(tick(), finish);
  tasks.spawn(supervise(), finish);
  co_await std::move(result);
  co_return context_.backlog.summary();
}

Task<> Run::reconcile() {
  Backlog& backlog = context_.backlog;
  while (true) {
    const std::uint64_t finished = backlog.finished();
    if (context_.online && events_.is_current()) {
      in_round_ = true;
      // Names must not be taken from a directory that has replaced the source.
      Result<> checked = !backlog.empty() ? co_await pairing_.check_source().outcome() : Result<>();
      if (checked) co_await reconciler_.round();
      in_round_ = false;
      if (!checked && checked.error().code == Code::conflict) co_await std::move(checked);
    }
    if (backlog.finished() == finished) co_await backlog.changed();
  }
}

// Retries become due without any other signal.
Task<> Run::tick() {
  while (true) {
    co_await context_.executor.sleep(context_.continuous() ? 500ms : 50ms);
    context_.backlog.wake();
  }
}

Task<> Run::supervise() {
  Backlog& backlog = context_.backlog;
  const Duration due = context_.options.due;
  const Duration longest = context_.idle_pace().mirror_report;
  const Duration idle = due > Duration::zero() ? std::min(longest, due / 4) : longest;
  Instant last = context_.executor.now();
  std::uint64_t finished = 0, failed = 0;
  while (true) {
    co_await backlog.changed();
    const bool at_end = !context_.continuous() && events_read_ && !in_round_ && backlog.summary().stuck;
    const bool busy = backlog.finished() != finished || state_ != "ok" || !backlog.empty();
    const Duration pause = backlog.failed() != failed ? 1s : busy ? std::min(kBusyCheckpoint, idle) : idle;
    if (!at_end && context_.executor.now() - last < pause) continue;
    finished = backlog.finished();
    failed = backlog.failed();
    if (at_end && backlog.empty()) co_await copiers_.staging.clean_up();
    Result<> done = co_await checkpoint().outcome();
    last = context_.executor.now();
    const bool survivable = !done && context_.continuous() && client::is_temporary(done.error().code);
    if (done) (void)source_outage_.note_success();
    // The mirror cannot report to a source that refuses it, so only its own log can say why it waits.
    if (survivable && source_outage_.note_failure(done.error()) && done.error().cause == Cause::other_protocol)
      context_.options.warn(outage_text(done.error(), context_.source.filesystem()));
    if (!survivable) co_await std::move(done);
    if (at_end) co_return;
    const bool scan_due = scan_started_
                              ? last - *scan_started_ > kScanEvery
                              : is_older(context_.marker.scanned_ms, kScanEvery, context_.executor.wall_now());
    if (context_.continuous() && scan_due) start_scan(Work::kRoutine);
  }
}

Task<> Run::checkpoint() {
  co_await pairing_.check_source();
  const Backlog::Summary summary = context_.backlog.summary();
  const Instant began = context_.executor.now();
  Result<> synced = co_await sync_target(summary).outcome();
  if (!synced && synced.error().code == Code::conflict) co_await std::move(synced);
  // A later sync would succeed without the changes that this one has lost, so they are repeated from the cursor.
  if (!synced && !context_.target.has_chunks() && !is_lack_of_space(synced.error().code))
    co_await fail(Code::io_error, "the target may have lost its last changes: {}", synced.error().message);
  if (synced && !context_.online) context_.backlog.hurry();
  context_.online = synced.has_value();
  outage_ = synced ? "" : outage_text(synced.error(), context_.source.filesystem());

  Pairing::Status status = status_of(summary);
  status.caught_up = synced && summary.done >= goal_ && summary.held + summary.failing == 0 && status.state != "held";
  status.has_until = context_.continuous() && summary.names == 0 ? began : goal_time_;
  status.warning = synced ? (co_await warning_of(summary).outcome()).value_or(warning_) : warning_;
  if (std::exchange(warning_, status.warning) != status.warning && !warning_.empty()) context_.options.warn(warning_);
  if (synced) status.done = std::min(summary.done, limit_);
  const std::string before = std::exchange(state_, status.state);
  if (context_.continuous()) {
    if (synced && target_outage_.note_success()) context_.options.warn("the target responds again");
    const bool is_news = synced ? state_ == "held" && before != state_ : target_outage_.note_failure(synced.error());
    if (is_news) context_.options.warn(status.why);
  }
  const bool caught_up = status.caught_up;
  pairing_.note_removals(context_.totals.turnover);
  if (co_await pairing_.report(std::move(status))) context_.backlog.release_held();
  if (caught_up && context_.continuous()) {
    goal_ = context_.backlog.position();
    goal_time_ = context_.executor.now();
  }
  if (!context_.continuous()) co_await std::move(synced);
}

Task<> Run::sync_target(Backlog::Summary summary) {
  const std::uint64_t finished = context_.backlog.finished();
  co_await pairing_.check_target();
  if (context_.names_turn.available() > 0) {
    const Semaphore::Held turn = co_await context_.names_turn.take(1);
    co_await copiers_.databases.finish_switch();
  }
  co_await context_.target.sync();
  Marker& marker = context_.marker;
  const bool scanned = scan_started_ && !summary.scanning;
  // The files have come back, or a restored source turned out to lack nothing.
  const bool resolved = marker.held && !marker.awaits_operator() && summary.names == 0 && summary.done >= goal_ &&
                        context_.backlog.empty();
  if (scanned) {
    scan_started_.reset();
    marker.scanned_ms = context_.executor.wall_now();
    if (scan_verifies_) marker.verified_ms = marker.scanned_ms;
  }
  if (resolved) marker.release();
  // A name that keeps failing holds the cursor back, and must not keep a confirmation valid for later removals.
  const bool used_up = marker.allowed != bus::EventPosition() && summary.stuck && summary.read >= marker.allowed;
  if (used_up) marker.allowed = {};
  if (scanned || resolved || used_up) co_await context_.marker_file.save();
  // After a restore, a fetch needs the position in the lost log.
  if (marker.restored || finished == finished_at_position_) co_return;
  marker.done = marker.scanned_ms == 0 ? bus::EventPosition() : std::min(summary.done, limit_);
  marker.read = std::max(summary.read, goal_);
  co_await context_.marker_file.save_position();
  finished_at_position_ = finished;
}

Pairing::Status Run::status_of(const Backlog::Summary& summary) const {
  Pairing::Status status{
      .state = summary.names == 0 ? "ok" : "copying", .waiting = summary.names, .missed = context_.totals.missed};
  if (!context_.online) {
    status.state = "offline";
    status.why = "the target does not respond: " + outage_;
  } else if (summary.held > 0 || context_.marker.awaits_operator()) {
    status.state = "held";
    status.why = held_text(context_.options.name);
  } else if (summary.failing > 0) {
    status.state = "failing";
    status.why = summary.problem;
  } else if (summary.scanning) {
    status.why = "comparing the whole tree";
  }
  return status;
}

Task<std::string> Run::warning_of(Backlog::Summary summary) {
  if (summary.lacks_space) {
    const std::uint64_t kept =
        co_await context_.target.find(kKeptName) ? co_await context_.target.count_files(kKeptName) : 0;
    if (kept == 0) co_return "the target is full";
    co_return fmt::format("the target is full; the mirror never deletes the {} files in {}", kept, kKeptName);
  }
  if (!context_.marker.warns_of_emptied(context_.executor.wall_now())) co_return "";
  co_return fmt::format(
      "most files have been emptied, and the target's trash has their old contents; to end this warning, run `gfs-cli "
      "mirror allow {}`",
      context_.options.name);
}

void Run::start_scan(bus::EventPosition since) {
  scan_started_ = context_.executor.now();
  scan_verifies_ = is_older(context_.marker.verified_ms, kVerifyEvery, context_.executor.wall_now());
  context_.backlog.add(Lane::walk,
                       {.since = since, .doubt = scan_verifies_ ? Doubt::routine : Doubt::none, .scan = true});
}

std::string outage_text(const Error& error, const Filesystem& source) {
  if (error.cause != Cause::other_protocol) return error.message;
  const bool is_source = source.master_silent();
  const std::string_view site = is_source ? "source" : "target", other = is_source ? "target" : "source";
  if (!bus::peer_is_newer(error))
    return fmt::format("upgrade the {} site, which runs an older version of gfs than this mirror: {}", site,
                       error.message);
  return fmt::format(
      "the {} site runs a newer version of gfs; upgrade this mirror, and the {} site if it is as old: {}", site, other,
      error.message);
}

std::string held_text(const std::string& mirror) {
  return fmt::format(
      "changes are held after a mass deletion or a restore of the source; to confirm them, run `gfs-cli mirror "
      "allow {}`",
      mirror);
}

}  // namespace gfs::mirror
