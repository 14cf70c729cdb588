// The logging and tracing settings of all daemons, and the redacted form of their settings for reports. Pure.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>

#include "base/trace/settings.h"

namespace gfs::bus {

// Tokens, and addresses that may have a password in them.
inline constexpr std::array<std::string_view, 3> kSecretSettings{"join", "alert", "trace"};

struct MonitorSettings {
  std::string log_level = "info";
  trace::Settings trace;
  std::string shown;  // for a report: the command line and the settings file, without secrets
};

// Both fail with invalid_argument, and name the setting in the error.
Result<> check_settings(const MonitorSettings& settings);
Result<> check_http_setting(const std::string& http);
// Formats the command line as a TOML comment, and hides the values of secret flags.
std::string shown_command(std::span<const char* const> words);

}  // namespace gfs::bus
