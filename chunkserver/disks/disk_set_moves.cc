// DiskSet, moving: decides which chunk moves to which disk, and holds back the changes of a chunk while it does.
#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/probe.h"
#include "chunkserver/disks/disk_balance.h"
#include "chunkserver/disks/disk_set.h"

namespace gfs::chunkserver {

namespace {

// A chunk moves before its disk rejects a mutation, because the mutations in flight need space, too.
constexpr std::uint64_t kHeadroomMax = 16ull << 20;
constexpr Duration kHeldBackMax = 30s;  // a slow target must not stop the chunk on a healthy source
constexpr Duration kWatchTargetEvery = 500ms;
constexpr Duration kAfterFailedMove = 2s;
constexpr Duration kEarlyMovePause = 10min;  // after a failed move, while the source still takes the mutations
constexpr Duration kBalanceEvery = 5s;
constexpr Duration kAfterFruitlessPass = 15s;
constexpr Duration kRestPerChunk = 1ms;  // after a pass in which none could move
constexpr Duration kBetweenMoves = 20ms;
constexpr std::size_t kBalancePage = 1024;
constexpr int kFailuresPerPass = 8;

// Returns when writers should no longer wait for a move to this disk.
Task<> until_move_is_overdue(Executor* executor, const DiskStrain* target) {
  const Instant limit = executor->now() + kHeldBackMax;
  do {
    co_await executor->sleep(kWatchTargetEvery);
  } while (executor->now() < limit && !target->stalled(executor->now()));
}

}  // namespace

Result<> DiskSet::room_for(ChunkHandle handle, std::uint64_t bytes) const {
  Result<> here = store_of(handle).room_for(bytes);
  if (here || held_back_.contains(handle) || roomier_disk(handle, bytes) != nullptr) return {};
  return here;
}

Task<bool> DiskSet::make_room_for_copy(ChunkHandle handle, std::uint64_t bytes) {
  if (must_wait(handle, bytes)) {
    co_await wait_for_move(handle);
    co_return true;
  }
  if (roomier_disk(handle, bytes) == nullptr) co_return false;
  store_of(handle).copies().drop_copy(handle);  // there is nothing else, so the next copy is placed like a new chunk
  co_return true;
}

// An older image of a disk must not pass its replicas on before the master has recognized it.
bool DiskSet::may_give(const Stack& stack) const {
  return stack.compared && !stack.store.broken() && stack.health.writable(executor_.now());
}

bool DiskSet::may_receive(const Slot& slot) const {
  const Instant now = executor_.now();
  return takes_chunks(slot) && slot.stack->compared && now >= slot.stack->receives_from &&
         !slot.stack->health.strain().stalled(now);
}

std::uint64_t DiskSet::spare_room(const Stack& stack) {
  return stack.store.room() - std::min(stack.store.room(), stack.incoming);
}

std::uint64_t DiskSet::headroom() const { return std::min(kHeadroomMax, settings_.chunk_size / 4); }

bool DiskSet::has_headroom(const Stack& stack, std::uint64_t bytes) const {
  return !stack.health.full() && stack.store.room() >= bytes + headroom();
}

DiskSet::Stack* DiskSet::roomier_disk(ChunkHandle handle, std::uint64_t bytes) const {
  if (slots_.size() == 1 || closed_) return nullptr;
  const Stack* source = holder(handle);
  if (source == nullptr || has_headroom(*source, bytes)) return nullptr;
  const bool is_full = source->health.full() || source->store.room() <= bytes;
  const std::optional<ChunkInfo> held = source->store.chunks().find(handle);
  if (!held || held->damaged || !may_give(*source)) return nullptr;
  // An early move has to gain enough that the next mutation does not move the chunk again.
  const std::uint64_t needed = held->length + bytes + (is_full ? 0 : 2 * headroom());
  // It also holds back a mutation that would succeed here, so it needs a target that is likely to be quick.
  const auto is_doubtful = [this](const Slot& slot) {
    const Instant failed = slot.stack->receives_from;
    return state_of(slot) != bus::DiskState::ok || (failed != Instant{} && executor_.now() < failed + kEarlyMovePause);
  };
  Stack* best = nullptr;
  for (const Slot& slot : slots_) {
    Stack* stack = slot.stack.get();
    if (stack == source || !may_receive(slot) || stack->store.chunks().known(handle)) continue;
    if (!is_full && is_doubtful(slot)) continue;
    if (spare_room(*stack) > needed && (best == nullptr || spare_room(*stack) > spare_room(*best))) best = stack;
  }
  return best;
}

bool DiskSet::must_wait(ChunkHandle handle, std::uint64_t bytes) {
  if (held_back_.contains(handle)) return true;
  Stack* target = roomier_disk(handle, bytes);
  if (target == nullptr) return false;
  const ChunkInfo held = find(handle).value_or(ChunkInfo());
  if (held.fence.value == 0) return false;  // only a copy has begun
  PROBE("a chunk without room on its disk moved to another one");
  Stack* source = holder(handle);
  held_back_.try_emplace(handle);
  source->store.copies().drop_copy(handle);
  const trace::Scope untraced({});  // it outlives the request
  auto moving = std::make_unique<Moving>(Moving::Ends{.source = source, .target = target}, held.length + bytes);
  tasks_.spawn(move_for_room(handle, bytes, std::move(moving)));
  return true;
}

// Operations resume in the order in which they came.
Future<void> DiskSet::wait_for_move(ChunkHandle handle) { return held_back_.at(handle).wait(); }

void DiskSet::resume(ChunkHandle handle) {
  WaitList<> waiting = std::move(held_back_.extract(handle).mapped());
  waiting.tell();
}

// The second copy would miss the mutation, and pass for current if the other disk were lost. The error makes the master
// grant a new version.
Result<> DiskSet::check_single_copy(const Mutation& mutation) const {
  const auto has_version = [&mutation](const Slot& slot) {
    const std::optional<ChunkInfo> held = slot.stack ? slot.stack->store.chunks().known(mutation.handle) : std::nullopt;
    return held && !held->superseded && held->version == mutation.version;
  };
  const auto unsure = unsure_moves_.find(mutation.handle);
  const bool is_unsure = unsure != unsure_moves_.end() && unsure->second == mutation.version;
  if (!is_unsure && std::ranges::count_if(slots_, has_version) < 2) return {};
  return fail(Code::io_error, "chunk {} version {}: its move to another disk did not finish, so it needs a new version",
              mutation.handle, mutation.version);
}

DiskSet::Moving::Moving(Ends ends, std::uint64_t bytes) : source(ends.source), target(ends.target), reserved(bytes) {
  target->incoming += reserved;
  ++source->moves;
  ++target->moves;
}

DiskSet::Moving::~Moving() {
  target->incoming -= reserved;
  --source->moves;
  --target->moves;
}

// The caller has held the chunk's changes back. Few of these moves run at once, so that each one ends in time, and an
// earlier one may free the space that this chunk needs.
Task<> DiskSet::move_for_room(ChunkHandle handle, std::uint64_t bytes, std::unique_ptr<Moving> moving) {
  ChunkMove move(executor_, {.source = moving->source->store, .target = moving->target->store}, handle);
  const auto steps = [&]() -> Task<> {
    const Semaphore::Held turn = co_await moving->target->urgent_moves.take(1);
    if (has_headroom(*moving->source, bytes)) co_return;
    co_await move.copy({});
    co_await move.finish();
    log::write_limited(log::Level::info, "chunk_moved", {{"chunk", handle}, {"why", "its disk is full"}});
  };
  Result<> done = co_await while_held_back(handle, &move, moving->target, steps()).outcome();
  if (!done) note_failed_move(handle, *moving->target, done.error());
}

Task<> DiskSet::move_for_balance(ChunkHandle handle, std::unique_ptr<Moving> moving, ChunkMove::Throttle throttle) {
  ChunkMove move(executor_, {.source = moving->source->store, .target = moving->target->store}, handle);
  Result<> done = co_await move.copy(std::move(throttle)).outcome();
  if (done && !held_back_.try_emplace(handle).second)
    done = fail(Code::conflict, "chunk {}: it is moving already", handle);
  if (done) {
    done = co_await while_held_back(handle, &move, moving->target, move.finish()).outcome();
  } else {
    move.clean_up();
  }
  if (!done && done.error().code != Code::conflict) note_failed_move(handle, *moving->target, done.error());
  co_await std::move(done);
  log::write_limited(log::Level::info, "chunk_moved", {{"chunk", handle}, {"why", "to balance the disks"}});
}

// Runs steps of the move, and then resumes the operations that were held back.
Task<> DiskSet::while_held_back(ChunkHandle handle, ChunkMove* move, Stack* target, Task<> steps) {
  bool resumed = false;
  const auto resume_unfinished = [&] {
    const auto version_of = [this](ChunkHandle one) { return find(one).value_or(ChunkInfo()).version; };
    std::erase_if(unsure_moves_, [&](const auto& one) { return version_of(one.first) != one.second; });
    if (move->may_be_on_both()) unsure_moves_[handle] = version_of(handle);
    resume(handle);
  };
  TaskGroup watchdog;
  watchdog.spawn(until_move_is_overdue(&executor_, &target->health.strain()), [&](const Result<>&) {
    PROBE("a move to another disk was abandoned");
    target->receives_from = executor_.now() + kAfterFailedMove;
    move->abandon();
    resumed = true;
    resume_unfinished();
  });
  co_await executor_.sleep(Duration::zero());  // operations that were let through reach the store first
  Result<> done = co_await std::move(steps).outcome();
  watchdog.cancel();
  if (!done && move->clean_up()) tidy_due_ = true;
  if (!resumed && done) resume(handle);
  if (!resumed && !done) resume_unfinished();
  co_await std::move(done);
}

void DiskSet::note_failed_move(ChunkHandle handle, Stack& target, const Error& error) {
  target.receives_from = executor_.now() + kAfterFailedMove;
  log::write_limited(log::Level::warn, "chunk_not_moved", {{"chunk", handle}, {"reason", error.text()}});
}

// Each source has its own task, so a disk that hangs delays nothing else.
Task<> DiskSet::balance(ChunkMove::Throttle throttle) {
  std::vector<Task<>> all;
  for (std::size_t i = 0; i < slots_.size() && slots_.size() > 1; ++i) all.push_back(balance_from(i, throttle));
  co_await all_of(std::move(all));
}

Task<> DiskSet::balance_from(std::size_t number, ChunkMove::Throttle throttle) {
  const Slot& slot = slots_[number];
  for (ChunkHandle at;;) {
    co_await executor_.sleep(kBalanceEvery);
    if (balance_target(slot, 1) == nullptr) continue;
    const bool any = co_await balance_pass(&slot, &at, throttle);
    const auto chunks = static_cast<std::int64_t>(slot.stack->store.chunks().count());
    if (!any) co_await executor_.sleep(kAfterFruitlessPass + kRestPerChunk * chunks);
  }
}

// Moves one chunk at a time, from `at` on, until the disk is balanced or has no more. Returns whether any has moved.
Task<bool> DiskSet::balance_pass(const Slot* slot, ChunkHandle* at, ChunkMove::Throttle throttle) {
  bool any = false;
  for (int failures = 0;; co_await executor_.sleep(kBetweenMoves)) {
    const std::vector<ChunkInfo> page = slot->stack->store.chunks().page(*at, kBalancePage);
    for (const ChunkInfo& listed : page) {
      if (failures == kFailuresPerPass || balance_target(*slot, 1) == nullptr) co_return any;
      const ChunkHandle handle = *at = listed.handle;
      Stack* source = slot->stack.get();
      if (holder(handle) != source || !source->store.departures().is_idle(handle)) continue;
      const std::uint64_t length = find(handle).value_or(ChunkInfo()).length;
      Stack* target = length == 0 ? nullptr : balance_target(*slot, length);
      if (target == nullptr || target->store.chunks().contains(handle)) continue;
      auto moving = std::make_unique<Moving>(Moving::Ends{.source = source, .target = target}, length);
      Task<> move = move_for_balance(handle, std::move(moving), throttle);
      const bool moved = (co_await detached(tasks_, std::move(move)).outcome()).has_value();
      any = any || moved;
      failures += moved ? 0 : 1;
      co_await executor_.sleep(kBetweenMoves);
    }
    if (page.size() == kBalancePage) continue;
    *at = {};
    co_return any;
  }
}

DiskSet::Stack* DiskSet::balance_target(const Slot& from, std::uint64_t bytes) const {
  if (closed_ || !alive(from) || !may_give(*from.stack)) return nullptr;
  const ChunkStore& store = from.stack->store;
  const FreeSpace source{store.space().capacity, store.room() + store.quarantined().bytes(), settings_.chunk_size};
  Stack* best = nullptr;
  for (const Slot& slot : slots_) {
    if (&slot == &from || !may_receive(slot) || state_of(slot) != bus::DiskState::ok) continue;
    Stack* stack = slot.stack.get();
    const FreeSpace target{stack->store.space().capacity, spare_room(*stack), settings_.chunk_size};
    if (improves_balance({source, target}, bytes) && (best == nullptr || target.free > spare_room(*best))) best = stack;
  }
  return best;
}

}  // namespace gfs::chunkserver
