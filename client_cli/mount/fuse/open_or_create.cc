#include "client_cli/mount/fuse/open_or_create.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <utility>

namespace gfs::mount::fuse {

namespace {

constexpr int kCreateAttemptsMax = 32;

// Undoes a lookup and an open, unless they are handed over.
class Acquired {
 public:
  Acquired(Volume& volume, Entry entry) : volume_(volume), file_{entry, 0} {}
  Acquired(const Acquired&) = delete;
  Acquired& operator=(const Acquired&) = delete;
  ~Acquired() {
    if (file_.handle != 0) volume_.release(file_.handle);
    if (file_.entry.status.node != 0) volume_.forget(file_.entry.status.node, 1);
  }
  Created& file() { return file_; }
  Created hand_over() { return std::exchange(file_, {}); }

 private:
  Volume& volume_;
  Created file_;
};

bool is_plain_file_of(const Status& status, User user) {
  constexpr std::uint32_t kWanted = S_IFREG | S_IRUSR | S_IWUSR;
  return status.uid == user.uid && (status.mode & (S_IFMT | S_ISUID | S_ISGID | S_IRUSR | S_IWUSR)) == kWanted;
}

// conflict: it is not such a file.
Task<Created> open_own_file(Volume* volume, NodeId directory, std::string name, User user, int flags, ThreadId thread) {
  Acquired acquired(*volume, co_await volume->lookup(directory, std::move(name)));
  Status& status = acquired.file().entry.status;
  if (!is_plain_file_of(status, user)) co_await fail(Code::conflict, "the kernel must check the access");
  acquired.file().handle = (co_await volume->open(status.node, (flags & O_ACCMODE) != O_RDONLY, thread)).handle;
  const StatusChange truncation{.size = 0};
  if ((flags & O_TRUNC) != 0) status = co_await volume->change(status.node, truncation, thread);
  // An invalidation since the lookup has had no effect, because the kernel does not know the file yet.
  status.valid = acquired.file().entry.valid = {};
  co_return acquired.hand_over();
}

}  // namespace

Task<Created> open_or_create(Volume* volume, NodeId directory, std::string name, NewInode inode, int flags,
                             ThreadId thread) {
  const bool exclusive = (flags & O_EXCL) != 0;
  for (int attempt = 1;; ++attempt) {
    Result<Created> created = co_await volume->create(directory, name, inode, exclusive).outcome();
    if (created || exclusive || created.error().code != Code::stale_version || attempt == kCreateAttemptsMax)
      co_return std::move(created);
    Result<Created> opened = co_await open_own_file(volume, directory, name, inode.owner, flags, thread).outcome();
    if (!opened && opened.error().code == Code::conflict) co_return std::move(created);
    const bool gone = !opened && (opened.error().code == Code::not_found || opened.error().code == Code::stale_version);
    if (!gone) co_return std::move(opened);
  }
}

}  // namespace gfs::mount::fuse
