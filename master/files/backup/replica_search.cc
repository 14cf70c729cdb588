#include "master/files/backup/replica_search.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/cluster/layout/newer_replicas.h"
#include "master/files/backup/changed_copies.h"
#include "master/state/epoch.h"

namespace gfs::master {

namespace {

constexpr Duration kSearchBusy = 250ms, kSearchIdle = 2s;
constexpr int kSearchAttemptsMax = 20;  // then a server that cannot be searched no longer holds up the others
constexpr std::size_t kAdoptedAtOnce = 256;
constexpr std::size_t kDroppedAtOnce = 4096;

std::uint64_t epoch_of_last_change(ChunkHandle handle, Version version) {
  return std::max(handle.value >> 48, (version.value >> 32) + 1);
}

}  // namespace

ChunkHandle choose_successor(ChunkHandle known, std::span<const bus::ReadOrigins::Copy> copies,
                             const std::function<Version(ChunkHandle)>& newest) {
  ChunkHandle chosen;
  for (const bus::ReadOrigins::Copy& copy : copies) {
    const Version version = newest(copy.handle);
    // A younger root means that the file had dropped `known`, and was written from scratch.
    const bool descends = copy.root <= known && known < copy.handle;
    // A copy that was never active may have been abandoned. Its parent has at least the same bytes.
    const bool was_used = version > Version{1} || (version == Version{1} && newest(copy.parent).value == 0);
    // An earlier restore may have continued without the copy.
    const bool is_current = epoch_of_last_change(copy.handle, version) >= epoch_of_last_change(known, newest(known));
    if (descends && was_used && is_current) chosen = std::max(chosen, copy.handle);
  }
  return chosen;
}

Task<> ReplicaSearch::run() {
  Executor& executor = endpoint_.executor();
  for (int failures = 0; true;) {
    co_await executor.sleep(restores_.awaits_search() ? kSearchBusy : kSearchIdle);
    if (state_.epoch() == 1) co_return;
    if (restores_.awaits_search()) {
      overwrites_.collect();
      co_await objects_.collect();
    }
    const bool enough = restores_.enough_reported(executor.now());
    const bool searched = co_await search_servers();
    (void)co_await log_doubts().outcome();
    (void)co_await keep_newer_replicas().outcome();
    if (!restores_.awaits_search() || !enough || (!searched && ++failures < kSearchAttemptsMax)) continue;
    if (!co_await journals_.set_aside().outcome()) continue;
    if (!co_await adopt_copies().outcome() || !co_await repeat_truncations().outcome()) continue;
    doubt_changed_copies();
    if (!co_await log_doubts().outcome()) continue;
    if (!co_await objects_.drop_outdated(change_stamps_).outcome()) continue;
    if (!co_await overwrites_.log_changes(change_stamps_).outcome()) continue;
    change_stamps_.clear();
    has_settled_ = true;
    restores_.note_searched();
  }
}

Task<bool> ReplicaSearch::search_servers() {
  std::vector<ServerId> due;
  for (const auto& [id, server] : servers_.all()) {
    if (server.reported && !searched_.contains(id) && servers_.up(id, endpoint_.executor().now())) due.push_back(id);
  }
  bool all = true;
  for (const ServerId id : due) {
    Result<> done = co_await empty_quarantine(id).outcome();
    if (done && (restores_.awaits_search() || has_settled_)) done = co_await read_origins(id).outcome();
    if (done && state_.restored().is_unsettled()) done = co_await read_marks(id).outcome();
    if (has_settled_) note_late_copies(id);
    if (done) {
      searched_.insert(id);
    } else {
      log::write_limited(log::Level::warn, "server_not_searched", {{"server", id}, {"why", done.error().text()}});
      all = false;
    }
  }
  co_return all;
}

Task<> ReplicaSearch::empty_quarantine(ServerId server) {
  bus::ListQuarantine ask;
  for (bool last = MUTANT("quarantine_not_searched"); !last;) {
    bus::Peer peer = co_await reach(server);
    const bus::ListQuarantine::Reply page = co_await endpoint_.call(std::move(peer), ask);
    for (const bus::ListQuarantine::Entry& entry : page.entries) {
      ask.after = entry.handle;
      ask.after_number = entry.number;
      const bool needed = entry.why == bus::Garbage::orphan && state_.chunks().has(entry.handle);
      if (!needed || servers_.held(server, entry.handle) != nullptr) continue;
      PROBE("a restored master took a replica out of quarantine");
      const bus::RestoreChunk one{server, entry.handle, {}};
      const Result<bus::RestoreChunk::Reply> restored = co_await collector_.restore(one, {}).outcome();
      if (restored) continue;
      if (restored.error().outcome() != Outcome::did_not_happen) co_await fail(restored.error());
      log::warn("chunk_not_restored", {{"chunk", entry.handle}, {"server", server}, {"why", restored.error().text()}});
    }
    last = page.last || page.entries.empty();
  }
}

Task<> ReplicaSearch::read_origins(ServerId server) {
  (void)co_await reach(server);
  std::vector<ChunkHandle> handles;
  servers_.find(server)->holdings.walk({}, [&](ChunkHandle handle, const Held& held) {
    if (!is_of_earlier_epoch(state_.epoch(), handle)) return false;
    const std::optional<Chunk> known = state_.chunks().find(handle);
    if (known && known->references > 1 && held.version > known->configuration.version && !has_settled_ &&
        state_.restored().is_unsettled() && restores_.is_old(handle, *known))
      renewed_[handle] = std::max<std::uint64_t>(renewed_[handle], held.length);
    if (!known || held.version > known->configuration.settled || restores_.is_short(*known, held.length) ||
        objects_.has_chunk(handle))
      handles.push_back(handle);
    return true;
  });
  for (std::span<const ChunkHandle> rest = handles; !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), bus::ReadOrigins::kHandlesMax));
    rest = rest.subspan(some.size());
    bus::ReadOrigins ask{{some.begin(), some.end()}};
    bus::Peer peer = co_await reach(server);
    const bus::ReadOrigins::Reply reply = co_await endpoint_.call(std::move(peer), std::move(ask));
    for (const bus::ReadOrigins::Copy& copy : reply.copies) {
      if (state_.chunks().at(copy.inode, copy.index).value != 0) copies_[{copy.inode, copy.index}].push_back(copy);
    }
    for (const auto& [handle, ctime_ns] : reply.truncated)
      change_stamps_[handle] = std::max(change_stamps_[handle], ctime_ns);
  }
}

