#include "chunkserver/primary/growth_feed.h"

#include <algorithm>

#include "base/mutant.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kGrowthWaitMax = 5s;
constexpr Duration kPollsEndAfter = 10s;
constexpr std::size_t kWrittenPerReply = 1024, kScannedPerReply = 2048;

}  // namespace

Task<bus::AwaitGrowth::Reply> GrowthFeed::await(bus::AwaitGrowth ask, bus::Caller) {
  const bool continues = polled_ && ask.after == requests_;
  if (!continues && !(ask.after != 0 && MUTANT("lost_growth_not_repeated"))) scanned_ = ChunkHandle{};
  polled_ = executor_.now();
  bus::AwaitGrowth::Reply reply{.next = ++requests_, .chunks = {}};
  for (const ChunkHandle handle : ask.again) {
    if (disks_.find(handle)) written_.insert(handle);
  }
  changed_.tell();  // ends an earlier request
  if (written_.empty() && !scanned_) {
    const Instant until = executor_.now() + std::min<Duration>(std::chrono::milliseconds(ask.wait_ms), kGrowthWaitMax);
    (void)co_await with_deadline(executor_, until, "growth", wait_for_write()).outcome();
  }
  if (reply.next != requests_) co_await fail(Code::conflict, "a later request for growth has replaced this one");
  take_written(reply);
  continue_scan(reply);
  co_return reply;
}

Task<> GrowthFeed::wait_for_write() {
  if (written_.empty()) co_await changed_.wait();
}

void GrowthFeed::note(ChunkHandle handle) {
  if (!polled_) return;
  if (executor_.now() - *polled_ > kPollsEndAfter) {
    polled_.reset();
    written_.clear();
    return;
  }
  written_.insert(handle);
  changed_.tell();
}

void GrowthFeed::take_written(bus::AwaitGrowth::Reply& reply) {
  for (std::size_t count = 0; count < kWrittenPerReply && !written_.empty(); ++count) {
    auto next = written_.upper_bound(listed_last_);
    if (next == written_.end()) next = written_.begin();
    listed_last_ = *next;
    written_.erase(next);
    add(listed_last_, reply);
  }
}

// Secondaries list their appended chunks too, because the primary may have failed before it could.
void GrowthFeed::continue_scan(bus::AwaitGrowth::Reply& reply) {
  if (!scanned_) return;
  const std::vector<ChunkInfo> page = disks_.page(*scanned_, kScannedPerReply);
  for (const ChunkInfo& held : page) {
    if (held.appended || order_.leads(held.handle).value != 0) add(held.handle, reply);
  }
  scanned_ = page.size() == kScannedPerReply ? std::optional(page.back().handle) : std::nullopt;
}

void GrowthFeed::add(ChunkHandle handle, bus::AwaitGrowth::Reply& reply) const {
  const Version version = order_.leads(handle);
  if (const std::optional<CommittedTo> to = order_.committed(handle, version)) {
    reply.chunks.push_back({handle, version, to->length, true});
  } else if (const std::optional<ChunkInfo> held = disks_.find(handle)) {
    reply.chunks.push_back({handle, held->version, held->length, false});
  }
}

}  // namespace gfs::chunkserver
