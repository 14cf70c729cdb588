#include <sys/stat.h>

#include <optional>
#include <utility>

#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/busy_polling.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/mount/status.h"
#include "client_cli/mount/volume_parts.h"

namespace gfs::mount {

namespace {

constexpr Duration kRetryTime = 10s;  // in which the kernel repeats a call that failed with ESTALE
constexpr int kShortReadAttemptsMax = 3;

// Keeps a file in use during a call that has no handle.
class TemporaryHandle {
 public:
  TemporaryHandle(OpenFiles& files, HandleId id, Node& node)
      : files_(files), id_(id), handle_(files.open(id, node, false)) {}
  TemporaryHandle(const TemporaryHandle&) = delete;
  TemporaryHandle& operator=(const TemporaryHandle&) = delete;
  ~TemporaryHandle() { files_.release(id_); }
  OpenFiles::Shared& shared() const { return *handle_.shared; }

 private:
  OpenFiles& files_;
  const HandleId id_;
  const OpenFiles::Handle& handle_;
};

// Reports a write of mapped pages as refused unless it succeeds. The mount's timeout cancels a call without a result.
class MappedWriteGuard {
 public:
  MappedWriteGuard(const OpenFiles& files, const OpenFiles::Handle& handle) : files_(files), handle_(handle) {}
  MappedWriteGuard(const MappedWriteGuard&) = delete;
  MappedWriteGuard& operator=(const MappedWriteGuard&) = delete;
  ~MappedWriteGuard() {
    if (!ended_) end(fail(Code::io_error, "a write of mapped pages was cancelled while it waited for the cluster"));
  }
  void end(const Result<>& result) {
    ended_ = true;
    if (!result) files_.note_refused_pages(handle_, result);
  }

 private:
  const OpenFiles& files_;
  const OpenFiles::Handle& handle_;
  bool ended_ = false;
};

bool has_writer(const std::shared_ptr<OpenFiles::Shared>& file) { return file && file->writers > 0; }

// Passes on the result of a write or a sync.
Result<> reported(OpenFiles::Shared* shared, HandleId handle, Result<> result) {
  if (!result) shared->unconfirmed.note_reported(handle);
  return result;
}

Task<> change_file(OpenFiles::Shared* shared, StatusChange change) {
  if (change.size) co_await shared->file.resize(*change.size);
  shared->file.change(change);
  if (shared->writers == 0) co_await shared->file.commit(File::Commit::closing);
}

// The locks must go even if the caller does not wait, or the commit fails: a child may keep the descriptor open.
Task<> commit_and_unlock(std::shared_ptr<OpenFiles::Shared> shared, HandleId handle, std::uint64_t owner) {
  (void)co_await shared->file.commit(File::Commit::all).outcome();
  const LockRequest unlock{.owner = owner, .unlock = true};
  co_await shared->locks.set(handle, unlock);
}

}  // namespace

// The kernel repeats the call only once, right after a lookup. That one must succeed even if the name has moved again.
// A node without names may have lost its last one after the kernel had used it for this call.
Result<> Volume::Parts::check_names(NodeId node, const std::vector<DirectoryEntry>& names, std::uint32_t moved,
                                    ThreadId thread) {
  const auto [first, last] = retries.equal_range(thread);
  const auto own =
      std::find_if(first, last, [node](const auto& one) { return one.first != 0 || one.second.nodes.contains(node); });
  const auto retry = own == last ? decltype(retries)::node_type() : retries.extract(own);
  const DirectoryEntry unknown;
  const DirectoryEntry* stale = names.empty() && !MUTANT("mount_opens_replaced_file") ? &unknown : nullptr;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if ((moved >> i & 1) == 0) continue;
    kernel.expire_name(nodes.id_of(names[i].directory), names[i].name);
    nodes.retire_name(names[i]);
    if (stale == nullptr) stale = &names[i];
  }
  if (stale == nullptr || (retry && (names.empty() || connection.now() < retry.mapped().until))) return {};
  PROBE("a name had moved when a mount opened it");
  std::erase_if(retries, [this](const auto& one) { return one.second.until <= connection.now(); });
  Retry& expected = retries.emplace(thread, Retry{*stale, connection.now() + kRetryTime})->second;
  if (names.empty()) expected.nodes.insert(node);  // a path through /proc leads to the same node again
  return fail(Code::stale_version, "the name refers to another file by now");
}

