// AlertQueue: delivers alerts in order, and retries them in rounds with a growing pause.
//
// While the receiver is unavailable, all alerts wait, so a site whose uplink was down gets them afterwards. An alert that
// the receiver rejects does not block other codes, and after three attempts it no longer blocks its own code. It is
// dropped when a later alert of its code has arrived, or after ten attempts if any other alert has arrived meanwhile.
// Of more than 256 alerts the oldest are dropped. A receiver whose reply is lost gets the alert twice.
//
// Lives on the master's loop.
#pragma once

#include <functional>
#include <list>

#include "base/id.h"
#include "base/runtime/task_group.h"
#include "master/health/alerts/alert_planner.h"

namespace gfs::master {

// Alert codes that are not health codes.
inline constexpr std::string_view kNoLeaderAlert = "GFS_NO_LEADER", kTestAlert = "GFS_TEST";

// An alert, with all the details that are sent to the receiver.
struct AlertMessage {
  Alert alert;
  ClusterId cluster;
  std::string master;  // the sender's address
  WallMs time = 0;
  std::string servers = {};                // the servers that are not up, such as "pi2: lost"
  std::string summary = {}, advice = {};   // of the cluster's diagnosis
  std::vector<std::string> findings = {};  // of this code
  std::string page = {};                   // the URL of the sender's web page
};

// unavailable: the receiver takes no alerts at present. Any other error: it has rejected this alert.
using SendAlert = std::function<Task<>(AlertMessage)>;

class AlertQueue {
 public:
  static constexpr std::size_t kWaitingMax = 256;

  AlertQueue(Executor& executor, SendAlert send, std::function<void(const Alert&)> delivered = {})
      : executor_(executor), send_(std::move(send)), delivered_(std::move(delivered)) {}

  void add(AlertMessage message);

 private:
  struct Waiting {
    AlertMessage message;
    unsigned rejections = 0;
    bool overtaken = false;  // a later alert has arrived
    bool sending = false;
  };
  using Place = std::list<Waiting>::iterator;

  Task<> deliver();
  Task<> send_round(Duration pause);
  bool held_back(Place place);
  // Removes the alert, and earlier alerts that it makes obsolete. Returns the next place.
  Place note_delivered(Place place);
  Place drop(Place place, std::string_view why);

  Executor& executor_;
  const SendAlert send_;
  const std::function<void(const Alert&)> delivered_;
  std::list<Waiting> waiting_;
  bool added_ = false;  // since the last round began
  TaskGroup group_;
};

}  // namespace gfs::master
