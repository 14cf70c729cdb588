#include "master/cluster/layout/copy_on_write.h"

#include <algorithm>
#include <iterator>
#include <list>
#include <set>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/cluster/keys/path_limit.h"
#include "master/state/stepwise_copy.h"

namespace gfs::master {

namespace {

constexpr int kRoundsMax = 8;
constexpr Duration kCopyTime = 30s;
constexpr Duration kLook = 250ms;
constexpr Duration kReservedKept = 60s;
constexpr Duration kStragglers = 2s;  // for slow members, once enough others have their copy

}  // namespace

// While it lives, the master does not tell readers where the chunk is.
class CopyOnWrite::Moving {
 public:
  Moving(CopyOnWrite& copies, Place place) : copies_(copies), place_(place) { ++copies_.moving_[place].moves; }
  ~Moving() {
    if (--copies_.moving_[place_].moves > 0) return;
    WaitList<> readers = std::move(copies_.moving_.extract(place_).mapped().waiting);
    readers.tell();
  }
  Moving(const Moving&) = delete;
  Moving& operator=(const Moving&) = delete;

 private:
  CopyOnWrite& copies_;
  const Place place_;
};

// A copy that is being made is waited for even if no other file has the chunk by now: it may be shared again before the
// copy ends.
Task<ChunkHandle> CopyOnWrite::own_chunk(InodeId file, std::uint32_t index) {
  for (int round = 0; round < kRoundsMax; ++round) {
    if (state_.names().packs().contains(file))
      co_await fail(Code::refused, "file {} is a pack: its bytes belong to other files", file);
    const ChunkHandle handle = state_.chunks().at(file, index);
    if (handle.value == 0) co_return handle;
    const Chunk chunk = *state_.chunks().find(handle);
    const Place place{file, index};
    if (!chunk.shared() && !copies_.flies(place)) {
      if (chunk.inode == file && !awaits_copy(state_.names(), file)) co_return handle;
      OwnChunkOp op{file, index};
      (void)co_await journal_.commit(std::move(op));
      continue;
    }
    Task<> copying = copies_.join(place, copy(place, handle)).landing;
    Result<> copied = co_await std::move(copying).outcome();
    const std::optional<Chunk> left = state_.chunks().find(handle);
    if (!copied && copied.error().code == Code::no_space && left && left->references == 1) {
      if (!state_.pack_holds().needs_pin(left->pinned, journal_.now())) {
        (void)co_await journal_.commit(OwnChunkOp{file, index});
        continue;
      }
      copied.error().message += "; only the last backup shares the chunk, so a new backup makes the copy unnecessary";
    }
    if (state_.chunks().at(file, index) == handle) co_await std::move(copied);
  }
  co_return fail(Code::unavailable, "chunk {} of file {}: snapshots of it keep being created", index, file);
}

Task<> CopyOnWrite::move_out(std::vector<InodeId> files) {
  std::erase_if(files, [this](InodeId file) { return !state_.chunks().part(file); });
  if (files.empty()) co_return;
  const Place place{files.front(), 0};
  files.erase(files.begin());
  const ChunkHandle pack = state_.chunks().at(place.first, 0);
  Together together{std::move(files), state_.chunks().find(pack)->references};
  Task<> copied = copies_.join(place, copy(place, pack, std::move(together))).landing;
  co_await std::move(copied);
}

Task<> CopyOnWrite::repack(ChunkHandle pack, std::vector<RepackOp::Part> parts) {
  const std::optional<Chunk> chunk = state_.chunks().find(pack);
  if (!chunk) co_return;
  Together together{{}, chunk->references, std::move(parts)};
  for (const RepackOp::Part& part : together.parts) std::ranges::copy(part.files, std::back_inserter(together.sharers));
  const Place place{together.sharers.back(), 0};
  together.sharers.pop_back();
  Task<> copied = copies_.join(place, copy(place, pack, std::move(together))).landing;
  co_await std::move(copied);
}

Task<> CopyOnWrite::wait_until_readable(InodeId file, std::uint32_t first, std::uint32_t count) {
  while (true) {
    auto found = moving_.lower_bound({file, first});
    if (found == moving_.end() || found->first.first != file || found->first.second >= std::uint64_t{first} + count)
      co_return;
    PROBE("a reader waits until a shared chunk has been copied");
    co_await found->second.waiting.wait();
  }
}

bool CopyOnWrite::is_copying(ChunkHandle handle) const {
  auto found = places_.find(handle);
  if (found == places_.end()) return false;
  // Without another try for some time, what servers hold of the copy is garbage.
  return copies_.flies(found->second) || now() - reserved_.at(found->second).used < kReservedKept;
}

void CopyOnWrite::forget_unused() {
  for (auto at = reserved_.begin(); at != reserved_.end();) {
    const auto [place, one] = *at++;
    const std::optional<Chunk> shared = state_.chunks().find(one.shared);
    const bool usable =
        shared && shared->frozen == one.frozen && state_.chunks().at(place.first, place.second) == one.shared;
    if (!usable && !copies_.flies(place)) give_back(place);
  }
}

Task<> CopyOnWrite::copy(Place place, ChunkHandle shared, std::optional<Together> together) {
  Result<> copied = co_await copy_and_replace(place, shared, std::move(together)).outcome();
  if (auto kept = reserved_.find(place); kept != reserved_.end()) kept->second.used = now();
  co_await std::move(copied);
}

Task<> CopyOnWrite::copy_and_replace(Place place, ChunkHandle shared, std::optional<Together> together) {
  const auto [file, index] = place;
  const Semaphore::Held slot = co_await copies_at_once_.take(1);
  std::list<Moving> moving;
  const bool fences_first = !together && index == 0 && state_.chunks().part(file) && !reserved_.contains(place);
  if (fences_first) {
    co_await activator_.make_frozen(shared);
    moving.emplace_back(*this, place);
    co_await fence_and_reserve(place, shared);
  }
  std::vector<ServerId> members;
  ChunkHandle handle;
  Version frozen;
  for (int round = 0; members.empty(); ++round) {
    co_await activator_.make_frozen(shared);
    std::optional<Chunk> chunk = state_.chunks().find(shared);
    if (!chunk || !chunk->shared()) co_return;
    frozen = chunk->frozen;
    handle = co_await reserve_handle(place, shared, frozen);
    chunk = state_.chunks().find(shared);
    const Inode* inode = state_.names().inode(file);
    if (!chunk || chunk->frozen != frozen || inode == nullptr) co_return;
    const std::size_t least = std::max<std::size_t>(placer_.minimum(file, inode->replicas), 1);
    bus::CopyChunk ask = copy_request(place, together);
    ask.source = shared;
    ask.version = chunk->configuration.version;
    ask.handle = handle;
    Result<std::vector<ServerId>> copied = co_await copy_on_members(*std::move(chunk), ask, least).outcome();
    const bool again = !copied && (copied.error().code == Code::stale_version || copied.error().code == Code::conflict);
    if (again && round < kRoundsMax) {
      // After a conflict the handle is useless, and the next version resyncs members whose copies differ.
      if (copied.error().code == Code::conflict) {
        give_back(place);
        co_await fence(shared);
      }
      continue;
    }
    if (again) co_await fail(Code::unavailable, "{}", copied.error().message);
    members = co_await std::move(copied);
  }
  std::vector<InodeId> sharers = together ? together->sharers : std::vector<InodeId>();
  if (!fences_first) moving.emplace_back(*this, place);
  for (const InodeId sharer : sharers) moving.emplace_back(*this, Place{sharer, 0});
  if (!fences_first) co_await fence(shared);
  const std::optional<Chunk> chunk = state_.chunks().find(shared);
  if (!chunk || chunk->frozen != frozen || (together && together->references != chunk->references)) co_return;
  // An unfinished snapshot would stay in the old pack, and so differ from its unchanged source.
  const auto is_being_copied = [this](InodeId one) {
    return state_.chunks().part(one) && awaits_copy(state_.names(), one);
  };
  if (together && (is_being_copied(file) || std::ranges::any_of(sharers, is_being_copied))) co_return;
  const bool leads = std::ranges::find(members, chunk->configuration.primary) != members.end();
  const ServerId primary = leads ? chunk->configuration.primary : members.front();
  ReplaceChunkOp op{file, index, shared, frozen, handle, std::move(members), primary};
  OpBody body = sharers.empty() ? OpBody(op) : OpBody(MovePackedOp{op, std::move(sharers)});
  if (together && !together->parts.empty()) body = RepackOp{op, std::string(kOpenPackName), together->parts};
  Result<Decision> replaced = co_await journal_.commit(std::move(body)).outcome();
  // A conflict: the chunk was not shared all the time, or the file has it no more. The caller looks again.
  if (!replaced && replaced.error().code != Code::conflict) co_await fail(std::move(replaced));
  give_back(place);
  if (replaced) log::debug("shared_chunk_copied", {{"chunk", handle}, {"shared", shared}, {"file", file}});
}

bus::CopyChunk CopyOnWrite::copy_request(Place place, const std::optional<Together>& together) const {
  const auto [file, index] = place;
  bus::CopyChunk ask;
  if (together && !together->parts.empty()) {
    for (const RepackOp::Part& part : together->parts) {
      ask.parts.push_back({part.offset, part.size});
      ask.size += part.size;
    }
  } else if (const std::optional<ChunkPart> part = state_.chunks().part(file); part && index == 0) {
    ask.part = true;
    ask.offset = part->offset;
    ask.size = part->size;
  } else if (!MUTANT("origin_not_recorded")) {
    ask.inode = file;
    ask.index = index;
  }
  return ask;
}

struct CopyOnWrite::Copying {
  bus::CopyChunk ask;
  std::vector<ServerId> members;
  std::vector<std::optional<Result<bus::CopyChunk::Reply>>> answers;
  std::size_t least = 1;
  Promise<void> enough;

