#include "chunkserver/disks/disk_set.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <tuple>

#include "base/check.h"
#include "base/disk/free_space.h"
#include "base/probe.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kInUseFor = 30s;
constexpr Duration kStalled = 5s;  // a probe that takes longer than this makes the disk slow

// Whether `one` is a newer replica of the same chunk than `other`. At the same position, one that is in doubt may have
// been further ahead, so the other one must not hide that.
bool newer(const ChunkInfo& one, const ChunkInfo& other) {
  const auto rank = [](const ChunkInfo& of) {
    return std::tuple(!of.superseded, of.version, of.fence, of.serial, of.suspect || of.distrusted);
  };
  return rank(one) > rank(other);
}

// A full page, unless the store has no more.
std::vector<ChunkInfo> page_without_superseded(ChunkStore& store, ChunkHandle after, std::size_t limit) {
  std::vector<ChunkInfo> found;
  while (found.size() < limit) {
    const std::vector<ChunkInfo> next = store.chunks().page(after, limit - found.size());
    if (next.empty()) break;
    std::ranges::copy_if(next, std::back_inserter(found), [](const ChunkInfo& one) { return !one.superseded; });
    after = next.back().handle;
  }
  return found;
}

}  // namespace

// While one operation creates a chunk on a disk, other operations on that chunk go to the same disk.
class DiskSet::Coming {
 public:
  Coming(DiskSet& set, ChunkHandle handle, Stack* stack) : set_(set), handle_(handle) {
    Placement& placement = set_.coming_[handle];
    placement.stack = stack;
    ++placement.users;
  }
  Coming(const Coming&) = delete;
  Coming& operator=(const Coming&) = delete;
  ~Coming() {
    auto found = set_.coming_.find(handle_);
    if (--found->second.users == 0) set_.coming_.erase(found);
  }

 private:
  DiskSet& set_;
  const ChunkHandle handle_;
};

DiskSet::DiskSet(Executor& executor, std::vector<DataDisk> disks, Settings settings)
    : executor_(executor), settings_(std::move(settings)) {
  CHECK(!disks.empty() && disks.front().disk != nullptr, "a chunkserver has at least its first disk");
  slots_.reserve(std::max(disks.size(), kDisksMax));  // pointers to slots must stay valid
  for (DataDisk& disk : disks) {
    Slot slot;
    slot.missing = disk.missing;
    slot.given = std::move(disk);
    slots_.push_back(std::move(slot));
  }
}

DiskSet::~DiskSet() = default;

DiskSet::Stack* DiskSet::holder(ChunkHandle handle) const {
  Stack* best = nullptr;
  std::optional<ChunkInfo> held;
  for (const Slot& slot : slots_) {
    if (!alive(slot)) continue;
    if (slots_.size() == 1) return slot.stack.get();
    std::optional<ChunkInfo> one = slot.stack->store.chunks().known(handle);
    if (!one || one->superseded) continue;
    // Of two equal replicas, the one that is in use stays in use when the other disk returns.
    if (held && !newer(*one, *held) && (newer(*held, *one) || best->opened < slot.stack->opened)) continue;
    best = slot.stack.get();
    held = one;
  }
  if (best != nullptr) return best;
  auto arriving = coming_.find(handle);
  return arriving == coming_.end() ? nullptr : arriving->second.stack;
}

ChunkStore& DiskSet::store_of(ChunkHandle handle) const {
  Stack* stack = holder(handle);
  return stack != nullptr ? stack->store : first().store;
}

bus::DiskState DiskSet::state_of(const Slot& slot) const {
  if (!slot.stack) return bus::DiskState::failed;
  const bus::DiskState state = slot.stack->health.state(executor_.now());
  const bool stalled = slot.busy_since && executor_.now() - *slot.busy_since > kStalled;
  return stalled ? std::max(state, bus::DiskState::slow) : state;
}

bool DiskSet::takes_chunks(const Slot& slot) const {
  return alive(slot) && state_of(slot) < bus::DiskState::read_only && !slot.stack->health.full() &&
         !slot.stack->store.broken() && slot.stack->store.room_for(0);
}

Result<> DiskSet::takes_mutations(ChunkHandle handle) const {
  Stack* stack = holder(handle);
  if (stack == nullptr || stack->health.writable(executor_.now())) return {};
  return fail(Code::read_only, "chunk {}: its disk rejects writes: {}", handle, stack->health.reason(executor_.now()));
}

Result<> DiskSet::keeps_promises(ChunkHandle handle, Version version) const {
  for (const Slot& slot : slots_) {
    if (!slot.stack || alive(slot)) continue;
    std::optional<ChunkInfo> held = slot.stack->store.chunks().known(handle);
    if (!held || version >= held->fence) continue;
    PROBE("a promise that a lost disk had made was kept");
    return fail(Code::stale_version, "chunk {} version {}: version {} was promised on a disk that has failed", handle,
                version, held->fence);
  }
  return {};
}

