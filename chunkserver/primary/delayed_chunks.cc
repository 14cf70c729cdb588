#include "chunkserver/primary/delayed_chunks.h"

#include <utility>

namespace gfs::chunkserver {

DelayedChunks::Request::Request(DelayedChunks& owner, ChunkHandle handle, RequestId id)
    : owner_(owner),
      handle_(handle),
      id_(id),
      begun_(owner.executor_.now()),
      place_(owner.running_.insert(owner.running_.end(), this)) {}

DelayedChunks::Request::~Request() {
  owner_.note(*this);
  owner_.running_.erase(place_);
}

std::vector<bus::Heartbeat::Delay> DelayedChunks::take() {
  for (const Request* request : running_) note(*request);
  std::vector<bus::Heartbeat::Delay> all;
  all.reserve(delays_.size());
  for (const auto& [handle, delay] : std::exchange(delays_, {})) all.push_back(delay);
  return all;
}

void DelayedChunks::note(const Request& request) {
  const Duration took = executor_.now() - request.begun_;
  if (took < kDelayed || (delays_.size() >= bus::Heartbeat::kDelaysMax && !delays_.contains(request.handle_))) return;
  bus::Heartbeat::Delay& delay = delays_[request.handle_];
  delay.handle = request.handle_;
  const bool moving = in_transit_(request.id_);
  delay.advances = delay.advances || moving || request.elsewhere_.has_value();
  delay.network = delay.network || moving || request.elsewhere_ >= kDelayed;
}

}  // namespace gfs::chunkserver
