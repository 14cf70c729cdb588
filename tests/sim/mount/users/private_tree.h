// PrivateTree: a directory that only one mount changes, and the model that it must equal (checker `posix`).
//
// If a round is interrupted, by a crash of the mount or the death of the program, the next one first checks that every
// change of names that returned is there, and every file that was closed or synced.
#pragma once

#include "tests/sim/mount/mount_process.h"

namespace gfs::sim::mounts {

class PrivateTree {
 public:
  // `top` is an empty directory.
  PrivateTree(Scene& scene, std::string top, std::uint64_t seed);

  Task<> round(MountProcess& process);
  // Compares the whole tree with the model, as any mount shows it.
  Task<> check_all(MountProcess& process);
  // Compares the files with the model, as the ordinary client reads them.
  Task<> check_from_outside();
  // Brings the model up to date if the last round was interrupted.
  Task<> recover(MountProcess& process);
  std::uint64_t calls_checked() const { return calls_checked_; }

 private:
  struct Inode {
    std::uint32_t mode = 0, device = 0;
    std::string content = {};  // or the target of a symbolic link
    std::map<std::string, std::string> xattrs = {};
    std::optional<timespec> atime = {}, mtime = {};  // only if they were set
    mount::NodeId node = 0;                          // 0: not seen yet
    bool settled = true;                             // no change of it is in flight or unsynced
    std::size_t intact = 0;                          // if unsettled: the synced bytes before the first changed one
    bool all_or_nothing = false;                     // if unsettled: it is new and small, and was written at once
  };
  using Ref = std::shared_ptr<Inode>;
  using Tree = std::map<std::string, Ref>;  // by path

  Task<> change_names(MountProcess& process);
  Task<> make(MountProcess& process, std::string path, bool directory);
  Task<> link(MountProcess& process, std::string from, std::string to);
  Task<> remove(MountProcess& process, std::string path, bool directory);
  Task<> rename(MountProcess& process, std::string from, std::string to);
  // Runs a call that must fail with `expected`, or, if that is 0, change the tree to `after`.
  Task<> apply(MountProcess& process, std::string what, Task<> call, int expected, Tree after);
  Task<> change_attributes(MountProcess& process, Ref open_file);
  Task<> change_xattr(MountProcess& process, std::string path);
  Task<> use_file(MountProcess& process);
  Task<> change_content(MountProcess& process, Descriptor& file, Inode& inode);
  Task<> check(MountProcess& process, std::string path, bool deeply);
  Task<> check_unsettled(MountProcess& process, std::string path);
  Task<> find_names(MountProcess& process, std::string directory, std::map<std::string, mount::NodeId>& found);
  void compare(const std::string& path, Inode& inode, const mount::Status& status);
  void compare(const std::string& path, std::string_view is, std::string_view should);

  static void unsettle(Inode& inode, std::size_t from);
  std::string any_path(char kind);
  std::string existing_path();
  std::vector<std::string> children(const std::string& directory) const;
  std::string random_bytes(std::size_t size);

  Scene& scene_;
  const std::string top_;
  Random random_;
  Tree tree_;
  std::optional<Tree> pending_;  // the tree after the change of names that is in flight
  bool interrupted_ = false;
  std::uint64_t calls_checked_ = 0;
};

}  // namespace gfs::sim::mounts
