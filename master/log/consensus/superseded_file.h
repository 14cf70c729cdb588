// The file in which a master of a group notes that the cluster has continued without it.
//
//   DATA/superseded   the error with which the master refuses to start; then a line with the newer log epoch
#pragma once

#include <cstdint>
#include <string>

#include "base/disk/disk.h"

namespace gfs::master {

Task<> note_superseded(Disk& disk, std::string why, std::uint64_t epoch);
// refused: the directory has that file.
Task<> check_not_superseded(Disk& disk);
// Returns 0 if it has not.
Task<std::uint64_t> superseding_epoch(Disk& disk);
Task<> clear_superseded(Disk& disk);

}  // namespace gfs::master
