// The arguments and results of a Volume's calls. They follow FUSE, but do not depend on it.
#pragma once

#include <cstdint>
#include <ctime>
#include <optional>
#include <string>

#include "base/time.h"
#include "bus/messages/client/mount.h"
#include "client_cli/mount/kernel.h"

namespace gfs::mount {

using HandleId = std::uint64_t;  // of an open file or directory; never 0
using ThreadId = std::int32_t;   // of the caller; 0 for all threads outside the mount's PID namespace

// What stat() shows.
struct Status {
  NodeId node = 0;
  std::uint32_t mode = 0;  // with the S_IF bits
  std::uint32_t links = 0, uid = 0, gid = 0, device = 0;
  std::uint64_t size = 0;
  std::uint64_t stored = 0;  // the size without holes
  timespec atime{}, mtime{}, ctime{};
  Duration valid{};  // how long the kernel may cache it
};

// A name that was found or created. The kernel counts one lookup of `status.node`, until Volume::forget().
struct Entry {
  Status status;
  Duration valid{};  // how long the kernel may cache the name
};

struct User {
  std::uint32_t uid = 0, gid = 0;
};

struct NewInode {
  std::uint32_t mode = 0;  // with the S_IF bits, and after the umask
  User owner;
  std::uint32_t device = 0;
  std::string target = {};  // of a symbolic link
};

// A time with tv_nsec == UTIME_NOW means now.
struct StatusChange {
  std::optional<std::uint32_t> mode = {}, uid = {}, gid = {};
  std::optional<std::uint64_t> size = {};
  std::optional<timespec> atime = {}, mtime = {};
};

struct WriteMode {
  bool appends = false;
  // The write bypasses the kernel's pages. The kernel then leaves the next three to the file system.
  bool direct = false;
  bool syncs_data = false, syncs_all = false;  // O_DSYNC and O_SYNC
  bool drops_privileges = false;               // it clears the set-user-ID and set-group-ID bits
  std::optional<ThreadId> split_by = {};       // the kernel may send the rest of this thread's append separately
  bool mapped = false;                         // the kernel writes back the pages of a shared mapping
  ThreadId thread = 0;
};

struct RangeCopy {
  HandleId source = 0, target = 0;
  std::uint64_t source_offset = 0, target_offset = 0, size = 0;
  ThreadId thread = 0;
};

enum class RenameMode : std::uint8_t { replace, no_replace, exchange };
enum class XattrMode : std::uint8_t { any, create, replace, remove };

struct Opened {
  HandleId handle = 0;
  bool keep_pages = false;  // the kernel's pages of the file are still valid
  bool is_direct = false;   // reads must bypass the pages
};

struct Created {
  Entry entry;
  HandleId handle = 0;
};

// One name of a listing. The first two are "." and "..".
struct Listed {
  std::string name;
  std::uint64_t next = 0;  // the position after it
  Status status;           // only `node` and the type in `mode` are set, unless `counted`
  bool counted = false;    // the kernel may cache the name and its status; this counts as a lookup
};

struct LockRequest {
  std::uint64_t owner = 0;  // as the kernel names it: a process, or an open file description
  bus::FileLock lock;
  bool unlock = false;
  bool blocking = false;
  std::uint32_t pid = 0;
  ThreadId thread = 0;
};

struct LockConflict {
  bus::FileLock lock;
  std::uint32_t pid = 0;  // 0: the holder is on another mount
};

}  // namespace gfs::mount
