// Parses options whose value is a point in time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gfs::cli {

// Accepts "2026-11-24", "2026-11-24 10:30", "2026-11-24T10:30:15Z" (all UTC, as gfs-cli shows times) and "@SECONDS".
// Returns seconds since 1970. The error names `option`.
Result<std::int64_t> parse_time(std::string_view option, const std::string& text);

}  // namespace gfs::cli
