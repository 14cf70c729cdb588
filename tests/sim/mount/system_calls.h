// SystemCalls and Descriptor: what Linux does between a program and a Volume. They walk paths through the SimKernel's
// caches, take the locks that Linux takes, and repeat a call once after ESTALE.
//
// Paths are relative to the mount, and symbolic links are not followed. Destroying a call's task kills its process.
#pragma once

#include <map>

#include "tests/sim/mount/sim_kernel.h"

namespace gfs::sim::mounts {

int errno_of(const Error& error);

class SystemCalls;

// An open file or directory. If it is destroyed without close(), the kernel closes it in the background.
class Descriptor {
 public:
  Descriptor(SystemCalls& calls, InodeRef inode, mount::HandleId handle, mount::ThreadId thread);
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  ~Descriptor();

  const InodeRef& inode() const { return inode_; }
  mount::HandleId handle() const { return handle_; }
  Task<mount::Status> status();
  Task<std::string> read(std::uint64_t offset, std::uint64_t size);
  Task<std::string> read_all();
  Task<> write(std::uint64_t offset, std::string bytes);
  // Opens the file again for writing, as through /proc/self/fd.
  Task<std::unique_ptr<Descriptor>> reopen();
  // A write with O_APPEND, which bypasses the pages. A descriptor that appends is not used for reading.
  Task<> append(std::string bytes);
  Task<> truncate(std::uint64_t size);
  Task<> allocate(std::uint64_t size);
  // fallocate() with FALLOC_FL_PUNCH_HOLE or, if it `extends`, with FALLOC_FL_ZERO_RANGE.
  Task<> punch(std::uint64_t offset, std::uint64_t size, bool extends);
  // One call of copy_file_range() into this file. Returns how much it has copied.
  Task<std::uint64_t> copy_from(Descriptor* source, std::uint64_t source_offset, std::uint64_t offset,
                                std::uint64_t size);
  // lseek() with SEEK_HOLE or SEEK_DATA.
  Task<std::optional<std::uint64_t>> seek(std::uint64_t offset, bool hole) {
    return volume().seek(handle_, offset, hole);
  }
  Task<> sync();
  // Each descriptor is a lock owner of its own.
  Task<> lock(mount::LockRequest request);
  Task<> close();

 private:
  Task<> read_pages(std::uint64_t offset);
  Task<> fill_pages(std::uint64_t offset, std::uint64_t size);
  void drop_pages(std::uint64_t offset, std::uint64_t size);
  // Returns the Volume, for a new request of this descriptor's thread.
  mount::Volume& volume();

  SystemCalls& calls_;
  const InodeRef inode_;
  const mount::ThreadId thread_;
  mount::HandleId handle_;  // 0: closed
};
using OpenFile = std::unique_ptr<Descriptor>;

enum class Access : std::uint8_t { read, write, create, create_new };

class SystemCalls {
 public:
  static constexpr std::uint32_t kFileMode = 0644;
  static constexpr mount::User kUser{1000, 100};

  SystemCalls(Executor& executor, SimKernel& kernel, mount::Volume& volume)
      : executor_(executor), kernel_(kernel), volume_(volume) {}

  Task<mount::Status> status(std::string path);
  Task<> change(std::string path, mount::StatusChange change);
  Task<std::string> read_link(std::string path);
  Task<> make(std::string path, mount::NewInode inode);
  Task<> link(std::string from, std::string to);
  Task<> remove(std::string path, bool is_directory);
  Task<> rename(std::string from, std::string to, mount::RenameMode mode);
  Task<std::vector<bus::ExtendedAttribute>> xattrs(std::string path);
  Task<> set_xattr(std::string path, bus::ExtendedAttribute attribute, mount::XattrMode mode);
  Task<OpenFile> open(std::string path, Access access);
  // Takes `at_once` names with each request. "." and ".." are left out.
  Task<std::map<std::string, mount::Status>> list(std::string path, bool with_status, std::size_t at_once = 100);
  Task<> sync_directory(std::string path);
  Task<std::string> read_file(std::string path);
  // Waits until the files of killed processes are closed.
  Task<> idle() { return closing_.idle(); }
  // From now on, this time passes between resolving a cached name and opening its file.
  void delay_opens(Duration delay) { open_delay_ = delay; }

 private:
  friend class Descriptor;
  // The last name of a path, with its directory locked.
  struct Place {
    InodeRef directory;
    std::string name;
    Semaphore::Held lock = {};
  };

  // Each `attempt` takes `fresh`, which makes it distrust all cached names.
  template <class Attempt>
  auto retrying(Attempt attempt) -> decltype(attempt(false));
  Task<InodeRef> walk(std::string path, bool fresh);
  Task<Place> find_place(std::string path, bool fresh);
  Task<Place> lock_place(std::string path, bool fresh);
  // Returns null if there is no such name. `locked`: the caller holds the directory's lock.
  Task<NameRef> find(InodeRef directory, std::string name, bool fresh, bool locked);
  Task<mount::Status> refresh(InodeRef inode, mount::ThreadId thread = 0);
  Task<> change_inode(InodeRef inode, mount::StatusChange change, mount::ThreadId thread = 0);
  Task<> try_rename(std::string from, std::string to, mount::RenameMode mode, bool fresh);
  Task<OpenFile> try_open(std::string path, Access access, bool fresh, mount::ThreadId thread);
  Task<OpenFile> open_directory(std::string path);
  Task<> close_abandoned(InodeRef inode, mount::HandleId handle);

  Executor& executor_;
  SimKernel& kernel_;
  mount::Volume& volume_;
  mount::ThreadId last_thread_ = 0;  // each call that opens something has its own
  Semaphore rename_lock_{1};
  Duration open_delay_{};
  TaskGroup closing_;
};

}  // namespace gfs::sim::mounts
