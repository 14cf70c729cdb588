#include "client_cli/client/mirror/fetch/fetch_order.h"

#include <algorithm>
#include <sstream>

#include "client_cli/client/mirror/state/surviving_writes.h"
#include "client_cli/client/subscriber.h"

namespace gfs::mirror {

namespace {

constexpr std::size_t kFetchesMax = 16;

}  // namespace

Task<> FetchOrder::begin(Target& mirror) {
  MarkerFile file(mirror);
  const Result<bool> loaded = co_await file.load().outcome();
  if (!loaded && loaded.error().code != Code::refused) co_await fail(loaded.error());
  marker_ = file.marker;
  const bus::ListCursors::Reply log = co_await source_.filesystem().cursors();
  const bool has_followed = marker_.source_epoch == log.last.epoch && !marker_.restored;
  if (log.restored_ms == 0 || has_followed || (loaded && marker_.cluster != source_.filesystem().cluster().text()))
    co_return;
  restored_to_ = log.restored_to;
  restored_ms_ = log.restored_ms;
  co_await find_moves(log.last);
  const Entry now = co_await moment();
  std::istringstream in((co_await source_.xattrs(""))[kFetchesKey]);
  WallMs of_restore = 0;
  in >> of_restore;
  for (Fetch one; of_restore == restored_ms_ && in >> one.first >> one.end >> one.done.epoch >> one.done.index >>
                                                    one.began_ms >> one.ended_ms >> one.read_index;)
    fetches_.push_back({one.first,
                        std::min(one.end, now.inode.value),
                        {one.done.epoch, one.done.index, bus::EventPosition::kWhole},
                        one.began_ms,
                        one.ended_ms,
                        one.read_index});
  if (fetches_.size() >= kFetchesMax) fetches_.erase(fetches_.begin());
  fetches_.push_back({.first = now.inode.value,
                      .done = marker_.done,
                      .began_ms = now.attributes.mtime_ms,
                      .read_index = marker_.read.index});
  co_await save();
}

Task<> FetchOrder::end() {
  if (restored_ms_ == 0) co_return;
  const Entry now = co_await moment();
  fetches_.back().end = now.inode.value;
  fetches_.back().ended_ms = now.attributes.mtime_ms;
  co_await save();
}

Task<FetchOrder::Later> FetchOrder::compare(Entry present) {
  if (restored_ms_ == 0) co_return Later::unknown;
  if (present.written_ms >= restored_ms_) co_return Later::after_restore;
  for (std::string name = present.name; !name.empty(); name = parent_name(name)) {
    if (moved_.contains(source_.path(name))) co_return Later::after_restore;
  }
  if (const Fetch* fetch = fetch_of(present)) {
    const Later later = compare_with(fetch->done);
    co_return later == Later::copy&& marker_.done.index < fetch->read_index ? Later::unknown : later;
  }
  // Each epoch has its own inode numbers, so this also covers earlier restores.
  if (has_earlier_restore() && present.inode.value >> 32 >= marker_.read.epoch) co_return Later::after_restore;
  // The restored master itself changes the ctimes of such files.
  if (!has_surviving_writes(present, restored_ms_)) {
    const Filesystem::Details details = co_await source_.filesystem().details(source_.path(present.name));
    const WallMs changed = to_ms(std::chrono::nanoseconds(details.ctime_ns));
    const auto has_set_access = [&](const Fetch& one) {
      return changed >= one.began_ms && changed <= one.ended_ms && compare_with(one.done) == Later::copy;
    };
    if (changed >= restored_ms_ && (present.is_directory() || std::ranges::none_of(fetches_, has_set_access)))
      co_return Later::after_restore;
  }
  co_return compare_with(restored_to_);
}

bool FetchOrder::is_behind() const {
  const auto is_later = [this](const Fetch& one) {
    return one.ended_ms != 0 && one.done.index > marker_.done.index && compare_with(one.done) == Later::source;
  };
  return compare_with(restored_to_) == Later::source || std::ranges::any_of(fetches_, is_later);
}

const FetchOrder::Fetch* FetchOrder::fetch_of(const Entry& present) const {
  const auto found = std::ranges::find_if(
      fetches_, [inode = present.inode.value](const Fetch& one) { return inode > one.first && inode < one.end; });
  return found == fetches_.end() ? nullptr : &*found;
}

FetchOrder::Later FetchOrder::compare_with(bus::EventPosition source) const {
  if (source.epoch == 0 || marker_.read.epoch != source.epoch) return Later::unknown;
  if (marker_.done > source) return Later::copy;
  return marker_.read <= source ? Later::source : Later::unknown;
}

// The files in a moved directory keep their ctimes.
Task<> FetchOrder::find_moves(bus::EventPosition end) {
  constexpr std::size_t kMovesMax = 1 << 18;
  bus::ReadEvents ask{.from = bus::ReadFrom::beginning, .wait_ms = 0};
  ask.filter = {source_.path(""), {"file.renamed", "dir.renamed", "dir.restored"}};
  while (ask.after < end) {
    const bus::ReadEvents::Reply reply = co_await source_.filesystem().read_events(ask);
    for (const bus::Event& event : co_await client::events_of(reply)) {
      if (event.index > restored_to_.index && !event.path.contains(kPartsName))
        moved_.insert(event.target.empty() ? event.path : event.target);
    }
    if (moved_.size() > kMovesMax)
      co_await fail(Code::too_large, "too many names have moved since the restore; fetch into a new directory");
    ask.from = bus::ReadFrom::position;
    ask.after = reply.next;
  }
}

Task<Entry> FetchOrder::moment() {
  co_await into_.discard(kPartsName);
  co_await into_.make_directory({kPartsName});
  const std::optional<Entry> parts = co_await source_.find(kPartsName);
  if (!parts) co_await fail(Code::conflict, "another fetch is running");
  co_return parts.value_or(Entry());
}

Task<> FetchOrder::save() {
  std::string text = std::to_string(restored_ms_);
  for (const Fetch& one : fetches_)
    text += fmt::format(" {} {} {} {} {} {} {}", one.first, one.end, one.done.epoch, one.done.index, one.began_ms,
                        one.ended_ms, one.read_index);
  return into_.set_xattr("", kFetchesKey, std::move(text));
}

}  // namespace gfs::mirror
