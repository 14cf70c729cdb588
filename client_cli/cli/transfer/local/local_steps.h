// The steps of a copy whose target is on this machine.
#pragma once

#include "client_cli/cli/transfer/steps.h"

namespace gfs::cli {

// The caller adds `send`, `settle` and `find_alias`.
Steps local_steps();

}  // namespace gfs::cli
