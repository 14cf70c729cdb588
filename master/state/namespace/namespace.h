// Namespace: the directory tree, and the tables that belong to its inodes.
//
// Inodes (inode_table.h) hold the attributes of files and directories. Entries (entry_map.h) map (directory, name) to an
// inode, in order. So renaming a directory moves one entry, and listing one is a walk from one key to the next. Every
// directory knows the usage of the tree below it: each change updates the directories on the way up to the root.
//
// This class answers lookups and keeps entries, inodes and usage consistent. The operations, with their checks, are
// functions on it:
//
//   naming.h     create, rename, link, set attributes      removal.h      remove, restore, purge
//   uploads.h    unfinished files and packs                tree_copy.h    copies of trees, snapshots
//   rules.h      policies, quotas, retention               consistency.h  check after loading, dump as text
//   hard_links.h files with several names                  xattrs.h       extended attributes
//
// Lookups by name return the file that a further name refers to. Only entries() shows the inodes of further names.
//
// Pure: part of the state that the log rebuilds. Only MasterState::apply() changes it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"
#include "master/state/namespace/directory_policies.h"
#include "master/state/namespace/entry_map.h"
#include "master/state/namespace/further_names.h"
#include "master/state/namespace/gaps.h"
#include "master/state/namespace/hole_table.h"
#include "master/state/namespace/inode_table.h"
#include "master/state/namespace/inode_texts.h"
#include "master/state/namespace/nameless_files.h"
#include "master/state/namespace/pending_copy.h"
#include "master/state/namespace/retention.h"
#include "master/state/namespace/snapshots.h"
#include "master/state/namespace/trash.h"

namespace gfs::master {

// The size of a tree. The sum of `bytes` may overflow if files are mostly holes. It wraps, and is right again once such
// files are gone.
struct Usage {
  std::uint64_t files = 0, directories = 0, bytes = 0;
  std::uint64_t holes = 0;  // the part of `bytes` that is not stored; from log level 10 on
  // What quotas and size limits count.
  std::uint64_t stored() const { return bytes - holes; }
  std::uint64_t names() const { return files + directories; }
  Usage& operator+=(const Usage& more);
  Usage& operator-=(const Usage& less);
  bool operator==(const Usage&) const = default;
};

// The directory and the name of a path's last component, which need not exist.
struct NamePlace {
  InodeId parent;
  std::string_view name;       // points into the path
  std::string_view path = {};  // for messages, events and the trash
};

// Hears of changes to the namespace. A `name` is the inode of an entry, so it may be a further name of a file.
class NamespaceObserver {
 public:
  virtual ~NamespaceObserver() = default;
  // The inode is about to change, to lose its name, or to be deleted. The observer may add inodes and entries.
  virtual void before_change(InodeId id) = 0;
  // The entry is about to leave its directory, with everything below it.
  virtual void before_detach(InodeId name) = 0;
  // The inode, which has no name, is about to get one in this directory.
  virtual void before_attach(InodeId directory, InodeId id) = 0;

  // A new inode or hard link has this name now.
  virtual void after_create(const NamePlace& at, InodeId name) = 0;
  // A copy of a tree, or a tree from the trash, has this name now.
  virtual void after_graft(InodeId name) = 0;
  virtual void after_rename(const NamePlace& from, const NamePlace& to, InodeId name) = 0;
  virtual void after_exchange(const NamePlace& one, const NamePlace& other) = 0;
  virtual void before_remove(const NamePlace& at, InodeId name, bool replaced) = 0;
  virtual void after_erase_directory(InodeId id) = 0;
};

inline constexpr std::int64_t kNsPerMs = 1'000'000;

class Namespace {
 public:
  static constexpr InodeId kRoot{1};

  Namespace();
  // A namespace without a root, to load a checkpoint into: all inodes, then all entries, then the other tables. Call
  // check_loaded() afterwards.
  struct Empty {};
  explicit Namespace(Empty) {}

