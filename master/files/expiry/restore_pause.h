// RestorePause: suspends expiry after a restore, so that an operator can repeat the moves and policy changes that were lost.
//
// The log does not record when its epoch began, but every chunkserver does. So the pause survives elections and restarts.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <functional>
#include <map>

#include "bus/endpoint.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class RestorePause {
 public:
  RestorePause(Executor& executor, const MasterState& state, std::function<bool()> disks_fill)
      : executor_(executor), state_(state), disks_fill_(std::move(disks_fill)), epoch_began_(executor.now()) {}

  // Asks the chunkservers until the pause is over.
  Task<> run(bus::Endpoint* endpoint, const ServerTable* servers);
  void note_epoch_age(Duration age);
  // The quota that has refused a change counts as used up for a minute.
  void note_quota_exceeded(const bus::Event& event);
  // Whether the rule of this directory has to wait. It does not if the disks or a quota would fill.
  bool holds(InodeId directory) const;

 private:
  bool is_over() const;
  bool is_near_quota(InodeId directory) const;

  Executor& executor_;
  const MasterState& state_;
  const std::function<bool()> disks_fill_;
  Instant epoch_began_;  // at the latest
  std::map<InodeId, Instant> full_until_;
};

}  // namespace gfs::master
