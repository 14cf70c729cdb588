// LateAnswers: queues large replies while their connection is congested, and remembers which requests were cancelled.
//
// Otherwise, all replies for a slow connection would sit in the buffers of ZeroMQ and the kernel, where they cannot be
// cancelled. Small replies bypass the queue.
//
// Pure. Owned by Endpoint; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "bus/bus.h"
#include "bus/flow/progress_notices.h"

namespace gfs::bus {

class LateAnswers {
 public:
  static constexpr std::size_t kBytesMax = std::size_t{256} << 20;
  static constexpr std::size_t kGivenUpMax = 1024;

  bool waiting(const std::string& route) const { return !queues_.empty() && queues_.contains(route); }
  // Returns false if too many bytes are queued already.
  bool add(const std::string& route, std::uint64_t id, Frames answer, ProgressNotices::Watch watch = {}) {
    if (bytes_ + answer.size() > kBytesMax) return false;
    bytes_ += answer.size();
    queues_[route].push_back({id, std::move(answer), std::move(watch)});
    return true;
  }
  // Removes and returns the next reply for this connection.
  std::optional<Frames> take(const std::string& route) {
    auto queue = queues_.find(route);
    if (queue == queues_.end()) return std::nullopt;
    Frames answer = std::move(queue->second.front().answer);
    bytes_ -= answer.size();
    queue->second.pop_front();
    if (queue->second.empty()) queues_.erase(queue);
    return answer;
  }

  // Drops the reply to a request, now or when it is produced. Returns true if the reply was queued.
  bool give_up(const std::string& route, std::uint64_t id) {
    auto queue = queues_.find(route);
    if (queue != queues_.end()) {
      auto found = std::ranges::find(queue->second, id, &Waiting::id);
      if (found != queue->second.end()) {
        bytes_ -= found->answer.size();
        queue->second.erase(found);
        if (queue->second.empty()) queues_.erase(queue);
        return true;
      }
    }
    // The request is still running, or its reply was already sent. Remember only the most recent cancellations.
    if (!cancelled_.emplace(route, id).second) return false;
    order_.emplace_back(route, id);
    if (order_.size() > kGivenUpMax) {
      cancelled_.erase(order_.front());
      order_.pop_front();
    }
    return false;
  }
  bool wanted(const std::string& route, std::uint64_t id) const {
    return cancelled_.empty() || !cancelled_.contains({route, id});
  }

 private:
  struct Waiting {
    std::uint64_t id = 0;
    Frames answer;
    ProgressNotices::Watch watch;
  };

  std::size_t bytes_ = 0;
  std::map<std::string, std::deque<Waiting>> queues_;  // by connection; none is empty
  std::set<std::pair<std::string, std::uint64_t>> cancelled_;
  std::deque<std::pair<std::string, std::uint64_t>> order_;  // the insertion order of cancelled_
};

}  // namespace gfs::bus
