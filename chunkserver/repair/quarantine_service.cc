#include "chunkserver/repair/quarantine_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/probe.h"
#include "base/runtime/task_group.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kTurn = 1s;
constexpr Duration kJump = 10min;
constexpr std::size_t kItemsMax = 64;
constexpr std::size_t kPurgedPerTurn = 64;
constexpr std::uint32_t kHeldMax = 4096;
constexpr std::uint32_t kListedMax = 1024;
constexpr std::uint32_t kPurgedMax = 256;
constexpr std::size_t kRestoredMax = 4096;
constexpr std::uint64_t kAllowedForMax = 7ull * 24 * 3600 * 1000;

}  // namespace

void QuarantineService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&QuarantineService::list_held>(*this);
  endpoint.serve<&QuarantineService::collect>(*this);
  endpoint.serve<&QuarantineService::note_dropped>(*this);
  endpoint.serve<&QuarantineService::allow>(*this);
  endpoint.serve<&QuarantineService::restore>(*this);
  endpoint.serve<&QuarantineService::purge>(*this);
  endpoint.serve<&QuarantineService::list_quarantine>(*this);
}

Task<> QuarantineService::run() {
  if (const Result<TurnoverFile::Saved> saved = co_await file_.load().outcome()) earlier_ = *saved;
  while (true) {
    co_await executor_.sleep(kTurn);
    Result<> done = co_await turn().outcome();
    if (!done) log::write_limited(log::Level::warn, "quarantine_not_purged", {{"reason", done.error().text()}});
  }
}

Task<> QuarantineService::turn() {
  if (on_turn) on_turn();
  std::erase_if(restored_, [this](const auto& one) { return one.second <= executor_.now(); });
  const std::int64_t now_ms = master_.master_now();
  if (now_ms == 0) co_return;
  remember_earlier_lives(now_ms);
  count_arrivals();
  (void)co_await file_.save({now_ms, limit_.turnover()}).outcome();  // a full disk must still be purged
  if (jumped_ahead(now_ms)) {
    put_off_until_ = executor_.now() + settings_.quarantine;
    log::warn("purge_put_off", {{"reason", "the master's time jumped ahead"}});
  }
  // Files of the new epoch may need replicas that went into quarantine before it began.
  const bool new_epoch = now_ms < master_.epoch_since() + to_ms(settings_.quarantine);
  if (executor_.now() >= put_off_until_ && !new_epoch) {
    (void)co_await disks_.purge(now_ms - to_ms(settings_.quarantine), kPurgedPerTurn);
  }
  Purged early = co_await disks_.make_room(DiskSet::Below::low, new_epoch ? master_.epoch_since() : 0);
  if (new_epoch && settings_.purge_when_full && early.chunks == 0)
    early = co_await disks_.make_room(DiskSet::Below::full, 0);
  if (early.chunks == 0) co_return;
  PROBE("a full disk's quarantine was purged");
  log::write_limited(log::Level::info, "quarantine_gives_way", {{"chunks", early.chunks}, {"bytes", early.bytes}});
}

QuarantineLimit::Stock QuarantineService::stock() const {
  const Quarantines quarantined = disks_.quarantined();
  const std::uint64_t used = disks_.totals().used;
  return {.held = {disks_.count(), used - std::min(used, quarantined.bytes())},
          .quarantined = {quarantined.size(), quarantined.bytes()}};
}

void QuarantineService::count_arrivals() {
  const QuarantineLimit::Amount before = std::exchange(counted_, {disks_.made(), disks_.grown()});
  const QuarantineLimit::Amount came{counted_.replicas - before.replicas, counted_.bytes - before.bytes};
  limit_.came(came, came.replicas + came.bytes > 0 ? stock().held : QuarantineLimit::Amount(), executor_.now());
}

bool QuarantineService::jumped_ahead(std::int64_t now_ms) {
  const Instant now = executor_.now();
  const bool jumped = seen_ms_ != 0 && now_ms - seen_ms_ > to_ms(now - seen_at_ + kJump);
  seen_ms_ = now_ms;
  seen_at_ = now;
  return jumped;
}

// Clients send these orders to the master, which knows what is needed and forwards them.
Result<> QuarantineService::check_sender(const bus::Caller& caller) {
  if (caller.role == bus::kMaster) return {};
  return fail(Code::not_allowed, "only a master may request this: send the request to the master");
}