void Volume::Parts::expect_retry(const DirectoryEntry& name, NodeId node) {
  for (auto [one, last] = retries.equal_range(0); one != last; ++one) {
    Retry& retry = one->second;
    if (connection.now() < retry.until && (retry.name == name || retry.name.name.empty())) retry.nodes.insert(node);
  }
}

bool Volume::Parts::loses_set_group_id(const Status& status, ThreadId thread) const {
  return (status.mode & (S_IFMT | S_ISGID | S_IXGRP)) == (S_IFREG | S_ISGID) && settings.is_outside_group &&
         settings.is_outside_group(thread, status.gid);
}

// Before a write, the kernel sends the mode without set-user-ID, or an empty change if that bit is not set. Any user can
// send an empty change with chown(-1, -1), so it counts only for a file that is open for writing.
void Volume::Parts::drop_set_group_id(const Node& node, StatusChange& change, ThreadId thread) const {
  const bool precedes_write = !change.atime && !change.mtime && has_writer(files.find(node.record.inode));
  if (!change.mode && !change.size && !change.uid && !change.gid && !precedes_write) return;
  const Status status = status_of(node);
  if (loses_set_group_id(status, thread)) change.mode = change.mode.value_or(status.mode & ALLPERMS) & ~S_ISGID;
}

Task<Status> Volume::change(NodeId node, StatusChange change, ThreadId thread) {
  Parts& parts = *parts_;
  co_await parts.check_writable();
  Node* found = co_await parts.node(node);
  if (found->record.read_only) co_await fail(Code::read_only, "snapshots are read-only");
  parts.drop_set_group_id(*found, change, thread);
  if (!change.size && !parts.files.find(found->record.inode)) {
    AttributeChange attributes;
    attributes.add(change, parts.connection.time_ns());
    (void)co_await parts.session.submit(attributes.step(found->record.inode));
    co_return parts.show(*found);
  }
  if (file_type_of(found->record) != S_IFREG)
    co_await fail(Code::invalid_argument, "only a regular file can be truncated");
  const std::vector<DirectoryEntry> names = NodeTable::names_of(*found);
  if (change.size && !has_writer(parts.files.find(found->record.inode))) {
    // This is truncate(2), whose cached name may belong to another file by now.
    Result<bus::MountLook::Reply> reply =
        co_await parts.connection.ask(bus::MountLook{.inode = found->record.inode, .names = names}).outcome();
    if (!reply) co_await fail(as_stale(std::move(reply).error()));
    co_await parts.check_names(node, names, reply->moved, thread);
  }
  for (const DirectoryEntry& name : names) co_await parts.files.check_not_fenced(name);
  if (change.size) co_await parts.files.check_not_abandoned(*found);
  const bool is_open = parts.files.find(found->record.inode) != nullptr;
  const TemporaryHandle handle(parts.files, ++parts.last_handle, *found);
  File& file = handle.shared().file;
  if (change.size) {
    if (!is_open) co_await file.view().refresh();
    if (!change.mtime) change.mtime = timespec{.tv_nsec = UTIME_NOW};
  }
  Task<> work = change_file(&handle.shared(), change);
  if (change.size && is_open) work = parts.kernel.truncate(found, *change.size, thread, std::move(work));
  co_await std::move(work);
  if (change.size && !is_open) found->kernel_size = found->kernel_floor = *change.size;
  // The kernel never discards this reply, so it must wait for the padding to go.
  (void)parts.show(*found);
  if (parts.kernel.is_growing(node)) co_await parts.kernel.pages_dropped();
  co_return parts.show(*found);
}

