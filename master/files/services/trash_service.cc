#include "master/files/services/trash_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/runtime/chores.h"
#include "bus/files/database_files.h"
#include "master/cluster/repair/located_chunks.h"
#include "master/files/services/answers/name_answers.h"
#include "master/files/services/room_plan.h"
#include "master/state/namespace/tree_walk.h"

namespace gfs::master {

namespace {

constexpr std::size_t kPurgedAtOnce = 1000;
constexpr std::uint64_t kLingeringMin = 100'000;  // items that may linger, however small the trash is
constexpr WallMs kNoteAfter = 10ll * 60 * 1000;
constexpr Duration kFreedAfter = 12s;  // from the end of an item to free space on a full server

}  // namespace

void TrashService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&TrashService::list>(*this);
  endpoint.serve<&TrashService::restore>(*this);
  endpoint.serve<&TrashService::purge>(*this);
}

Task<bus::ListTrash::Reply> TrashService::list(bus::ListTrash ask, bus::Caller) {
  bus::ListTrash::Reply reply = answer(state_, ask, journal_.now());
  reply.wall_ms = reply.now_ms + journal_.ahead();
  co_return reply;
}

Task<bus::FileInfo> TrashService::restore(bus::RestoreTrash ask, bus::Caller caller) {
  constexpr Duration kPutBackWithin = 10min;
  RestoreOp op{ask.item, ask.path, ask.parents, ask.puts_back};
  // As in FileService::remove(): a repeat may reach a master with another default.
  const std::uint32_t digest = digest_of(op);
  if (!ask.displaces.empty()) {
    if (ask.displaces.size() > 1 + companions_of(ask.path).size())
      co_await fail(Code::invalid_argument, "only {} and its journals can be displaced", ask.path);
    op.displaces = std::move(ask.displaces);
    op.keep = settings_.keep;
  }
  std::unique_ptr<ExpiryService::Admission> admitted;
  if (const auto item = state_.names().trash().find(ask.item)) {
    co_await check_path_lengths(state_.names(), ask.item, item->path, ask.path);
    const bool is_repeat = state_.repeated({caller.request, 0, 0}).has_value();
    if (!is_repeat && op.puts_back &&
        (item->path != ask.path || item->removed + to_ms(kPutBackWithin) < journal_.now()))
      co_await fail(Code::refused, "the item was not removed from {} in the last ten minutes", ask.path);
    if (!is_repeat && !op.puts_back && state_.names().trash().contains(ask.item))
      admitted = co_await expiry_.admit(ask.item, ask.path, op.displaces);
  }
  Decision restored = co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  restored.info.path = std::move(ask.path);
  co_return std::move(restored.info);
}

Task<bus::PurgeTrash::Reply> TrashService::purge(bus::PurgeTrash ask, bus::Caller caller) {
  if (ask.items.size() > kPurgedAtOnce)
    co_await fail(Code::too_large, "{} items to purge: at most {} are possible at once", ask.items.size(),
                  kPurgedAtOnce);
  ExpireOp op{std::move(ask.items)};
  Decision purged = co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::PurgeTrash::Reply{purged.files};
}

Task<> TrashService::run() {
  while (true) {
    const std::uint64_t before = stored_bytes();
    co_await sleep_for_chore(endpoint_->executor(), kTick);
    written_.push_back({endpoint_->executor().now(), std::max(stored_bytes(), before) - before});
    Result<> room = co_await make_room().outcome();
    if (room) room = co_await free_memory().outcome();
    Result<> done = co_await delete_due().outcome();
    if (done) done = room;
    if (done) done = co_await drop_unfinished().outcome();
    if (done) done = co_await note_time().outcome();
    if (!done) log::write_limited(log::Level::warn, "trash_not_emptied", {{"why", done.error().text()}});
  }
}

