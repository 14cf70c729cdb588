// Cuts the log after an index. This is the last resort of an operator when damage in the middle of the log keeps a
// master from starting and there is no copy to restore.
//
// Nothing is deleted: removed files move to DATA/lost/epoch-N. A new log epoch begins, so that no number of the lost
// part is ever given again, and chunkservers follow the shortened log.
//
// The new epoch is written first. Then checkpoints and segments are moved, the last ones first, and the segment with
// the index is shortened. After a crash a master either refuses the directory or continues it in the new epoch;
// repeating the cut completes it. The caller holds the directory's lock.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/random.h"
#include "master/log/recovery/identity.h"

namespace gfs::master {

struct LogCut {
  std::uint64_t at = 0;                                  // the last index that stays
  Identity identity;                                     // after the cut
  std::uint64_t files = 0, directories = 0, chunks = 0;  // in the remaining state
  std::vector<std::string> checkpoints;                  // after the index: to be moved, newest first
  std::vector<std::string> segments;                     // with nothing up to the index: to be moved, last first
  std::string shortened;                                 // the segment to be shortened; empty: none
  std::uint64_t shortened_to = 0;                        // its new size
  bool begins = false;                                   // no segment remains: a new one is made
  std::string aside;                                     // the directory for moved files
};

// Plans the cut and changes nothing. not_formatted, wrong_version; corrupt, with the index: an entry before the cut
// cannot be read either; invalid_argument: there is nothing after the index; refused: no log epoch is left.
Task<LogCut> plan_log_cut(Disk& disk, std::uint64_t at);
Task<> cut_log(Disk& disk, Random& random, LogCut cut);

}  // namespace gfs::master
