// Converts the copies of logs that have every byte at its address, and zeros for the gaps. On a disk, version 0.4.0 made
// such copies of all logs, and the versions up to 0.7.0 of logs of records.
//
// A target can be offline for years, so every mirror looks for such copies. A marker without `has_offsets` makes Pairing
// demand a scan, and LogShipper converts each copy before it continues it.
#pragma once

#include "client_cli/mirror/copy/log_comparison.h"
#include "client_cli/mirror/copy/staging.h"
#include "client_cli/mirror/state/context.h"

namespace gfs::mirror {

// Whether a file on a disk shows by itself that it is such a copy: its records begin with each chunk, after zeros.
Task<bool> has_padded_records(Content& copy, std::uint64_t chunk_size);

// If `copy` is such a copy of the start of the log, replaces it with one that has only the log's bytes.
Task<> convert_old_copy(Context& context, Staging& staging, Entry copy, ClusterFile& log);

}  // namespace gfs::mirror
