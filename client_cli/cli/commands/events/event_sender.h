// EventSender: delivers the events of `watch` to its command or receiver, and retries by the same rules as `consume`.
//
// Events are ordered, so a failing event holds back all later ones until it succeeds or goes to the dead-letter file.
// A live event gets at most one attempt.
//
// Used on the program's main thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "bus/messages/events.h"
#include "client_cli/cli/commands/delivery/delivery_target.h"
#include "client_cli/cli/commands/events/watcher_health.h"

namespace gfs::cli {

class EventSender {
 public:
  // `cursor` is part of the job id, and may be empty.
  EventSender(Session& session, std::unique_ptr<DeliveryTarget> target, client::RetryRules retries, std::string cursor,
              WatcherHealth& health)
      : session_(session),
        target_(std::move(target)),
        retries_(std::move(retries)),
        cursor_(std::move(cursor)),
        health_(health) {}

  // Events of the dead-letter file are skipped. Otherwise each failure would cause another event that fails.
  bool skips(const bus::Event& event) const;

  // Returns when the event is done, or with `cancelled` after an interruption. Calls `before_pause` before each retry.
  Result<> send(const bus::Event& event, const std::function<void()>& before_pause);

  // Returns whether a live event was delivered. After a failure, live events are dropped for as long as a retry would
  // wait, so that a receiver that hangs does not cost a timeout for each of them.
  Result<bool> send_live(const bus::Event& event);

 private:
  Result<Delivery> delivery_of(const bus::Event& event);
  ClientId job_id(const bus::Event& event) const;
  // False if the event could not be appended to the dead-letter file.
  bool set_aside(const bus::Event& event, std::string_view failure);

  // Set once.
  Session& session_;
  const std::unique_ptr<DeliveryTarget> target_;
  const client::RetryRules retries_;
  const std::string cursor_;
  WatcherHealth& health_;

  // State.
  ClusterId cluster_;                // nil before the first event
  std::uint32_t live_failures_ = 0;  // since the last delivery
  Instant drops_live_until_{};
};

}  // namespace gfs::cli
