// Turns the time of `watch --from TIME` into a position in the log.
#pragma once

#include <optional>
#include <string>

#include "bus/messages/events.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// Accepts an age such as "2h", or a date. A bare number is a position, so it is no time.
std::optional<WallMs> parse_start_time(Session& session, const std::string& text, WallMs now);

// Returns the position after which the events of `path` from `time` on begin. It bisects the log, whose times ascend.
// Warns if older events have expired and none of the retained ones is before that time.
Result<bus::EventPosition> position_before(Session& session, const std::string& path, WallMs time);

}  // namespace gfs::cli
