// The steps of a copy whose target is in the cluster.
#pragma once

#include "client_cli/cli/transfer/steps.h"

namespace gfs::cli {

// The caller adds `send`. `replace`: a new link replaces an existing file or link.
Steps remote_steps(bool replace);

}  // namespace gfs::cli
