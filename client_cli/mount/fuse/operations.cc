#include "client_cli/mount/fuse/operations.h"

#include <sys/file.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <memory>
#include <span>

#include "client_cli/mount/fuse/caller.h"
#include "client_cli/mount/fuse/open_or_create.h"

namespace gfs::mount::fuse {

namespace {

using FileStat = struct stat;
using RangeLock = struct flock;

constexpr unsigned kBackgroundMax = 64;
constexpr blksize_t kPreferredIo = 64 << 10;  // programs size their buffers by it
constexpr std::uint64_t kStatBlock = 512, kSpaceBlock = 4096;
constexpr std::string_view kUserPrefix = "user.";

Target& target_of(fuse_req_t req) { return *static_cast<Target*>(fuse_req_userdata(req)); }
Volume& volume_of(fuse_req_t req) { return target_of(req).volume; }

ThreadId thread_of(fuse_req_t req) { return fuse_req_ctx(req)->pid; }

template <class T, class... Reply>
void answer(const KernelRequest& request, Task<T> task, Reply... reply) {
  volume_of(request.handle).note_request(thread_of(request.handle));
  target_of(request.handle).requests.run(request, std::move(task), std::move(reply)...);
}

void on_init(void* /*target*/, fuse_conn_info* connection) {
  // Everything else is off. The kernel then writes through, drops pages only when it is told to or a size changes,
  // clears set-user-ID bits itself, and sends O_TRUNC as a request of its own.
  connection->want =
      connection->capable & (FUSE_CAP_ASYNC_READ | FUSE_CAP_ASYNC_DIO | FUSE_CAP_POSIX_LOCKS | FUSE_CAP_FLOCK_LOCKS |
                             FUSE_CAP_READDIRPLUS | FUSE_CAP_PARALLEL_DIROPS | FUSE_CAP_CACHE_SYMLINKS);
  // The kernel never interrupts asynchronous requests, and nothing else shows that a hidden caller was killed.
  if (may_have_hidden_callers()) connection->want &= ~FUSE_CAP_ASYNC_DIO;
  connection->max_write = kTransferMax;
  connection->max_readahead = kTransferMax;
  connection->max_background = kBackgroundMax;
}

// Attributes

FileStat stat_of(const Status& status) {
  FileStat result{};
  result.st_ino = status.node;
  result.st_mode = status.mode;
  result.st_nlink = status.links;
  result.st_uid = status.uid;
  result.st_gid = status.gid;
  result.st_rdev = status.device;
  result.st_size = static_cast<off_t>(status.size);
  result.st_blksize = kPreferredIo;
  result.st_blocks = static_cast<blkcnt_t>((status.stored + kStatBlock - 1) / kStatBlock);
  // tar does not read a file without blocks, although the kernel may have mapped pages of it.
  if (S_ISREG(status.mode) && status.size > 0) result.st_blocks = std::max<blkcnt_t>(result.st_blocks, 1);
  result.st_atim = status.atime;
  result.st_mtim = status.mtime;
  result.st_ctim = status.ctime;
  return result;
}

void reply_status(fuse_req_t req, const Status& status) {
  const FileStat result = stat_of(status);
  fuse_reply_attr(req, &result, to_seconds(status.valid));
}

void on_getattr(fuse_req_t req, fuse_ino_t node, fuse_file_info* /*file*/) {
  answer({req, "stat", node}, volume_of(req).status(node, thread_of(req)), reply_status);
}

void on_setattr(fuse_req_t req, fuse_ino_t node, FileStat* wanted, int fields, fuse_file_info* /*file*/) {
  constexpr timespec kNow{.tv_sec = 0, .tv_nsec = UTIME_NOW};
  const auto has = [fields](int field) { return (fields & field) != 0; };
  StatusChange change;
  if (has(FUSE_SET_ATTR_MODE)) change.mode = wanted->st_mode & ALLPERMS;
  if (has(FUSE_SET_ATTR_UID)) change.uid = wanted->st_uid;
  if (has(FUSE_SET_ATTR_GID)) change.gid = wanted->st_gid;
  if (has(FUSE_SET_ATTR_SIZE)) change.size = wanted->st_size;
  if (has(FUSE_SET_ATTR_ATIME)) change.atime = has(FUSE_SET_ATTR_ATIME_NOW) ? kNow : wanted->st_atim;
  if (has(FUSE_SET_ATTR_MTIME)) change.mtime = has(FUSE_SET_ATTR_MTIME_NOW) ? kNow : wanted->st_mtim;
  answer({req, "setattr", node, change.size ? Call::data : Call::name},
         volume_of(req).change(node, change, thread_of(req)), reply_status);
}

void on_statfs(fuse_req_t req, fuse_ino_t node) {
  answer({req, "statfs", node}, volume_of(req).space(), [](fuse_req_t done, const bus::MountLook::Space& space) {
    struct statvfs result{};
    result.f_bsize = result.f_frsize = kSpaceBlock;
    result.f_blocks = space.total / kSpaceBlock;
    result.f_bfree = result.f_bavail = space.free / kSpaceBlock;
    result.f_files = space.files;
    result.f_ffree = result.f_favail = space.files_free;
    result.f_namemax = NAME_MAX;
    fuse_reply_statfs(done, &result);
  });
}

// Names. A reply fails if the kernel has aborted the request; the kernel then never returns what the reply gave it.

fuse_entry_param entry_of(const Entry& entry) {
  fuse_entry_param result{};
  result.ino = entry.status.node;
  result.attr = stat_of(entry.status);
  result.attr_timeout = to_seconds(entry.status.valid);
  result.entry_timeout = to_seconds(entry.valid);
  return result;
}

void reply_entry(fuse_req_t req, const Entry& entry) {
  Volume& volume = volume_of(req);
  const fuse_entry_param result = entry_of(entry);
  if (fuse_reply_entry(req, &result) != 0) volume.forget(entry.status.node, 1);
}

NewInode new_inode(fuse_req_t req, mode_t mode) {
  const fuse_ctx* caller = fuse_req_ctx(req);
  return {.mode = mode, .owner = {.uid = caller->uid, .gid = caller->gid}};
}

void on_lookup(fuse_req_t req, fuse_ino_t directory, const char* name) {
  answer({req, "lookup", directory}, volume_of(req).lookup(directory, name), reply_entry);
}

void on_forget(fuse_req_t req, fuse_ino_t node, std::uint64_t lookups) {
  volume_of(req).forget(node, lookups);
  fuse_reply_none(req);
}

void on_forget_multi(fuse_req_t req, std::size_t count, fuse_forget_data* nodes) {
  for (const fuse_forget_data& node : std::span(nodes, count)) volume_of(req).forget(node.ino, node.nlookup);
  fuse_reply_none(req);
}

void on_readlink(fuse_req_t req, fuse_ino_t node) {
  answer({req, "readlink", node}, volume_of(req).read_link(node),
         [](fuse_req_t done, const std::string& target) { fuse_reply_readlink(done, target.c_str()); });
}

void on_mknod(fuse_req_t req, fuse_ino_t directory, const char* name, mode_t mode, dev_t device) {
  NewInode inode = new_inode(req, mode);
  inode.device = static_cast<std::uint32_t>(device);
  answer({req, "mknod", directory}, volume_of(req).make(directory, name, std::move(inode)), reply_entry);
}

void on_mkdir(fuse_req_t req, fuse_ino_t directory, const char* name, mode_t mode) {
  answer({req, "mkdir", directory}, volume_of(req).make(directory, name, new_inode(req, mode | S_IFDIR)), reply_entry);
}

void on_symlink(fuse_req_t req, const char* target, fuse_ino_t directory, const char* name) {
  NewInode inode = new_inode(req, S_IFLNK | ACCESSPERMS);
  inode.target = target;
  answer({req, "symlink", directory}, volume_of(req).make(directory, name, std::move(inode)), reply_entry);
}

void on_link(fuse_req_t req, fuse_ino_t node, fuse_ino_t directory, const char* name) {
  answer({req, "link", node, Call::link}, volume_of(req).link(node, directory, name), reply_entry);
}

void on_unlink(fuse_req_t req, fuse_ino_t directory, const char* name) {
  answer({req, "unlink", directory}, volume_of(req).remove(directory, name, false));
}

void on_rmdir(fuse_req_t req, fuse_ino_t directory, const char* name) {
  answer({req, "rmdir", directory}, volume_of(req).remove(directory, name, true));
}

void on_rename(fuse_req_t req, fuse_ino_t directory, const char* name, fuse_ino_t new_directory, const char* new_name,
               unsigned flags) {
  if (flags != 0 && flags != RENAME_NOREPLACE && flags != RENAME_EXCHANGE) {
    fuse_reply_err(req, EINVAL);
    return;
  }
  RenameMode mode = RenameMode::replace;
  if (flags != 0) mode = flags == RENAME_EXCHANGE ? RenameMode::exchange : RenameMode::no_replace;
  answer({req, "rename", directory}, volume_of(req).rename(directory, name, new_directory, new_name, mode));
}

// Files

bool opens_for_writing(int flags) { return (flags & O_ACCMODE) != O_RDONLY; }

fuse_file_info file_of(fuse_req_t req, const Opened& opened, int flags) {
  fuse_file_info file{};
  file.fh = opened.handle;
  file.keep_cache = opened.keep_pages ? 1 : 0;
  // Through the page cache, the kernel would split an append at a page boundary.
  file.direct_io = opened.is_direct || (opens_for_writing(flags) && (flags & O_APPEND) != 0) ? 1 : 0;
  if (file.direct_io != 0) target_of(req).direct.insert(file.fh);
  if ((flags & O_DSYNC) != 0) target_of(req).syncing.insert(file.fh);
  return file;
}

void reply_opened(fuse_req_t req, const fuse_file_info& file) {
  Volume& volume = volume_of(req);
  if (fuse_reply_open(req, &file) != 0) volume.release(file.fh);
}

void on_open(fuse_req_t req, fuse_ino_t node, fuse_file_info* file) {
  constexpr int kForExecution = 040;  // the kernel's __FMODE_EXEC, which no program can set
  const bool only_appends = (file->flags & (O_ACCMODE | O_APPEND)) == (O_WRONLY | O_APPEND);
  Task<Opened> opening = (file->flags & kForExecution) != 0
                             ? target_of(req).privileges.open_program(node, thread_of(req))
                             : volume_of(req).open(node, opens_for_writing(file->flags), thread_of(req), only_appends);
  answer({req, "open", node}, std::move(opening), [flags = file->flags](fuse_req_t done, const Opened& opened) {
    reply_opened(done, file_of(done, opened, flags));
  });
}

void on_create(fuse_req_t req, fuse_ino_t directory, const char* name, mode_t mode, fuse_file_info* file) {
  const auto reply = [flags = file->flags](fuse_req_t done, const Created& created) {
    Volume& volume = volume_of(done);
    const fuse_entry_param entry = entry_of(created.entry);
    const fuse_file_info opened = file_of(done, {.handle = created.handle}, flags);
    if (fuse_reply_create(done, &entry, &opened) == 0) return;
    volume.release(created.handle);
    volume.forget(entry.ino, 1);
  };
  answer({req, "create", directory},
         open_or_create(&volume_of(req), directory, name, new_inode(req, mode), file->flags, fuse_req_ctx(req)->pid),
         reply);
}

void on_read(fuse_req_t req, fuse_ino_t node, std::size_t size, off_t offset, fuse_file_info* file) {
  const bool direct = target_of(req).direct.contains(file->fh) || (file->flags & O_DIRECT) != 0;
  answer({req, "read", node, Call::data}, volume_of(req).read(file->fh, offset, size, thread_of(req), direct),
         [](fuse_req_t done, const Bytes& bytes) { fuse_reply_buf(done, bytes.view().data(), bytes.size()); });
}

void on_write(fuse_req_t req, fuse_ino_t node, const char* data, std::size_t size, off_t offset, fuse_file_info* file) {
  const fuse_ctx* caller = fuse_req_ctx(req);
  WriteMode mode{.appends = (file->flags & O_APPEND) != 0 && file->writepage == 0,
                 .direct = target_of(req).direct.contains(file->fh) && file->writepage == 0,
                 .syncs_data = (file->flags & O_DSYNC) != 0,
                 .syncs_all = (file->flags & O_SYNC) == O_SYNC,
                 .drops_privileges = caller->uid != 0,
                 .mapped = file->writepage != 0,
                 .thread = thread_of(req)};
  // If fcntl() has set O_APPEND, the write passes the page cache. The kernel then ends a request after a partial page.
  const auto page = static_cast<std::size_t>(getpagesize());
  if (mode.appends && !mode.direct && size < page && (offset + size) % page == 0) mode.split_by = caller->pid;
  answer({req, "write", node, Call::data}, volume_of(req).write(file->fh, offset, std::string(data, size), mode),
         [size](fuse_req_t done) { fuse_reply_write(done, size); });
}

void on_lseek(fuse_req_t req, fuse_ino_t node, off_t offset, int whence, fuse_file_info* file) {
  const auto reply = [](fuse_req_t done, std::optional<std::uint64_t> found) {
    if (found) {
      fuse_reply_lseek(done, static_cast<off_t>(*found));
    } else {
      fuse_reply_err(done, ENXIO);
    }
  };
  answer({req, "lseek", node, Call::data}, volume_of(req).seek(file->fh, offset, whence == SEEK_HOLE), reply);
}

Task<> allocate_if_it_fits(Volume* volume, HandleId handle, std::uint64_t offset, std::uint64_t length) {
  co_await volume->check_room(handle, offset, length);
  co_await volume->allocate(handle, offset + length);
}

Task<> zero_if_it_fits(Volume* volume, HandleId handle, std::uint64_t offset, std::uint64_t length, ThreadId thread) {
  co_await volume->check_room(handle, offset, length);
  co_await volume->zero(handle, offset, length, thread);
}

void on_fallocate(fuse_req_t req, fuse_ino_t node, int mode, off_t offset, off_t length, fuse_file_info* file) {
  Volume& volume = volume_of(req);
  if (mode == 0) {
    answer({req, "fallocate", node, Call::data}, allocate_if_it_fits(&volume, file->fh, offset, length));
  } else if (mode == FALLOC_FL_ZERO_RANGE) {
    answer({req, "fallocate", node, Call::range}, zero_if_it_fits(&volume, file->fh, offset, length, thread_of(req)));
  } else if (mode == (FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE) ||
             mode == (FALLOC_FL_KEEP_SIZE | FALLOC_FL_ZERO_RANGE)) {
    answer({req, "fallocate", node, Call::range}, volume.punch(file->fh, offset, length, thread_of(req)));
  } else {
    fuse_reply_err(req, mode == FALLOC_FL_KEEP_SIZE ? 0 : EOPNOTSUPP);  // space is never reserved
  }
}

// After EOPNOTSUPP, the kernel copies through its pages. Only then does it sync a target that has O_SYNC.
void on_copy_file_range(fuse_req_t req, fuse_ino_t /*source_node*/, off_t source_offset, fuse_file_info* source,
                        fuse_ino_t node, off_t offset, fuse_file_info* file, std::size_t size, int /*flags*/) {
  const auto reply = [](fuse_req_t done, std::uint64_t copied) {
    copied > 0 ? fuse_reply_write(done, copied) : fuse_reply_err(done, EOPNOTSUPP);
  };
  if (target_of(req).syncing.contains(file->fh)) return reply(req, 0);
  const RangeCopy range{.source = source->fh,
                        .target = file->fh,
                        .source_offset = static_cast<std::uint64_t>(source_offset),
                        .target_offset = static_cast<std::uint64_t>(offset),
                        .size = std::min<std::uint64_t>(size, INT_MAX),
                        .thread = thread_of(req)};
  answer({req, "copy_file_range", node, Call::range}, volume_of(req).copy(range), reply);
}

void on_fsync(fuse_req_t req, fuse_ino_t node, int data_only, fuse_file_info* file) {
  answer({req, "fsync", node, Call::data}, volume_of(req).sync(file->fh, data_only != 0));
}

void on_flush(fuse_req_t req, fuse_ino_t node, fuse_file_info* file) {
  answer({req, "close", node, Call::data}, volume_of(req).flush(file->fh, file->lock_owner));
}

void on_release(fuse_req_t req, fuse_ino_t /*node*/, fuse_file_info* file) {
  target_of(req).direct.erase(file->fh);
  target_of(req).syncing.erase(file->fh);
  volume_of(req).release(file->fh);
  fuse_reply_err(req, 0);
}

// Directories

// The reply to one readdir request. Unless it reaches the kernel, the lookups that it counts are undone.
class DirectoryReply {
 public:
  DirectoryReply(fuse_req_t req, std::size_t capacity, bool with_status)
      : req_(req), volume_(volume_of(req)), capacity_(capacity), with_status_(with_status) {}
  DirectoryReply(const DirectoryReply&) = delete;
  DirectoryReply& operator=(const DirectoryReply&) = delete;
  ~DirectoryReply() {
    for (const NodeId node : counted_) volume_.forget(node, 1);
  }

