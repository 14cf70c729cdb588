// ShippingService: sends the log, and the checkpoint before it, to the shadows of this master.
//
// A shadow whose position is no longer in the log begins with a checkpoint. Only durable and applied entries are sent.
//
// A call costs a bounded amount of memory and disk time, and an idle shadow costs nothing. The numbers of shadows and
// of held calls are bounded, too: others get overloaded.
//
// Owned by Master; lives on its loop.
#pragma once

#include <memory>
#include <optional>

#include "bus/endpoint.h"
#include "bus/messages/cluster/shadow_master.h"
#include "master/files/shadow/freshness.h"
#include "master/log/checkpoint/checkpointer.h"
#include "master/log/journal/log_entries.h"
#include "master/log/journal/recent_log.h"

namespace gfs::master {

class ShippingService {
 public:
  struct Settings {
    std::uint64_t epoch = 1;
    std::size_t shadows_max = 8;
  };

  ShippingService(const LogStore& log, RecentLog& recent, LogEntries& entries, const Checkpointer& checkpointer,
                  CheckpointStore& checkpoints, Settings settings)
      : log_(log),
        recent_(recent),
        entries_(entries),
        checkpointer_(checkpointer),
        checkpoints_(checkpoints),
        settings_(settings),
        shadows_(settings.shadows_max) {}

  void serve(bus::Endpoint& endpoint);
  // For a member of a group, which may lack what others have committed. The group outlives this.
  void watch(const raft::Raft& group) { freshness_.emplace(group); }

  Task<bus::ShipLog::Reply> ship(bus::ShipLog ask, bus::Caller caller);
  Task<bus::FetchCheckpoint::Reply> fetch(bus::FetchCheckpoint ask, bus::Caller caller);

  // The shadows that called within the last ten seconds.
  std::size_t shadows() const { return shadows_.count(now()); }

 private:
  Instant now() const { return endpoint_->executor().now(); }
  // overloaded: there are too many shadows.
  Result<std::shared_ptr<EntryReader>> admit(const bus::Caller& caller);
  // As ShipLog::Reply has it.
  std::int64_t behind_ms();
  // True if the shadow's entry `after` is the one in this log, as far as that is still known.
  Task<bool> is_same(bus::ShipLog ask, std::shared_ptr<EntryReader> shadow);

  // Set once.
  const LogStore& log_;
  RecentLog& recent_;
  LogEntries& entries_;
  const Checkpointer& checkpointer_;
  CheckpointStore& checkpoints_;
  const Settings settings_;
  bus::Endpoint* endpoint_ = nullptr;

  // State.
  EntryReaders shadows_;
  std::optional<Freshness> freshness_;  // nothing: this master is alone
};

}  // namespace gfs::master
