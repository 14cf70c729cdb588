// PendingCalls: the calls of an endpoint that wait for their replies, with their deadlines.
//
// The deadline of a call with CallOptions::longest counts from its latest progress, which is any of these:
// * The peer reports that it is working on the request (flow/progress_notices.h).
// * The request is still being sent, and its connection moves.
// * The peer answers earlier calls and no later ones, so the request is waiting in its queue.
// * Bytes arrive that may be the reply or precede it, because no much later call has been answered.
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
    Instant noticed;                // the start, or the peer's latest notice
    Instant advanced;               // the start, or the latest certain progress
    Instant received;               // when bytes last arrived that may be for this call
    Bus::Traffic first_seen, seen;  // at the first check, and when the connection last moved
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
  void note_late_reply(const Peer& from, std::uint64_t id) { note_reply(from, id, {}); }
  void note_in_progress(const Peer& from, const std::vector<std::uint64_t>& ids);
  std::size_t size() const { return pending_.size(); }
  std::uint64_t timeouts() const { return timeouts_; }

  // As in Endpoint.
  void drop_abandoned(const Address& peer);
  Instant last_progress(std::string_view kind) const;
  Instant last_heard(const Peer& peer) const;
  bool coming(const Address& peer, Instant begun, Duration within, Bus::Traffic& seen) const;
  std::optional<Instant> waits_since(const Peer& peer, Instant after, bool long_polls) const;

  void end_all(const Peer& peer, Code code, std::string_view why, Cause cause);
  void note_link_lost(const Peer& peer) { heard_.erase(peer); }
  // After stop() no call ends any more, until cancel_stopped() cancels them.
  void stop();
  void cancel_stopped() { stopped_.clear(); }

 private:
  // What a peer has said about the calls to it.
  struct Heard {
    Instant at{};          // its latest reply or notice
    Instant answered{};    // its latest reply
    std::uint64_t id = 0;  // the highest that it has answered
    Instant begun{};       // the start of the latest call that it has answered or reported
  };

  void note_reply(const Peer& from, std::uint64_t id, Instant begun);
  Heard& note_heard(const Peer& peer, Instant begun);
  void note_progress(std::string_view kind, Instant at);
  void check_connection(Call& call) const;
  void on_deadline(std::uint64_t id);
  // Gives a call more time, unless it has made no progress for its deadline.
  bool goes_on(std::uint64_t id, Call& call);

  Executor& executor_;
  Bus& bus_;
  const GiveUp give_up_;

  std::unordered_map<std::uint64_t, Call> pending_;  // by correlation id; sorted before a walk over all
  std::unordered_map<std::uint64_t, Call> stopped_;
  std::map<Peer, Heard> heard_;
  std::map<std::string, Instant, std::less<>> advanced_;  // by kind
  Deadlines deadlines_;
  std::uint64_t timeouts_ = 0;
};

}  // namespace gfs::bus
