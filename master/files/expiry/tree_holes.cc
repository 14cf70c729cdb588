#include "master/files/expiry/tree_holes.h"

#include <algorithm>

#include "master/files/expiry/file_facts.h"
#include "master/state/expiry/expirable.h"

namespace gfs::master {

// The usage counts each hard link.
std::uint64_t TreeHoles::measure(InodeId file) const {
  const Namespace& names = state_.names();
  if (names.inode(file) == nullptr) return 0;
  const std::uint64_t holes = names.whole(file).bytes - stored_bytes(state_, file);
  const auto counts = [this](InodeId name) { return is_under_rule(state_, holder_, name); };
  return holes == 0 ? 0 : holes * static_cast<std::uint64_t>(std::ranges::count_if(names.names_of(file), counts));
}

void TreeHoles::note(InodeId file) {
  if (const auto before = sparse_.extract(file)) bytes_ -= before.mapped();
  if (const std::uint64_t holes = measure(file); holes > 0) bytes_ += sparse_[file] = holes;
}

void TreeHoles::refresh_some() {
  constexpr std::size_t kAtOnce = 4096;
  for (std::size_t left = std::min(sparse_.size(), kAtOnce); left > 0; --left) {
    const auto next = sparse_.upper_bound(refreshed_);
    refreshed_ = (next == sparse_.end() ? sparse_.begin() : next)->first;
    note(refreshed_);
  }
}

}  // namespace gfs::master
