// Volume: one mounted directory of a cluster. It has one method for each request of the kernel.
//
// A call waits for as long as the cluster is unreachable. The caller may cancel it at any time, by destroying its task; a change
// may then have happened. errors.h maps errors to errno. The caller must hold a lookup of each node, and must not
// release a handle, while a call uses them; it must not suspend between the end of a call and its reply.
//
// One thread. The executor, the bus and the kernel outlive it. Destroy it from within a task, so that none of its own
// tasks continues meanwhile.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/runtime/executor.h"
#include "bus/bus.h"
#include "client_cli/client/settings.h"
#include "client_cli/mount/requests.h"

namespace gfs::mount {

struct Settings {
  client::Settings client;
  std::string path = "/";        // of the directory in the cluster
  std::string host, mountpoint;  // for `gfs-cli mounts`
  User owner;                    // of files that have none
  bool read_only = false;
  std::size_t nodes_max = 100'000;      // above this, the kernel is asked to forget the oldest
  std::uint64_t unsent_max = 32 << 20;  // bytes; above this, writers wait
  // Whether a caller lacks the right to keep the set-group-ID bit on a file of this group. Empty: all callers have it.
  std::function<bool(ThreadId, std::uint32_t group)> is_outside_group = {};
};

class Volume {
 public:
  Volume(Executor& executor, Random& random, bus::Bus& bus, Kernel& kernel, Settings settings);
  ~Volume();

  // Waits until the directory has been found. Fails if that is impossible: it does not exist, or the key is refused.
  // The Volume keeps trying either way, and other calls need not wait for this one. Returns the reason why the mount is
  // read-only, or an empty text.
  Task<std::string> connected();
  // Why the latest attempt to reach the cluster failed; empty if it did not.
  std::string trouble() const;
  // The same, but if no attempt has ended yet, this makes a short one.
  Task<std::string> find_trouble();
  // Whether calls are waiting for the cluster to come back, instead of making progress.
  bool is_cut_off() const;
  // The caller announces with this that it is about to cancel all calls, and will then call close().
  void note_stopping();
  // How a mount ends. The kernel may drop the last releases at an unmount, so handles that are left count as closed.
  // After an interruption, their programs are still writing, so those files stay incomplete.
  enum class Ending : std::uint8_t { unmounted, interrupted };
  // Sends everything that is still unsent, and ends the session. No call may follow.
  Task<> close(Ending ending = Ending::unmounted);
  // The caller counts `requests` and `errors`.
  bus::MountCounters& counters();
  // For log lines: a path that the node has or had, relative to the mount.
  std::string describe(NodeId node) const;

  // The caller announces each request with this, before it starts the call.
  void note_request(ThreadId thread);

  Task<Entry> lookup(NodeId directory, std::string name);
  void forget(NodeId node, std::uint64_t lookups);
  // For the root, this and space() give an old answer rather than wait for the cluster.
  Task<Status> status(NodeId node, ThreadId thread = 0);
  Task<bus::MountLook::Space> space();
  // Fails with no_space if the part of a range that lies beyond the end of the file exceeds the free space.
  Task<> check_room(HandleId handle, std::uint64_t offset, std::uint64_t length);
  Task<Status> change(NodeId node, StatusChange change, ThreadId thread = 0);
  Task<std::string> read_link(NodeId node);
  Task<Entry> make(NodeId directory, std::string name, NewInode inode);
  Task<Entry> link(NodeId node, NodeId directory, std::string name);
  Task<> remove(NodeId directory, std::string name, bool is_directory);
  Task<> rename(NodeId directory, std::string name, NodeId new_directory, std::string new_name, RenameMode mode);
  Task<std::vector<bus::ExtendedAttribute>> xattrs(NodeId node);
  Task<> set_xattr(NodeId node, bus::ExtendedAttribute attribute, XattrMode mode);

  // These three fail with ESTALE once if the name refers to another inode by now; the kernel then looks it up again.
  // create() also does so if another mount has just created the name, unless `exclusive` is set.
  // `only_appends`: the descriptor can neither read nor choose where it writes.
  Task<Opened> open(NodeId node, bool writes, ThreadId thread, bool only_appends = false);
  Task<Created> create(NodeId directory, std::string name, NewInode inode, bool exclusive);
  Task<HandleId> open_directory(NodeId node, ThreadId thread);
  // Keeps the kernel from seeing set-ID bits on a file that was just opened, for as long as it is in use. If the kernel
  // may know of one already, this releases the handle and returns false.
  bool hide_set_id_or_release(HandleId handle);

  // Returns fewer bytes only at the end of the file. `direct`: the read bypasses the kernel's pages. Another read fails
  // with ESTALE once if the kernel does not know yet that the file has shrunk; the kernel then repeats it.
  Task<Bytes> read(HandleId handle, std::uint64_t offset, std::uint64_t size, ThreadId thread = 0, bool direct = false);
  Task<> write(HandleId handle, std::uint64_t offset, std::string bytes, WriteMode mode = {});
  Task<> append(HandleId handle, std::string bytes) {
    return write(handle, 0, std::move(bytes), {.appends = true, .direct = true});
  }
  // The next hole or data at or after the offset; nothing if the file ends before.
  Task<std::optional<std::uint64_t>> seek(HandleId handle, std::uint64_t offset, bool hole);
  // Makes the file at least this long.
  Task<> allocate(HandleId handle, std::uint64_t size);
  // Makes a hole of the part of a range that the file has.
  Task<> punch(HandleId handle, std::uint64_t offset, std::uint64_t size, ThreadId thread = 0);
  // The same, and makes the file at least as long as the range.
  Task<> zero(HandleId handle, std::uint64_t offset, std::uint64_t size, ThreadId thread = 0);
  // Copies the start of a range, and returns its size. 0: reading and writing would do as well, so the caller does that.
  Task<std::uint64_t> copy(RangeCopy range);
  Task<> sync(HandleId handle, bool data_only);
  // At each close(): as sync() if the handle can write, and releases the fcntl() locks of `owner`.
  Task<> flush(HandleId handle, std::uint64_t owner);
  // After the last close() of a file or directory.
  void release(HandleId handle);
  Task<> lock(HandleId handle, LockRequest request);
  Task<std::optional<LockConflict>> test_lock(HandleId handle, LockRequest request);

  // Offers the names from a position on to `take`, without suspending in between, until it returns false (which refuses
  // that name) or a page ends. It offers none only at the end. `with_status`: as readdirplus.
  Task<> list(HandleId handle, std::uint64_t position, bool with_status, std::function<bool(const Listed&)> take);

 private:
  // Copies data and holes, and stops after a limited amount of data.
  Task<std::uint64_t> copy_extents(RangeCopy range);
  // Returns less than the range's size only if the source ends before.
  Task<std::uint64_t> copy_bytes(RangeCopy range);

  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gfs::mount