Task<> ReplicaSearch::read_marks(ServerId server) {
  bus::Peer peer = co_await reach(server);
  const bus::MarkJournals::Reply reply = co_await endpoint_.call(std::move(peer), bus::MarkJournals{});
  for (const bus::MarkJournals::Mark& mark : reply.marks) journals_.note(mark);
}

void ReplicaSearch::compare(const bus::ReportChunks& page) {
  for (const auto& held : page.chunks) {
    if (!is_newer_than_chosen(state_, held.handle, held.version)) continue;
    const std::optional<Chunk> chunk = state_.chunks().find(held.handle);
    if (!chunk) continue;
    note_outdated(chunk->inode, held.handle, page.server);
    newer_.emplace(page.server, held.handle);
  }
}

Task<> ReplicaSearch::keep_newer_replicas() {
  while (!newer_.empty()) {
    const auto [server, handle] = *newer_.begin();
    co_await keep_newer_replica(state_, servers_, endpoint_, server, handle);
    newer_.erase({server, handle});
  }
}

void ReplicaSearch::note_late_copies(ServerId server) {
  change_stamps_.clear();
  for (const auto& [place, copies] : std::exchange(copies_, {})) {
    const ChunkHandle known = state_.chunks().at(place.first, place.second);
    // The restore itself may have given the known chunk a version of this epoch.
    const auto newest = [&](ChunkHandle one) { return one == known ? Version{1} : newest_version(one); };
    const ChunkHandle copy = choose_successor(known, copies, newest);
    if (copy.value != 0) note_outdated(place.first, copy, server);
  }
}

void ReplicaSearch::doubt_changed_copies() {
  for (const auto& [file, has_evidence] : find_changed_copies(state_, renewed_, change_stamps_)) {
    log::warn("copy_may_have_later_writes", {{"path", state_.names().name_of(file)}});
    if (has_evidence) doubted_.insert(file);
  }
  renewed_.clear();
}

void ReplicaSearch::note_outdated(InodeId file, ChunkHandle newer, ServerId server) {
  log::error("newer_replica_found",
             {{"path", state_.check_file(file) ? state_.names().name_of(file) : ""},
              {"chunk", newer},
              {"server", server},
              {"why", "the restore continued without this server, so the file may lack its last writes"}});
  doubted_.insert(file);
}

Task<> ReplicaSearch::log_doubts() {
  while (!doubted_.empty()) {
    const DoubtFileOp op{*doubted_.begin()};
    (void)co_await journal_.commit(op);
    doubted_.erase(op.inode);
  }
}

