#include "client_cli/cli/commands/events/start_time.h"

#include "base/units.h"
#include "client_cli/cli/session/time_option.h"
#include "client_cli/client/subscriber.h"

namespace gfs::cli {

namespace {

using bus::EventPosition;

struct TimeSearch {
  Filesystem& filesystem;
  bus::EventFilter filter;
  WallMs time = 0;

  // Returns the log entry of the first event in (after, through], if that event is before the time.
  Task<std::optional<EventPosition>> older_entry(EventPosition after, EventPosition through) {
    while (after < through) {
      bus::ReadEvents ask{.after = after, .filter = filter, .bytes = 1, .wait_ms = 0};
      const bus::ReadEvents::Reply reply = co_await filesystem.read_events(std::move(ask));
      const std::vector<bus::Event> events = co_await client::events_of(reply);
      after = reply.next;
      if (events.empty()) continue;
      const bus::Event& first = events.front();
      if (first.position() > through || first.time_ms >= time) break;
      co_return EventPosition{first.epoch, first.index, EventPosition::kWhole};
    }
    co_return std::nullopt;
  }

  // Each round bisects one epoch, because the indexes of different epochs cannot be compared.
  Task<EventPosition> run(EventPosition low, EventPosition last) {
    while (const std::optional<EventPosition> first = co_await older_entry(low, last)) {
      low = *first;
      std::uint64_t high = low.epoch == last.epoch ? last.index : INT64_MAX;
      while (low.index < high) {
        const std::uint64_t middle = low.index + (high - low.index) / 2;
        const EventPosition after{low.epoch, middle, EventPosition::kWhole};
        const EventPosition through{low.epoch, high, EventPosition::kWhole};
        if (const std::optional<EventPosition> older = co_await older_entry(after, through)) {
          low = *older;
        } else {
          high = middle;
        }
      }
    }
    co_return low;
  }
};

Task<EventPosition> search_log(Session& session, TimeSearch search) {
  bus::ReadEvents ask{.from = bus::ReadFrom::now, .filter = search.filter, .wait_ms = 0};
  const bus::ReadEvents::Reply log = co_await search.filesystem.read_events(std::move(ask));
  const EventPosition found = co_await search.run(log.oldest, log.last);
  if (found == log.oldest && log.oldest.index != 0)
    session.warn(fmt::format("the events up to {} have expired, and some of them may be newer than {}",
                             log.oldest.text(), format_wall(search.time)));
  co_return found;
}

}  // namespace

std::optional<WallMs> parse_start_time(Session& session, const std::string& text, WallMs now) {
  if (bus::parse_event_position(text) || text.find_first_not_of("0123456789") == text.npos) return std::nullopt;
  if (const Result<Duration> age = parse_duration(text)) return now - to_ms(*age);
  if (const Result<std::int64_t> seconds = parse_time(session, "from", text)) return *seconds * 1000;
  return std::nullopt;
}

Result<EventPosition> position_before(Session& session, const std::string& path, WallMs time) {
  return session.run<EventPosition>(
      [&](Filesystem& filesystem) { return search_log(session, {filesystem, {.path = path}, time}); });
}

}  // namespace gfs::cli
