// Which traces a process exports, and where to.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace gfs::trace {

struct Settings {
  std::string to;              // a file, or the address of a collector (http://HOST:9411/api/v2/spans); empty: nowhere
  std::uint32_t one_in = 100;  // of the traces that begin here; 0: only slow and failed ones
  Duration slow = 500ms;       // as in the alert for slow answers
};

// invalid_argument: `to` is neither. A file that cannot be written stops nothing: its spans are dropped.
Result<> check_settings(const Settings& settings);
// For clients: GFS_TRACE and GFS_TRACE_ONE_IN, checked.
Result<Settings> settings_from_environment();

}  // namespace gfs::trace
