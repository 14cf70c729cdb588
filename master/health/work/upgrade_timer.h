// UpgradeTimer: finds an upgrade that has not been finalized for a week.
//
// Until it is finalized, the log may hold only what the previous version can read. The start of the week is therefore
// logged as the mute of a machine that does not exist, which any version keeps and which has no effect.
//
// Pure.
#pragma once

#include <optional>

#include "master/health/work/work_review.h"

namespace gfs::master {

// The key of that mute, which is not shown to users.
inline constexpr std::string_view kUpgradeTimerKey = "@unfinished-upgrade";

// `led`: for how long this master has been the leader. Returns an op to be logged, if one is needed.
std::optional<NoteAlertOp> review_upgrade(WorkReview& review, Duration led);

}  // namespace gfs::master