// The master's time goes on from the last op after a restart. Without other ops it is logged from time to time, or a
// quiet master that restarts each day would keep its trash, old records and mutes for ever.
Task<> TrashService::note_time() {
  const Namespace& names = state_.names();
  const bool ages =
      names.trash().size() > 0 || names.unfinished().size() > 0 || !names.retention().rules().empty() ||
      !state_.expiry().all().empty() || !state_.alerts().all().empty() || !state_.schedules().all().empty() ||
      !state_.mounts().all().empty() ||
      std::ranges::any_of(state_.cursors().all(), [](const auto& one) { return one.second.status.due > 0; });
  if (!ages || journal_.now() - state_.last_time() < kNoteAfter) co_return;
  ExpireOp nothing;
  (void)co_await journal_.commit(std::move(nothing));
}

// Files whose writers are gone. They wait, as the trash does, while chunks are in doubt.
Task<> TrashService::drop_unfinished() {
  const std::optional<UnfinishedFile> next = state_.names().unfinished().first();
  if (!next || next->until > journal_.now() || !held_back_().empty()) co_return;
  log::info("unfinished_dropped", {{"path", next->path}});
  PurgeOp purge{kPerOp};
  (void)co_await journal_.commit(std::move(purge));
}

std::uint64_t TrashService::stored_bytes() const {
  const Namespace& names = state_.names();
  const InodeId snapshots = names.snapshots().directory();
  return names.usage(Namespace::kRoot).stored() + names.trashed().stored() -
         (snapshots.value != 0 ? names.usage(snapshots).stored() : 0);
}

// Writers are expected to continue at their recent rate. Otherwise they would fill a small disk before a purge has freed
// anything. The limit is for clones and sparse files, which only seem to take space.
std::uint64_t TrashService::expected_bytes(Instant now) {
  constexpr std::uint64_t kExpectedChunksMax = 6;
  while (!written_.empty() && written_.front().when + kFreedAfter <= now) written_.pop_front();
  std::uint64_t bytes = 0;
  for (const Given& one : written_) bytes += one.bytes;
  return std::min(bytes, kExpectedChunksMax * state_.chunk_size());
}

Task<> TrashService::make_room() {
  const Instant now = endpoint_->executor().now();
  while (!given_.empty() && given_.front().when + kFreedAfter + LocatedChunks::kKept <= now) given_.pop_front();
  const std::uint64_t expected = expected_bytes(now);
  const ClusterSpace space = space_ && held_back_().empty() ? space_(expected) : ClusterSpace();
  std::uint64_t due = space.due_from_trash;
  std::function<bool(const Chunk&)> frees_room;
  for (const auto& [server, bytes] : space.due_for_replicas) due = std::max(due, bytes);
  if (space.due_from_trash == 0) {
    frees_room = [&space](const Chunk& chunk) {
      const auto is_short = [&space](ServerId member) { return space.due_for_replicas.contains(member); };
      return std::ranges::any_of(chunk.configuration.members, is_short);
    };
  }
  if (had_space_at_ == 0 || (due == 0 && !space.few_fit)) had_space_at_ = journal_.now() + to_ms(kTick);
  std::uint64_t from_turnover = 0, maybe_pending = 0;
  bool gave_recently = false;
  for (const Given& one : given_) {
    // Chunks that a client may be reading are freed later, and a new leader must assume that of all.
    if (one.when + kFreedAfter <= now) {
      maybe_pending += one.is_turnover ? one.bytes : 0;
      continue;
    }
    gave_recently = true;
    due -= std::min(due, one.bytes);
    if (one.is_turnover) from_turnover += one.bytes;
  }
  const std::optional<TrashItem> after = std::exchange(searched_, std::nullopt);
  if (due == 0) co_return;
  RoomPlan plan = co_await find_turnover(due, frees_room);
  due -= std::min(due, plan.bytes);
  from_turnover += plan.bytes;
  const auto purge_planned = [&](bool is_turnover) {
    log::write_limited(log::Level::warn, "trash_gives_way", {{"items", plan.items.size()}, {"bytes", plan.bytes}});
    given_.push_back({now, plan.bytes, is_turnover});
    return purge_early(plan.items, std::max(had_space_at_, journal_.now() - to_ms(10min)));
  };
  if (!plan.items.empty()) co_await purge_planned(true);
  // `due` includes a margin, which is not worth other items while turnover provides much of it, or has more to give.
  if (from_turnover > due / 4 || maybe_pending >= due || plan.items.size() >= kPurgedAtOnce) co_return;
  plan = plan_room(state_, due, frees_room, after);
  if (plan.items.empty()) {
    searched_ = std::move(plan.last);
    if (!searched_ && !gave_recently && from_turnover == 0 && space.few_fit && space_(0).due_from_trash > 0)
      co_await release_held_packs();
    co_return;
  }
  co_await purge_planned(false);
}

