#include "base/doubtful_settings.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace gfs {

namespace {

bool looks_like_switch(std::string_view value) {
  constexpr std::array<std::string_view, 8> kSwitches{"off", "none", "no", "false", "disabled", "on", "yes", "true"};
  const auto lower = [](unsigned char letter) { return static_cast<char>(std::tolower(letter)); };
  return std::ranges::any_of(kSwitches,
                             [&](std::string_view one) { return std::ranges::equal(value, one, {}, lower); });
}

std::string_view before_slash(std::string_view value) { return value.substr(0, value.find('/')); }

std::string_view doubt_about_path(std::string_view value) {
  if (looks_like_switch(value))
    return "the value would be used as a relative path, not as a switch; give an absolute path, or remove the setting";
  if (before_slash(value).contains(':') || value.starts_with("\\\\")) {
    return "the value looks like a remote location, but would be used as a relative path on this machine; give an "
           "absolute "
           "path, such as that of a mounted disk";
  }
  return {};
}

std::string_view doubt_about_command(std::string_view value) {
  if (looks_like_switch(value))
    return "the value would be run as a shell command, not used as a switch; give a command or a URL, or remove the "
           "setting";
  if (value.contains("://") || value.contains(' ') || value.starts_with('.')) return {};
  const std::string_view start = before_slash(value);
  if (start.contains('@') || start.contains(':') || (start.contains('.') && start != value)) {
    return "the value looks like an address, but would be run as a shell command; begin a URL with http:// or "
           "https://, and "
           "send mail with a command";
  }
  return {};
}

Result<> check_doubt(std::string_view setting, std::string_view doubt) {
  if (doubt.empty()) return {};
  return fail(Code::invalid_argument, "{}: {}", setting, doubt);
}

}  // namespace

Result<> check_path_setting(std::string_view setting, std::string_view value) {
  return check_doubt(setting, doubt_about_path(value));
}

Result<> check_command_setting(std::string_view setting, std::string_view value) {
  return check_doubt(setting, doubt_about_command(value));
}

}  // namespace gfs
