// OpenCopies: the directory kOpenName, which has the copies of open files whose names still show a whole version.
#pragma once

#include <map>

#include "client_cli/mirror/state/context.h"

namespace gfs::mirror {

class OpenCopies {
 public:
  explicit OpenCopies(Context& context) : context_(context) {}

  static std::string place_of(const std::string& name) { return kOpenName + "/" + name; }

  // Finds the copies of an earlier process, and has their files compared. After a restore of the source, they may be the
  // only ones, and become kept versions.
  Task<> load();
  bool has(const std::string& name) const { return names_.contains(name); }
  // Creates the directories of the copy, and returns its name.
  Task<std::string> prepare(std::string name);
  // The file may have a copy. Call this after writing one, because drop() may have run since prepare().
  void note(const std::string& name) { names_[name] = ++notes_; }
  // Deletes the copies at and below a name.
  Task<> drop(std::string name, Deletion how = Deletion::working);

 private:
  Context& context_;
  std::map<std::string, std::uint64_t> names_;  // with the number of their last note
  std::uint64_t notes_ = 0;
};

}  // namespace gfs::mirror