Result<DiskSet::Stack*> DiskSet::place(ChunkHandle handle) const {
  if (Stack* there = holder(handle)) return there;
  const Slot* best = nullptr;
  const auto better = [this](const Slot& one, const Slot& other) {
    const bool slow = state_of(one) == bus::DiskState::slow, other_slow = state_of(other) == bus::DiskState::slow;
    if (slow != other_slow) return other_slow;
    const Disk::Space here = one.stack->store.space(), there = other.stack->store.space();
    const std::uint64_t apart = std::max(here.available, there.available) - std::min(here.available, there.available);
    // The difference is small: the disk with fewer chunks is next.
    if (apart < std::max(here.capacity, there.capacity) / 128)
      return one.stack->store.chunks().count() < other.stack->store.chunks().count();
    return here.available > there.available;
  };
  for (const Slot& slot : slots_) {
    if (!takes_chunks(slot) || slot.stack->store.chunks().known(handle)) continue;  // a superseded replica
    if (best == nullptr || better(slot, *best)) best = &slot;
  }
  if (best != nullptr) return best->stack.get();
  // No disk is good. A full one will answer no_space.
  for (const Slot& slot : slots_) {
    if (alive(slot) && state_of(slot) < bus::DiskState::read_only) return slot.stack.get();
  }
  return fail(Code::read_only, "chunk {}: no disk of this server accepts chunks: {}", handle,
              first().health.reason(executor_.now()));
}

std::optional<ChunkInfo> DiskSet::find(ChunkHandle handle) const {
  Stack* stack = holder(handle);
  return stack == nullptr ? std::nullopt : stack->store.chunks().find(handle);
}

std::vector<ChunkInfo> DiskSet::page_of(ChunkHandle after, std::size_t limit, bool with_hung) const {
  if (slots_.size() == 1 && (with_hung || !first().hung)) return first().store.chunks().page(after, limit);
  std::vector<ChunkInfo> all;
  for (const Slot& slot : slots_) {
    if (!alive(slot) || (slot.stack->hung && !with_hung)) continue;
    std::vector<ChunkInfo> one = page_without_superseded(slot.stack->store, after, limit);
    all.insert(all.end(), one.begin(), one.end());
  }
  std::ranges::sort(all, [](const ChunkInfo& one, const ChunkInfo& other) {
    return one.handle != other.handle ? one.handle < other.handle : newer(one, other);
  });
  const auto repeats = std::ranges::unique(all, {}, &ChunkInfo::handle);
  all.erase(repeats.begin(), repeats.end());
  if (all.size() > limit) all.resize(limit);
  return all;
}

std::size_t DiskSet::count() const {
  std::size_t sum = 0;
  for (const Slot& slot : slots_) sum += alive(slot) ? slot.stack->store.chunks().count() : 0;
  return sum;
}

Task<> DiskSet::promise(ChunkHandle handle, Version version, ServerId primary) {
  // A new version is for writing, and a primary without space would hand the chunk on before any write got here.
  const bool is_held = find(handle).value_or(ChunkInfo()).version.value != 0;
  if (is_held && must_wait(handle, 0)) co_await wait_for_move(handle);
  while (held_back_.contains(handle)) co_await wait_for_move(handle);
  co_await keeps_promises(handle, version);
  Stack* stack = co_await place(handle);
  Coming coming(*this, handle, stack);
  co_await stack->store.versions().promise(handle, version, primary);
}

Task<> DiskSet::adopt(ChunkHandle handle, Version version, ServerId primary, bool create) {
  while (held_back_.contains(handle)) co_await wait_for_move(handle);
  co_await keeps_promises(handle, version);
  Stack* stack = holder(handle);
  if (stack == nullptr) {
    if (!create) co_await fail(Code::not_found, "chunk {}: not held here", handle);
    stack = co_await place(handle);
  }
  Coming coming(*this, handle, stack);
  const std::optional<ChunkInfo> before = stack->store.chunks().known(handle);
  co_await stack->store.versions().adopt(handle, version, primary, create);
  if (create && (!before || before->version.value == 0)) ++made_;
}

Task<std::uint64_t> DiskSet::write(Mutation mutation) {
  // Nothing else is awaited before the store has the mutation, so that mutations keep their order.
  if (must_wait(mutation.handle, mutation.bytes.size())) co_await wait_for_move(mutation.handle);
  while (held_back_.contains(mutation.handle)) co_await wait_for_move(mutation.handle);
  co_await takes_mutations(mutation.handle);
  if (slots_.size() > 1) co_await check_single_copy(mutation);
  if (Stack* stack = holder(mutation.handle)) stack->in_use_until = executor_.now() + kInUseFor;
  const ChunkHandle handle = mutation.handle;
  const std::uint64_t length = co_await store_of(handle).writes().write(std::move(mutation));
  grown_ += store_of(handle).writes().take_growth();
  co_return length;
}

