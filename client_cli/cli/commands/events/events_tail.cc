#include <algorithm>
#include <deque>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/events/event_text.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/subscriber.h"

namespace gfs::cli {

namespace {

// The latest events. An entry of the log has any number of events, so this looks further and further back.
Result<std::deque<bus::Event>> last_events(Session& session, std::uint64_t count) {
  auto ask = [](Filesystem& filesystem) { return filesystem.cursors(); };
  Result<bus::ListCursors::Reply> log = session.run<bus::ListCursors::Reply>(ask);
  if (!log) return fail(std::move(log));
  std::deque<bus::Event> events;
  for (std::uint64_t back = count;; back *= 8) {
    bus::EventPosition at = log->oldest;
    if (log->last.index > back)
      at = std::max(at, {log->last.epoch, log->last.index - back, bus::EventPosition::kWhole});
    const bool all = at == log->oldest;
    events.clear();
    while (at < log->last) {
      auto read = [at](Filesystem& filesystem) {
        bus::ReadEvents question{.after = at, .wait_ms = 0};
        return filesystem.read_events(std::move(question));
      };
      Result<bus::ReadEvents::Reply> reply = session.run<bus::ReadEvents::Reply>(read);
      if (!reply) return fail(std::move(reply));
      Result<std::vector<bus::Event>> some = client::events_of(*reply);
      if (!some) return fail(std::move(some));
      for (bus::Event& event : *some) events.push_back(std::move(event));
      while (events.size() > count) events.pop_front();
      at = reply->next;
    }
    if (all || events.size() == count) return events;
  }
}

Result<int> run_events_tail(Session& session, const Arguments& arguments) {
  Result<std::uint64_t> count = arguments.number("lines", 10, 1, 100'000);
  if (!count) return fail(std::move(count));
  Result<std::deque<bus::Event>> events = last_events(session, *count);
  if (!events) return fail(std::move(events));
  const ServerNames names = names_for(session, *events);
  for (const bus::Event& event : *events) print_event(session.out(), names, event);
  return kOk;
}

}  // namespace

const Command kEventsTail{
    .name = "events tail",
    .group = "Events",
    .usage = "[-n N]",
    .summary = "show the most recent events",
    .help =
        "To follow new events, use `watch`.\n"
        "Example: events tail -n 50",
    .options = {{'n', "lines", "N", "number of events (default 10)"}},
    .run = run_events_tail,
};

}  // namespace gfs::cli
