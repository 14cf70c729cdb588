// Mending: a member of a group whose directory is damaged becomes a new member, and gets everything from the others.
//
//   DATA/damaged/   what it had, for people; the next damage takes its place
//   DATA/mending    u32 CRC of the rest, msgpack: Mending. While it exists the rest of the directory is being replaced
//   DATA/masters    the others' addresses, one in a line: whom to ask then
//
// It must not go on with what is left of its log: the others count on all that it had said to be there.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/id.h"
#include "bus/messages/types.h"

namespace gfs::master {

struct Mending {
  ClusterId cluster;
  MasterId before;                    // the member that it was
  std::vector<bus::Address> masters;  // the others
  bool aside = false;                 // all that was damaged is out of the way
  GFS_FIELDS(cluster, before, masters, aside);
};

// Empty if there is no such file.
Task<std::vector<bus::Address>> load_masters(Disk& disk);
Task<> save_masters(Disk& disk, std::vector<bus::Address> masters);

// Nothing: the directory is as it should be. corrupt.
Task<std::optional<Mending>> load_mending(Disk& disk);
// Sets all files aside, or fails with nothing changed. After a crash it is called again with what load_mending() gives,
// until `aside` is set.
Task<> begin_mending(Disk& disk, Mending mending);
// The new directory is complete.
Task<> end_mending(Disk& disk);

}  // namespace gfs::master
