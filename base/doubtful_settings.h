// Recognizes values of settings that are valid, but probably do not mean what their author intended. Earlier versions
// accepted them, so they cause only a warning.
#pragma once

#include <string_view>

namespace gfs {

// For a setting that names a local path: returns why `value` is doubtful, as are "pi2:/backup", "s3://bucket/x" and
// "off". Returns an empty text otherwise.
std::string_view doubt_about_path(std::string_view value);

// The same for a setting that is a shell command unless it is an HTTP URL: "off", "me@example.org", "example.org/hook".
std::string_view doubt_about_command(std::string_view value);

// Logs a warning unless `doubt` is empty. It does not show the value, which may contain a password.
void warn_of_doubt(std::string_view setting, std::string_view doubt);

}  // namespace gfs
