// Suggests a command for an unknown word.
#pragma once

#include <string_view>

namespace gfs::cli {

// Returns our equivalent of another tool's command, a command with this prefix, or a command with a similar spelling.
// Returns an empty string if nothing is close enough.
std::string_view meant_verb(std::string_view word);

}  // namespace gfs::cli