Task<> DiskSet::repair_block(ChunkHandle handle, std::uint32_t block, Bytes bytes) {
  while (held_back_.contains(handle)) co_await wait_for_move(handle);
  co_await takes_mutations(handle);
  co_await store_of(handle).repairs().repair_block(handle, block, std::move(bytes));
}

Task<std::vector<BlockAtHand>> DiskSet::begin_copy(ChunkHandle handle) {
  while (held_back_.contains(handle)) co_await wait_for_move(handle);
  co_await takes_mutations(handle);
  Stack* stack = co_await place(handle);
  Coming coming(*this, handle, stack);
  co_return co_await stack->store.copies().begin_copy(handle);
}

Task<> DiskSet::copy_blocks(ChunkHandle handle, std::uint32_t first, Bytes bytes, std::vector<std::uint32_t> checksums,
                            std::uint32_t written_zeros) {
  co_await takes_mutations(handle);
  co_await store_of(handle).copies().copy_blocks(handle, first, std::move(bytes), std::move(checksums), written_zeros);
}

Task<> DiskSet::install_copy(ChunkHandle handle, Version promised, CopyTarget target) {
  co_await takes_mutations(handle);
  const ChunkInfo before = store_of(handle).chunks().known(handle).value_or(ChunkInfo());
  const std::uint64_t length = target.state.length;
  co_await store_of(handle).copies().install_copy(handle, promised, std::move(target));
  if (before.version.value == 0) ++made_;
  grown_ += length - std::min(length, before.length);
}

// Other forks and writes may take the space that a first attempt has counted on.
Task<bus::ReplicaState> DiskSet::fork(ForkSource source, ChunkHandle handle) {
  Result<bus::ReplicaState> forked = co_await fork_once(source, handle).outcome();
  if (forked || forked.error().code != Code::no_space || slots_.size() == 1) co_return std::move(forked);
  co_return co_await fork_once(std::move(source), handle);
}

Task<bus::ReplicaState> DiskSet::fork_once(ForkSource source, ChunkHandle handle) {
  if (!find(handle) && must_wait(source.handle, store_of(source.handle).forks().size_of_fork(source)))
    co_await wait_for_move(source.handle);
  while (held_back_.contains(source.handle) || held_back_.contains(handle))
    co_await wait_for_move(held_back_.contains(handle) ? handle : source.handle);
  co_await takes_mutations(source.handle);
  Stack* from = holder(source.handle);
  Stack* there = holder(handle);
  if (from == nullptr) co_await fail(Code::not_found, "chunk {}: not held here", source.handle);
  if (there != nullptr && there != from) co_return co_await repeat_fork(from, source, there, handle);
  Coming coming(*this, handle, from);
  const bus::ReplicaState forked = co_await from->store.forks().fork(source, handle);
  if (there == nullptr) ++made_;
  if (there == nullptr) grown_ += forked.length;
  co_return forked;
}

// The source or its fork may have moved since the first request.
Task<bus::ReplicaState> DiskSet::repeat_fork(Stack* from, ForkSource source, Stack* there, ChunkHandle handle) {
  const std::uint32_t expected = co_await from->store.forks().digest_of_fork(source);
  const bus::ReplicaState state = co_await there->store.reads().state(handle);
  if (state.version != Version{1} || state.serial.value != 0 || state.digest != expected)
    co_await fail(Code::conflict, "chunk {}: chunk {} is already held, on another disk", source.handle, handle);
  if (state.suspect) co_await fail(Code::suspect, "chunk {}: it may have lost bytes here", handle);
  co_return state;
}

Task<ChunkInfo> DiskSet::restore(ChunkHandle handle, Version at_least) {
  const std::optional<Quarantined> newest = quarantined().newest(handle);
  Stack* there = holder(handle);
  Stack* from = nullptr;
  for (const Slot& slot : slots_) {
    if (!newest || !alive(slot)) continue;
    const std::optional<Quarantined> one = slot.stack->store.quarantined().newest(handle);
    if (one && one->path() == newest->path()) from = slot.stack.get();
  }
  if (from == nullptr) from = there != nullptr ? there : &first();
  if (there != nullptr && there != from)
    co_await fail(Code::already_exists, "chunk {}: it is already held, on another disk", handle);
  co_return co_await from->store.moves().restore(handle, at_least);
}

