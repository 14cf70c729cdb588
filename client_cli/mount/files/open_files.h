// OpenFiles: the regular files that are in use on a mount, and their handles.
//
// All handles of an inode share one File. It stays after the last one is released, until its changes are committed and
// its locks are returned. A File that has lost its locks stays with its old handles, and new ones get a new File.
//
// Owned by Volume; one thread.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "client_cli/mount/files/file_locks.h"
#include "client_cli/mount/files/mapped_writes.h"
#include "client_cli/mount/files/unconfirmed_writes.h"

namespace gfs::mount {

class OpenFiles {
 public:
  struct Shared {
    Shared(Services& services, Node& its_node);
    Shared(const Shared&) = delete;
    Shared& operator=(const Shared&) = delete;
    ~Shared();
    // Whether the size must be asked of the chunkservers. Not during a plain upload, whose data would delay the answer.
    bool needs_measuring();
    // Fails while a handle is open whose mapping may have lost a write. All handles share the kernel's pages, so a read
    // by any of them would put the older bytes into that mapping.
    Result<> check_mappings();
    // Once it has failed, it fails until the last handle is released.
    Result<> check_indexed_writes();
    // These fail while the caller would see the file without a write whose failure has not been reported yet.
    Result<> check_read(HandleId handle, bool direct) const;
    Result<> check_status(ThreadId thread);
    bool has_unreported_failure() const;

    NodeTable& nodes;
    Node& node;
    File file;
    FileLocks locks;
    MappedWrites mapped_writes;
    UnconfirmedWrites unconfirmed;
    InodeId database, wal;  // if this file is their WAL index
    std::size_t handles = 0, writers = 0;
    std::size_t authors = 0;         // the handles that have written, other than by appending
    std::size_t writing = 0;         // the handles that have written since their last read
    std::size_t unseen_changes = 0;  // by other clients, after which KernelSizes has yet to look
    std::uint64_t last_write = 0;    // a value of Services::writes
    std::uint64_t accepted_writes = 0;
    bool changed_elsewhere = false;
    bool has_appended = false;
    bool keeping = false;
    bool hides_set_id = false;
    bool has_pages = false;  // the kernel may have cached some since the last append
    TaskGroup group;
  };
  struct Handle {
    std::shared_ptr<Shared> shared;
    bool writes = false;
    std::uint64_t failures = 0;  // of the file, before it was opened
    client::RangeReader reader;
    bool is_author = false, is_writing = false;
    void set_writing(bool now) { shared->writing = shared->writing - std::exchange(is_writing, now) + now; }
    void note_write() { shared->authors += std::exchange(is_author, true) ? 0 : 1; }
    Result<> check() const;
  };

  explicit OpenFiles(Services& services) : services_(services) {}

  Handle& open(HandleId id, Node& node, bool writes);
  // Returns false if there is no such handle.
  bool release(HandleId id);
  // invalid_argument if there is no such handle.
  Result<Handle*> handle(HandleId id);
  // Null if the inode is not in use.
  std::shared_ptr<Shared> find(InodeId inode) const;
  std::size_t size() const { return files_.size(); }
  template <class Visit>
  void each(const Visit& visit) const {
    for (const auto& [inode, shared] : files_) visit(*shared);
  }

  // The kernel keeps mapped pages whose write has failed, and takes them for clean.
  void note_refused_pages(const Handle& handle, const Result<>& refusal) const;
  void note_stopping() { stopping_ = true; }
  // The file may have lost its last name. If so, it is kept for as long as it is in use.
  void keep_if_removed(Shared& shared);
  Task<> give_back_token(InodeId inode);
  // Follows SQLite's transactions and checkpoints, if the file is a WAL index.
  void note_lock_request(Shared& index, const LockRequest& request);
  void note_locks_lost();
  // Fails for a companion of a file whose handles have lost their locks: a name in the same directory that begins with
  // that file's name, such as a database's journal. The lock is assumed to have protected it, too.
  Result<> check_not_fenced(const DirectoryEntry& name) const;
  // Fails while handles of this file have lost their locks. The kernel does not say which handle truncates a file.
  Result<> check_not_abandoned(const Node& node) const;
  // Sends the file.complete event of a closed file now, instead of a moment later.
  static Task<> announce_if_closed(std::shared_ptr<Shared> shared);
  // Does so for the files in a directory.
  Task<> announce_closed_in(InodeId directory);
  // Commits the files that were written after this value of Services::writes. The handles of each file report its errors.
  Task<> commit_written(std::uint64_t after);
  // Commits all files, and waits for those that are being closed. `closes`: files with writers become complete, too.
  Task<> commit_all(bool closes);

 private:
  Task<> keep(Shared* shared);
  Task<> finish(std::shared_ptr<Shared> shared, HandleId handle, bool was_author);
  void abandon(const std::shared_ptr<Shared>& shared);
  void retire_if_unused(const std::shared_ptr<Shared>& shared);

  Services& services_;
  std::map<InodeId, std::shared_ptr<Shared>> files_;
  std::map<HandleId, std::unique_ptr<Handle>> handles_;
  std::multimap<const Shared*, DirectoryEntry> fenced_;  // while they have handles; the order has no effect
  bool stopping_ = false;
  TaskGroup finishing_;
};

}  // namespace gfs::mount
