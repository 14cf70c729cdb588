#include "bus/flow/progress_notices.h"

#include <algorithm>
#include <map>
#include <span>

#include "bus/messages/progress.h"

namespace gfs::bus {

namespace {

constexpr Duration kNoticeTick = 100ms;

}  // namespace

ProgressNotices::Watch ProgressNotices::watch(Request request) {
  schedule();
  return {requests_, std::move(request)};
}

void ProgressNotices::schedule() {
  if (timer_ != 0) return;
  timer_ = executor_.after(kNoticeTick, [this] {
    timer_ = 0;
    send_due();
    cancel_expired();
    if (!requests_.empty()) schedule();
  });
}

void ProgressNotices::send_due() {
  const Instant now = executor_.now();
  std::map<Peer, std::vector<Request*>> due;
  for (Request& request : requests_) {
    const bool is_due = now >= request.noticed + std::min(request.timeout / 4, kIntervalMax) && now < request.end;
    if (is_due && hooks_.advances(request)) due[request.from].push_back(&request);
  }
  for (const auto& [peer, all] : due) {
    for (std::size_t first = 0; first < all.size(); first += InProgress::kMost) {
      const auto some = std::span(all).subspan(first, std::min(InProgress::kMost, all.size() - first));
      std::vector<std::uint64_t> ids(some.size());
      std::ranges::transform(some, ids.begin(), &Request::id);
      if (!hooks_.send(peer, std::move(ids))) break;
      for (Request* request : some) request->noticed = now;
    }
  }
}

void ProgressNotices::cancel_expired() {
  const Instant now = executor_.now();
  std::vector<std::uint64_t> tasks;
  for (const Request& request : requests_) {
    if (request.task != 0 && now >= request.noticed + request.timeout) tasks.push_back(request.task);
  }
  for (const std::uint64_t task : tasks) hooks_.cancel(task);
}

}  // namespace gfs::bus
