// BalanceLoop: moves replicas to better servers while no chunk needs repair.
//
// The target copies the chunk and joins it. Only when it is a full member, and the log says so, the source leaves. A
// move that fails half-way leaves one member too many, which repair removes.
//
// Owned by Master; lives on its loop.
#pragma once

#include <string>

#include "base/runtime/wait_list.h"
#include "bus/messages/client/repair.h"
#include "master/cluster/layout/layout.h"
#include "master/cluster/repair/balance_planner.h"
#include "master/cluster/repair/copy_orders.h"
#include "master/cluster/repair/repair_planner.h"

namespace gfs::master {

class BalanceLoop {
 public:
  static constexpr Duration kTick = 500ms;

  BalanceLoop(const MasterState& state, const ServerTable& servers, Layout& layout, CopyOrders& copies,
              const RepairPlanner& repair, DecisionLog& decisions, bus::Endpoint& endpoint,
              BalancePlanner::Settings settings);

  Task<> run();
  void on_moved(std::function<void(const BalancePlanner::Move&)> moved) { on_moved_ = std::move(moved); }

  // Lists at most `limit` servers.
  bus::ShowBalance::Reply status(std::size_t limit) const;

 private:
  Instant now() const { return endpoint_.executor().now(); }
  // Why no move begins. Empty: moves may begin.
  std::string why_not() const;
  static BalancePlanner::Ended ended(const Result<std::uint64_t>& result);
  // cancelled: the target or the chunk has changed since the move began, or balance is held back now.
  Result<> still_wanted(const BalancePlanner::Move& move) const;
  void start(const std::vector<BalancePlanner::Move>& moves);
  // Waits while other moves use all copies that its servers allow.
  Task<std::uint64_t> copy(BalancePlanner::Move move);
  // Gives the copied bytes.
  Task<std::uint64_t> move(BalancePlanner::Move move);

  // Set once.
  const MasterState& state_;
  const ServerTable& servers_;
  Layout& layout_;
  CopyOrders& copies_;
  const RepairPlanner& repair_;
  DecisionLog& decisions_;
  bus::Endpoint& endpoint_;
  const BalancePlanner::Settings settings_;
  std::function<void(const BalancePlanner::Move&)> on_moved_;

  // State.
  BalancePlanner planner_;
  std::uint64_t moved_ = 0, failed_ = 0;  // since the master started
  std::size_t copying_ = 0;
  WaitList<> copy_ended_;
  TaskGroup group_;
};

}  // namespace gfs::master
