#include "master/services/trash_service.h"

#include <algorithm>

#include "base/log.h"
#include "master/namespace/tree_walk.h"
#include "master/services/answers/name_answers.h"

namespace gfs::master {

namespace {

constexpr std::size_t kPurgedAtOnce = 1000;
constexpr std::uint64_t kLingeringMin = 100'000;  // items that may linger, however small the trash is
constexpr WallMs kNoteAfter = 10ll * 60 * 1000;
constexpr std::size_t kLookedAtOnce = 10'000;
constexpr Duration kFreedAfter = 12s;            // from the end of an item to free space on a full server
constexpr std::uint64_t kUnknownSize = 1 << 20;  // of a file whose writer died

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
  if (const auto item = state_.names().trash().find(ask.item)) {
    co_await check_path_lengths(state_.names(), ask.item, item->path, ask.path);
  }
  RestoreOp op{ask.item, ask.path, ask.parents};
  Decision restored = co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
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
    co_await endpoint_->executor().sleep(kTick);
    const Result<> room = co_await make_room().outcome();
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
      !state_.alerts().all().empty() || !state_.schedules().all().empty() || !state_.mounts().all().empty() ||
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

Task<> TrashService::make_room() {
  const Instant now = endpoint_->executor().now();
  while (!given_.empty() && given_.front().when + kFreedAfter <= now) given_.pop_front();
  std::uint64_t due = due_ && held_back_().empty() ? due_() : 0;
  for (const Given& one : given_) due -= std::min(due, one.bytes);
  if (due == 0) co_return;
  const Namespace& names = state_.names();
  ExpireOp expire;
  std::uint64_t bytes = 0;
  std::size_t looked = 0;
  names.trash().walk(Trash::kNow + 1, {}, [&](const TrashItem& item) {
    const Inode& inode = *names.inode(names.resolve(item.inode));
    const bool file = inode.type == FileType::file;
    const Usage below =
        file ? Usage{.files = inode.chunks, .bytes = names.whole(item.inode).bytes} : names.usage(item.inode);
    if (below.files > 0) {  // the others free nothing
      expire.items.push_back(item.inode);
      bytes += below.bytes > 0 ? below.bytes : kUnknownSize;
    }
    return bytes < due && expire.items.size() < kPurgedAtOnce && ++looked < kLookedAtOnce;
  });
  if (expire.items.empty()) co_return;
  log::write_limited(log::Level::warn, "trash_gives_way", {{"items", expire.items.size()}, {"bytes", bytes}});
  given_.push_back({now, bytes});
  (void)co_await journal_.commit(std::move(expire));
}

Task<> TrashService::delete_due() {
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
      trash.walk(0, {}, [&](const TrashItem& item) {
        if ((item.removed == kLingering) == lingering) expire.items.push_back(item.inode);
        return expire.items.size() < many;
      });
      (void)co_await journal_.commit(std::move(expire));
    }
    PurgeOp purge{kPerOp};
    (void)co_await journal_.commit(std::move(purge));
  }
}

}  // namespace gfs::master
