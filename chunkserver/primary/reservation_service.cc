#include "chunkserver/primary/reservation_service.h"

#include <algorithm>

namespace gfs::chunkserver {

namespace {

constexpr std::uint64_t kReservedMax = 8 << 20;
constexpr std::uint64_t kStagingShares = 8;  // a server also stages bytes for the other primaries
constexpr Duration kReservedFor = 2s, kReservedLongest = 30s;

}  // namespace

ReservationService::ReservationService(Executor& executor, const Staging& staging, const PushService& pushes,
                                       PrimaryOrder& order)
    : executor_(executor),
      staging_(staging),
      pushes_(pushes),
      order_(order),
      bytes_max_(std::min(staging.bytes_max() / kStagingShares, kReservedMax)),
      bytes_(bytes_max_) {}

Task<bus::ReservePush::Reply> ReservationService::reserve(bus::ReservePush ask, bus::Caller caller) {
  const RequestId id = caller.request;
  if (id.client.nil() || ask.size == 0 || ask.size > kAppendMax)
    co_await fail(Code::invalid_argument, "chunk {}: a reservation of {} bytes for request {}", ask.handle, ask.size,
                  id);
  (void)co_await order_.primary_of(ask.handle, ask.version);
  note_ended(id, Code::cancelled);
  // Two of the largest records can always overlap.
  Semaphore::Held bytes = co_await bytes_.take(std::min(std::max<std::uint64_t>(ask.size, kBlockSize), bytes_max_ / 2));
  const PrimaryOrder::Chunk chunk = co_await order_.primary_of(ask.handle, ask.version);
  if (held_.emplace(id, holding_.next_id()).second)
    holding_.spawn(hold(id, std::move(bytes)), [this, id](const Result<>&) { held_.erase(id); });
  co_return bus::ReservePush::Reply{chunk->sealed || chunk->closed > 0 ||
                                    chunk->end + ask.size > order_.settings().chunk_size};
}

void ReservationService::note_ended(RequestId id, Code code) {
  if (code == Code::missing_data) return;  // its writer will repeat the request
  if (const auto ended = held_.extract(id)) holding_.cancel(ended.mapped());
}

Task<> ReservationService::hold(RequestId id, Semaphore::Held bytes) {
  const Semaphore::Held held = std::move(bytes);
  const Instant end = executor_.now() + kReservedLongest;
  do {
    co_await executor_.sleep(kReservedFor);
  } while (executor_.now() < end && (staging_.find(id) != nullptr || pushes_.is_congested()));
}

}  // namespace gfs::chunkserver
