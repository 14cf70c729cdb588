#include "client_cli/client/events/selection.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "base/escape.h"
#include "bus/messages/event_kinds.h"

namespace gfs::client {

Result<> check_event_kind(std::string_view kind) {
  if (bus::is_event_kind(kind) || bus::is_live_only_kind(kind)) return {};
  // Those of its family, if there is one: file.deleted -> file.changed, file.complete, ...
  const std::string family = std::string(kind.substr(0, kind.find('.'))) + ".";
  const auto near = [&](std::string_view one) { return !bus::is_event_kind(family) || one.starts_with(family); };
  std::vector<std::string_view> kinds;
  std::ranges::copy_if(bus::kEventKinds, std::back_inserter(kinds), near);
  std::ranges::copy_if(bus::kLiveEventKinds, std::back_inserter(kinds), near);
  return fail(Code::invalid_argument, "{}: unknown kind of event; the kinds are {}",
              escape_for_terminal(kind.substr(0, 100)), fmt::join(kinds, ", "));
}

Result<> parse_event_start(std::string_view text, bus::ReadFrom& from, bus::EventPosition& after) {
  from = text == "now" ? bus::ReadFrom::now : text == "beginning" ? bus::ReadFrom::beginning : bus::ReadFrom::position;
  if (from != bus::ReadFrom::position) return {};
  const Result<bus::EventPosition> position = bus::parse_event_position(text);
  if (!position) {
    return fail(Code::invalid_argument, "{}: must be now, beginning or a position such as 1:905:0",
                escape_for_terminal(text.substr(0, 100)));
  }
  after = *position;
  return {};
}

}  // namespace gfs::client
