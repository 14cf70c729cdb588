#include "client_cli/mount/files/open_files.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::mount {

namespace {

constexpr Duration kKeepAgain = std::chrono::milliseconds(MountStep::kKeepMs / 4);
// An announcement waits this long for a batch to share. An empty file, such as a lock file, gets none if it is removed
// within this time.
constexpr Duration kCompleteDelay = 20ms;

bool is_companion(const DirectoryEntry& name, const DirectoryEntry& of) {
  return name.directory == of.directory && name.name.size() > of.name.size() && name.name.starts_with(of.name);
}

// Whether the release of a handle ends the writing of the file. The kernel does not say which handle has truncated it.
bool is_finished(const OpenFiles::Shared& shared, bool was_author) {
  return was_author ? shared.authors == 0 : shared.writers == 0;
}

// Only a fence gives EIO, for the same reason as in check_indexed_writes().
Result<> unreported_failure(const File& file) {
  if (Result<> refused = file.check_refusals(file.failures() - 1); !refused) return refused;
  return fail(Code::stale_version, "a write to this file has failed; its next write, sync or close gives the reason");
}

}  // namespace

OpenFiles::Shared::Shared(Services& services, Node& its_node)
    : nodes(services.nodes), node(its_node), file(services, its_node), locks(services, file, its_node.id) {
  ++node.lookups;
  ++node.users;
}

OpenFiles::Shared::~Shared() {
  --node.users;
  nodes.forget(node.id, 1);
}

// A handle that may write can still be a reader: logrotate copies a log through it, and then truncates the log.
bool OpenFiles::Shared::needs_measuring() {
  return handles > 0 && (handles > writing || file.clean()) && file.view().may_grow_unseen();
}

Result<> OpenFiles::Shared::check_mappings() {
  if (!mapped_writes.may_be_lost(file.failures()) || file.wal_index().is_attached()) return {};
  return fail(Code::io_error, "a write to this mapped file has failed; unmap and close the file first");
}

Result<> OpenFiles::Shared::check_indexed_writes() {
  if (!file.indexed_writes().may_be_lost(file.failures())) return {};
  // SQLite would report EIO as a corrupt database, which an application might then delete.
  return fail(Code::stale_version, "a write to this SQLite database has failed; close its files in all programs first");
}

Result<> OpenFiles::Shared::check_read(HandleId handle, bool direct) const {
  const auto concerns = [&](HandleId its, const auto& writer) {
    return its == handle || (!direct && writer.has_overwritten);
  };
  return unconfirmed.has_lost(file.failures(), concerns) ? unreported_failure(file) : Result<>();
}

Result<> OpenFiles::Shared::check_status(ThreadId thread) {
  if (!check_indexed_writes()) return {};  // such a file keeps its size
  const auto concerns = [thread](HandleId, const auto& writer) { return writer.thread == thread; };
  return unconfirmed.has_lost(file.failures(), concerns) ? unreported_failure(file) : Result<>();
}

bool OpenFiles::Shared::has_unreported_failure() const {
  return unconfirmed.has_lost(file.failures(), [](HandleId, const auto&) { return true; });
}

Result<> OpenFiles::Handle::check() const {
  const Result<> own = shared->file.check_failures(failures);
  return own ? shared->check_indexed_writes() : own;
}

OpenFiles::Handle& OpenFiles::open(HandleId id, Node& node, bool writes) {
  std::shared_ptr<Shared>& shared = files_[node.record.inode];
  if (!shared) shared = std::make_shared<Shared>(services_, node);
  ++shared->handles;
  if (writes) ++shared->writers;
  File& file = shared->file;
  if (writes) shared->mapped_writes.note_opened(file.failures());
  const auto read = [&file](std::uint64_t offset, std::uint64_t size) { return file.view().read(offset, size); };
  std::unique_ptr<Handle> handle(
      new Handle{shared, writes, file.failures(),
                 client::RangeReader(services_.connection.executor(), services_.read_streams, read)});
  return *(handles_[id] = std::move(handle));
}

bool OpenFiles::release(HandleId id) {
  const auto found = handles_.find(id);
  if (found == handles_.end()) return false;
  const std::shared_ptr<Shared> shared = found->second->shared;
  --shared->handles;
  found->second->set_writing(false);
  shared->unconfirmed.note_reported(id);
  if (found->second->writes) --shared->writers;
  if (found->second->writes) shared->mapped_writes.note_released(found->second->failures);
  const bool was_author = found->second->is_author;
  if (was_author) --shared->authors;
  if (was_author && !found->second->check()) shared->file.abandon_completion();
  if (found->second->writes && shared->writers == 0) shared->file.note_closed();
  handles_.erase(found);
  if (shared->handles == 0) {
    fenced_.erase(shared.get());
    shared->file.indexed_writes().clear();
  }
  File& file = shared->file;
  const bool locked = shared->locks.granted() || shared->locks.busy() || !shared->locks.held().empty();
  if (!file.abandoned() && (locked || (is_finished(*shared, was_author) &&
                                       (!file.clean() || file.incomplete() || file.claim().is_held())))) {
    finishing_.spawn(finish(shared, id, was_author));
  } else {
    retire_if_unused(shared);
  }
  return true;
}

