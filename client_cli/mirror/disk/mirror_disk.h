// MirrorDisk: the directory of this machine that a mirror copies into.
//
// No operation follows a symbolic link below the top, so a link that was copied from the source cannot redirect a later
// write. None reaches the directory that an unmounted disk has uncovered. Removed and replaced files go to a DiskTrash,
// which is purged when space is needed. The sticky bit marks an incomplete file, because it moves with the file.
//
// On a file system without modes, such as NTFS, an empty file is the mark. One that ignores case is treated like exFAT,
// which also has coarse times. A name exists there only in its exact spelling, because removing "a" after a rename to "A" would
// remove the only copy.
#pragma once

#include <atomic>
#include <set>

#include "client_cli/mirror/disk/disk_trash.h"
#include "client_cli/transfer/local/case_aliases.h"
#include "client_cli/transfer/target/disk_tree.h"

namespace gfs::mirror {

class MirrorDisk : public transfer::DiskTree {
 public:
  // `top` is absolute.
  explicit MirrorDisk(std::string top) : top_(std::move(top)), trash_(top_) {}

  Result<Target::Identity> identify() override;
  Result<> prepare() override;
  Result<> rename(const std::string& from, const std::string& to) override;
  Result<> replace(const std::string& from, const std::string& to, transfer::Replacement how, Clocks now) override;
  bus::Attributes storable(const Entry& entry) const override;
  Result<transfer::Xattrs> xattrs(const std::string& name) const override;
  Result<std::vector<Result<>>> store(const std::vector<Filesystem::SmallFile>& files, Clocks now) override;
  Result<> set_attributes(const Entry& entry) override;
  Result<> set_incomplete(const std::string& name, bool incomplete) override;
  Result<> remove(const std::string& name, Clocks now) override;
  Result<std::uint64_t> make_room(std::uint64_t bytes) override;
  Result<std::uint64_t> trashed_bytes() override { return trash_.bytes(); }
  // Also purges the trash.
  Result<> sync(Clocks now) override;

 private:
  using DirectoryId = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>;  // device, inode and mount

  Result<std::string> path(const std::string& name) const override;
  Entry describe(std::string name, transfer::Node node, const std::string& path) const override;
  bool is_own(std::string_view name) const override { return is_reserved(name); }
  void keep_replaced(const std::string& name, transfer::Replacement how, Clocks now) override;
  bool take_similar(const std::string& name, const std::string& to) override;
  bool purge_oldest() override { return trash_.purge_oldest(0).has_value(); }
  bool lacks_modes() const { return ignores_case_ || ignores_chmod_; }
  Result<> sync_names() const;
  std::optional<DirectoryId> id_of_top() const;

  const std::string top_;
  DiskTrash trash_;
  std::atomic<bool> ignores_case_ = false;          // also read on the client's thread
  std::atomic<bool> ignores_chmod_ = false;         // likewise
  mutable std::set<std::string> used_directories_;  // since the last sync
  std::set<std::string> renamed_;                   // the new names, since the last sync
  mutable transfer::CaseAliases spellings_;
  std::optional<DirectoryId> identified_;
  // Before Linux 6.8, a new mount gets the id of an old one unless that is still open. Held from a change to its sync.
  mutable std::optional<Descriptor> pinned_mount_;
  mutable bool has_unique_mount_id_ = false;
  WallMs next_expiry_ = 0;  // since the boot
};

}  // namespace gfs::mirror