  // not_found names the missing component, not_a_directory the one that is a file.
  Result<InodeId> find(std::string_view path) const;
  Result<> check_exists(std::string_view path) const;
  // {0}: the directory has no such entry.
  InodeId child(InodeId directory, std::string_view name) const { return resolve(entries_.find(directory, name)); }
  const Inode* inode(InodeId id) const { return inodes_.find(id); }
  // The file that a further name refers to; any other inode is returned as it is.
  InodeId resolve(InodeId id) const;
  // The file's own inode, followed by its further names.
  std::vector<InodeId> names_of(InodeId id) const;
  // The name that stands for a file: the first one that is not in the trash, or else its own inode.
  InodeId main_name(InodeId id) const;
  // A regular file. not_found, is_a_directory, invalid_argument.
  Result<const Inode*> file(InodeId id) const;
  // Visits the entries of a directory by name, starting after `after`, until `visit` returns false.
  using Visit = std::function<bool(std::string_view name, InodeId inode)>;
  void list(InodeId directory, std::string_view after, const Visit& visit) const;
  // The same in reverse order, starting before `before`, or at the end if that is empty.
  void list_back(InodeId directory, std::string_view before, const Visit& visit) const;

  using Place = NamePlace;
  Result<Place> place(std::string_view path) const;
  // The nearest existing directory on the way to a path, and the number of missing components after it.
  struct Nearest {
    InodeId directory;
    std::uint64_t missing = 0;
  };
  Nearest nearest(const std::vector<std::string_view>& components) const;

  // "/a/b"; empty if the inode has no path, because it is gone or in the trash.
  std::string path_of(InodeId id) const;
  // The same, but an unfinished file has the path that it is expected to get.
  std::string planned_path_of(InodeId id) const;
  // The same, but an inode in the trash has the path that it had.
  std::string last_path_of(InodeId id) const;
  // For messages: the path, or "inode 17" if there is none.
  std::string name_of(InodeId id) const;
  // The directory whose rules apply to a file: its parent or, for a file without a name, the nearest existing directory
  // on its path.
  InodeId directory_of(InodeId file) const;
  // The path with which an unfinished file or a pack was begun; nothing for other inodes.
  std::optional<std::string> nameless_path(InodeId file) const;
  bool is_unfinished(InodeId file) const;
  // True if `id` is `top`, or has a name below it.
  bool is_within(InodeId id, InodeId top) const;
  // True in a read-only snapshot, for the directory of all snapshots, and in the pending copy.
  bool is_in_snapshot(InodeId id) const;
  // True for a file that is in Trash::barred() and has no live name.
  bool is_barred(InodeId id) const;
  // refused if is_in_snapshot(); not_found if is_barred().
  Result<> check_changeable(InodeId id) const;

  // The usage below a directory, without the directory itself.
  Usage usage(InodeId directory) const;
  // The usage of a file, or of a directory with everything below it.
  Usage whole(InodeId id) const;
  Usage trashed() const { return usage(InodeId{}); }
  // The trash is not counted.
  std::uint64_t files() const { return usage(kRoot).files; }
  std::uint64_t directories() const { return usage(kRoot).directories + 1; }

  // The total size of the gaps before an address of a file, including those of its expired chunks.
  std::uint64_t gaps_before(InodeId file, std::uint64_t address) const;
  // How much of the addresses below this one counts as usage, if nothing has expired.
  std::uint64_t counted_bytes(InodeId file, std::uint64_t address) const;

  // The tables are const if the namespace is.
  auto& entries(this auto& self) { return self.entries_; }
  auto& inodes(this auto& self) { return self.inodes_; }
  auto& links(this auto& self) { return self.links_; }
  auto& xattrs(this auto& self) { return self.xattrs_; }
  auto& further_names(this auto& self) { return self.further_names_; }
  auto& trash(this auto& self) { return self.trash_; }
  auto& unfinished(this auto& self) { return self.unfinished_; }
  auto& packs(this auto& self) { return self.packs_; }
  auto& policies(this auto& self) { return self.policies_; }
  auto& retention(this auto& self) { return self.retention_; }
  auto& holes(this auto& self) { return self.holes_; }
  auto& gaps(this auto& self) { return self.gaps_; }
  auto& snapshots(this auto& self) { return self.snapshots_; }
  auto& pending_copy(this auto& self) { return self.pending_copy_; }

