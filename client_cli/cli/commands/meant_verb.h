// Suggests a command for a mistyped word. command_search.h finds commands by their meaning.
#pragma once

#include <string_view>

namespace gfs::cli {

// Returns the first word of a command that has this prefix or a similar spelling, or an empty string if nothing is close
// enough.
std::string_view meant_verb(std::string_view word);

}  // namespace gfs::cli
