// Filesystem: the client library's main class. Names are at the master, bytes at the chunkservers; checksums are
// verified end to end.
//
// Each call ends within the operation's deadline (Settings::deadline, 30 s): with the result, or with an Error whose
// `why` lists each failed step with its server and reason. Calls retry by themselves, depending on the kind of error.
// Mutations carry request ids, so a retried one is executed once.
//
// Used on one executor's thread. Programs without an executor use client_cli/client/blocking.h.
//
//   settings.h   what a Filesystem is given
//   file.h       File, which open() gives
//   appends.h    Appender, which open_appender() gives
//   admin.h      Admin, the calls of operators
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/runtime/executor.h"
#include "base/runtime/task.h"
#include "bus/bus.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/group.h"
#include "bus/messages/client/log.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/masters.h"
#include "bus/messages/client/mount.h"
#include "bus/messages/client/policy.h"
#include "bus/messages/client/repair.h"
#include "bus/messages/client/scrub.h"
#include "bus/messages/client/snapshot.h"
#include "bus/messages/client/trash.h"
#include "bus/messages/client/tree.h"
#include "bus/messages/client/work.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "bus/messages/cluster/gossip.h"
#include "bus/messages/events.h"
#include "bus/messages/keys.h"
#include "client_cli/client/admin.h"
#include "client_cli/client/appends.h"
#include "client_cli/client/file.h"
#include "client_cli/client/io/file_map.h"
#include "client_cli/client/settings.h"

namespace gfs::client {

struct Usage {
  std::uint64_t files = 0, directories = 0, bytes = 0;
};
using DirectoryUsage = bus::ListUsage::Directory;

class Filesystem : public Admin {
 public:
  Filesystem(Executor& executor, Random& random, bus::Bus& bus, Settings settings);
  ~Filesystem();

  Executor& executor();

  enum class Open : std::uint8_t {
    read,        // must exist
    write,       // must exist
    create,      // created if missing
    create_new,  // already_exists if it is there
  };
  // The file's size includes all bytes acknowledged before; unavailable if no replica reports it in time.
  Task<std::shared_ptr<File>> open(std::string path, Open how, std::uint32_t replicas = 0);

  // Creates the file if it is missing. Error: is_a_directory.
  Task<std::shared_ptr<Appender>> open_appender(std::string path, AppendOptions options = {});
  // Syncs all records that have been acknowledged, whichever appender sent them, and reports the size to the master.
  // io_error, once: records that this client appended to the file have been lost.
  Task<> sync_appends(std::string path);

  Task<FileInfo> create(std::string path, std::uint32_t replicas = 0);
  // A new file that appears when it is complete: begin_file(), append() or write() to it, then finish_file(). Until then
  // nobody finds it, and an unfinished one goes by itself, an hour after its last new chunk or sync(). Up to
  // kSmallFile bytes stay in memory until the file is synced or read. If it is finished before, it shares a chunk with
  // other small files. A file for which `replicas` is given always gets a chunk of its own.
  Task<std::shared_ptr<File>> begin_file(std::string path, std::uint32_t replicas = 0);
  struct Finish {
    bool replace = false;        // a file or link that is there goes to the trash; else already_exists
    bus::Attributes attributes;  // the time is that of the call, unless it is given
  };
  // Forces the file to the disks of its servers and gives it its name. Repeat it after an error that may have happened.
  Task<FileInfo> finish_file(std::shared_ptr<File> file, std::string path, Finish how);
  Task<> drop_file(std::shared_ptr<File> file);
  // Stores many small files at once, each as by begin_file() and finish_file(), for a fraction of the time: their bytes
  // travel together and share a chunk. Gives a result for each. At most kStoredAtOnce files; larger ones than
  // kSmallFile are stored one by one. This is also the fastest way to store a single small file.
  struct SmallFile {
    std::string path;
    Bytes bytes;
    Finish how;
  };
  static constexpr std::size_t kStoredAtOnce = 512;
  static constexpr std::uint64_t kSmallFile = 256 << 10;
  Task<std::vector<Result<>>> store_small(std::vector<SmallFile> files);
  // Creates a symbolic link. Links in the middle of a path are followed, except by snapshots, restore_trash() and
  // tree_page(). A link at the end of a path is followed only by open(), open_appender() and list().
  Task<FileInfo> make_link(std::string path, std::string target, Finish how);
  Task<FileInfo> set_attributes(std::string path, bus::Attributes attributes);
  Task<FileInfo> make_directory(std::string path, bool parents = false);
  // If the file is being written, its size is the current one if a replica reports it soon; else that of the last
  // fsync.
  Task<FileInfo> stat(std::string path);
  // Asks only the master, never a shadow: for callers that will base a change on the answer. The size is that of the
  // last fsync.
  Task<FileInfo> stat_at_master(std::string path);
  // Returns the path that symbolic links lead to, including a link at the end. That path need not exist. `for_change`:
  // only the master answers, never a shadow.
  Task<std::string> real_path(std::string path, bool for_change);
  // What a mount shows of a file or directory, beyond stat(). Links are not followed.
  struct Details {
    std::int64_t ctime_ns = 0;
    std::vector<bus::ExtendedAttribute> xattrs;
    std::uint32_t links = 0;
  };
  Task<Details> details(std::string path);
  // Sets an extended attribute, whose name begins with "user.", or removes it if there is no value.
  Task<> set_xattr(std::string path, std::string name, std::optional<std::string> value);
  Task<bool> exists(std::string path);
  // One page, ordered by name, and whether there are more; pass its last name as `after` for the next one.
  Task<bus::List::Reply> list_page(std::string path, std::string after = {}, std::uint32_t limit = 1000);
  // All pages.
  Task<std::vector<FileInfo>> list(std::string path);
  // One page of everything below a directory: each directory before its content, ordered by name. Pass its `next` as
  // `after` for the next one, until that is empty. bus/messages/client/tree.h says what holds if the tree changes.
  Task<bus::ListTree::Reply> tree_page(std::string path, std::string after = {});
  // How much is below a directory; with `below`, followed by the same of each directory in it, in the order of
  // tree_page(). The master knows this without looking at the files.
  Task<std::vector<DirectoryUsage>> usage(std::string path, bool below = false);
  Task<FileInfo> rename(std::string source, std::string target, bool replace = false);
  // Moves it into the trash, unless the directory's policy says otherwise.
  Task<bus::Remove::Reply> remove(std::string path, bool recursive = false);
  // Removes it at once, without the trash.
  Task<bus::Remove::Reply> remove_now(std::string path, bool recursive = false);
  // One page of the trash, in the order in which items will be purged; pass its last item as `after` for the next one.
  // `for_change`: the caller will change the trash, so only the master is asked.
  Task<bus::ListTrash::Reply> trash_page(bus::ListTrash::Item after = {}, bool for_change = false,
                                         bool undeleted = false);
  Task<FileInfo> restore_trash(InodeId item, std::string path, bool parents = false, bool puts_back = false);
  // At most 1000 items at once. Gives how many of them were in the trash.
  Task<std::uint64_t> purge_trash(std::vector<InodeId> items);

