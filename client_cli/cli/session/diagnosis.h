// The leader's diagnosis, as `health` and `status` show it.
#pragma once

#include <string>

#include "bus/messages/client/master.h"
#include "bus/messages/monitoring.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// Empty if it cannot be had: shadows give none.
bus::Diagnose::Reply ask_diagnosis(Session& session, const bus::ClusterStatus::Reply& status);

// For commands that move data. Warns if the servers have too little space for the copies that are now due.
void warn_of_missing_space(Session& session);

// "OK", "WARN" or "ERROR", in its colour.
std::string colored_health(const Output& out, const std::string& health);

}  // namespace gfs::cli
