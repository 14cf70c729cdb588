#include "master/files/shadow/shipping_service.h"

#include <algorithm>
#include <utility>

#include "base/encoding/crc32c.h"

namespace gfs::master {

namespace {

constexpr Duration kWaitMax = 10s;
constexpr std::size_t kQuestionsMax = 2;  // held calls per shadow
constexpr std::size_t kCheckpointPiece = 512 << 10;

}  // namespace

void ShippingService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&ShippingService::ship>(*this);
  endpoint.serve<&ShippingService::fetch>(*this);
}

Result<std::shared_ptr<EntryReader>> ShippingService::admit(const bus::Caller& caller) {
  if (std::shared_ptr<EntryReader> shadow = shadows_.admit(caller.peer.text(), now())) return shadow;
  return fail(Code::overloaded, "{} shadows follow this master already", shadows_.count(now()));
}

Task<bus::ShipLog::Reply> ShippingService::ship(bus::ShipLog ask, bus::Caller caller) {
  const std::shared_ptr<EntryReader> shadow = co_await admit(caller);
  bus::ShipLog::Reply reply;
  reply.epoch = settings_.epoch;
  reply.term = log_.term();
  const bool same_log = ask.epoch == 0 || ask.epoch == settings_.epoch;
  if (same_log && entries_.reaches(ask.after)) {
    reply.other = !co_await is_same(ask, shadow);
    if (!reply.other && ask.after == recent_.last()) {
      if (recent_.waiting() >= kQuestionsMax * settings_.shadows_max)
        co_await fail(Code::overloaded, "{} shadows wait for the log already", recent_.waiting());
      const Instant began = now();
      const Duration patience = std::min<Duration>(kWaitMax, std::chrono::milliseconds(ask.wait_ms));
      co_await recent_.wait(ask.after, patience);
      reply.waited_ms = static_cast<std::uint32_t>(to_ms(now() - began));
    }
    if (!reply.other && ask.after < recent_.last() && entries_.reaches(ask.after)) {
      LogEntries::Piece piece = co_await entries_.read_after(ask.after, ask.bytes, shadow);
      reply.first = piece.first;
      reply.sizes = std::move(piece.sizes);
      reply.payload = std::move(piece.payload);
    }
  }
  reply.oldest = log_.first_index();
  reply.last = recent_.last();
  reply.behind_ms = behind_ms();
  co_return reply;
}

std::int64_t ShippingService::behind_ms() {
  if (!freshness_ || freshness_->alone()) return 0;
  const std::optional<Instant> complete_at = freshness_->complete_at(recent_.last(), now());
  return complete_at ? std::max<std::int64_t>(to_ms(now() - *complete_at), 1) : -1;
}

Task<bool> ShippingService::is_same(bus::ShipLog ask, std::shared_ptr<EntryReader> shadow) {
  if (ask.digest == 0 || ask.after == 0) co_return true;
  const bool recent = recent_.has(ask.after);
  // An older entry is compared once per connection: the log cannot be replaced without a new connection.
  if (!recent && (shadow->checked || ask.after < log_.first_index())) co_return true;
  Bytes entry = co_await entries_.entry(ask.after, shadow);
  shadow->checked = shadow->checked || !recent;
  co_return crc32c(entry.view()) == ask.digest;
}

Task<bus::FetchCheckpoint::Reply> ShippingService::fetch(bus::FetchCheckpoint ask, bus::Caller caller) {
  if (caller.role != bus::kMaster) (void)co_await admit(caller);
  bus::FetchCheckpoint::Reply reply;
  reply.epoch = settings_.epoch;
  reply.index = ask.index != 0 ? ask.index : checkpointer_.last().index;
  if (reply.index == 0) co_return reply;
  if (ask.offset == 0) {
    const Result<std::uint64_t> intact = co_await checkpoints_.check(reply.index).outcome();
    if (!intact && intact.error().code != Code::not_found)
      co_await fail(Code::unavailable, "{}", intact.error().message);
  }
  LogEntries::Reading reading = co_await entries_.begin_reading();
  Result<std::shared_ptr<File>> file = co_await checkpoints_.file(reply.index).outcome();
  if (!file && file.error().code == Code::not_found)
    co_await fail(Code::not_found, "the checkpoint of index {} no longer exists", reply.index);
  std::shared_ptr<File> there = co_await std::move(file);
  reply.size = co_await there->size();
  if (ask.offset > reply.size)
    co_await fail(Code::invalid_argument, "the checkpoint of index {} has {} bytes, not {}", reply.index, reply.size,
                  ask.offset);
  reply.payload = co_await there->read(ask.offset, kCheckpointPiece);
  co_return reply;
}

}  // namespace gfs::master
