// The Sink of real processes: a thread that writes spans to a file or posts them to a collector, once a second.
//
// At most 8,192 spans wait. Further ones are dropped and counted, and so is a batch that cannot be delivered. A file has
// one JSON array on each line; at 64 MiB it becomes FILE.1, in place of the one before. Processes may share one.
//
// Its destructor delivers the rest, and ends within three seconds.
#pragma once

#include "base/trace/tracer.h"

namespace gfs::trace {

// `to`: as in Settings. Null if that is empty.
std::unique_ptr<Sink> make_exporter(const std::string& to, Origin origin);

}  // namespace gfs::trace
