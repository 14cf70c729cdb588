// AlertSender: delivers an alert to a webhook or a command on its own thread. See docs/operations/alerts.md.
//
// Owned by main(); used on the loop's thread. Its destructor cancels a delivery in progress.
#pragma once

#include <atomic>

#include "base/disk/disk_workers.h"
#include "master/health/alerts/alert_format.h"

namespace gfs::master {

class AlertSender {
 public:
  struct Target {
    std::string to;  // the setting `alert`
    AlertFormat format = AlertFormat::json;
    Duration repeat;  // the setting `alert_repeat`
  };

  AlertSender(Executor& executor, Target target) : executor_(executor), target_(std::move(target)) {}
  ~AlertSender();

  // Returns within 20 s.
  Task<> send(AlertMessage message);
  // Whether the target is the webhook of a chat. A command is not, whatever its format.
  bool is_chat() const;

 private:
  Executor& executor_;
  const Target target_;
  std::atomic<bool> stop_ = false;
  std::shared_ptr<DiskWorkers> worker_;  // started by the first alert
};

// invalid_argument: the target is a URL whose scheme is not HTTP or HTTPS.
Result<> check_alert_target(std::string_view to);

}  // namespace gfs::master
