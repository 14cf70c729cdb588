// Makes names safe to print on a terminal, and in logs, health texts, alerts and metrics. Pure.
#pragma once

#include <string>
#include <string_view>

namespace gfs {

// Shows control characters and invalid UTF-8 as \n, \x1b, \xff: a file's name must not send commands to a terminal, begin
// a new line, or reorder the text around it. A second call changes nothing.
std::string escape_for_terminal(std::string_view text);

}  // namespace gfs