// Errors have been logged, and there is no handle left to report them.
Task<> OpenFiles::finish(std::shared_ptr<Shared> shared, HandleId handle, bool was_author) {
  File& file = shared->file;
  // A writer that opens the file meanwhile may have truncated it already.
  const auto is_due = [&shared, was_author, writers = shared->writers] {
    return shared->writers <= writers && is_finished(*shared, was_author);
  };
  if (shared->locks.held().has_handle(handle) || shared->locks.busy())
    (void)co_await shared->locks.release(handle).outcome();
  do {
    if (is_due()) (void)co_await file.commit(File::Commit::closing).outcome();
    if (shared->handles == 0 && !(co_await shared->locks.give_back().outcome())) break;
  } while (shared->handles == 0 && !file.clean() && !file.abandoned());
  if (file.incomplete() && file.size() == 0) co_await services_.connection.executor().sleep(kCompleteDelay);
  if (is_due() && shared->node.record.links > 0) (void)co_await file.announce_complete(kCompleteDelay).outcome();
  if (shared->writers == 0 && file.clean()) (void)co_await file.claim().release().outcome();
  if (shared->writers > 0 && shared->node.record.watched && !file.abandoned()) file.claim().keep();
  retire_if_unused(shared);
}

Task<> OpenFiles::announce_if_closed(std::shared_ptr<Shared> shared) {
  if (shared->writers == 0 && shared->file.clean() && shared->node.record.links > 0)
    co_await shared->file.announce_complete({});
}

Task<> OpenFiles::announce_closed_in(InodeId directory) {
  std::vector<Task<>> announcements;
  for (const auto& [inode, shared] : files_) {
    if (shared->file.incomplete() && shared->node.record.parent == directory)
      announcements.push_back(announce_if_closed(shared));
  }
  for (Result<>& sent : co_await all_of(std::move(announcements))) co_await std::move(sent);
}

// If the file has been opened and released again meanwhile, the task of that release retires it.
void OpenFiles::retire_if_unused(const std::shared_ptr<Shared>& shared) {
  const auto found = files_.find(shared->file.view().inode());
  if (found == files_.end() || found->second != shared || shared->handles > 0) return;
  if (!shared->file.clean() || shared->locks.busy()) {
    finishing_.spawn(finish(shared, 0, false));
    return;
  }
  services_.connection.context.lock_holders.erase(found->first);
  files_.erase(found);
}

Result<OpenFiles::Handle*> OpenFiles::handle(HandleId id) {
  const auto found = handles_.find(id);
  if (found == handles_.end()) return fail(Code::invalid_argument, "handle {} is not an open file", id);
  return found->second.get();
}

std::shared_ptr<OpenFiles::Shared> OpenFiles::find(InodeId inode) const {
  const auto found = files_.find(inode);
  return found == files_.end() ? nullptr : found->second;
}

// The pages may belong to the mapping of any writer, even one that opened the file after `handle` had failed or been fenced.
void OpenFiles::note_refused_pages(const Handle& handle, const Result<>& refusal) const {
  File& file = handle.shared->file;
  file.drop_kernel_pages();
  if (stopping_) return;  // every later call fails anyway, and a failure would discard the file's unsent data
  const std::shared_ptr<Shared> current = find(file.view().inode());
  if (!current || current->writers == 0) return;
  if (current == handle.shared && file.wal_index().is_attached()) return;  // its copy has the pages
  current->mapped_writes.note_write(current->file.failures());
  current->file.note_result(refusal);
}

void OpenFiles::keep_if_removed(Shared& shared) {
  if (MUTANT("mount_forgets_keep") || (shared.handles == 0 && shared.file.clean())) return;
  if (std::exchange(shared.keeping, true)) return;
  shared.group.spawn(keep(&shared), [&shared](const Result<>&) { shared.keeping = false; });
}

