// Converts between roles and their names on the command line.
#pragma once

#include <string_view>

#include "base/result.h"
#include "bus/messages/types.h"

namespace gfs::bus {

// Returns a name such as "chunkserver", or "?" for a role without a name.
std::string_view name_of(Role role);
// Fails with invalid_argument, and lists the valid names in the error.
Result<Role> role_named(std::string_view name);

}  // namespace gfs::bus