Task<bus::MountLook::Reply> Volume::Parts::look_for_open(const Node* file, std::vector<DirectoryEntry> names,
                                                         bool writes, bool only_appends) {
  if (!writes && !files.find(file->record.inode)) {
    if (std::optional<bus::MountLook::Reply> known = leased.open(*file)) co_return *std::move(known);
  }
  bus::MountLook ask{.inode = file->record.inode, .names = std::move(names)};
  ask.wants = bus::MountLook::kGaps | bus::MountLook::kLayout;
  if (!MUTANT("mount_ignores_revision")) ask.wants |= bus::MountLook::kWriteState;
  // The primary chooses the offsets in a log, so an appender need not wait for its size after a restore.
  if (writes && !(only_appends && file->record.appends)) ask.wants |= bus::MountLook::kOpenToWrite;
  if (file->pages) ask.known_ctime_ns = file->pages->reported.ctime_ns;
  bus::MountLook::Reply reply = co_await leased.look(std::move(ask));
  if (reply.more_gaps) co_await client::complete_gaps(&connection.context, &reply);
  co_return reply;
}

Task<Opened> Volume::open(NodeId node, bool writes, ThreadId thread, bool only_appends) {
  Parts& parts = *parts_;
  if (writes) co_await parts.check_writable();
  Node* found = co_await parts.node(node);
  const std::vector<DirectoryEntry> names = NodeTable::names_of(*found);
  if (names.empty()) co_await parts.check_names(node, names, 0, thread);  // this needs no answer from the master
  const ContentVersion shown = ContentVersion::of(found->record);
  Result<bus::MountLook::Reply> reply = co_await parts.look_for_open(found, names, writes, only_appends).outcome();
  if (!reply) co_await fail(as_stale(std::move(reply).error()));
  if (!names.empty()) co_await parts.check_names(node, names, reply->moved, thread);
  if (writes && reply->record.read_only) co_await fail(Code::read_only, "snapshots are read-only");
  if (writes) {
    if (!parts.session.is_open()) co_await parts.session.open();
    for (const DirectoryEntry& name : names) co_await parts.files.check_not_fenced(name);
  }
  const std::shared_ptr<OpenFiles::Shared> in_use = parts.files.find(found->record.inode);
  // Samba reopens an O_PATH descriptor through /proc, which reaches an input that a worker has just removed.
  if (writes && found->watched && reply->record.links == 0 && !has_writer(in_use))
    co_await fail(Code::stale_version, "the file was removed");
  // Another client's claim covers any number of writes, so the file has no version until that claim ends.
  const bool is_between_versions =
      reply->writes.rewritten && reply->writes.quiet_ms < bus::ClaimFile::kLastsMs && !has_writer(in_use);
  if (is_between_versions) found->pages.reset();
  if (!in_use && found->pages != PagesVersion{ContentVersion::of(reply->record), reply->writes.revision})
    found->padded = false;  // the open drops all pages
  const std::uint64_t size =
      std::max(without_hidden(reply->record.size, reply->record), in_use ? in_use->file.size() : 0);
  co_await parts.kernel.prepare_open(found, size, thread);
  const HandleId id = ++parts.last_handle;
  OpenFiles::Shared& shared = *parts.files.open(id, *found, writes).shared;
  shared.file.view().adopt(*reply);
  const PagesVersion version{ContentVersion::of(found->record), reply->writes.revision};
  // The event about a change may still be on its way. The kernel's attributes may be older than the record, too.
  if (version.reported != shown || found->pages != version || shared.needs_measuring())
    parts.kernel.invalidate_attributes(node);
  if (found->record.links == 0 || !parts.nodes.is_fresh(*found)) parts.files.keep_if_removed(shared);
  shared.has_pages = true;
  // The page with the first retained byte of a log cannot be filled.
  const bool is_direct = !writes && found->record.begin > hidden_bytes(found->record);
  const Opened opened{id, std::exchange(found->pages, version) == version, is_direct};
  const auto undo = [id, found](OpenFiles* files) {
    found->pages.reset();
    files->release(id);
  };
  std::unique_ptr<OpenFiles, decltype(undo)> unless_opened(&parts.files, undo);
  // The master may lack acknowledged appends. Another handle's size may be a second old, and copy_file_range() ends at
  // the kernel's size without asking for it.
  if (!writes && found->record.appends && shared.needs_measuring()) co_await shared.file.view().measure_now();
  if (shared.file.size() > found->kernel_floor) {
    co_await parts.sizes.raise(&shared);
    co_await parts.kernel.prepare_open(found, shared.file.size(),
                                       thread);  // again, as the kernel's size may be too large
  }
  if (writes && found->record.watched && reply->record.links > 0) {
    // No worker removes the file from now on. If one just has, the kernel looks the name up again.
    Result<> claimed = co_await shared.file.claim().open().outcome();
    if (!claimed && claimed.error().code == Code::stale_version)
      co_await parts.check_names(node, names, UINT32_MAX, thread);
    co_await std::move(claimed);
  }
  std::ignore = unless_opened.release();
  co_return opened;
}

