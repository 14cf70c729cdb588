#include "client_cli/mirror/pairing.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"
#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/mirror/state/backlog.h"
#include "client_cli/transfer/paths.h"

namespace gfs::mirror {

namespace {

Task<std::optional<bus::ListCursors::Cursor>> find_cursor(Filesystem& source, std::string mirror) {
  const bus::ListCursors::Reply all = co_await source.cursors();
  const auto found = std::ranges::find(all.cursors, cursor_name(mirror), &bus::ListCursors::Cursor::name);
  if (found == all.cursors.end()) co_return std::nullopt;
  co_return *found;
}

bus::SetCursor cursor_with(const Options& options, const Report& report, std::optional<bus::EventPosition> done) {
  return {.name = cursor_name(options.name),
          .from = done ? bus::ReadFrom::position : bus::ReadFrom::cursor,
          .at = done.value_or(bus::EventPosition()),
          .due_ms = options.due == Duration::zero() ? bus::SetCursor::kKeep : to_ms(options.due),
          .has_note = true,
          .note = report.note()};
}

}  // namespace

// The report of another mirror with this name is left alone, and so is a refusal that waits for `mirror allow`.
Task<> report_failed_start(const Options& options, Filesystem& source, std::string why, bool may_pass) {
  const std::optional<bus::ListCursors::Cursor> cursor = co_await find_cursor(source, options.name);
  Report report = cursor ? Report::parse(cursor->note) : Report();
  if (cursor ? (!report.id.empty() && report.target != options.target) || report.state == "refused" : options.once)
    co_return;
  report.source = options.source;
  report.target = options.target;
  report.state = may_pass ? "offline" : "failing";
  report.warning = may_pass ? "" : "the mirror cannot start";
  report.why = std::move(why);
  report.reported_ms = source.executor().wall_now();
  ClusterTree tree(source, options.source);
  const std::optional<bus::EventPosition> start = cursor ? std::nullopt : std::optional(co_await tree.position());
  (void)co_await source.set_cursor(cursor_with(options, report, start));
}

Task<bus::EventPosition> Pairing::establish(Random& random) {
  cursor_ = co_await find_cursor(filesystem_, options_.name);
  if (cursor_) report_ = Report::parse(cursor_->note);
  co_await check_sides();
  const bus::EventPosition now = co_await source_.position();
  const bool has_marker = co_await marker_file_.load();
  const bool allowed = cursor_ && cursor_->allowed_ms != report_.allowed_ms;
  const std::string problem = co_await objection(has_marker);
  // A confirmation that was meant for held removals must not override a refusal that the operator has not seen.
  const bool was_refused = report_.state == "refused" || report_.target != options_.target;
  if (!problem.empty() && !(allowed && was_refused))
    co_await refuse(fmt::format("{}; if this is intended, run `gfs-cli mirror allow {}` and start the mirror again",
                                problem, options_.name));

  if (process_.target != marker_.id) process_.number = 0;
  if (process_.number != 0 && marker_.process > process_.number) co_await stand_by();
  const bool has_new_epoch =
      has_marker && (marker_.source_epoch != now.epoch || marker_.target_epoch != identity_.epoch);
  const bool adopted = !has_marker || !problem.empty();
  if (adopted) {
    co_await prepare_target();
    co_await keep_open_copies();
    report_.lag_ms = -1;
    marker_ = {.id = hex(random.next()),
               .cluster = filesystem_.cluster().text(),
               .inode = inode_.value,
               .source_epoch = now.epoch,
               .target_epoch = identity_.epoch,
               .verified_ms = executor_.wall_now()};
  }
  const bool restored = marker_.source_epoch != now.epoch;
  const bool continues =
      cursor_ && report_.id == marker_.id && !restored && cursor_->at.epoch == now.epoch && !cursor_->lapsed;
  bool needs_scan =
      !continues || marker_.target_epoch != identity_.epoch || (!marker_.has_offsets && !target_.has_chunks());
  if (MUTANT("lapse_ignored") && cursor_ && cursor_->lapsed) needs_scan = false;
  if (cursor_ && cursor_->lapsed) PROBE("a mirror's cursor had lapsed");
  if (restored) marker_.hold(executor_.wall_now());
  marker_.restored = marker_.restored || restored;
  // A restored cursor may have a confirmation that the mirror had already acted on.
  const bool releases = allowed && !restored && (marker_.held || marker_.emptied_ms != 0);
  if (releases) confirm(now);
  const bool lost_writes = process_.lost_writes || report_.lost_writes;
  needs_scan = needs_scan || lost_writes;
  if (needs_scan) marker_.scanned_ms = 0;
  // A file that was overwritten in place after the backup has its new bytes with its old mtime.
  if (has_new_epoch || lost_writes) marker_.verified_ms = 0;
  if (marker_.verified_ms == 0) target_.distrust_cache();
  marker_.has_offsets = true;
  marker_.source_epoch = now.epoch;
  marker_.target_epoch = identity_.epoch;
  if (process_.number == 0) process_.number = marker_.process + 1;
  process_.target = marker_.id;
  marker_.name = options_.name;
  const client::IdlePace pace = client::IdlePace::of(filesystem_.parts().context.settings);
  marker_.reports_ms = to_ms(pace.mirror_report + (options_.once ? Duration() : options_.every));
  const bool takes_over = std::exchange(marker_.process, process_.number) != process_.number;
  // The marker must demand the scan before the cursor skips any events.
  if (needs_scan || releases || takes_over) {
    Result<> saved = co_await marker_file_.save().outcome();
    if (!saved && cursor_) co_await note_failure(saved.error());
    // A full target may only get space from this mirror's removals.
    if (!saved && (needs_scan || releases || !is_lack_of_space(saved.error().code))) co_await std::move(saved);
  }
  process_.lost_writes = report_.lost_writes = false;

  report_.id = marker_.id;
  report_.allowed_ms = cursor_ ? cursor_->allowed_ms : 0;
  const bus::EventPosition start = continues ? cursor_->at : now;
  Status status{.state = "copying", .done = start};
  (void)co_await write_cursor(std::move(status));
  co_return start;
}

// The new marker makes the other process compare the tree, in which this one may have overwritten a newer version.
Task<> Pairing::stand_by() {
  marker_.scanned_ms = marker_.verified_ms = 0;
  co_await marker_file_.save();
  const std::string news = fmt::format("another process has started to mirror to {}", options_.target);
  if (options_.once) co_await fail(Code::unavailable, "{}", news);
  options_.warn(news + "; waiting until that process stops");
  const Duration silence = 2 * std::chrono::milliseconds(std::clamp<WallMs>(marker_.reports_ms, 1000, to_ms(24h)));
  WallMs seen = 0;
  for (Instant heard = executor_.now(); executor_.now() < heard + silence;) {
    co_await executor_.sleep(silence / 4);
    const auto cursor = co_await find_cursor(filesystem_, marker_.name).outcome();
    const Report report = cursor && *cursor ? Report::parse((*cursor)->note) : Report();
    if (!cursor || (std::exchange(seen, report.reported_ms) != report.reported_ms && report.state != "offline"))
      heard = executor_.now();
  }
  process_.number = 0;
  co_await fail(Code::conflict, "the other process has stopped");
}

Task<> Pairing::note_failure(Error error) {
  if (error.code != Code::io_error || target_.has_chunks()) co_return;
  process_.lost_writes = report_.lost_writes = true;
  Status status{.state = "failing", .why = std::move(error.message), .warning = "the target has had an I/O error"};
  (void)co_await write_cursor(std::move(status)).outcome();
}

void Pairing::load_removals(Turnover& turnover) {
  const std::chrono::milliseconds age(executor_.wall_now() -
                                      std::clamp<WallMs>(report_.removed_ms, 0, executor_.wall_now()));
  if (age < Turnover::kPeriod && turnover.removals(executor_.now()) == 0 && !marker_.held)
    turnover.note_removed(report_.removed, executor_.now() - age);
}

void Pairing::note_removals(Turnover& turnover) {
  const auto [removed, age] = turnover.summary(executor_.now());
  report_.removed = removed;
  report_.removed_ms = executor_.wall_now() - to_ms(age);
}

void Pairing::confirm(bus::EventPosition position) {
  if (marker_.held) marker_.allowed = position;
  marker_.release();
  marker_.emptied_ms = 0;
}

Task<> Pairing::check_sides() {
  const std::optional<Entry> top = co_await source_.find("");
  if (!top && !report_.id.empty()) co_await refuse(fmt::format("the source directory {} is gone", options_.source));
  if (!top) co_await fail(Code::not_found, "{} does not exist", options_.source);
  if (!top->is_directory()) co_await fail(Code::not_a_directory, "{} is not a directory", options_.source);
  inode_ = top->inode;
  identity_ = co_await target_.identify();
  target_.require_epoch(identity_.epoch);
  if (identity_.lacks_modes)
    options_.warn("the target keeps no modes or owners, because it began on a file system without them");
  if (identity_.cluster == filesystem_.cluster()) co_await check_no_overlap(identity_.path);
  if (identity_.chunk_size != 0 && identity_.chunk_size != filesystem_.chunk_size()) {
    co_await fail(Code::invalid_argument, "the clusters have different chunk sizes ({} and {} bytes)",
                  filesystem_.chunk_size(), identity_.chunk_size);
  }
}

Result<> Pairing::check_no_overlap(const std::string& target) const {
  if (!is_at_or_below(target, options_.source) && !is_at_or_below(options_.source, target)) return {};
  return fail(Code::invalid_argument, "the source {} and the target {} overlap", options_.source, target);
}

// A mount shows the inode numbers of its cluster, so the source can be asked for a directory that was created through it.
Task<> Pairing::prepare_target() {
  const bool existed = (co_await target_.find("")).has_value();
  co_await target_.prepare();
  if (!identity_.may_be_mount) co_return;
  co_await target_.make_directory({kPartsName});
  const std::optional<Entry> probe = co_await target_.find(kPartsName);
  const std::string path = probe ? co_await source_.path_of_file(probe->inode) : std::string();
  if (transfer::base_name(path) != kPartsName) co_return;
  Result<> apart = check_no_overlap(transfer::parent_of(path));
  if (!apart) co_await target_.discard(existed ? kPartsName : "");
  co_await std::move(apart);
}

Task<> Pairing::keep_open_copies() {
  if (!co_await target_.find(kOpenName)) co_return;
  WallMs second = executor_.wall_now() / 1000;
  while (co_await target_.find(fmt::format("{}/{}", kKeptName, second))) ++second;
  const std::string directory = fmt::format("{}/{}", kKeptName, second);
  for (const std::string& name : {kKeptName, directory}) co_await target_.make_directory({name});
  co_await target_.rename(kOpenName, directory + "/" + kOpenName);
}

Task<std::string> Pairing::objection(bool has_marker) {
  if (has_marker && (marker_.cluster != filesystem_.cluster().text() || marker_.inode != inode_.value))
    co_return fmt::format("{} is the mirror of another source directory", options_.target);
  if (!report_.id.empty() && report_.id != marker_.id) {
    if (report_.target != options_.target)
      co_return fmt::format("the mirror {} copies to {}, and a second mirror needs its own --name", options_.name,
                            report_.target);
    co_return fmt::format("{} does not hold the copy that this mirror made; a disk may not be mounted",
                          options_.target);
  }
  const std::optional<Entry> top = has_marker ? std::nullopt : co_await target_.find("");
  if (!top) co_return std::string();
  if (!top->is_directory()) co_await fail(Code::not_a_directory, "{} is not a directory", options_.target);
  const Page page = co_await target_.list("", "");
  const auto is_data = [](const Entry& entry) { return !is_reserved(entry.name) && entry.name != kLostAndFound; };
  co_return std::ranges::any_of(page.entries, is_data) ? options_.target + " is not empty" : "";
}

// The cursor gives `mirror allow` something to confirm. The report of another mirror with this name is left alone.
Task<> Pairing::refuse(std::string why) {
  if (report_.id.empty() || report_.target == options_.target) {
    Status status{.state = "refused", .why = why};
    if (cursor_) report_.allowed_ms = cursor_->allowed_ms;
    if (!cursor_) status.done = co_await source_.position();
    (void)co_await write_cursor(std::move(status));
  }
  co_await fail(Code::refused, "{}", why);
}

Task<> Pairing::check_source() {
  const std::optional<Entry> top = co_await source_.find("");
  if (!top || top->inode != inode_) co_await fail(Code::conflict, "the source directory was removed or replaced");
}

Task<> Pairing::check_target() {
  if (!co_await marker_file_.unchanged()) co_await fail(Code::conflict, "{} in the target has changed", kMarkerName);
  const Target::Identity now = co_await target_.identify();
  if (now.epoch != identity_.epoch) co_await fail(Code::conflict, "the target was restored from a backup");
}

Task<bool> Pairing::report(Status status) {
  const std::int64_t allowed_ms = co_await write_cursor(status);
  if (allowed_ms == report_.allowed_ms || status.state == "offline") co_return false;
  const bool releases = marker_.held;
  if (releases || marker_.emptied_ms != 0) {
    confirm(co_await source_.position());
    co_await marker_file_.save();
  }
  report_.allowed_ms = allowed_ms;
  (void)co_await write_cursor(std::move(status));
  co_return releases;
}

Task<std::int64_t> Pairing::write_cursor(Status status) {
  report_.source = options_.source;
  report_.target = options_.target;
  report_.state = std::move(status.state);
  report_.why = std::move(status.why);
  report_.warning = std::move(status.warning);
  report_.waiting = status.waiting;
  report_.missed = std::max(report_.missed, status.missed);
  report_.reported_ms = executor_.wall_now();
  if (status.caught_up) report_.lag_ms = to_ms(executor_.now() - status.has_until);
  bus::SetCursor ask = cursor_with(options_, report_, status.done);
  ask.caught_up = status.caught_up;
  Result<bus::SetCursor::Reply> reply = co_await filesystem_.set_cursor(ask).outcome();
  // The events that old work came from have expired. The work is still in memory, and a restart would scan the tree.
  if (!reply && reply.error().code == Code::events_lapsed && cursor_written_) {
    ask.from = bus::ReadFrom::cursor;
    reply = co_await filesystem_.set_cursor(ask).outcome();
  }
  if (!reply) co_await fail(std::move(reply));
  cursor_written_ = true;
  co_return reply->allowed_ms;
}

}  // namespace gfs::mirror
