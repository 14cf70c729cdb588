#include "master/health/alerts/alert_sender.h"

#include "base/monitoring/http_post.h"
#include "base/runtime/child_process.h"

namespace gfs::master {

namespace {

constexpr Duration kAlertPatience = 20s;
constexpr std::size_t kAlertsAtOnce = 4;

Result<> deliver_alert(const AlertSender::Target& target, const AlertMessage& message, const std::atomic<bool>& stop) {
  HttpPost post = alert_request(target.format, message, target.repeat);
  if (is_http_address(target.to)) {
    post.address = target.to;
    post.patience = kAlertPatience;
    Result<HttpReply> reply = http_post(std::move(post), stop);
    if (!reply) return fail(std::move(reply));
    return check_alert_reply(target.format, *reply);
  }
  return run_child({.words = {"/bin/sh", "-c", target.to},
                    .variables = alert_variables(message),
                    .input = post.body + "\n",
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
  auto work = [this, message = std::move(message)] { return deliver_alert(target_, message, stop_); };
  co_await worker_->run<void>(std::move(work));
}

bool AlertSender::is_chat() const {
  return is_http_address(target_.to) && target_.format != AlertFormat::json &&
         target_.format != AlertFormat::alertmanager;
}

Result<> check_alert_target(std::string_view to) {
  if (is_http_address(to)) return check_http_address(to);
  if (to.find("://") < to.find_first_of(" ="))
    return fail(Code::invalid_argument, "an address begins with http:// or https://");
  return {};
}

}  // namespace gfs::master
