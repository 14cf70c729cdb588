#include "chunkserver/repair/scrubber.h"

#include <algorithm>

#include "base/disk/small_file.h"
#include "base/log.h"
#include "base/probe.h"
#include "chunkserver/format/block_checksums.h"
#include "chunkserver/monitoring/counters.h"

namespace gfs::chunkserver {

namespace {

constexpr const char* kPath = "scrub";
constexpr std::size_t kPage = 1024;
constexpr Duration kAskTime = 5s;
constexpr Duration kMeasurePausePerChunk = 5ms;  // so that the CPU time of measuring does not grow with the data

}  // namespace

Task<> Scrubber::run() {
  if (settings_.pass <= Duration::zero()) co_return;
  co_await load();
  co_await measure();
  while (true) {
    const bool done = co_await step();
    if (!done) co_await endpoint_.executor().sleep(kBetween);
    if (cursor_ == saved_ || endpoint_.executor().now() < save_at_) continue;
    save_at_ = endpoint_.executor().now() + kSaveEvery;
    if (endpoint_.executor().now() >= measure_at_) co_await measure();  // chunks grow meanwhile
    Result<> saved = co_await save().outcome();
    if (!saved) log::write_limited(log::Level::warn, "scrub_cursor_not_written", {{"why", saved.error().text()}});
  }
}

Task<> Scrubber::load() {
  Result<bool> exists = co_await disk_.exists(kPath).outcome();
  if (exists && *exists) {
    Result<std::shared_ptr<File>> file = co_await disk_.open(kPath, Disk::Mode::read).outcome();
    Result<Bytes> bytes;
    if (file) bytes = co_await (*file)->read(0, 4096).outcome();
    Result<ScrubCursor> cursor = fail(Code::corrupt, "scrub: it cannot be read");
    if (file && bytes) cursor = decode_scrub_cursor(*bytes);
    if (cursor) {
      cursor_ = *cursor;
    } else {
      log::warn("scrub_cursor_damaged", {{"why", cursor.error().text()}, {"then", "the pass begins again"}});
    }
  }
  saved_ = cursor_;
  loaded_ = true;
}

Task<> Scrubber::save() {
  Semaphore::Held turn = co_await saving_.take(1);
  const ScrubCursor saving = cursor_;
  co_await replace_small(disk_, kPath, encode_scrub_cursor(saving));
  saved_ = saving;
}

// Other tasks run between two pages.
Task<> Scrubber::measure() {
  std::uint64_t bytes = 0;
  for (ChunkHandle at;;) {
    const std::vector<ChunkInfo> page = disks_.page(at, kPage);
    for (const ChunkInfo& one : page) bytes += one.length;
    if (page.size() < kPage) break;
    at = page.back().handle;
    co_await endpoint_.executor().sleep(Duration::zero());
  }
  bytes_held_ = bytes;
  measure_at_ = endpoint_.executor().now() + kMeasurePausePerChunk * static_cast<std::int64_t>(disks_.count());
}

Duration Scrubber::unverified_for() const {
  const WallMs since = cursor_.ended != 0 ? cursor_.ended : cursor_.begun;
  return std::chrono::milliseconds(since == 0 || disks_.count() == 0 ? 0 : std::max<WallMs>(wall() - since, 0));
}

void Scrubber::begin_pass() {
  cursor_.at = {};
  cursor_.begun = std::max<WallMs>(wall(), 1);
  cursor_.chunks = cursor_.bytes = cursor_.bad = cursor_.differing = 0;
}

std::uint64_t Scrubber::rate() const {
  const bool yields = pace_.yield_rate() > 0 && pace_.serves_clients(endpoint_.executor().now());
  if (cursor_.hurried && !yields) return settings_.rate_max;
  // Spreads the remaining bytes over the remaining time; a tenth of the time is reserved for new data.
  const std::int64_t pass = to_ms(settings_.pass);
  const std::int64_t left_ms = std::max(pass * 9 / 10 - (wall() - cursor_.begun), pass / 100);
  const auto seconds = static_cast<std::uint64_t>(std::max<std::int64_t>(left_ms / 1000, 1));
  const std::uint64_t left = bytes_held_ - std::min(bytes_held_, cursor_.bytes);
  std::uint64_t even = std::max(left / seconds, kRateLeast);
  if (cursor_.hurried) even = std::max(even, pace_.yield_rate());
  return settings_.rate_max == 0 ? even : std::min(even, settings_.rate_max);
}

Task<bool> Scrubber::step() {
  if (cursor_.paused) co_return false;
  // The clock was set back. Else this pass would have years left.
  if (cursor_.begun > wall()) cursor_.begun = std::max<WallMs>(wall(), 1);
  if (cursor_.begun == 0) {
    // If the clock went back, a pass begins early, which does no harm.
    const bool due = cursor_.ended == 0 || cursor_.hurried || wall() < cursor_.ended ||
                     wall() - cursor_.ended >= to_ms(settings_.pass) / 10;
    if (!due || disks_.count() == 0) co_return false;
    begin_pass();
    co_await measure();
  }
  const std::vector<ChunkInfo> next = disks_.page(cursor_.at, 1);
  if (next.empty()) {
    log::info(
        "scrub_pass_ended",
        {{"chunks", cursor_.chunks}, {"bytes", cursor_.bytes}, {"bad", cursor_.bad}, {"differing", cursor_.differing}});
    cursor_.ended = wall();
    cursor_.begun = 0;
    cursor_.hurried = false;
    cursor_.last_bad = cursor_.bad;
    cursor_.last_differing = cursor_.differing;
    cursor_.chunks = cursor_.bytes = cursor_.bad = cursor_.differing = 0;
    save_at_ = {};
    co_return true;
  }
  const ChunkHandle handle = next.front().handle;
  const WallMs pass = cursor_.begun;
  if (!next.front().damaged) co_await read_all(handle);
  // If the pass was restarted meanwhile, the new cursor stays. If it was paused, this chunk is read again.
  if (cursor_.begun != pass || cursor_.paused) co_return true;
  cursor_.at = handle;
  ++cursor_.chunks;
  co_return true;
}

Task<> Scrubber::read_all(ChunkHandle handle) {
  const WallMs pass = cursor_.begun;
  (void)co_await disks_.store_of(handle).repairs().repair_files(handle).outcome();
  for (std::uint32_t first = 0;;) {
    const Instant begun = endpoint_.executor().now();
    Result<VerifiedPart> part = co_await disks_.store_of(handle).reads().verify_part(handle, first).outcome();
    if (!part) {
      // The chunk is gone, or cannot be read, which the store has reported.
      if (part.error().code == Code::corrupt && cursor_.begun == pass) ++cursor_.bad;  // its metadata file is damaged
      if (part.error().code != Code::not_found)
        log::write_limited(log::Level::warn, "scrub_not_read", {{"chunk", handle}, {"why", part.error().text()}});
      co_return;
    }
    if (cursor_.begun != pass || cursor_.paused) co_return;
    cursor_.bytes += part->bytes;
    const std::uint64_t blocks = (part->bytes + kBlockSize - 1) / kBlockSize;
    counted.scrubbed_blocks += blocks - std::min<std::uint64_t>(blocks, part->bad.size());
    counted.bad_blocks += part->bad.size();
    const bool bad = !part->bad.empty();
    if (bad) {
      PROBE("the scrubber found a bad block");
      ++cursor_.bad;
    }
    const Instant now = endpoint_.executor().now();
    if (const Duration pause = pace_.pause_after(now - begun, now); pause > Duration::zero())
      co_await endpoint_.executor().sleep(pause);
    co_await pace(std::max<std::uint64_t>(part->bytes, kBlockSize));
    if (bad) co_return;  // the repair reads the rest
    first = part->next;
    if (part->last) break;
  }
  Result<> compared = co_await compare(handle).outcome();
  if (!compared) {
    log::write_limited(log::Level::debug, "scrub_not_compared", {{"chunk", handle}, {"why", compared.error().text()}});
  }
}

Task<std::optional<Scrubber::Difference>> Scrubber::difference(ChunkHandle handle) {
  const bus::ReplicaState here = co_await disks_.store_of(handle).reads().state(handle);
  if (is_mutating(handle)) co_return std::nullopt;
  bus::FindChunk::Reply found = co_await master_.find_chunk(handle);
  Difference seen;
  seen.own = {here.version, here.serial, here.digest};
  bool member = false;
  for (const bus::ListChunks::Holder& holder : found.chunk.members) {
    if (!holder.member || holder.state != "ok") continue;
    if (holder.server == self_) {
      member = true;
      continue;
    }
    bus::InspectChunk ask{handle, false};
    bus::CallOptions options;
    options.deadline = kAskTime;
    options.receiver = holder.server;
    bus::InspectChunk::Reply there = co_await endpoint_.call(bus::Peer::at(holder.address), std::move(ask), options);
    if (there.mutating) co_return std::nullopt;
    const std::uint32_t digest = state_digest(there.length, there.sealed, there.checksums, there.records_digest);
    seen.others.push_back({there.version, there.serial, digest});
  }
  const bool differs = std::ranges::any_of(seen.others, [&](const Content& one) { return one != seen.own; });
  if (!member || !differs) co_return std::nullopt;
  co_return seen;
}

// Members are not read at the same moment, so mutations can look like a difference. Only a difference that is the same
// twice counts.
Task<> Scrubber::compare(ChunkHandle handle) {
  const std::optional<Difference> first = co_await difference(handle);
  if (!first) co_return;
  co_await endpoint_.executor().sleep(kIdle);
  const std::optional<Difference> again = co_await difference(handle);
  if (!again || again->own != first->own || again->others != first->others) co_return;
  const Content& other = again->others.front();
  if (other.version != again->own.version) co_return;  // a new version is beginning
  PROBE("the scrubber found a replica that differs from the others");
  ++cursor_.differing;
  const bool alike = std::ranges::all_of(again->others, [&](const Content& one) { return one == other; });
  log::error("replica_differs", {{"chunk", handle},
                                 {"version", again->own.version},
                                 {"serial", again->own.serial},
                                 {"others", again->others.size()},
                                 {"others_alike", alike}});
  // A replica that is ahead has what the others lack. Check also that nothing has changed here since the comparison.
  const bool lacks =
      other.serial > again->own.serial || (other.serial == again->own.serial && again->others.size() > 1);
  const bus::ReplicaState here = co_await disks_.store_of(handle).reads().state(handle);
  if (alike && lacks && Content{here.version, here.serial, here.digest} == again->own) {
    disks_.store_of(handle).repairs().distrust(
        handle, "it verifies, but the other replicas agree on other content: a write was lost");
  }
}

Task<> Scrubber::pace(std::uint64_t bytes) {
  const std::uint64_t rate = this->rate();
  if (rate == 0) co_return;
  const Instant now = endpoint_.executor().now();
  const Instant turn = std::max(now, next_);
  next_ = turn + std::chrono::nanoseconds(bytes * 1'000'000'000 / rate);
  if (next_ > now) co_await endpoint_.executor().sleep(next_ - now);
}

Task<bus::ScrubStatus::Reply> Scrubber::status(bus::ScrubStatus, bus::Caller) {
  bus::ScrubStatus::Reply reply;
  reply.off = settings_.pass <= Duration::zero();
  reply.paused = cursor_.paused;
  reply.hurried = cursor_.hurried;
  reply.at = cursor_.at;
  reply.begun_ms = cursor_.begun;
  reply.chunks = cursor_.chunks;
  reply.bytes = cursor_.bytes;
  reply.bad = cursor_.bad;
  reply.differing = cursor_.differing;
  reply.chunks_held = disks_.count();
  reply.bytes_held = bytes_held_;
  reply.ended_ms = cursor_.ended;
  reply.last_bad = cursor_.last_bad;
  reply.last_differing = cursor_.last_differing;
  reply.rate = reply.off || reply.paused ? 0 : rate();
  co_return reply;
}

Task<bus::Done> Scrubber::control(bus::ControlScrub ask, bus::Caller) {
  if (settings_.pass <= Duration::zero())
    co_await fail(Code::refused, "server {}: scrubbing is off (setting scrub_pass)", self_);
  if (!loaded_) co_await fail(Code::unavailable, "server {}: it is still starting", self_);
  switch (ask.order) {
    case bus::ScrubOrder::start:
      cursor_.paused = false;
      cursor_.hurried = true;
      begin_pass();
      co_await measure();
      break;
    case bus::ScrubOrder::pause:
      cursor_.paused = true;
      break;
    case bus::ScrubOrder::resume:
      cursor_.paused = false;
      break;
    default:
      co_await fail(Code::invalid_argument, "{} is not an order to the scrubber", static_cast<int>(ask.order));
  }
  // The order must survive a restart, so it is written before the answer.
  co_await save();
  log::info("scrub_ordered", {{"order", static_cast<int>(ask.order)}});
  co_return bus::Done{};
}

}  // namespace gfs::chunkserver
