// Reads --match, --exclude and --ignore-case, which `consume` and `watch` share.
#pragma once

#include "bus/messages/client/group.h"
#include "client_cli/cli/session/arguments.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// Warns of a pattern that is probably meant as a list.
Result<bus::GroupRules> pattern_options(Session& session, const Arguments& arguments);

}  // namespace gfs::cli
