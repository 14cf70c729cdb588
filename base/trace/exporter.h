// The Sink of real processes: a thread that writes spans to a file or posts them to a collector, once a second.
//
// At most 8,192 spans are queued. Excess spans and undeliverable batches are dropped and counted. A file has one JSON
// array per line, and is rotated to FILE.1 at 64 MiB. Several processes may share a file.
//
// The destructor flushes the remaining spans, and returns within three seconds.
#pragma once

#include "base/trace/tracer.h"

namespace gfs::trace {

// `to` is Settings::to. Returns null if it is empty.
std::unique_ptr<Sink> make_exporter(const std::string& to, Origin origin);

}  // namespace gfs::trace
