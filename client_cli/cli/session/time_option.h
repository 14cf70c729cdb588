// Parses options whose value is a point in time, or a period.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client_cli/cli/session/arguments.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// Accepts "2026-11-24", "2026-11-24 10:30", "2026-11-24T10:30:15Z", "2026-11-24T11:30+01:00" and "@SECONDS". A time without
// a zone is UTC, as gfs-cli shows times, and a user in another zone gets a warning. Returns seconds since 1970. The error
// names `option`.
Result<std::int64_t> parse_time(Session& session, std::string_view option, const std::string& text);

// For --due and --expect. Returns milliseconds, 0 for "off", and bus::kKeepDue if the option is absent.
Result<std::int64_t> parse_period(const Arguments& arguments, std::string_view option);

}  // namespace gfs::cli