Task<RoomPlan> TrashService::find_turnover(std::uint64_t due, std::function<bool(const Chunk&)> frees_room) {
  Executor& executor = endpoint_->executor();
  if (executor.now() >= no_turnover_until_) {
    no_turnover_.reset();
    no_turnover_until_ = executor.now() + 1min;
  }
  while (true) {
    RoomPlan plan = plan_room_from_turnover(state_, due, frees_room, no_turnover_);
    if (!plan.items.empty() || !plan.last) co_return plan;
    no_turnover_ = std::move(plan.last);
    co_await executor.sleep(2ms);
  }
}

Task<> TrashService::purge_early(std::vector<InodeId> items, WallMs needed_since) {
  add_companions(state_.names().trash(), items);
  ExpireOp expire{std::move(items), needed_since};
  (void)co_await journal_.commit(std::move(expire));
}

// The last resort: a restore of the last backup will lack the small files that have moved out of these packs.
Task<> TrashService::release_held_packs() {
  const std::optional<WallMs> oldest = state_.pack_holds().oldest();
  if (!oldest) co_return;
  log::write_limited(log::Level::warn, "backup_gives_way", {{"then", "take a new backup"}});
  const HoldPacksOp release{.release_before = *oldest + 1};
  (void)co_await journal_.commit(release);
}

// Items that a mount may have open, or that a backup needs, stay.
Task<> TrashService::free_memory() {
  if (memory_ == nullptr || !memory_->needs_trash() || !held_back_().empty()) co_return;
  const Trash& trash = state_.names().trash();
  if (const std::optional<TrashItem> next = trash.first(); !next || next->until == Trash::kNow) co_return;
  ExpireOp expire;
  const RoomPlan turnover = co_await find_turnover(UINT64_MAX, {});
  std::uint64_t names = 0;
  for (const InodeId item : least_valuable_items(state_, turnover, kPurgedAtOnce)) {
    if (names < kPurgedAtOnce) expire.items.push_back(item);
    names += state_.names().whole(item).names();
  }
  if (expire.items.empty()) co_return;
  log::write_limited(log::Level::warn, "trash_gives_way", {{"items", expire.items.size()}, {"for", "memory"}});
  co_await purge_early(std::move(expire.items), journal_.now() - to_ms(1min));
}

Task<> TrashService::delete_due() {
  if (held_back_().empty() && state_.undeletes().has_expired(journal_.now()))
    (void)co_await journal_.commit(PurgeOp{kPerOp});
  for (int ops = 0; ops < kOpsPerTick; ++ops) {
    if (!held_back_().empty()) co_return;
    const Trash& trash = state_.names().trash();
    const std::optional<TrashItem> next = trash.first();
    if (!next) co_return;
    if (next->until > journal_.now()) {
      // Lingering items may be open, so they have a limit of their own and never make way for the others.
      const bool lingering = trash.lingering().size() > std::max(settings_.items_max, kLingeringMin);
      const std::size_t items = lingering ? trash.lingering().size() : trash.size() - trash.lingering().size();
      if (items <= settings_.items_max) co_return;
      log::write_limited(log::Level::warn, "trash_full", {{"items", items}, {"path", next->path}});
      ExpireOp expire;
      const std::size_t many = std::min<std::size_t>(items - settings_.items_max, kPurgedAtOnce);
      if (lingering) {
        trash.walk(0, {}, [&](const TrashItem& item) {
          if (item.removed == kLingering) expire.items.push_back(item.inode);
          return expire.items.size() < many;
        });
      } else {
        expire.items = least_valuable_items(state_, co_await find_turnover(UINT64_MAX, {}), many);
      }
      co_await purge_early(std::move(expire.items), journal_.now());
    }
    PurgeOp purge{kPerOp};
    (void)co_await journal_.commit(std::move(purge));
  }
}

}  // namespace gfs::master
