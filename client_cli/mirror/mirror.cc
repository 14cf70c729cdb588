#include "client_cli/mirror/mirror.h"

#include "client_cli/mirror/run.h"

namespace gfs::mirror {

namespace {

constexpr Duration kRestartPause = 2s;
constexpr int kRestartsOfOnce = 3;

bool needs_new_run(Code code) { return code == Code::conflict || code == Code::events_lapsed; }

// A full or failing disk may recover, and the snapshot of an earlier attempt may appear late.
// Wrong arguments and keys do not.
bool may_pass(Code code) {
  return needs_new_run(code) || client::is_temporary(code) || code == Code::no_space || code == Code::io_error ||
         code == Code::quota_exceeded || code == Code::already_exists;
}

}  // namespace

Task<> Mirror::run() {
  Executor& executor = source_.executor();
  Code reported = Code::ok;
  for (int restarts = 0;; ++restarts) {
    const Instant started = executor.now();
    Result<> ended = co_await attempt().outcome();
    state_ = ended;
    const Code code = ended ? Code::ok : ended.error().code;
    if (options_.once ? !needs_new_run(code) || restarts == kRestartsOfOnce : !ended && !may_pass(code))
      co_return co_await std::move(ended);
    const bool is_news = !ended && outage_.note_failure(ended.error());
    if ((std::exchange(reported, code) != code && !ended) || (is_news && ended.error().cause == Cause::other_protocol))
      options_.warn(ended.error().message + "; starting again");
    co_await executor.sleep_until(ended ? started + options_.every : executor.now() + kRestartPause);
  }
}

Task<> Mirror::attempt() {
  Pairing pairing(options_, source_, target_, process_);
  Result<bus::EventPosition> start = co_await pairing.establish(random_).outcome();
  if (!start) {
    Error& error = start.error();
    error.message = outage_text(error, source_);
    // A mistyped command must not leave a cursor and an alert behind.
    const bool is_typo = error.code == Code::invalid_argument || !pairing.has_source();
    if (may_pass(error.code)) options_.started();
    if (may_pass(error.code) || !is_typo)
      (void)co_await report_failed_start(options_, source_, error.message, may_pass(error.code)).outcome();
    co_await fail(std::move(start));
  }
  state_ = {};
  (void)outage_.note_success();
  pairing.load_removals(totals_.turnover);
  options_.started();
  Result<> ended = co_await copy(pairing, *start).outcome();
  if (!ended) ended.error().message = outage_text(ended.error(), source_);
  if (!ended) co_await pairing.note_failure(ended.error());
  if (options_.every > Duration::zero()) (void)co_await source_.remove_snapshot(snapshot_).outcome();
  co_await std::move(ended);
}

// The events between `limit` and the moment of the snapshot are handled again by the next pass.
Task<> Mirror::copy(Pairing& pairing, bus::EventPosition start) {
  const bus::EventPosition limit = co_await pairing.source().position();
  std::string top = options_.source;
  if (options_.every > Duration::zero()) {
    co_await transfer::unless_absent(source_.remove_snapshot(snapshot_));
    top = (co_await source_.create_snapshot(options_.source, snapshot_)).info.path;
  } else if (!options_.once) {
    (void)co_await source_.remove_snapshot(snapshot_).outcome();
  }
  Run run(options_, pairing, target_, totals_, std::move(top));
  const Backlog::Summary left = co_await run.copy(start, limit);
  totals_.failed = left.names - left.held;
  if (left.failing > 0) options_.warn(fmt::format("{} paths could not be copied: {}", left.failing, left.problem));
  const bool is_held = left.held > 0 || pairing.marker_file().marker.awaits_operator();
  if (is_held && options_.once) co_await fail(Code::refused, "{}", held_text(options_.name));
  if (is_held) options_.warn(held_text(options_.name));
}

}  // namespace gfs::mirror
