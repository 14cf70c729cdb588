// ArrivalStamps: tells the arrivals of one file in a group apart, for the ids of its jobs.
//
// A stamp is fixed when the file arrives. A job that a restore delivers again therefore has the id that it had in the lost
// log, whatever happened to the file's name and attributes in between. A file that cannot have had a job needs no stamp, so
// a backlog of new files costs no memory here.
//
// Pure. Owned by DirectoryGroup, from log level 8 on.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/encoding/little_endian.h"
#include "base/id.h"
#include "base/time.h"

namespace gfs::master {

class ArrivalStamps {
 public:
  struct Restore {
    InodeId last_inode;       // of the earlier epochs
    std::uint64_t stamp = 0;  // the first of the new epoch
    WallMs time = 0;          // no job of the lost log began before this
  };

  void note_restore(Restore restore) { restore_ = restore; }
  WallMs restored_at() const { return restore_.time; }
  // A file that arrives again before its first attempt keeps its stamp, unless it was `written` after a restore.
  void note_arrival(InodeId file, std::uint64_t stamp, bool is_waiting, WallMs written);
  // A waiting file is being rewritten.
  void keep(InodeId file) { stamps_.try_emplace(file, 0); }
  void forget(InodeId file) { stamps_.erase(file); }
  bool empty() const { return stamps_.empty(); }
  // Whether the lost log may have had a job for the file's arrival.
  bool may_repeat(InodeId file) const { return file <= restore_.last_inode && stamp_of(file) < restore_.stamp; }
  // Returns the stamp for the file's job.
  std::uint64_t take(InodeId file);

  std::vector<std::string> freeze() const;
  // Returns false if the row is damaged.
  bool load(ByteReader& row);

 private:
  std::uint64_t stamp_of(InodeId file) const { return stamps_.contains(file) ? stamps_.at(file) : 0; }

  Restore restore_;
  InodeId highest_taken_;
  std::map<InodeId, std::uint64_t> stamps_;
};

}  // namespace gfs::master
