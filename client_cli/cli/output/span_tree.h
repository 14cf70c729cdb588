// Formats the Zipkin spans of a trace as a readable tree. Pure.
//
// The client and server spans of a call share one line. If many steps have the same name, only the first, the slowest
// and some failed steps are shown, followed by a count. A server span with a skewed clock is centred in its client
// span.
#pragma once

#include "client_cli/cli/output/output.h"

namespace gfs::cli {

// Whether the object has all fields that span_tree() reads, with the right types.
bool is_span(const Json& json);
std::string span_tree(const Json& spans);

}  // namespace gfs::cli
