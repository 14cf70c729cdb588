// The checker `mirror`.
//
// At any time, a file in the target is a whole version of a source file, and a log in the target holds only whole records,
// each once and at the offset that the source gave it. An open file does not replace a whole version, a
// database is as a crash would have left it, and a restore of the source costs no file of the target. After the calm, the
// trees are equal.
#pragma once

#include <map>
#include <set>

#include "client_cli/transfer/target/cluster_tree.h"
#include "tests/sim/mirror/sides.h"

namespace gfs::sim {

class MirrorChecker {
 public:
  MirrorChecker(Side& source, Side& target) : source_(source), target_(target) {}

  // Reads what is new in the target every second. Never ends.
  Task<> watch();
  // Checks the database on a disk as a mirror that is killed now would leave it.
  void inspect_database_on_disk();
  // Compares the records that watch() has seen with their offsets in the source, or their addresses if the target is a
  // cluster.
  void check_offsets(const std::map<std::uint64_t, client::Appended>& acknowledged);
  // Returns a difference between the trees, or "". `exact`: the target has no additional names.
  Task<std::string> difference(bool exact, std::string ignored);

  // Returns the ids of the whole files in the target.
  Task<std::set<std::uint64_t>> ids_in_target(bool with_kept);
  bool may_show_open_file = false;  // in place of a whole version

  // A restored cluster gives the same inode numbers again.
  void forget_inodes() {
    for (auto& [inode, offset] : read_to_) offset = 0;
    had_whole_rewritten_ = false;
  }

  void found(const std::string& what);
  const std::vector<std::string>& violations() const { return violations_; }
  std::size_t files_checked() const { return files_checked_; }
  std::size_t records_checked() const { return offsets_.size(); }

 private:
  using Entries = std::map<std::string, transfer::Entry>;

  std::unique_ptr<transfer::Target> as_target(Side& side) const;
  Task<Entries> entries_of(Side& side, bool with_kept = false) const;
  Task<Bytes> read_copy(std::string name) const;
  Task<> inspect(transfer::Entry entry);
  Task<> inspect_rewritten();
  Task<> inspect_database();
  Task<> inspect_log(transfer::Entry entry);
  Task<std::string> compare_bytes(std::string name, std::string place);

  Side& source_;
  Side& target_;
  std::set<InodeId> whole_;
  std::size_t files_checked_ = 0;
  bool had_whole_rewritten_ = false;
  std::map<InodeId, std::uint64_t> read_to_;
  std::map<std::uint64_t, std::uint64_t> offsets_;  // by the id of the record
  std::vector<std::string> violations_;
};

}  // namespace gfs::sim
