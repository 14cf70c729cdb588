#include "client_cli/client/mirror/pairing.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::mirror {

Task<bus::EventPosition> Pairing::establish(Random& random) {
  co_await read_cursor();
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

  Marker& marker = marker_file_.marker;
  const bool adopted = !has_marker || !problem.empty();
  if (adopted) {
    co_await target_.prepare();
    marker = {.id = hex(random.next()),
              .cluster = source_.filesystem().cluster().text(),
              .inode = inode_.value,
              .source_epoch = now.epoch,
              .target_epoch = identity_.epoch,
              .verified_ms = source_.filesystem().executor().wall_now()};
  }
  const bool restored = marker.source_epoch != now.epoch;
  const bool continues =
      cursor_ && report_.id == marker.id && !restored && cursor_->at.epoch == now.epoch && !cursor_->lapsed;
  bool needs_scan = !continues || marker.target_epoch != identity_.epoch;
  if (MUTANT("lapse_ignored") && cursor_ && cursor_->lapsed) needs_scan = false;
  if (cursor_ && cursor_->lapsed) PROBE("a mirror's cursor had lapsed");
  marker.held = marker.held || restored;
  const bool releases = allowed && marker.held;
  if (releases) {
    marker.held = false;
    marker.allowed = now;
  }
  if (needs_scan) marker.scanned_ms = 0;
  marker.source_epoch = now.epoch;
  marker.target_epoch = identity_.epoch;
  // The marker must demand the scan before the cursor skips any events.
  if (needs_scan || releases) co_await marker_file_.save();

  report_.id = marker.id;
  report_.allowed_ms = cursor_ ? cursor_->allowed_ms : 0;
  const bus::EventPosition start = continues ? cursor_->at : now;
  Status status{.state = "copying", .done = start};
  (void)co_await write_cursor(std::move(status));
  co_return start;
}

Task<> Pairing::read_cursor() {
  const bus::ListCursors::Reply all = co_await source_.filesystem().cursors();
  const auto found = std::ranges::find(all.cursors, cursor_name(options_.name), &bus::ListCursors::Cursor::name);
  has_read_cursor_ = true;
  if (found == all.cursors.end()) co_return;
  cursor_ = *found;
  report_ = Report::parse(found->note);
}

Task<> Pairing::check_sides() {
  const std::optional<Entry> top = co_await source_.find("");
  if (!top && !report_.id.empty()) co_await refuse(fmt::format("the source directory {} is gone", options_.source));
  if (!top) co_await fail(Code::not_found, "{} does not exist", options_.source);
  if (!top->is_directory()) co_await fail(Code::not_a_directory, "{} is not a directory", options_.source);
  inode_ = top->inode;
  identity_ = co_await target_.identify();
  const Filesystem& filesystem = source_.filesystem();
  const auto contains = [](const std::string& outer, const std::string& inner) {
    return outer == "/" || is_at_or_below(inner, outer);
  };
  if (identity_.cluster == filesystem.cluster() &&
      (contains(options_.source, identity_.path) || contains(identity_.path, options_.source)))
    co_await fail(Code::invalid_argument, "the source {} and the target {} overlap", options_.source, identity_.path);
  if (identity_.chunk_size != 0 && identity_.chunk_size != filesystem.chunk_size()) {
    co_await fail(Code::invalid_argument, "the clusters have different chunk sizes ({} and {} bytes)",
                  filesystem.chunk_size(), identity_.chunk_size);
  }
}

Task<std::string> Pairing::objection(bool has_marker) {
  const Marker& marker = marker_file_.marker;
  if (has_marker && (marker.cluster != source_.filesystem().cluster().text() || marker.inode != inode_.value))
    co_return fmt::format("{} is the mirror of another source directory", options_.target);
  if (!report_.id.empty() && report_.id != marker.id) {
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
  Marker& marker = marker_file_.marker;
  const bool releases = marker.held;
  if (releases) {
    marker.allowed = co_await source_.position();
    marker.held = false;
    co_await marker_file_.save();
  }
  report_.allowed_ms = allowed_ms;
  (void)co_await write_cursor(std::move(status));
  co_return releases;
}

Task<> Pairing::report_failure(std::string why) {
  if (cursor_ ? report_.target != options_.target || report_.state == "refused" : !has_read_cursor_ || options_.once)
    co_return;
  Status status{.state = "offline", .why = std::move(why)};
  if (!cursor_) status.done = co_await source_.position();
  (void)co_await write_cursor(std::move(status));
}

Task<std::int64_t> Pairing::write_cursor(Status status) {
  report_.source = options_.source;
  report_.target = options_.target;
  report_.state = std::move(status.state);
  report_.why = std::move(status.why);
  report_.waiting = status.waiting;
  report_.missed = std::max(report_.missed, status.missed);
  report_.reported_ms = source_.filesystem().executor().wall_now();
  bus::SetCursor ask{.name = cursor_name(options_.name),
                     .from = status.done ? bus::ReadFrom::position : bus::ReadFrom::cursor,
                     .at = status.done.value_or(bus::EventPosition()),
                     .due_ms = options_.due == Duration::zero() ? bus::SetCursor::kKeep : to_ms(options_.due),
                     .caught_up = status.caught_up,
                     .has_note = true,
                     .note = report_.note()};
  Result<bus::SetCursor::Reply> reply = co_await source_.filesystem().set_cursor(ask).outcome();
  // The events that old work came from have expired. The work is still in memory, and a restart would scan the tree.
  if (!reply && reply.error().code == Code::events_lapsed && cursor_written_) {
    ask.from = bus::ReadFrom::cursor;
    reply = co_await source_.filesystem().set_cursor(ask).outcome();
  }
  if (!reply) co_await fail(std::move(reply));
  cursor_written_ = true;
  co_return reply->allowed_ms;
}

}  // namespace gfs::mirror