Result<std::int64_t> QuarantineService::time() const {
  const std::int64_t now_ms = master_.master_now();
  if (now_ms == 0) return fail(Code::unavailable, "the master's time is not known here yet");
  return now_ms;
}

Task<bus::ListHeld::Reply> QuarantineService::list_held(bus::ListHeld ask, bus::Caller) {
  const std::size_t limit = std::clamp<std::uint32_t>(ask.limit, 1, kHeldMax);
  bus::ListHeld::Reply reply;
  for (const ChunkInfo& chunk : disks_.page(ask.after, limit)) {
    reply.chunks.push_back({chunk.handle, chunk.version, chunk.fence, chunk.length});
  }
  reply.last = reply.chunks.size() < limit;
  const std::int64_t now_ms = master_.master_now(), since_ms = master_.epoch_since();
  if (now_ms != 0 && since_ms != 0) reply.followed_ms = std::max<std::int64_t>(0, now_ms - since_ms);
  co_return reply;
}

Task<bus::CollectChunks::Reply> QuarantineService::collect(bus::CollectChunks ask, bus::Caller) {
  if (ask.items.size() > kItemsMax) {
    co_await fail(Code::invalid_argument, "{} replicas to collect: at most {} in one order", ask.items.size(),
                  kItemsMax);
  }
  co_return co_await detached(tasks_, collect_now(std::move(ask)));
}

Task<bus::CollectChunks::Reply> QuarantineService::collect_now(bus::CollectChunks ask) {
  Semaphore::Held turn = co_await orders_.take(1);
  bus::CollectChunks::Reply reply;
  for (const bus::CollectChunks::Item& item : ask.items) {
    const Done done = co_await collect_one(item, ask.index, ask.ordered);
    reply.done.push_back(done);
  }
  reply.collected_bytes = collected_bytes_;
  co_return reply;
}

Task<bus::NoteDropped::Reply> QuarantineService::note_dropped(bus::NoteDropped ask, bus::Caller) {
  if (ask.chunks.size() > bus::NoteDropped::kChunksMax) {
    co_await fail(Code::invalid_argument, "{} deleted chunks: at most {} in one request", ask.chunks.size(),
                  bus::NoteDropped::kChunksMax);
  }
  remember_earlier_lives(co_await time());
  count_arrivals();
  const DiskSet::Totals totals = disks_.totals();
  const FreeSpace space{totals.capacity, totals.free, limit_.chunk_size()};
  bus::NoteDropped::Reply reply;
  for (const ChunkHandle handle : ask.chunks) {
    const std::optional<ChunkInfo> held = disks_.find(handle);
    if (held) limit_.note_deleted(held->length, executor_.now(), space);
    reply.lengths.push_back(held ? held->length : 0);
  }
  co_return reply;
}

Task<QuarantineService::Done> QuarantineService::collect_one(bus::CollectChunks::Item item, std::uint64_t index,
                                                             bool ordered) {
  const std::int64_t now_ms = co_await time();
  const std::optional<ChunkInfo> held = disks_.find(item.handle);
  if (!held) co_return Done::gone;
  if (restored_.contains(item.handle)) co_return Done::busy;
  remember_earlier_lives(now_ms);
  const bool is_stale = item.why == bus::Garbage::stale;
  const QuarantineLimit::Stock before = stock();
  if (!ordered && is_stale && !limit_.allows_stale(before, executor_.now())) co_return Done::busy;
  if (!ordered && !is_stale && !limit_.allows(held->length, before, executor_.now())) {
    PROBE("a server refused to collect more");
    log::write_limited(
        log::Level::warn, "collection_refused",
        {{"chunk", item.handle},
         {"reason", "more replicas than the limit allows in this time: an operator must allow it (gfs-cli gc allow)"}});
    co_return Done::refused;
  }
  Result<> done = co_await disks_.store_of(item.handle)
                      .moves()
                      .quarantine(item.handle, item.version, item.fence, item.why, now_ms)
                      .outcome();
  if (done) {
    if (!ordered && !is_stale) limit_.took(held->length, before, executor_.now());
    if (!ordered && is_stale) limit_.took_stale(before);
    collected_bytes_ += static_cast<std::int64_t>(held->length);
    const std::optional<Quarantined> away = disks_.quarantined().newest(item.handle);
    if (on_collected && away) on_collected(item.handle, away->version, item.why, index);
    co_return Done::quarantined;
  }
  switch (done.error().code) {
    case Code::not_found:
      co_return Done::gone;
    case Code::stale_version:
      PROBE("a late order to collect a replica was refused");
      co_return Done::newer;
    case Code::conflict:
    case Code::unavailable:
      co_return Done::busy;
    default:
      log::write_limited(log::Level::warn, "chunk_not_quarantined",
                         {{"chunk", item.handle}, {"reason", done.error().text()}});
      co_return Done::failed;
  }
}

