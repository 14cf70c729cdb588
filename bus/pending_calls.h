// PendingCalls: the calls of an endpoint that wait for their replies, with their deadlines.
//
// The deadline of a call for much data follows the progress of its connection (CallOptions::longest).
//
// Owned by Endpoint.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/runtime/executor.h"
#include "base/runtime/task.h"
#include "base/trace/span.h"
#include "bus/bus.h"
#include "bus/deadlines.h"

namespace gfs::bus {

class PendingCalls {
 public:
  struct Call {
    Promise<Frames> promise;
    Peer peer;
    std::string_view kind;
    Duration waits;
    Duration longest;  // 0: the deadline is fixed
    Instant begun;
    Bus::Traffic seen;  // at the last look
    Deadlines::Mark deadline;
    std::shared_ptr<std::uint64_t> index;
    std::shared_ptr<std::int64_t> behind_ms;
    trace::Span span;
    bool long_poll = false;

    void end(Result<Frames> result) {
      span.end(result);
      promise.set(std::move(result));
    }
  };
  // Tells a peer that the replies to these calls are no longer wanted.
  using GiveUp = std::function<void(const Address& peer, std::vector<std::uint64_t> ids)>;

  PendingCalls(Executor& executor, Bus& bus, GiveUp give_up);

  // Sets the call's start time and deadline.
  void add(std::uint64_t id, Call call);
  const Call* find(std::uint64_t id) const;
  // Removes a call whose reply has arrived. The caller ends it.
  Call take_answered(std::uint64_t id);
  std::size_t size() const { return pending_.size(); }
  std::uint64_t timeouts() const { return timeouts_; }

  // As in Endpoint.
  void drop_abandoned(const Address& peer);
  bool coming(const Address& peer, Instant begun, Duration within, Bus::Traffic& seen) const;
  std::optional<Instant> waits_since(const Peer& peer, Instant after, bool long_polls) const;

  void end_all(const Peer& peer, Code code, std::string_view why, Cause cause);
  void note_link_lost(const Address& peer) { answered_.erase(peer); }
  // After stop() no call ends any more, until cancel_stopped() cancels them.
  void stop();
  void cancel_stopped() { stopped_.clear(); }

 private:
  void on_deadline(std::uint64_t id);
  // Gives a call whose deadline has passed more time, if its connection makes progress.
  bool goes_on(std::uint64_t id, Call& call);

  Executor& executor_;
  Bus& bus_;
  const GiveUp give_up_;

  std::unordered_map<std::uint64_t, Call> pending_;  // by correlation id; sorted before a walk over all
  std::unordered_map<std::uint64_t, Call> stopped_;
  std::map<Address, Instant> answered_;  // the start of the latest call with `longest` that was answered
  Deadlines deadlines_;
  std::uint64_t timeouts_ = 0;
};

}  // namespace gfs::bus
