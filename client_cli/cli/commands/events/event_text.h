// Prints events: a line for people, tab-separated in a pipe, an object with --json.
#pragma once

#include <algorithm>
#include <string>

#include "bus/messages/events.h"
#include "client_cli/cli/output/output.h"
#include "client_cli/cli/session/server_choice.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// In UTC, as all times that are shown: "2026-11-24T02:00:00.250Z".
std::string clock_text(std::int64_t time_ms);

void print_event(Output& out, const ServerNames& names, const bus::Event& event);

// Asks the master only if one of the events is about a server.
template <class Events>
ServerNames names_for(Session& session, const Events& events) {
  const bool needed = std::ranges::any_of(events, [](const bus::Event& one) { return !one.server.nil(); });
  return needed ? ServerNames(session) : ServerNames();
}

// A kind of event, or the beginning of some ("chunk."). invalid_argument names those that there are.
Result<> check_kind(const std::string& kind);

// Parses --from: now, beginning, or a position ("1:905", "1:905:0"; "905" is in the log's current epoch).
Result<> parse_from(Session& session, const std::string& text, bus::ReadFrom& from, bus::EventPosition& after);

}  // namespace gfs::cli