void QuarantineService::remember_earlier_lives(std::int64_t now_ms) {
  if (std::exchange(remembered_, true)) return;
  const Instant now = executor_.now();
  const auto when = [&](WallMs time) { return now - std::chrono::milliseconds(std::max<WallMs>(now_ms - time, 0)); };
  // The file's time may be in the future, because an election or a restart sets the master's time back.
  if (earlier_ && earlier_->time < now_ms - to_ms(settings_.quarantine)) earlier_.reset();
  if (earlier_) limit_.resume(earlier_->turnover, when(earlier_->time));
  // Replicas that went after the file was written.
  std::vector<Quarantined> later = disks_.quarantined().page({}, 0, SIZE_MAX);
  std::erase_if(later, [this](const Quarantined& one) {
    return one.why == Garbage::stale || (earlier_ && one.since < earlier_->time);
  });
  std::ranges::sort(later, {}, &Quarantined::since);
  // Replicas that are older than the window count as charged until the quarantine has had time to empty.
  const Instant oldest = now - 2 * settings_.limit.replicas.window;
  for (const Quarantined& one : later) limit_.took_earlier(one.bytes, std::max(when(one.since), oldest));
}

Task<bus::AllowCollection::Reply> QuarantineService::allow(bus::AllowCollection ask, bus::Caller caller) {
  co_await check_sender(caller);
  if (ask.for_ms > kAllowedForMax) {
    co_await fail(Code::invalid_argument, "collection cannot be allowed for longer than 7 days");
  }
  remember_earlier_lives(co_await time());
  limit_.allow(ask.up_to, executor_.now() + std::chrono::milliseconds(ask.for_ms));
  log::info("collection_allowed", {{"up_to", ask.up_to}, {"for_ms", ask.for_ms}});
  co_return bus::AllowCollection::Reply{1};
}

Task<bus::RestoreChunk::Reply> QuarantineService::restore(bus::RestoreChunk ask, bus::Caller caller) {
  co_await check_sender(caller);
  const ChunkInfo chunk = co_await disks_.restore(ask.handle, ask.at_least);
  if (restored_.size() >= kRestoredMax) restored_.erase(restored_.begin());
  restored_[ask.handle] = executor_.now() + settings_.quarantine;
  co_return bus::RestoreChunk::Reply{chunk.version, chunk.length};
}

Task<bus::PurgeQuarantine::Reply> QuarantineService::purge(bus::PurgeQuarantine ask, bus::Caller caller) {
  co_await check_sender(caller);
  const std::int64_t now_ms = co_await time();
  const std::int64_t age = static_cast<std::int64_t>(std::min<std::uint64_t>(ask.older_than_ms, now_ms));
  const std::size_t limit = std::clamp<std::uint32_t>(ask.limit, 1, kPurgedMax);
  // If no minimum age is given, replicas that went into quarantine in this millisecond count, too.
  const std::int64_t before = now_ms - age + 1;
  const Purged purged = co_await disks_.purge(before, limit);
  co_return bus::PurgeQuarantine::Reply{purged.chunks, purged.bytes, disks_.quarantined().any_older_than(before)};
}

Task<bus::ListQuarantine::Reply> QuarantineService::list_quarantine(bus::ListQuarantine ask, bus::Caller) {
  const std::size_t limit = std::clamp<std::uint32_t>(ask.limit, 1, kListedMax);
  bus::ListQuarantine::Reply reply;
  for (const Quarantined& one : disks_.quarantined().page(ask.after, ask.after_number, limit)) {
    reply.entries.push_back({one.handle, one.lsn, one.version, one.since, one.bytes, one.why});
  }
  reply.last = reply.entries.size() < limit;
  reply.now_ms = master_.master_now();
  reply.quarantine_ms = static_cast<std::uint64_t>(to_ms(settings_.quarantine));
  co_return reply;
}

}  // namespace gfs::chunkserver
