// DiskTrash: the directory kTrashName of a mirror on a disk.
//
//   SECONDS/NAME   entries that were removed at that time, and versions that were replaced in the hour from that time on
//   previous/      the previous version of each large file that is changed in place; the next update patches it
//
// It is bounded: entries stay for three days, and each name keeps three versions of one hour. Its blocking functions are
// used by one thread at a time.
#pragma once

#include <deque>
#include <optional>

#include "client_cli/mirror/disk/trash_clock.h"
#include "client_cli/mirror/state/names.h"

namespace gfs::mirror {

class DiskTrash {
 public:
  explicit DiskTrash(const std::string& top);

  // `path` is that of the entry with this name. keep_version() and keep_previous() leave the file where it is.
  Result<> move_in(const std::string& path, const std::string& name, Clocks now);
  Result<> keep_version(const std::string& path, const std::string& name, Clocks now);
  Result<> keep_previous(const std::string& path, const std::string& name, Clocks now);
  // Renames the previous version to `path`. Returns false if there is none that may be changed.
  bool take_previous(const std::string& name, const std::string& path) const;

  std::uint64_t bytes() const;
  void expire(Clocks now);
  // Deletes the oldest entries until they add up to `bytes`, and at least one. Returns their size, or nothing if there were none.
  std::optional<std::uint64_t> purge_oldest(std::uint64_t bytes);

 private:
  // Returns the time of the trash. Its clock is kept in an extended attribute of the directory.
  WallMs advance_clock(Clocks now);
  // The same for a new entry.
  WallMs second_of_entry(Clocks now);
  // Returns the path of a name in the directory of that second, after creating its parents.
  Result<std::string> make_place(WallMs second, const std::string& name) const;
  std::string place_of_previous(const std::string& name) const;
  // Returns the times, in seconds, and the paths of the entries, with the oldest first. The previous versions come last.
  std::deque<std::pair<WallMs, std::string>> list() const;

  const std::string directory_;
  std::optional<TrashClock> clock_;
  WallMs next_save_ = 0;                               // since the boot
  std::deque<std::pair<WallMs, std::string>> oldest_;  // the rest of the last list() of purge_oldest()
};

}  // namespace gfs::mirror
