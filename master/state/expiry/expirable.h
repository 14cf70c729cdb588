// What an expiry rule may remove, and how old a file is. The leader plans with these functions, and the op checks again
// with them.
//
// Pure.
#pragma once

#include <optional>
#include <string_view>

#include "master/state/state.h"

namespace gfs::master {

// The nearest directory with a rule, from this one upwards. {0}: there is none, or the directory is in the trash, in a
// snapshot, or in one of gfs's own entries.
InodeId expiry_holder(const MasterState& state, InodeId directory);
// Names such as those of a mirror's working files.
inline bool is_own_entry(std::string_view name) { return name.starts_with(".gfs-"); }
bool is_under_rule(const MasterState& state, InodeId holder, InodeId name);
// A name of the file to which the rule of `holder` applies. {0}: it has none.
InodeId name_under_rule(const MasterState& state, InodeId holder, InodeId file);

// The master's time from which a file ages: its last write, or `rule.since` if that is unknown. A tree that is restored
// from the trash or copied ages anew.
WallMs ages_from(const Namespace& names, InodeId name, const ExpiryRule& rule);
// Whether a program may have the file open, or a consumer group reads it.
bool is_in_use(const MasterState& state, InodeId file, WallMs now);
// Whether a worker of a group above this name is processing its file.
bool has_running_job(const MasterState& state, InodeId name, WallMs now);
// Whether `setpolicy` has set anything on the directory itself.
bool has_own_rules(const MasterState& state, InodeId directory);
// Whether a key, a mount, a policy, a schedule, a group or a cursor refers to the directory, or it is or holds buckets.
bool is_referenced(const MasterState& state, InodeId directory);
// Whether an unfinished file is expected to get a name below the directory.
bool awaits_upload(const Namespace& names, InodeId directory);

}  // namespace gfs::master
