// Mending: a master with a damaged directory rejoins its group as a new member, and copies the state from the others.
//
//   DATA/damaged/   the old files, for the operator; replaced if the directory is damaged again
//   DATA/mending    u32 CRC of the rest, msgpack: Mending. While it exists the rest of the directory is being replaced
//   DATA/mended     a line for each time that this has happened since the directory was last found intact
//   DATA/masters    the addresses of the other masters, one per line, for rejoining
//
// The master must not continue with a partial log, because the others rely on every entry that it has acknowledged.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/id.h"
#include "base/time.h"
#include "bus/messages/types.h"

namespace gfs::master {

struct Mending {
  ClusterId cluster;
  MasterId before;                    // its previous id
  std::vector<bus::Address> masters;  // the others
  bool aside = false;                 // all old files have been moved to damaged/
  GFS_FIELDS(cluster, before, masters, aside);
};

// Empty if there is no such file.
Task<std::vector<bus::Address>> load_masters(Disk& disk);
Task<> save_masters(Disk& disk, std::vector<bus::Address> masters);

// Returns nullopt if no mending is in progress. A damaged file is corrupt only if the directory has no identity;
// otherwise opening the directory shows whether it is complete.
Task<std::optional<Mending>> load_mending(Disk& disk);
Task<> remove_damaged_mending(Disk& disk);
// Moves all files to damaged/, or fails without changing anything. After a crash, call it again with the result of
// load_mending(), unless `aside` is set.
Task<> begin_mending(Disk& disk, Mending mending);
// Returns how long to wait before the next mending, so that a failing disk does not keep the group busy.
Task<Duration> mending_delay(Disk& disk);
Task<> forget_mendings(Disk& disk);
// Call this when the new directory is complete.
Task<> end_mending(Disk& disk);

}  // namespace gfs::master