Task<Created> Volume::create(NodeId directory, std::string name, NewInode inode, bool exclusive) {
  Result<Entry> made = co_await make(directory, std::move(name), std::move(inode)).outcome();
  if (!made && made.error().code == Code::already_exists && !exclusive) made.error().code = Code::stale_version;
  const Entry entry = co_await std::move(made);
  Node& node = *parts_->nodes.find(entry.status.node);
  const HandleId id = ++parts_->last_handle;
  OpenFiles::Shared& shared = *parts_->files.open(id, node, true).shared;
  shared.file.note_created();
  if (node.record.watched) shared.file.claim().keep(true);
  if (node.record.links == 0 || !parts_->nodes.is_fresh(node)) parts_->files.keep_if_removed(shared);
  co_return Created{entry, id};
}

Task<HandleId> Volume::open_directory(NodeId node, ThreadId thread) {
  Parts& parts = *parts_;
  Node* found = co_await parts.node(node);
  bus::MountList ask = Listing::first_request(found->record.inode);
  const std::vector<DirectoryEntry> names = ask.names = NodeTable::names_of(*found);
  Result<bus::MountList::Reply> reply;
  if (std::optional<bus::MountList::Reply> known = parts.leased.open_directory(*found)) {
    reply = *std::move(known);
  } else {
    reply = co_await parts.leased.list(std::move(ask)).outcome();
  }
  if (node != kRootNode && (reply || reply.error().code == Code::not_found))
    co_await parts.check_names(node, names, reply ? reply->moved : UINT32_MAX, thread);
  if (!reply) co_await fail(std::move(reply));
  if (reply->record.ctime_ns != found->record.ctime_ns) parts.kernel.invalidate_attributes(node);
  parts.nodes.update(reply->record, reply->stamp);
  parts.listings[++parts.last_handle] = std::make_unique<Listing>(parts.services, *found, std::move(*reply));
  co_return parts.last_handle;
}

Task<Bytes> Volume::read(HandleId handle, std::uint64_t offset, std::uint64_t size, ThreadId thread, bool direct) {
  OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  announce_read(size);
  open->shared->has_pages = true;
  open->shared->file.end_write(thread);
  open->set_writing(false);
  // The kernel asks for the size only before it reads through its cache.
  if (direct && offset >= open->shared->file.size() && open->shared->needs_measuring())
    co_await open->shared->file.measure();
  Task<Bytes> reading =
      direct ? open->shared->file.read(offset, size, open->reader) : parts_->read_pages(open, offset, size, thread);
  Bytes bytes = co_await std::move(reading);
  if (direct) co_await open->shared->check_indexed_writes();
  if (open->writes) co_await open->shared->file.check_refusals(open->failures);
  co_await open->shared->check_read(handle, direct);
  parts_->connection.counters.bytes_read += bytes.size();
  open->shared->has_pages = true;
  co_return bytes;
}

Task<Bytes> Volume::Parts::read_pages(OpenFiles::Handle* open, std::uint64_t offset, std::uint64_t size,
                                      ThreadId thread) {
  File& file = open->shared->file;
  Node& read_node = open->shared->node;
  for (int attempts = 1;;) {
    Bytes bytes = co_await file.read(offset, size, open->reader);
    co_await open->shared->check_mappings();
    co_await open->shared->check_indexed_writes();
    if (bytes.size() == size) co_return bytes;
    if (kernel.is_settling(read_node.id)) {
      co_await kernel.settled(read_node.id);
      continue;
    }
    const std::uint64_t end = offset + bytes.size();
    if (end < read_node.kernel_size && end < file.size() && attempts++ < kShortReadAttemptsMax) {
      // Either the file has grown during the read, or this mount has not heard of its truncation yet.
      file.view().forget_size();
      co_await file.view().refresh();
      file.view().forget_layouts();
      continue;
    }
    co_await kernel.check(read_node, {.offset = offset, .size = size, .end = end, .thread = thread});
    co_return bytes;
  }
}

