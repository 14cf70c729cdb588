#include "master/health/alerts/alert_queue.h"

#include <fmt/ranges.h>

#include "base/log.h"
#include "master/health/alerts/alert_subject.h"
#include "master/log/monitoring/counters.h"

namespace gfs::master {

namespace {

constexpr Duration kAlertPauseMin = 1s, kAlertPauseMax = 5min;
constexpr unsigned kRejectionsInOrder = 3, kRejectionsMax = 10;

}  // namespace

void AlertQueue::add(AlertMessage message) {
  const Alert& alert = message.alert;
  const auto same_code = [&alert](const Waiting& one) { return one.message.alert.code == alert.code; };
  if (alert.repeated && alert.recovered.empty() && std::ranges::any_of(waiting_, same_code)) return;
  if (waiting_.size() == kWaitingMax) drop(std::ranges::find(waiting_, false, &Waiting::sending), "the queue is full");
  waiting_.push_back({std::move(message)});
  added_ = true;
  if (waiting_.size() == 1) group_.spawn(deliver());
}

Task<> AlertQueue::deliver() {
  for (Duration pause = kAlertPauseMin;; pause = std::min(2 * pause, kAlertPauseMax)) {
    if (std::exchange(added_, false)) pause = kAlertPauseMin;
    co_await send_round(pause);
    if (waiting_.empty()) co_return;
    const Instant next = executor_.now() + pause;
    while (executor_.now() < next && !added_) co_await executor_.sleep(kAlertPauseMin);
  }
}

Task<> AlertQueue::send_round(Duration pause) {
  for (auto place = waiting_.begin(); place != waiting_.end();) {
    if (held_back(place)) {
      ++place;
      continue;
    }
    place->sending = true;
    const Result<> sent = co_await send_(place->message).outcome();
    place->sending = false;
    if (sent) {
      place = note_delivered(place);
      continue;
    }
    ++counted.alerts_failed;
    log::error("alert_not_sent",
               {{"code", place->message.alert.code}, {"why", sent.error().message}, {"again_ms", to_ms(pause)}});
    if (sent.error().code == Code::unavailable) co_return;
    const bool hopeless = ++place->rejections >= kRejectionsMax && place->overtaken;
    place = hopeless ? drop(place, "the receiver rejects it, but accepts others") : std::next(place);
  }
}

bool AlertQueue::held_back(Place place) {
  return std::any_of(waiting_.begin(), place, [&place](const Waiting& earlier) {
    return earlier.message.alert.code == place->message.alert.code && earlier.rejections < kRejectionsInOrder;
  });
}

AlertQueue::Place AlertQueue::note_delivered(Place place) {
  const Alert& alert = place->message.alert;
  ++counted.alerts_sent;
  const std::vector<std::string> about = names_in(alert.firing ? alert.machines : alert.recovered, Listed::both);
  log::info("alert_sent", {{"code", alert.code},
                           {"state", alert.firing ? "firing" : "resolved"},
                           {"about", fmt::format("{}", fmt::join(about, ", "))}});
  if (delivered_) delivered_(alert);
  for (auto earlier = waiting_.begin(); earlier != place;) {
    earlier->overtaken = true;
    earlier = earlier->message.alert.code == alert.code ? drop(earlier, "a later alert of its code has arrived")
                                                        : std::next(earlier);
  }
  return waiting_.erase(place);
}

AlertQueue::Place AlertQueue::drop(Place place, std::string_view why) {
  ++counted.alerts_dropped;
  log::warn("alert_dropped", {{"code", place->message.alert.code}, {"why", why}});
  return waiting_.erase(place);
}

}  // namespace gfs::master