  // Returns false if the name does not fit.
  bool add(const Listed& listed) {
    const std::size_t used = bytes_.size(), size = encode(listed, {});
    if (used + size > capacity_) return false;
    bytes_.resize(used + size);
    encode(listed, std::span(bytes_).subspan(used));
    if (listed.counted) counted_.push_back(listed.status.node);
    return true;
  }

  void send() {
    if (fuse_reply_buf(req_, bytes_.data(), bytes_.size()) == 0) counted_.clear();
  }

 private:
  // Returns the size of the entry, and writes it only if it fits.
  std::size_t encode(const Listed& listed, std::span<char> to) const {
    fuse_entry_param entry = entry_of({.status = listed.status, .valid = listed.status.valid});
    if (!listed.counted) entry.ino = 0;
    const auto next = static_cast<off_t>(listed.next);
    if (with_status_) return fuse_add_direntry_plus(req_, to.data(), to.size(), listed.name.c_str(), &entry, next);
    return fuse_add_direntry(req_, to.data(), to.size(), listed.name.c_str(), &entry.attr, next);
  }

  fuse_req_t req_;
  Volume& volume_;
  const std::size_t capacity_;
  const bool with_status_;
  std::string bytes_;
  std::vector<NodeId> counted_;
};

void on_opendir(fuse_req_t req, fuse_ino_t node, fuse_file_info* /*file*/) {
  answer({req, "opendir", node}, volume_of(req).open_directory(node, fuse_req_ctx(req)->pid),
         [](fuse_req_t done, HandleId handle) { reply_opened(done, file_of(done, {.handle = handle}, O_RDONLY)); });
}

template <bool kWithStatus>
void on_readdir(fuse_req_t req, fuse_ino_t node, std::size_t size, off_t position, fuse_file_info* file) {
  const auto reply = std::make_shared<DirectoryReply>(req, size, kWithStatus);
  const auto take = [reply](const Listed& listed) { return reply->add(listed); };
  answer({req, "readdir", node}, volume_of(req).list(file->fh, position, kWithStatus, take),
         [reply](fuse_req_t /*done*/) { reply->send(); });
}

// Locks

LockRequest lock_request_of(const fuse_file_info& file, const RangeLock& range) {
  LockRequest request{.owner = file.lock_owner, .unlock = range.l_type == F_UNLCK};
  request.lock.begin = range.l_start;
  if (range.l_len != 0) request.lock.end = request.lock.begin + range.l_len;
  request.lock.exclusive = range.l_type == F_WRLCK;
  request.pid = range.l_pid;
  return request;
}

void set_lock(fuse_req_t req, fuse_ino_t node, HandleId handle, LockRequest request, bool may_wait) {
  request.blocking = may_wait && !request.unlock;
  request.thread = thread_of(req);
  answer({req, "lock", node, Call::lock, request.blocking}, volume_of(req).lock(handle, request));
}

void on_setlk(fuse_req_t req, fuse_ino_t node, fuse_file_info* file, RangeLock* range, int may_wait) {
  set_lock(req, node, file->fh, lock_request_of(*file, *range), may_wait != 0);
}

void on_flock(fuse_req_t req, fuse_ino_t node, fuse_file_info* file, int operation) {
  const LockRequest request{.owner = file->lock_owner,
                            .lock = {.exclusive = (operation & LOCK_EX) != 0, .flock = true},
                            .unlock = (operation & LOCK_UN) != 0,
                            .pid = static_cast<std::uint32_t>(fuse_req_ctx(req)->pid)};
  set_lock(req, node, file->fh, request, (operation & LOCK_NB) == 0);
}

void reply_conflict(fuse_req_t req, const std::optional<LockConflict>& conflict) {
  RangeLock range{};
  range.l_type = F_UNLCK;
  if (conflict) {
    const bus::FileLock& lock = conflict->lock;
    range.l_type = lock.exclusive ? F_WRLCK : F_RDLCK;
    range.l_start = static_cast<off_t>(lock.begin);
    range.l_len = lock.end > INT64_MAX ? 0 : static_cast<off_t>(lock.end - lock.begin);
    range.l_pid = static_cast<pid_t>(conflict->pid);
  }
  fuse_reply_lock(req, &range);
}

void on_getlk(fuse_req_t req, fuse_ino_t node, fuse_file_info* file, RangeLock* range) {
  answer({req, "getlk", node, Call::lock}, volume_of(req).test_lock(file->fh, lock_request_of(*file, *range)),
         reply_conflict);
}

// Extended attributes. Names outside `user.` are answered here: the kernel asks for one of them before every write.

using Xattrs = std::vector<bus::ExtendedAttribute>;

// Answers the request with `number` if the name is outside `user.`.
bool refuse_xattr(fuse_req_t req, std::string_view name, int number) {
  if (name.starts_with(kUserPrefix)) return false;
  fuse_reply_err(req, number);
  return true;
}

// A capacity of 0 asks for the size.
void reply_xattr(fuse_req_t req, std::string_view bytes, std::size_t capacity) {
  if (capacity == 0) {
    fuse_reply_xattr(req, bytes.size());
  } else if (bytes.size() > capacity) {
    fuse_reply_err(req, ERANGE);
  } else {
    fuse_reply_buf(req, bytes.data(), bytes.size());
  }
}

void on_getxattr(fuse_req_t req, fuse_ino_t node, const char* name, std::size_t capacity) {
  if (refuse_xattr(req, name, ENODATA)) return;
  const auto reply = [wanted = std::string(name), capacity](fuse_req_t done, const Xattrs& all) {
    const auto found = std::ranges::find(all, wanted, &bus::ExtendedAttribute::name);
    if (found != all.end()) return reply_xattr(done, found->value, capacity);
    fuse_reply_err(done, ENODATA);
  };
  answer({req, "getxattr", node, Call::xattr}, volume_of(req).xattrs(node), reply);
}

void on_listxattr(fuse_req_t req, fuse_ino_t node, std::size_t capacity) {
  const auto reply = [capacity](fuse_req_t done, const Xattrs& all) {
    std::string names;
    for (const bus::ExtendedAttribute& attribute : all) names.append(attribute.name).push_back('\0');
    reply_xattr(done, names, capacity);
  };
  answer({req, "listxattr", node, Call::xattr}, volume_of(req).xattrs(node), reply);
}

void on_setxattr(fuse_req_t req, fuse_ino_t node, const char* name, const char* value, std::size_t size, int flags) {
  if (refuse_xattr(req, name, EOPNOTSUPP)) return;
  XattrMode mode = XattrMode::any;
  if (flags != 0) mode = (flags & XATTR_CREATE) != 0 ? XattrMode::create : XattrMode::replace;
  answer({req, "setxattr", node, Call::xattr}, volume_of(req).set_xattr(node, {name, {value, size}}, mode));
}

void on_removexattr(fuse_req_t req, fuse_ino_t node, const char* name) {
  if (refuse_xattr(req, name, ENODATA)) return;
  answer({req, "removexattr", node, Call::xattr}, volume_of(req).set_xattr(node, {name, ""}, XattrMode::remove));
}

}  // namespace

fuse_lowlevel_ops operations(bool xattr) {
  return {.init = on_init,
          .lookup = on_lookup,
          .forget = on_forget,
          .getattr = on_getattr,
          .setattr = on_setattr,
          .readlink = on_readlink,
          .mknod = on_mknod,
          .mkdir = on_mkdir,
          .unlink = on_unlink,
          .rmdir = on_rmdir,
          .symlink = on_symlink,
          .rename = on_rename,
          .link = on_link,
          .open = on_open,
          .read = on_read,
          .write = on_write,
          .flush = on_flush,
          .release = on_release,
          .fsync = on_fsync,
          .opendir = on_opendir,
          .readdir = on_readdir<false>,
          .releasedir = on_release,
          .fsyncdir = on_fsync,
          .statfs = on_statfs,
          .setxattr = xattr ? on_setxattr : nullptr,
          .getxattr = xattr ? on_getxattr : nullptr,
          .listxattr = xattr ? on_listxattr : nullptr,
          .removexattr = xattr ? on_removexattr : nullptr,
          .create = on_create,
          .getlk = on_getlk,
          .setlk = on_setlk,
          .forget_multi = on_forget_multi,
          .flock = on_flock,
          .fallocate = on_fallocate,
          .readdirplus = on_readdir<true>,
          .copy_file_range = on_copy_file_range,
          .lseek = on_lseek};
}

}  // namespace gfs::mount::fuse