Task<> Volume::write(HandleId handle, std::uint64_t offset, std::string bytes, WriteMode mode) {
  OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  File& file = open->shared->file;
  file.indexed_writes().note_call(handle);
  if (mode.mapped) open->shared->mapped_writes.note_write(open->failures);
  if (!mode.appends) file.wal_index().note_write(offset, bytes);  // even if the write fails
  std::optional<MappedWriteGuard> guard;
  if (mode.mapped) guard.emplace(parts_->files, *open);
  UnconfirmedWrites& unconfirmed = open->shared->unconfirmed;
  if (file.clean()) unconfirmed.note_synced(file.failures());
  const bool overwrites = !mode.appends && offset < file.size();
  Result<> written = co_await parts_->write(open, offset, std::move(bytes), mode).outcome();
  if (guard) guard->end(written);
  // Mappings and SQLite's WAL index have their own rules.
  if (!mode.mapped && !file.wal_index().is_attached()) {
    co_await reported(open->shared.get(), handle, written);
    if (!mode.syncs_data) unconfirmed.note_write(handle, mode.thread, overwrites, file.failures());
  }
  co_await std::move(written);
  file.indexed_writes().note_written(handle, file.failures(), file.size());
}

Task<> Volume::Parts::write(OpenFiles::Handle* open, std::uint64_t offset, std::string bytes, WriteMode mode) {
  co_await open->check();
  connection.counters.bytes_written += bytes.size();
  OpenFiles::Shared& shared = *open->shared;
  File& file = shared.file;
  if (mode.direct && mode.drops_privileges) drop_privileges(shared, mode.thread);
  shared.last_write = ++services.writes;
  shared.has_appended = shared.has_appended || mode.appends;
  open->set_writing(true);
  co_await kernel.prepare_change(shared.node.id);
  const std::uint64_t kernel_end = offset + bytes.size();  // also for an append, which may land later in the file
  const std::uint64_t first_changed = mode.appends ? std::min(offset, file.size()) : offset;
  if (mode.appends) offset = file.size();
  if (!mode.appends) open->note_write();
  if (offset >= file.size() + client::kBlockSize) shared.node.note_hole();
  if (!mode.direct) shared.has_pages = true;
  Task<> accepted = mode.appends ? file.append(std::move(bytes), mode.split_by) : file.write(offset, std::move(bytes));
  co_await std::move(accepted);
  ++shared.accepted_writes;
  if (mode.mapped) shared.mapped_writes.note_write(open->failures);  // a sync may have overtaken this write
  kernel.note_written(shared.node, kernel_end);
  // The kernel's pages lack these bytes. The last one is padded with zeros, which a reader would see once the size grows.
  if (mode.direct && shared.handles > 1 && (!mode.appends || std::exchange(shared.has_pages, false))) {
    kernel.invalidate_pages(shared.node.id, first_changed);
    co_await kernel.pages_drained();
  }
  // Shells ignore errors of close(), so a write that may not fit waits for the cluster's verdict.
  const bool syncs = mode.direct && mode.syncs_data && !MUTANT("direct_write_ignores_sync");
  if (syncs || (file.may_lack_room() && !mode.split_by))
    co_await file.commit(mode.syncs_all ? File::Commit::all : File::Commit::data);
  co_await open->check();
}

void Volume::Parts::drop_privileges(OpenFiles::Shared& shared, ThreadId thread) {
  const Status status = status_of(shared.node);
  const std::uint32_t mode = status.mode;
  const std::uint32_t dropped = set_id_bits(mode) | (loses_set_group_id(status, thread) ? S_ISGID : 0);
  if (dropped == 0) return;
  shared.file.change({.mode = mode & ~dropped});
  kernel.invalidate_attributes(shared.node.id);
}

