#include "master/alerts/alert_sender.h"

#include "base/monitoring/http_post.h"
#include "base/runtime/child_process.h"
#include "bus/monitoring/health_codes.h"
#include "bus/monitoring/status_json.h"

namespace gfs::master {

namespace {

constexpr Duration kAlertPatience = 20s;
constexpr std::size_t kAlertsAtOnce = 4;

std::string advice_of_alert(std::string_view code) {
  if (code == kTestAlert) return "alerts arrive here: there is nothing to do";
  if (code == kNoLeaderAlert)
    return "this master knows no leader: it is cut off, or too few masters run and the cluster is stopped";
  std::string advice(bus::meaning_of(code));
  std::ranges::replace(advice, '\n', ' ');
  return advice;
}

Result<> deliver_alert(const std::string& to, const AlertMessage& message, const std::atomic<bool>& stop) {
  const Alert& alert = message.alert;
  const std::string state = alert.firing ? "firing" : "resolved";
  const std::string severity(alert.code == kNoLeaderAlert ? "critical" : bus::severity_of(alert.code));
  const std::string advice = advice_of_alert(alert.code);
  std::string text = fmt::format("gfs at {}: {}", message.master, alert.code);
  text += alert.firing ? fmt::format("{}: {}", alert.repeated ? " still holds" : "", advice) : " is over";
  if (alert.firing && !message.servers.empty()) text += ". Now " + message.servers;
  const std::string json = bus::json_line({{"v", 1},
                                           {"text", text},
                                           {"code", alert.code},
                                           {"state", state},
                                           {"severity", severity},
                                           {"repeated", alert.repeated},
                                           {"advice", advice},
                                           {"cluster", message.cluster.text()},
                                           {"master", message.master},
                                           {"time_ms", message.time}});
  if (is_http_address(to)) return post_json(to, json, kAlertPatience, stop);
  return run_child({.words = {"/bin/sh", "-c", to},
                    .variables = {"GFS_ALERT_CODE=" + alert.code, "GFS_ALERT_STATE=" + state,
                                  "GFS_ALERT_SEVERITY=" + severity, "GFS_ALERT_TEXT=" + text},
                    .input = json + "\n",
                    .patience = kAlertPatience,
                    .stop = &stop});
}

}  // namespace

AlertSender::~AlertSender() {
  stop_ = true;
  if (worker_) worker_->stop();
}

Task<> AlertSender::send(AlertMessage message) {
  if (!worker_) worker_ = co_await DiskWorkers::start(executor_, "the sender of alerts", 1, kAlertsAtOnce);
  auto work = [this, message = std::move(message)] { return deliver_alert(to_, message, stop_); };
  co_await worker_->run<void>(std::move(work));
}

Result<> check_alert_target(std::string_view to) {
  if (is_http_address(to)) return check_http_address(to);
  if (to.find("://") < to.find_first_of(" ="))
    return fail(Code::invalid_argument, "an address begins with http:// or https://");
  return {};
}

}  // namespace gfs::master
