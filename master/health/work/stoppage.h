// Stoppage: one directory, group, cursor or gateway whose work has stopped, or is about to. Pure.
#pragma once

#include <string>
#include <string_view>

#include "master/state/work/work_records.h"

namespace gfs::master {

struct Stoppage {
  WorkAlarm alarm;
  std::int64_t number = 0;  // is logged with the alarm
  std::string subject;      // for alerts and metrics: "/cameras/gate", "cursor hook"; empty: the whole cluster
  std::string path;         // a key that is limited to this directory, or to one above it, may see the stoppage
  std::string text;

  std::string_view code() const { return health_code_of(alarm); }
  static std::string_view health_code_of(const WorkAlarm& alarm);
};

}  // namespace gfs::master
