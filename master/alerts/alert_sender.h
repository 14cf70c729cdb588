// AlertSender: gives an alert to a webhook or a command, on a thread of its own. docs/operations/alerts.md has the forms.
//
// Owned by main(); used on the loop's thread. Its destructor ends a delivery that is under way.
#pragma once

#include <atomic>

#include "base/disk/disk_workers.h"
#include "master/alerts/alert_format.h"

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

  // Within 20 s.
  Task<> send(AlertMessage message);
  // Whether the target is the webhook of a chat. A command is not, whatever its format.
  bool is_chat() const;

 private:
  Executor& executor_;
  const Target target_;
  std::atomic<bool> stop_ = false;
  std::shared_ptr<DiskWorkers> worker_;  // from the first alert on
};

// invalid_argument: it looks like an address, and is none of HTTP.
Result<> check_alert_target(std::string_view to);

}  // namespace gfs::master
