#include "master/alerts/alert_queue.h"

#include "base/log.h"
#include "master/monitoring/counters.h"

namespace gfs::master {

namespace {

constexpr Duration kAlertPauseMin = 1s, kAlertPauseMax = 5min;

}  // namespace

void AlertQueue::add(AlertMessage message) {
  const auto same_code = [&message](const AlertMessage& one) { return one.alert.code == message.alert.code; };
  if (message.alert.repeated && std::ranges::any_of(waiting_, same_code)) return;
  if (waiting_.size() == kWaitingMax) {
    ++counted.alerts_dropped;
    waiting_.erase(waiting_.begin() + 1);
  }
  waiting_.push_back(std::move(message));
  if (waiting_.size() == 1) group_.spawn(deliver());
}

Task<> AlertQueue::deliver() {
  for (Duration pause = kAlertPauseMin; !waiting_.empty();) {
    const Alert alert = waiting_.front().alert;
    const Result<> sent = co_await send_(waiting_.front()).outcome();
    if (!sent) {
      ++counted.alerts_failed;
      log::error("alert_not_sent", {{"code", alert.code}, {"why", sent.error().message}, {"again_ms", to_ms(pause)}});
      co_await executor_.sleep(std::exchange(pause, std::min(2 * pause, kAlertPauseMax)));
      continue;
    }
    ++counted.alerts_sent;
    log::info("alert_sent", {{"code", alert.code}, {"state", alert.firing ? "firing" : "resolved"}});
    if (delivered_) delivered_(alert);
    waiting_.pop_front();
    pause = kAlertPauseMin;
  }
}

}  // namespace gfs::master
