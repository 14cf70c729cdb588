// PushTracker: which pushed fragments are still on their way, so that they are not taken for lost and sent again.
//
// Only the sender of a hop can tell, from the acknowledgements of its connection. A client tracks the first hop. A server
// tracks what it forwards, and reports slow fragments to their primary. A fragment that leaves within a tick costs no
// report.
//
// Lives on its executor's thread. The bus outlives it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/id.h"
#include "base/runtime/executor.h"
#include "bus/bus.h"

namespace gfs::bus {

class PushTracker {
 public:
  struct Push {
    RequestId id;
    ChunkHandle handle;
    std::uint32_t part = 0;
    bool operator==(const Push&) const = default;
  };
  enum class State : std::uint8_t {
    gone,    // it has arrived or is lost
    queued,  // its connection has not moved yet, for example during the handshake
    moving,  // it is moving, or has arrived so recently that the news may still be on its way
  };

  PushTracker(Executor& executor, const Bus& bus) : executor_(executor), bus_(bus) {}
  PushTracker(const PushTracker&) = delete;
  PushTracker& operator=(const PushTracker&) = delete;
  ~PushTracker() { executor_.cancel(timer_); }

  // Call this right after the push. It counts as queued for at most `grace`.
  void note_pushed(const Address& to, Push push, Duration grace);
  // Another node has reported that it is forwarding these bytes.
  void note_moving(RequestId id);

  State state(RequestId id) const;
  bool any_moving() const { return !moving_.empty(); }
  // Whether this fragment is known to be waiting for a connection that moves.
  bool is_sending(const Address& to, const Push& push) const;

  // Called about twice a second with the fragments that this node is still sending.
  std::function<void(const std::vector<Push>&)> on_moving;

 private:
  struct Entry {
    Push push;
    Instant grace_end;
    std::optional<Bus::Traffic> first_seen = {};  // at the first tick, which saves system calls for each fragment
    std::optional<Instant> reported = {};
  };
  struct Link {
    std::deque<Entry> entries;
    Bus::Traffic seen;  // when it last moved
    Instant stalls_at{};
  };

  void schedule();
  void tick();
  void update(const Address& to, Link& link, std::vector<Push>& reports);

  Executor& executor_;
  const Bus& bus_;

  std::map<Address, Link> links_;
  std::map<RequestId, Instant> moving_;  // until when
  TimerId timer_ = 0;
};

}  // namespace gfs::bus
