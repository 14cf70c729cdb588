#include "client_cli/cli/session/time_option.h"

#include <ctime>
#include <optional>

#include "base/text.h"
#include "base/units.h"
#include "bus/messages/client/work.h"
#include "client_cli/cli/output/output.h"

namespace gfs::cli {

namespace {

// "Z", "UTC", "+02", "+0200" or "-08:00", perhaps after a space. Returns the seconds east of UTC.
std::optional<std::int64_t> parse_utc_offset(std::string_view text) {
  if (text.starts_with(' ')) text.remove_prefix(1);
  if (text == "Z" || text == "UTC") return 0;
  if (!text.starts_with('+') && !text.starts_with('-')) return std::nullopt;
  std::string digits(text.substr(1));
  if (digits.size() == 5 && digits[2] == ':') digits.erase(2, 1);
  if (digits.size() == 2) digits += "00";
  const std::optional<unsigned> number = digits.size() == 4 ? parse_integer<unsigned>(digits) : std::nullopt;
  if (!number || *number / 100 > 23 || *number % 100 > 59) return std::nullopt;
  return (text.starts_with('-') ? -60 : 60) * static_cast<std::int64_t>((*number / 100 * 60) + (*number % 100));
}

void warn_if_not_local(Session& session, std::string_view option, const std::string& text, time_t seconds) {
  tm local{};
  ::tzset();
  if (::localtime_r(&seconds, &local) == nullptr || local.tm_gmtoff == 0) return;
  const long minutes = std::abs(local.tm_gmtoff) / 60;
  session.warn(
      fmt::format("--{} {} is read as UTC, which is {:04}-{:02}-{:02} {:02}:{:02} in your time zone; for local time, "
                  "append {}{}{:02}:{:02}",
                  option, text, local.tm_year + 1900, local.tm_mon + 1, local.tm_mday, local.tm_hour, local.tm_min,
                  text.contains(':') ? "" : "T00:00", local.tm_gmtoff < 0 ? '-' : '+', minutes / 60, minutes % 60));
}

}  // namespace

Result<std::int64_t> parse_time(Session& session, std::string_view option, const std::string& text) {
  const auto seconds = text.starts_with('@') ? parse_integer<std::int64_t>(text.substr(1)) : std::nullopt;
  if (seconds && std::abs(*seconds / 1000) < INT64_MAX / 1'000'000) return *seconds;
  for (const char* format :
       {"%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M", "%Y-%m-%d"}) {
    tm parts{};
    const char* stopped = ::strptime(text.c_str(), format, &parts);
    if (stopped == nullptr) continue;
    const int day = parts.tm_mday, second = parts.tm_sec;
    const time_t as_utc = ::timegm(&parts);
    // timegm() turns February 31 into March 3, and strptime() takes "27" for a year.
    if ((parts.tm_mday != day && second < 60) || text.find('-') < 4) break;
    if (*stopped == 0) {
      warn_if_not_local(session, option, text, as_utc);
      return as_utc;
    }
    // After a date alone, "-10" is more likely an hour than an offset.
    const std::optional<std::int64_t> offset = parse_utc_offset(stopped);
    if (offset && (std::string_view(format).contains(':') || offset == 0)) return as_utc - *offset;
  }
  return fail(Code::invalid_argument,
              "--{} {}: a time looks like 2026-11-24T10:30:00Z (UTC), 2026-11-24T11:30+01:00 or @1795516200", option,
              escape_for_terminal(text.substr(0, 100)));
}

Result<std::int64_t> parse_period(const Arguments& arguments, std::string_view option) {
  if (!arguments.has(option)) return bus::kKeepDue;
  if (arguments.value(option) == "off") return 0;
  const Result<Duration> time = parse_duration(arguments.value(option));
  if (time && *time >= 1s && to_ms(*time) <= bus::kWorkPeriodMaxMs) return to_ms(*time);
  return fail(Code::invalid_argument, "--{} must be a time between 1s and 366d, such as 15m, or off", option);
}

}  // namespace gfs::cli
