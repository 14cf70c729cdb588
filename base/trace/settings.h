// Which traces a process exports, and where to.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace gfs::trace {

struct Settings {
  std::string to;              // a file, or the address of a collector (http://HOST:9411/api/v2/spans); empty: nowhere
  std::uint32_t one_in = 100;  // the sampling rate of traces that start here; 0: only slow and failed traces
  Duration slow = 500ms;       // the same threshold as in the alert for slow requests
};

// Fails with invalid_argument if `to` is neither a path nor a valid URL. An unwritable file is not an error, but its
// spans are dropped.
Result<> check_settings(const Settings& settings);
// Reads and validates a client's GFS_TRACE and GFS_TRACE_ONE_IN.
Result<Settings> settings_from_environment();

}  // namespace gfs::trace
