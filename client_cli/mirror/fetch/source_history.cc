#include "client_cli/mirror/fetch/source_history.h"

#include <algorithm>
#include <sstream>

#include "client_cli/client/subscriber.h"

namespace gfs::mirror {

Task<> SourceHistory::begin(Target& mirror) {
  MarkerFile file(mirror);
  const Result<bool> loaded = co_await file.load().outcome();
  if (!loaded && loaded.error().code != Code::refused) co_await fail(loaded.error());
  marker_ = file.marker;
  const bus::ListCursors::Reply log = co_await source_.filesystem().cursors();
  const bool has_followed = marker_.source_epoch == log.last.epoch && !marker_.restored;
  if (log.restored_ms == 0 || has_followed || (loaded && !is_same_cluster())) co_return;
  log_ = log;
  co_await read_events();
  to_backup_ = compare_with(log.restored_to, log.restored_to);
  std::istringstream in((co_await source_.xattrs(""))[kFetchesKey]);
  const auto next_position = [&in] {
    std::string word;
    return in >> word ? bus::parse_event_position(word).value_or(bus::EventPosition()) : bus::EventPosition();
  };
  if (WallMs of_restore = 0; !(in >> of_restore) || of_restore != log.restored_ms) in.str("");
  const bus::EventPosition done = next_position(), read = next_position();
  to_fetched_ = compare_with(done, read);
  lacks_orders_ = in.str().ends_with(" unordered");
  positions_ = fmt::format("{} {} {}", log.restored_ms, std::max(done, marker_.done).text(),
                           std::max(read, marker_.read).text());
  co_await into_.set_xattr("", kFetchesKey, positions_ + (lacks_orders_ ? " unordered" : ""));
}

Task<> SourceHistory::note_missing_order() {
  if (restored_ms() != 0 && !lacks_orders_) co_await into_.set_xattr("", kFetchesKey, positions_ + " unordered");
  lacks_orders_ = true;
}

bool SourceHistory::has_order(const Entry& present) const {
  const WallMs substitute = order().as_fetched(order_of({.attributes = present.attributes}));
  return present.written_ms != 0 && !(lacks_orders_ && present.written_ms == substitute);
}

Task<Origin> SourceHistory::origin_of(Entry present) {
  if (restored_ms() == 0) co_return Origin::unknown;
  if (present.written_ms >= restored_ms()) co_return Origin::later_change;
  for (std::string name = present.name; !name.empty(); name = parent_name(name)) {
    if (moved_.contains(source_.path(name))) co_return Origin::later_change;
  }
  if (order().is_of_lost_log(present.written_ms)) co_return Origin::lost_log;
  // Each epoch has its own inode numbers. Only a fetch gives a new file an order from before the restore.
  const std::uint64_t epoch = (present.inode.value >> 32) + 1;
  const bool is_new = epoch > log_.restored_to.epoch;
  if (is_new && present.is_plain_file()) co_return Origin::fetch;
  if (co_await last_change(present) == Origin::later_change) co_return Origin::later_change;
  if (is_new) co_return Origin::fetch;
  if (marker_.read.epoch == 0 || marker_.read.epoch >= log_.restored_to.epoch) co_return Origin::backup;
  // There was an earlier restore, whose surviving writes can no longer be recognized.
  if (epoch > marker_.read.epoch) co_return Origin::later_change;
  co_return present.is_plain_file() && !present.packed ? Origin::lost_log : Origin::backup;
}

Task<Origin> SourceHistory::last_change(Entry present) {
  const Filesystem::Details details = co_await source_.filesystem().details(source_.path(present.name));
  const WallMs changed = to_ms(std::chrono::nanoseconds(details.ctime_ns));
  const auto is_in = [changed](const auto& run) { return changed >= run.first && changed <= run.second; };
  if (changed < restored_ms()) co_return Origin::backup;
  co_return std::ranges::any_of(runs_, is_in) ? Origin::fetch : Origin::later_change;
}

Standing SourceHistory::standing(Origin origin) const {
  return origin == Origin::later_change ? Standing::behind : origin == Origin::fetch ? to_fetched_ : to_backup_;
}

Standing SourceHistory::compare_with(bus::EventPosition done, bus::EventPosition read) const {
  if (read.epoch == 0 || marker_.read.epoch != read.epoch) return Standing::unknown;
  return marker_.done > read ? Standing::ahead : marker_.read < done ? Standing::behind : Standing::unknown;
}

// The files in a moved directory keep their ctimes. The directory kPartsName exists for as long as a fetch runs.
// A fetch takes a file back from the trash if its copy does not fit, which is no change of that file.
Task<> SourceHistory::read_events() {
  constexpr std::size_t kMovesMax = 1 << 18;
  bus::ReadEvents ask{.from = bus::ReadFrom::beginning, .wait_ms = 0};
  ask.filter = {source_.path(""),
                {"file.renamed", "dir.renamed", "dir.restored", "file.restored", "snapshot.created", "dir.created",
                 "dir.removed"}};
  for (std::optional<WallMs> began; ask.after < log_.last; ask.from = bus::ReadFrom::position) {
    const bus::ReadEvents::Reply reply = co_await source_.filesystem().read_events(ask);
    for (const bus::Event& event : co_await client::events_of(reply)) {
      if (event.index <= log_.restored_to.index) continue;
      const bool is_created = event.kind == "dir.created", is_removed = event.kind == "dir.removed";
      if (event.path == source_.path(kPartsName)) {
        if (began) runs_[*began] = event.time_ms;
        began = is_created ? std::optional(event.time_ms) : std::nullopt;
        if (began) runs_[*began] = INT64_MAX;
      } else if (!is_created && !is_removed && !(began && (is_reserved(event.path) || event.kind == "file.restored"))) {
        moved_.insert(event.target.empty() ? event.path : event.target);
      }
    }
    if (moved_.size() + runs_.size() > kMovesMax)
      co_await fail(Code::too_large, "too many names have moved since the restore; fetch into a new directory");
    ask.after = reply.next;
  }
}

}  // namespace gfs::mirror