Task<std::optional<std::uint64_t>> Volume::seek(HandleId handle, std::uint64_t offset, bool hole) {
  OpenFiles::Shared& shared = *(co_await parts_->files.handle(handle))->shared;
  File& file = shared.file;
  co_await file.commit(File::Commit::data);
  co_await file.view().update();
  co_await file.view().measure();
  if (offset >= file.view().size()) co_return std::nullopt;
  // A writer may have filled a hole through a mapping, which only the kernel knows.
  if (shared.writers > 0 && !shared.node.record.appends) co_return hole ? file.view().size() : offset;
  const std::uint64_t found = co_await file.view().seek(offset, hole);
  co_return hole || found < file.view().size() ? std::optional(found) : std::nullopt;
}

Task<> Volume::allocate(HandleId handle, std::uint64_t size) {
  const OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  co_await parts_->extend(open, size);
}

Task<> Volume::Parts::extend(const OpenFiles::Handle* open, std::uint64_t size) {
  File& file = open->shared->file;
  co_await kernel.prepare_change(open->shared->node.id);
  if (size > file.size()) {
    co_await file.extend(size);
    file.change({.mtime = timespec{.tv_nsec = UTIME_NOW}});
  }
  kernel.note_written(open->shared->node, size);
}

Task<> Volume::sync(HandleId handle, bool data_only) {
  // A change of a name is durable when its call returns, but that call may have been cancelled.
  // The files that were closed before are complete afterwards, even if the mount then loses power.
  if (const auto listing = parts_->listings.find(handle); listing != parts_->listings.end()) {
    co_await detached(parts_->group, parts_->files.announce_closed_in(listing->second->directory()));
    co_return co_await parts_->session.barrier();
  }
  const OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  OpenFiles::Shared& shared = *open->shared;
  const std::uint64_t covered = shared.accepted_writes;
  shared.file.end_write();
  shared.file.indexed_writes().note_call(handle);
  const Result<> synced = co_await shared.file.confirm(data_only ? File::Commit::data : File::Commit::all).outcome();
  co_await reported(&shared, handle, synced ? open->check() : synced);
  if (covered != shared.accepted_writes) co_return;
  shared.unconfirmed.note_synced(shared.file.failures());
  shared.file.indexed_writes().clear();
  shared.mapped_writes.note_synced(shared.file.failures());
}

Task<> Volume::flush(HandleId handle, std::uint64_t owner) {
  const OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  if (open->writes) open->shared->file.end_write();
  if (open->shared->locks.held().has_owner(owner)) {
    co_await detached(parts_->group, commit_and_unlock(open->shared, handle, owner));
  } else if (open->writes) {
    co_await open->shared->file.confirm(File::Commit::flushing);
  }
  if (!open->writes) co_return;
  co_await open->check();
  // A log is no longer being rewritten when logrotate has truncated and closed it, and only appenders are left.
  OpenFiles::Shared& shared = *open->shared;
  if (shared.has_appended && shared.writers > 1 && shared.authors == 0 && !shared.node.record.watched)
    (void)co_await shared.file.claim().release().outcome();
}

void Volume::release(HandleId handle) {
  const Result<OpenFiles::Handle*> open = parts_->files.handle(handle);
  if (open && (*open)->shared->handles == 1) parts_->kernel.note_closed((*open)->shared->node.id);
  if (!parts_->files.release(handle)) parts_->listings.erase(handle);
}

Task<> Volume::lock(HandleId handle, LockRequest request) {
  const OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  parts_->files.note_lock_request(*open->shared, request);
  co_await open->shared->locks.set(handle, request);
}

Task<std::optional<LockConflict>> Volume::test_lock(HandleId handle, LockRequest request) {
  const OpenFiles::Handle* open = co_await parts_->files.handle(handle);
  co_return co_await open->shared->locks.test(request);
}

Task<> Volume::list(HandleId handle, std::uint64_t position, bool with_status,
                    std::function<bool(const Listed&)> take) {
  const auto found = parts_->listings.find(handle);
  if (found == parts_->listings.end()) co_await fail(Code::invalid_argument, "handle {} is not a directory", handle);
  std::function<Status(Node&)> describe;
  if (with_status) describe = [this](Node& node) { return parts_->show(node); };
  co_await found->second->list(position, std::move(describe), std::move(take));
}

}  // namespace gfs::mount
