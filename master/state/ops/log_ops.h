// Ops on the log's level and the sessions of clients (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

// Raises the log's level (replay_rules.h).
struct SetLevelOp {
  static constexpr OpTraits traits{"set_level"};
  std::uint32_t level = 0;
  GFS_FIELDS(level);
};
Result<> precheck(const MasterState& state, const SetLevelOp& op);
Decision apply_op(StateUpdate& update, const SetLevelOp& op);

// The client will repeat no request any more: its session is dropped.
struct CloseClientOp {
  static constexpr OpTraits traits{"close_client"};
  ClientId client;
  GFS_FIELDS(client);
};
std::optional<Decision> already_done(const MasterState& state, const CloseClientOp& op);
Decision apply_op(StateUpdate& update, const CloseClientOp& op);

}  // namespace gfs::master