Task<> ReplicaSearch::adopt_copies() {
  std::vector<AdoptChunkOp> ops;
  for (const auto& [place, copies] : copies_) {
    AdoptChunkOp op{.inode = place.first, .index = place.second, .from = state_.chunks().at(place.first, place.second)};
    const std::optional<Chunk> known = state_.chunks().find(op.from);
    if (!known || !restores_.is_old(op.from, *known)) continue;
    op.handle = choose_successor(op.from, copies, std::bind_front(&ReplicaSearch::newest_version, this));
    if (op.handle.value == 0) continue;
    op.held = newest_version(op.handle);
    for (const auto& [id, server] : servers_.all()) {
      const Held* held = servers_.held(id, op.handle);
      if (held != nullptr && held->version == op.held) op.members.push_back(id);
    }
    CHECK(op.handle > op.from && !op.members.empty(), "a chunk is replaced only by a later copy that a server holds");
    log::info("chunk_adopted", {{"chunk", op.handle}, {"from", op.from}, {"file", op.inode}});
    PROBE("a restored master gave a file the copy of its chunk");
    ops.push_back(std::move(op));
  }
  while (!ops.empty()) {
    std::vector<Task<Decision>> commits;
    for (; !ops.empty() && commits.size() < kAdoptedAtOnce; ops.pop_back())
      commits.push_back(journal_.commit(std::move(ops.back())));
    for (Result<Decision>& done : co_await all_of(std::move(commits))) {
      if (!done && done.error().code != Code::conflict) co_await fail(std::move(done));
    }
  }
  copies_.clear();
}

// Every change raises the ctime, so a file whose ctime is not above the recorded one lacks the truncation.
Task<> ReplicaSearch::repeat_truncations() {
  std::vector<std::tuple<std::uint32_t, ChunkHandle, std::uint64_t>> due;  // index, chunk, length
  for (const auto& [handle, ctime_ns] : change_stamps_) {
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    const Inode* file = chunk ? state_.names().inode(chunk->inode) : nullptr;
    if (file == nullptr || file->ctime_ns > ctime_ns) continue;
    const Version newest = newest_version(handle);
    std::uint64_t length = 0;
    for (const auto& [id, server] : servers_.all()) {
      const Held* held = servers_.held(id, handle);
      if (held != nullptr && held->version == newest) length = std::max(length, held->length);
    }
    if (length > 0 && restores_.is_short(*chunk, length)) due.emplace_back(chunk->index, handle, length);
  }
  std::ranges::sort(due);
  for (const auto& [index, handle, length] : due) {
    Result<> done = co_await repeat_truncation(handle, length).outcome();
    if (done) continue;
    if (done.error().code != Code::conflict && done.error().code != Code::refused) co_await std::move(done);
    log::warn("truncation_not_repeated", {{"chunk", handle}, {"why", done.error().text()}});
    if (const std::optional<Chunk> chunk = state_.chunks().find(handle)) doubted_.insert(chunk->inode);
  }
}

// No primary leads an old chunk in this epoch, so the dropped chunks need not be ended.
Task<> ReplicaSearch::repeat_truncation(ChunkHandle handle, std::uint64_t length) {
  for (bool last = false; !last;) {
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (!chunk) co_return;
    if (chunk->pinned != 0) (void)co_await journal_.commit(OwnChunkOp{chunk->inode, chunk->index});
    TruncateOp op;
    op.inode = chunk->inode;
    for (const ChunkHandle one : state_.chunks().range(chunk->inode, chunk->index, kChunksMax)) {
      const Chunk other = *state_.chunks().find(one);
      if (!restores_.is_old(one, other)) co_await fail(Code::conflict, "chunk {} has changed since the restore", one);
      if (one != handle) op.ended.push_back({one, other.configuration.version});
    }
    last = op.ended.size() <= kDroppedAtOnce;
    if (last) {
      op.size = chunk->index * state_.chunk_size() + length;
      op.cut = handle;
      op.version = chunk->configuration.version;
      log::info("truncation_repeated", {{"chunk", handle}, {"file", op.inode}, {"size", op.size}});
      PROBE("a restored master repeated a truncation");
    } else {
      op.ended.erase(op.ended.begin(), op.ended.end() - kDroppedAtOnce);
      op.size = state_.chunks().find(op.ended.front().handle)->index * state_.chunk_size();
      op.partly = true;
    }
    CHECK(op.size > chunk->index * state_.chunk_size(), "a repeated truncation keeps the chunk that has recorded it");
    CHECK(op.ended.size() <= kDroppedAtOnce, "one entry drops a bounded number of chunks");
    (void)co_await journal_.commit(std::move(op));
  }
}

Version ReplicaSearch::newest_version(ChunkHandle handle) const {
  Version newest;
  for (const auto& [id, server] : servers_.all()) {
    if (const Held* held = servers_.held(id, handle)) newest = std::max(newest, held->version);
  }
  return newest;
}

Result<bus::Peer> ReplicaSearch::reach(ServerId server) const {
  const Server* found = servers_.find(server);
  if (found == nullptr) return fail(Code::not_found, "server {} is not known", server);
  return bus::Peer::on(found->route);
}

}  // namespace gfs::master