Task<> OpenFiles::keep(Shared* shared) {
  while (true) {
    co_await shared->file.view().update();
    if (shared->node.record.links > 0) {
      if (services_.nodes.is_fresh(shared->node)) co_return;
      co_await services_.connection.executor().sleep(kCompleteDelay);
      continue;
    }
    PROBE("a mount kept a removed file");
    MountStep step;
    step.kind = MountStep::Kind::keep;
    step.inode = shared->file.view().inode();
    const Result<Session::Applied> kept = co_await services_.session.submit(std::move(step)).outcome();
    // A step also fails if the mount loses its locks or its session.
    if (!kept && kept.error().code != Code::refused && kept.error().code != Code::io_error) co_return;
    co_await services_.connection.executor().sleep(kept ? kKeepAgain : Duration(1s));
  }
}

Task<> OpenFiles::give_back_token(InodeId inode) {
  if (const std::shared_ptr<Shared> shared = find(inode); shared && (shared->locks.granted() || shared->locks.busy()))
    co_return co_await shared->locks.give_back();
  MountStep step;
  step.kind = MountStep::Kind::lock;
  step.inode = inode;
  (void)co_await services_.session.submit(std::move(step));
}

void OpenFiles::note_lock_request(Shared& index, const LockRequest& request) {
  const std::uint64_t byte = request.lock.begin;
  if (request.unlock && (byte == WalIndex::kWriterByte || byte == WalIndex::kCheckpointByte)) {
    if (const std::shared_ptr<Shared> written = find(byte == WalIndex::kWriterByte ? index.wal : index.database))
      written->file.indexed_writes().note_indexed();
  }
  if (byte != WalIndex::kUserByte) return;
  // SQLite has just looked up all three names. Later, the mount may have forgotten them.
  for (DirectoryEntry entry : NodeTable::names_of(index.node)) {
    if (!entry.name.ends_with(WalIndex::kSuffix)) continue;
    entry.name.resize(entry.name.size() - WalIndex::kSuffix.size());
    if (const Node* database = services_.nodes.find(entry)) index.database = database->record.inode;
    entry.name += "-wal";
    if (const Node* wal = services_.nodes.find(entry)) index.wal = wal->record.inode;
  }
}

// Nothing is lost with a token that protects no lock and no unsent data.
void OpenFiles::note_locks_lost() {
  for (const auto& [inode, shared] : std::map(files_)) {
    shared->file.claim().note_revoked();
    if (!shared->locks.granted()) continue;
    const bool in_use = !shared->locks.held().empty() || !shared->file.clean();
    shared->locks.note_lost();
    if (!in_use) continue;
    for (const DirectoryEntry& name : NodeTable::names_of(shared->node)) fenced_.emplace(shared.get(), name);
    abandon(shared);
  }
  for (const auto& [inode, shared] : std::map(files_)) {
    const auto is_fenced = [this](const DirectoryEntry& name) { return !check_not_fenced(name); };
    const bool writes = shared->writers > 0 || !shared->file.clean();
    if (writes && std::ranges::any_of(NodeTable::names_of(shared->node), is_fenced)) abandon(shared);
  }
  std::erase_if(fenced_, [this](const auto& one) {
    return std::ranges::none_of(handles_, [&](const auto& handle) { return handle.second->shared.get() == one.first; });
  });
}

void OpenFiles::abandon(const std::shared_ptr<Shared>& shared) {
  shared->group.cancel();
  shared->file.abandon();
  files_.erase(shared->file.view().inode());
}

Result<> OpenFiles::check_not_fenced(const DirectoryEntry& name) const {
  if (std::ranges::none_of(fenced_, [&name](const auto& one) { return is_companion(name, one.second); })) return {};
  return fail(Code::refused, "{} belongs to a file whose lock this mount has lost; close that file first", name.name);
}

Result<> OpenFiles::check_not_abandoned(const Node& node) const {
  if (std::ranges::none_of(fenced_, [&node](const auto& one) { return &one.first->node == &node; })) return {};
  return fail(Code::refused, "this mount has lost its lock on the file; close the file first");
}

Task<> OpenFiles::commit_written(std::uint64_t after) {
  std::vector<std::shared_ptr<Shared>> written;
  std::vector<Task<>> commits;
  for (const auto& [inode, shared] : files_) {
    if (shared->last_write <= after || shared->file.clean()) continue;
    written.push_back(shared);
    commits.push_back(shared->file.commit(File::Commit::all));
  }
  (void)co_await all_of(std::move(commits));
}

Task<> OpenFiles::commit_all(bool closes) {
  std::vector<Task<>> commits;
  const std::map<InodeId, std::shared_ptr<Shared>> all = files_;
  commits.reserve(all.size());
  for (const auto& [inode, shared] : all) {
    const bool is_complete = closes || shared->writers == 0;
    commits.push_back(shared->file.commit(is_complete ? File::Commit::closing : File::Commit::all));
  }
  std::vector<Result<>> results = co_await all_of(std::move(commits));
  co_await finishing_.idle();
  for (Result<>& result : results) co_await std::move(result);
}

}  // namespace gfs::mount
