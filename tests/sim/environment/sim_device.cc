#include "tests/sim/environment/sim_device.h"

#include <algorithm>
#include <utility>

namespace gfs {

namespace {

constexpr unsigned kWorkersOfProcess = 4;
constexpr std::uint64_t kTurnBytes = 256 << 10;

bool needs_device(const SimDevice::Request& request) { return request.bytes > 0 || request.flush; }

}  // namespace

void SimDevice::submit(const std::shared_ptr<Queue>& queue, Request request) {
  if (speed_ == Speed() && !hung_) return request.done();
  queue->waiting.push_back(std::move(request));
  admit(queue);
  begin_turn();
}

void SimDevice::release() {
  hung_ = false;
  if (!turn_runs_) end_turn();
}

void SimDevice::admit(const std::shared_ptr<Queue>& queue) {
  for (; !queue->waiting.empty() && queue->in_progress < kWorkersOfProcess; queue->waiting.pop_front()) {
    Request& request = queue->waiting.front();
    if (hung_ || needs_device(request)) {
      ++queue->in_progress;
      ready_.push_back({queue, std::move(request)});
    } else {
      request.done();
    }
  }
}

void SimDevice::begin_turn() {
  if (hung_ || turn_runs_ || ready_.empty()) return;
  serving_.splice(serving_.end(), ready_, ready_.begin());
  Operation& first = serving_.front();
  Duration cost{};
  if (const std::uint64_t bytes = std::min(first.request.bytes, kTurnBytes); bytes > 0) {
    first.request.bytes -= bytes;
    if (!std::exchange(first.begun, true)) cost += speed_.per_operation;
    if (speed_.rate > 0) cost += Duration(bytes * std::nano::den / speed_.rate);
  } else if (first.request.flush) {
    cost = speed_.per_sync;
    for (auto next = ready_.begin(); next != ready_.end();) {
      const auto other = next++;
      if (other->request.bytes == 0) serving_.splice(serving_.end(), ready_, other);
    }
    for (Operation& operation : serving_) operation.request.flush = false;
  }
  turn_runs_ = true;
  world_.after(cost, [self = shared_from_this()] { self->end_turn(); });
}

void SimDevice::end_turn() {
  turn_runs_ = false;
  if (hung_) return;
  for (Operation& operation : std::exchange(serving_, {})) {
    if (needs_device(operation.request)) {
      ready_.push_back(std::move(operation));
      continue;
    }
    operation.request.done();
    --operation.queue->in_progress;
    admit(operation.queue);
  }
  begin_turn();
}

}  // namespace gfs