  std::size_t copied() const {
    return static_cast<std::size_t>(std::ranges::count_if(answers, [](const auto& one) { return one && *one; }));
  }
  bool all() const {
    return std::ranges::all_of(answers, [](const auto& one) { return one.has_value(); });
  }
};

Task<std::vector<ServerId>> CopyOnWrite::copy_on_members(Chunk chunk, bus::CopyChunk ask, std::size_t least) {
  const ChunkHandle shared = ask.source, handle = ask.handle;
  auto copying = std::make_shared<Copying>();
  copying->ask = ask;
  copying->members = chunk.configuration.members;
  copying->answers.resize(copying->members.size());
  copying->least = std::min(least, copying->members.size());
  Future<void> enough = copying->enough.future();
  TaskGroup group;
  for (std::size_t i = 0; i < copying->members.size(); ++i) group.spawn(copy_on_member(copying, i));
  group.spawn(watch(copying));
  co_await std::move(enough);
  Error error{Code::unavailable, fmt::format("chunk {} cannot be copied by its members", shared), {}};
  std::vector<ServerId> members;
  const bus::CopyChunk::Reply* first = nullptr;
  std::set<Code> codes;
  for (std::size_t i = 0; i < copying->members.size(); ++i) {
    const ServerId server = copying->members[i];
    const auto& answer = copying->answers[i];
    if (!answer || !*answer) {
      codes.insert(answer ? answer->error().code : Code::deadline);
      const std::string name = fmt::format("server {}", server);
      error.why.push_back(answer ? answer->error().as_reason(name) : Reason{name, "it has not answered yet"});
      continue;
    }
    if (first == nullptr) first = &**answer;
    if ((*answer)->length != first->length || (*answer)->digest != first->digest) {
      log::error("copies_differ", {{"chunk", shared}, {"server", server}, {"from", members.front()}});
      co_await fail(Code::conflict, "chunk {}: the copies of servers {} and {} differ", shared, members.front(),
                    server);
    }
    members.push_back(server);
    servers_.note(server, handle, Version{1}, (*answer)->length, false);
  }
  if (members.size() >= copying->least) {
    if (!error.why.empty()) PROBE("a shared chunk was copied by some of its members");
    co_return members;
  }
  // The code says what the members that answered found, not that others are silent. But a broken disk is replaced soon:
  // there is no hope only if all have one.
  const bool all_read_only = members.empty() && codes == std::set{Code::read_only};
  for (Code silent : {Code::unavailable, Code::deadline, Code::lost_link, Code::unreachable}) codes.erase(silent);
  if (codes.contains(Code::stale_version)) error.code = Code::stale_version;
  if (codes.contains(Code::conflict)) error.code = Code::conflict;  // the handle cannot be used there any more
  if (codes == std::set{Code::no_space} || all_read_only) error.code = *codes.begin();
  if (!error.why.empty()) error.message += ": " + error.why.front().server + ": " + error.why.front().text();
  co_return fail(std::move(error));
}

Task<> CopyOnWrite::copy_on_member(std::shared_ptr<Copying> copying, std::size_t member) {
  const Server* known = servers_.find(copying->members[member]);
  Result<bus::CopyChunk::Reply> answer = fail(Code::unavailable, "it is not sending heartbeats");
  if (known != nullptr && known->registered() && !servers_.overdue(copying->members[member], now())) {
    bus::CopyChunk ask = copying->ask;
    bus::CallOptions options;
    options.deadline = kCopyTime;
    bus::Peer peer = bus::Peer::on(known->route);
    answer = co_await endpoint_.call(std::move(peer), std::move(ask), options).outcome();
  }
  copying->answers[member] = std::move(answer);
  if (copying->all()) copying->enough.set({});
}

Task<> CopyOnWrite::watch(std::shared_ptr<Copying> copying) {
  Instant enough_since = Instant::max();
  while (true) {
    co_await endpoint_.executor().sleep(kLook);
    if (copying->copied() >= copying->least) enough_since = std::min(enough_since, now());
    bool heard = false;
    for (std::size_t i = 0; i < copying->members.size(); ++i)
      heard = heard || (!copying->answers[i] && !servers_.overdue(copying->members[i], now()));
    const bool late = enough_since != Instant::max() && now() - enough_since > kStragglers;
    if (!heard || late) copying->enough.set({});
  }
}

Task<ChunkHandle> CopyOnWrite::reserve_handle(Place place, ChunkHandle shared, Version frozen) {
  if (auto kept = reserved_.find(place); kept != reserved_.end()) {
    Reserved& one = kept->second;
    if (one.shared == shared && one.frozen == frozen && now() - one.used < kReservedKept) {
      one.used = now();
      co_return one.handle;
    }
    give_back(place);
  }
  const ChunkHandle handle = placer_.next_handle();
  const ReserveHandleOp op{handle};
  Result<Decision> reserved = co_await journal_.commit(op).outcome();
  if (handle > state_.last_handle()) co_await std::move(reserved);  // a higher handle reserves this one too
  reserved_[place] = {shared, frozen, handle, now()};
  places_[handle] = place;
  co_return handle;
}

void CopyOnWrite::give_back(Place place) {
  auto kept = reserved_.find(place);
  if (kept == reserved_.end()) return;
  places_.erase(kept->second.handle);
  reserved_.erase(kept);
}

Task<> CopyOnWrite::fence(ChunkHandle shared) {
  const std::optional<Chunk> chunk = state_.chunks().find(shared);
  if (!chunk || !chunk->shared()) co_return;
  co_await reconfigurer_.renew(shared, *chunk);
  co_await activator_.make_frozen(shared);
}

Task<> CopyOnWrite::fence_and_reserve(Place place, ChunkHandle shared) {
  const std::optional<Chunk> chunk = state_.chunks().find(shared);
  if (!chunk || !chunk->shared()) co_return;
  TaskGroup reserving;
  reserving.spawn(reserve_handle(place, shared, chunk->frozen));  // the caller repeats it after a failure
  co_await fence(shared);
  co_await reserving.idle();
}

}  // namespace gfs::master
