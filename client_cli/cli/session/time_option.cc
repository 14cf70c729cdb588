#include "client_cli/cli/session/time_option.h"

#include <ctime>

#include "base/text.h"
#include "client_cli/cli/output/output.h"

namespace gfs::cli {

Result<std::int64_t> parse_time(std::string_view option, const std::string& text) {
  const auto seconds = text.starts_with('@') ? parse_integer<std::int64_t>(text.substr(1)) : std::nullopt;
  if (seconds && std::abs(*seconds / 1000) < INT64_MAX / 1'000'000) return *seconds;
  const char* end = text.data() + text.size();
  for (const char* format :
       {"%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M", "%Y-%m-%dT%H:%M:%S"}) {
    tm parts{};
    const char* stopped = ::strptime(text.c_str(), format, &parts);
    if (stopped == end || (stopped != nullptr && std::string_view(stopped) == "Z")) return ::timegm(&parts);
  }
  return fail(Code::invalid_argument, "--{} {}: a time looks like 2026-11-24T10:30:00Z (UTC) or @1795516200", option,
              escape_for_terminal(text.substr(0, 100)));
}

}  // namespace gfs::cli
