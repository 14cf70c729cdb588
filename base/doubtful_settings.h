// Recognizes values of settings that are valid, but probably do not mean what their author intended.
#pragma once

#include <string_view>

#include "base/result.h"

namespace gfs {

// For a setting that names a local path. Fails with invalid_argument for values such as "pi2:/backup", "s3://bucket/x"
// and "off". The message does not show the value, which may contain a password.
Result<> check_path_setting(std::string_view setting, std::string_view value);

// The same for a setting that is a shell command unless it is an HTTP URL: "off", "me@example.org", "example.org/hook".
Result<> check_command_setting(std::string_view setting, std::string_view value);

}  // namespace gfs
