// Converts the copies of logs that version 0.4.0 made on a disk. They have the gaps of their logs as zeros.
//
// A target can be offline for years, so every mirror looks for such copies. A marker without `gapless` makes Pairing
// demand a scan, and LogShipper converts each copy that matches its log only in the old layout.
#pragma once

#include "client_cli/mirror/copy/log_layout.h"
#include "client_cli/mirror/copy/staging.h"
#include "client_cli/mirror/state/context.h"

namespace gfs::mirror {

// Replaces such a copy with one that has the gapless layout. `begin` is the first byte that the log still has.
Task<> remove_gaps(Context& context, Staging& staging, Entry copy, std::uint64_t begin, LogLayout layout);

}  // namespace gfs::mirror
