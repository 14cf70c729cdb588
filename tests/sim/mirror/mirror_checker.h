// The checker `mirror`.
//
// At any time, a file in the target is a whole version of a source file, and a log in the target holds only whole records,
// each once and at the offset that the source gave it. After the calm, the trees are equal.
#pragma once

#include <map>
#include <set>

#include "client_cli/client/mirror/cluster_tree.h"
#include "tests/sim/mirror/sides.h"

namespace gfs::sim {

class MirrorChecker {
 public:
  MirrorChecker(Side& source, Side& target) : source_(source), target_(target) {}

  // Reads what is new in the target every second. Never ends.
  Task<> watch();
  // Compares the records that watch() has seen with the offsets that the source has acknowledged.
  void check_offsets(const std::map<std::uint64_t, std::uint64_t>& acknowledged);
  // Returns a difference between the trees, or "". `exact`: the target has no additional names.
  Task<std::string> difference(bool exact, std::string ignored);

  // A restored cluster gives the same inode numbers again.
  void forget_inodes() {
    for (auto& [inode, offset] : read_to_) offset = 0;
  }

  void found(const std::string& what);
  const std::vector<std::string>& violations() const { return violations_; }
  std::size_t files_checked() const { return whole_.size(); }
  std::size_t records_checked() const { return offsets_.size(); }

 private:
  Task<> inspect(mirror::Entry entry);
  Task<> inspect_log(mirror::ClusterFile& log);
  Task<std::string> compare_bytes(std::string name);

  Side& source_;
  Side& target_;
  std::set<InodeId> whole_;
  std::map<InodeId, std::uint64_t> read_to_;
  std::map<std::uint64_t, std::uint64_t> offsets_;  // by the id of the record
  std::vector<std::string> violations_;
};

}  // namespace gfs::sim
