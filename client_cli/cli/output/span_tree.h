// The spans of a trace, in Zipkin's JSON, as a tree for people. Pure.
//
// A call and its serving are one line. Of many steps with one name the first, the slowest and some failed ones are shown,
// and a line counts the rest. A node whose clock differs is moved into the middle of the call that it served.
#pragma once

#include "client_cli/cli/output/output.h"

namespace gfs::cli {

// Whether it has all that span_tree() reads, with the right types.
bool is_span(const Json& json);
std::string span_tree(const Json& spans);

}  // namespace gfs::cli