Task<Purged> DiskSet::purge(WallMs before, std::size_t limit) {
  Purged all;
  for (std::size_t i = 0; i < slots_.size() && all.chunks < limit; ++i) {
    if (!alive(slots_[i])) continue;
    Result<Purged> one = co_await slots_[i].stack->store.moves().purge(before, limit - all.chunks).outcome();
    if (!one && slots_.size() == 1) co_await fail(std::move(one).error());
    if (!one) continue;  // this disk cannot be written now, the others can
    all.chunks += one->chunks;
    all.bytes += one->bytes;
  }
  co_return all;
}

bool DiskSet::is_low(ChunkHandle handle) const {
  const ChunkStore& store = store_of(handle);
  return FreeSpace{store.space().capacity, store.room(), settings_.chunk_size}.due_from_quarantine() > 0;
}

Task<Purged> DiskSet::make_room(Below below, WallMs from) {
  constexpr std::size_t kAtOnce = 512;
  Purged all;
  for (Slot& slot : slots_) {
    if (!alive(slot) || !slot.stack->health.writable(executor_.now())) continue;
    ChunkStore& store = slot.stack->store;
    const FreeSpace space{store.space().capacity, store.room(), settings_.chunk_size};
    const std::uint64_t due = below == Below::low || space.full() ? space.due_from_quarantine() : 0;
    if (due == 0 || store.quarantined().older_than(std::numeric_limits<WallMs>::max(), 1, from).empty()) continue;
    // Another chunk's worth, because each time costs a checkpoint.
    Result<Purged> purged = co_await store.moves()
                                .purge(std::numeric_limits<WallMs>::max(), kAtOnce, due + settings_.chunk_size, from)
                                .outcome();
    (void)co_await store.measure_space().outcome();
    if (!purged && slots_.size() == 1) co_await fail(std::move(purged).error());
    if (!purged) continue;
    all.chunks += purged->chunks;
    all.bytes += purged->bytes;
  }
  co_return all;
}

Quarantines DiskSet::quarantined() const {
  std::vector<const Quarantine*> parts;
  for (const Slot& slot : slots_) {
    if (alive(slot)) parts.push_back(&slot.stack->store.quarantined());
  }
  return Quarantines(std::move(parts));
}

Task<> DiskSet::tidy(WallMs now) {
  if (now == 0 || !std::exchange(tidy_due_, false)) co_return;
  constexpr std::size_t kPage = 1024;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    for (ChunkHandle at;;) {
      if (at.value != 0) co_await executor_.sleep(Duration::zero());
      if (!alive(slots_[i])) break;
      Stack* stack = slots_[i].stack.get();
      const std::vector<ChunkInfo> page = stack->store.chunks().page(at, kPage);
      if (page.empty()) break;
      at = page.back().handle;
      for (const ChunkInfo& one : page) {
        if (slots_[i].stack.get() != stack || !alive(slots_[i])) break;
        if (holder(one.handle) == stack) continue;
        if (held_back_.contains(one.handle)) {
          tidy_due_ = true;
          continue;
        }
        PROBE("an older replica on another disk went into quarantine");
        const Result<> away =
            co_await stack->store.moves().quarantine(one.handle, one.version, one.fence, Garbage::stale, now).outcome();
        tidy_due_ = tidy_due_ || !away;
        if (away) unsure_moves_.erase(one.handle);
      }
    }
  }
}

std::vector<bus::DiskInfo> DiskSet::disks() const {
  std::vector<bus::DiskInfo> out;
  for (const Slot& slot : slots_) {
    bus::DiskInfo info;
    info.name = slot.given.name;
    info.disk = slot.id;
    info.state = state_of(slot);
    if (!alive(slot)) info.owner = slot.owner;
    if (slot.stack) {
      info.reason = slot.stack->health.reason(executor_.now());
      info.errors = slot.stack->health.errors();
    } else {
      info.reason = slot.missing;
    }
    if (alive(slot)) {
      const Disk::Space& space = slot.stack->store.space();
      const Result<> room = slot.stack->store.room_for(0);
      info.full = slot.stack->health.full() || !room;
      if (info.reason.empty() && !room) info.reason = room.error().message;
      if (info.reason.empty() && info.state == bus::DiskState::slow) info.reason = "it does not answer";
      info.capacity = space.capacity;
      info.used = space.capacity - std::min(space.capacity, space.available);
      info.free = takes_chunks(slot) ? slot.stack->store.room() : 0;
      info.chunks = slot.stack->store.chunks().count();
    }
    out.push_back(std::move(info));
  }
  return out;
}

DiskSet::Totals DiskSet::totals() const {
  Totals sum;
  for (const bus::DiskInfo& one : disks()) {
    sum.capacity += one.capacity;
    sum.used += one.used;
    sum.free += one.free;
  }
  return sum;
}

}  // namespace gfs::chunkserver
