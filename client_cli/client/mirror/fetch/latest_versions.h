// LatestVersions: finds the latest version of a file in a mirror's target. If the file was being rewritten, that version
// is in kOpenName, and the last complete one has the file's own name.
#pragma once

#include <set>

#include "client_cli/client/mirror/state/names.h"

namespace gfs::mirror {

class LatestVersions {
 public:
  explicit LatestVersions(Target& target) : target_(target) {}

  // Until this is called, only complete versions count.
  Task<> include_open() { includes_open_ = (co_await target_.find(kOpenName)).has_value(); }
  bool includes_open() const { return includes_open_; }

  // The result has the name of `copy`.
  Task<Entry> latest(Entry copy) {
    std::optional<Entry> open = includes_open_ ? co_await target_.find(kOpenName + "/" + copy.name) : std::nullopt;
    if (!open || !open->is_plain_file()) co_return copy;
    open_.insert(open->name = copy.name);
    open->incomplete = true;
    co_return *std::move(open);
  }

  // Returns the name under which the target has the version that latest() found.
  std::string origin(const std::string& name) const { return open_.contains(name) ? kOpenName + "/" + name : name; }

 private:
  Target& target_;
  bool includes_open_ = false;
  std::set<std::string> open_;
};

}  // namespace gfs::mirror
