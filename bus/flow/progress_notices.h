// ProgressNotices: tells callers that their requests are still being served, so that a busy node is not taken for a
// failed one.
//
// Each notice starts the request's deadline again, here and at the caller. A handler may wait for other nodes, whose
// notices it gets in turn, so a failure is noticed by the node next to it. A request that completes within a quarter of
// its deadline, and within kIntervalMax, costs no message.
//
// Owned by Endpoint; lives on its executor's thread.
#pragma once

#include <functional>
#include <list>
#include <utility>
#include <vector>

#include "base/id.h"
#include "base/runtime/executor.h"
#include "bus/bus.h"

namespace gfs::bus {

class ProgressNotices {
 public:
  static constexpr Duration kIntervalMax = 750ms;

  struct Request {
    Peer from;
    std::uint64_t id = 0;
    std::uint64_t task = 0;  // its handler; 0: the reply waits for space on its connection
    ChunkHandle chunk;       // 0: the request does not name one
    Duration timeout{};
    Instant noticed{};  // the arrival, or the latest notice
    Instant end{};      // no notice is sent after this
  };
  struct Hooks {
    std::function<bool(const Request&)> advances;
    std::function<Result<>(const Peer&, std::vector<std::uint64_t> ids)> send;
    std::function<void(std::uint64_t task)> cancel;  // its deadline has passed
  };

  // Notices are sent for as long as this lives. It must not outlive the ProgressNotices.
  class Watch {
   public:
    Watch() = default;
    Watch(std::list<Request>& all, Request request) : all_(&all), place_(all.insert(all.end(), std::move(request))) {}
    Watch(Watch&& other) noexcept : all_(std::exchange(other.all_, nullptr)), place_(other.place_) {}
    Watch& operator=(Watch&& other) noexcept {
      std::swap(all_, other.all_);
      std::swap(place_, other.place_);
      return *this;
    }
    ~Watch() {
      if (all_ != nullptr) all_->erase(place_);
    }
    void note_handled() {
      if (all_ != nullptr) place_->task = 0;
    }

   private:
    std::list<Request>* all_ = nullptr;
    std::list<Request>::iterator place_;
  };

  ProgressNotices(Executor& executor, Hooks hooks) : executor_(executor), hooks_(std::move(hooks)) {}
  ProgressNotices(const ProgressNotices&) = delete;
  ProgressNotices& operator=(const ProgressNotices&) = delete;
  ~ProgressNotices() { executor_.cancel(timer_); }

  Watch watch(Request request);

 private:
  void schedule();
  void send_due();
  void cancel_expired();

  Executor& executor_;
  const Hooks hooks_;

  std::list<Request> requests_;
  TimerId timer_ = 0;
};

}  // namespace gfs::bus
