// Converts the groups on directories in the op with which a log reaches ReplayRules::has_versions.
//
// Later entries of existing logs depend on the result, so this stays a part of apply(). Pure.
#pragma once

namespace gfs::master {

class StateUpdate;

void upgrade_directory_groups(StateUpdate& update);

}  // namespace gfs::master