  // At most one observer; nullptr for none. It does not see changes that are made directly in the tables.
  void observe(NamespaceObserver* observer) { observer_ = observer; }
  // Call this before such a direct change to an inode or to its entry.
  void announce_change(InodeId id) {
    if (observer_ != nullptr) observer_->before_change(id);
  }

  void announce_attach(InodeId directory, InodeId id) {
    if (observer_ != nullptr) observer_->before_attach(directory, id);
  }
  template <class... Parameters, class... Arguments>
  void notify(void (NamespaceObserver::*call)(Parameters...), const Arguments&... arguments) {
    if (observer_ != nullptr) (observer_->*call)(arguments...);
  }
  // Sets the time for the ctimes of the following changes. With 0 they stay as they are.
  void set_clock(std::int64_t time_ns) { clock_ns_ = time_ns; }

  // Changes that check nothing. `now` is for the modification times of directories.

  // For all attributes except the size, which resize() changes.
  Inode* change(InodeId id) {
    announce_change(id);
    return raise_ctime(id);
  }
  void resize(InodeId file, std::uint64_t size);
  // Updates the usage of a file's directories after a change of whole(file).bytes.
  void recount(InodeId file, std::uint64_t bytes_before);
  // At most the file's bytes count as holes.
  void set_holes(InodeId file, std::uint64_t holes);
  // From now on gaps do not count as usage (ReplayRules::counts_offsets).
  void stop_counting_gaps();
  InodeId add(const Place& place, Inode inode, WallMs now);
  // Gives a name to an inode that has none; removes the name.
  void attach(const Place& place, InodeId id, WallMs now);
  void detach(const Place& place, InodeId id, WallMs now);
  // Records that a directory has gained or lost entries.
  void touch(InodeId directory, std::int64_t entries, WallMs now);
  // Updates the usage of a directory and of all above it; {0} is the trash. shrink() returns their number.
  void grow(InodeId directory, const Usage& more);
  std::size_t shrink(InodeId directory, const Usage& less);
  // The usage of this directory alone, for building a tree before it is attached.
  Usage& stored_usage(InodeId directory) { return usage_[directory.value]; }
  // Deletes an inode that has no entry, and its rows in the other tables.
  void erase(InodeId id);
  // Pass this to each change of entries(): every inode stores the page that holds its name.
  EntryMap::Placed placed() {
    return [this](InodeId id, std::uint32_t page) { inodes_.change(id)->page = page; };
  }

 private:
  Error nothing_below(InodeId id, std::string_view path) const;
  void insert(const Place& place, InodeId id, WallMs now);
  Inode* raise_ctime(InodeId id);
  // Adds to the usage of the directories above each name of a file.
  void add_usage(InodeId file, const Usage& more);

  EntryMap entries_;
  InodeTable inodes_;
  Trash trash_;
  DirectoryPolicies policies_;
  Retention retention_;
  HoleTable holes_;
  Snapshots snapshots_;
  InodeTexts links_, xattrs_;
  UnfinishedFiles unfinished_;
  Packs packs_;
  std::optional<PendingCopy> pending_copy_;
  NamespaceObserver* observer_ = nullptr;
  std::int64_t clock_ns_ = 0;
  // Derived from the rest, like each inode's parent.
  FurtherNames further_names_;
  Gaps gaps_;
  bool counts_gaps_ = true;
  std::unordered_map<std::uint64_t, Usage> usage_;  // by directory, without empty ones; for look-ups only
};

// These are about one name of a file, and ignore its others. A live name is in the tree below the root.
bool is_live(const Namespace& names, InodeId name);
bool entry_is_within(const Namespace& names, InodeId name, InodeId top);
// The last component of the path. The inode must have a parent.
std::string_view entry_name(const Namespace& names, InodeId name);
// As Namespace::path_of() and Namespace::last_path_of().
std::string entry_path(const Namespace& names, InodeId name);
std::string last_entry_path(const Namespace& names, InodeId name);

}  // namespace gfs::master
