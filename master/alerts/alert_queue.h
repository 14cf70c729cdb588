// AlertQueue: delivers alerts in their order, and tries again until each has arrived.
//
// So a site whose uplink was down gets everything afterwards. Of more than 256 alerts the oldest are dropped and counted.
// A receiver whose answer is lost gets the alert twice.
//
// Lives on the master's loop.
#pragma once

#include <deque>
#include <functional>

#include "base/id.h"
#include "base/runtime/task_group.h"
#include "master/alerts/alert_planner.h"

namespace gfs::master {

// Beside the health codes.
inline constexpr std::string_view kNoLeaderAlert = "GFS_NO_LEADER", kTestAlert = "GFS_TEST";

// An alert with all that its receiver gets.
struct AlertMessage {
  Alert alert;
  ClusterId cluster;
  std::string master;  // the sender's address
  WallMs time = 0;
  std::string servers = {};  // those that are not up: "pi2: lost"
};

using SendAlert = std::function<Task<>(AlertMessage)>;

class AlertQueue {
 public:
  static constexpr std::size_t kWaitingMax = 256;

  AlertQueue(Executor& executor, SendAlert send, std::function<void(const Alert&)> delivered = {})
      : executor_(executor), send_(std::move(send)), delivered_(std::move(delivered)) {}

  void add(AlertMessage message);

 private:
  Task<> deliver();

  Executor& executor_;
  const SendAlert send_;
  const std::function<void(const Alert&)> delivered_;
  std::deque<AlertMessage> waiting_;  // the first one is under way
  TaskGroup group_;
};

}  // namespace gfs::master
