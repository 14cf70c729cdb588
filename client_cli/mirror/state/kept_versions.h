// KeptVersions: keeps the versions that a held mirror replaces or deletes, because the source may no longer have them.
//
// They are in kKeptName/SECONDS/NAME. The first version of each name goes to the directory of the time at which the hold
// began, so that directory has the files as they were then. The mirror never deletes any of them.
#pragma once

#include <set>

#include "client_cli/mirror/state/names.h"

namespace gfs::mirror {

struct Context;

enum class Deletion : std::uint8_t {
  working,  // a part, or a copy whose content has another name in the target
  to_trash,
  for_space,  // a copy that can be made again, unless the source has lost it
};

class KeptVersions {
 public:
  explicit KeptVersions(Context& context) : context_(context) {}

  // Called after new versions were read from the source, and before they replace these names. The files of a database are
  // passed `together`, with its main file first.
  Task<> before_replacing(std::vector<std::string> names, bool together = false);
  // Every deletion in the target that is no replacement passes this function. The entry need not exist.
  Task<> erase(std::string name, Deletion how);
  // Keeps files together, whether or not the mirror is held, and returns the name that the first one has there.
  Task<std::string> keep(std::vector<std::string> names);

 private:
  // Returns a directory in which the name is free and has its parents.
  Task<std::string> directory_for(std::string name);
  bool needs_keeping(const Entry& old);

  Context& context_;
  // The names of which this hold has kept a version. Their later intermediate versions are not kept.
  std::set<std::string> kept_;
  WallMs kept_since_ = 0;
};

}  // namespace gfs::mirror