  // Copies a file or tree as it is at one moment during this call: with everything acknowledged before the call, and
  // nothing begun after it. `target` is a free path or, without a leading slash, the name of a read-only snapshot in
  // /.snapshots. May take longer than other changes, because writers there are halted first. The deadline is extended
  // while the master reports progress.
  Task<bus::CreateSnapshot::Reply> create_snapshot(std::string source, std::string target);
  // One page of the named snapshots, by name; pass its last name as `after` for the next one. snapshots(): all pages.
  Task<bus::ListSnapshots::Reply> snapshots_page(std::string after = {});
  Task<std::vector<bus::ListSnapshots::Snapshot>> snapshots();
  Task<bus::RemoveSnapshot::Reply> remove_snapshot(std::string name);
  // One page of the differences between two files or trees; pass its `next` as `after`, until that is empty.
  Task<bus::CompareTrees::Reply> compare_page(std::string left, std::string right, std::string after = {});

  // Makes the file shorter, or longer with zeros. Ordered with the writes.
  Task<FileInfo> truncate(std::string path, std::uint64_t size);
  // How the file's mutations are acknowledged from now on (bus::AckMode says what may be lost).
  Task<FileInfo> set_ack(std::string path, bus::AckMode ack);
  // Rules for everything below a directory (bus::Policy::kKeep: leaves a rule as it is).
  Task<> set_directory_policy(std::string path, bus::Policy policy);
  // For how long appended files are kept: the one at the path, or all below it (bus::SetRetention).
  Task<FileInfo> set_retention(bus::SetRetention ask);
  // Sets when the files below a directory expire, and returns how much is about to go.
  Task<bus::SetExpiry::Reply> set_expiry(bus::SetExpiry ask);
  Task<> set_expected(bus::SetExpected ask);
  Task<bus::GetPolicy::Reply> policy(std::string path);  // `begin` is an offset
  Task<FileInfo> set_replicas(std::string path, std::uint32_t replicas);
  // Events after a position (bus::ReadEvents). Subscriber calls this repeatedly.
  Task<bus::ReadEvents::Reply> read_events(bus::ReadEvents ask);
  // Named positions of event consumers. Setting one syncs the records that this client has appended.
  Task<bus::ListCursors::Reply> cursors_with_lags();
  Task<bus::SetCursor::Reply> set_cursor(bus::SetCursor ask);
  Task<> remove_cursor(std::string name);
  Task<bus::ListCursors::Reply> cursors();
  // Groups of consumers that share the records of a file (GroupConsumer).
  Task<bus::TakeRecords::Reply> take_records(bus::TakeRecords ask);
  Task<bus::ListGroups::Reply> groups();  // each frontier is an offset
  Task<> remove_group(InodeId file, std::string group);
  // A fresh, unique id.
  ClientId new_client();

  // The next mutation uses this id instead of a fresh one: it repeats a request whose outcome is not known.
  void use_request(RequestId request);
  // This client's requests will not be repeated any more, so the master may forget them.
  Task<> close_client();
  // Returns the id of the cluster, which is nil before the master's first reply.
  ClusterId cluster() const;
  // The size of a full chunk; 0 before the first answer of the master.
  std::uint64_t chunk_size() const;
  // The master, and each shadow that may answer for it, has not answered yet, or not the latest try.
  bool master_silent() const;
  // The oldest answer of a shadow since the last call of this function, if there was one.
  std::optional<Staleness> take_staleness();
  // The log index that the master's latest answer to this client reflects.
  std::uint64_t last_index() const;

  // The id of the last mutation ("client:sequence"), for error texts and --json.
  RequestId last_request() const;
};

}  // namespace gfs::client
