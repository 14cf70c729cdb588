// The request that each kind of receiver expects for an alert, and how it reports a failure. Pure.
// docs/operations/alerts.md shows the bodies.
#pragma once

#include <string>
#include <string_view>

#include "base/monitoring/http_post.h"
#include "master/health/alerts/alert_queue.h"

namespace gfs::master {

enum class AlertFormat : std::uint8_t { json, slack, discord, ntfy, wecom, dingtalk, feishu, alertmanager };

// `setting` is the value of `alert_format`. With "auto" the URL decides. invalid_argument: no such format.
Result<AlertFormat> choose_alert_format(std::string_view setting, std::string_view url);

// Returns the body and the headers. `repeat` is the time until a firing alert is sent again; 0: never.
HttpPost alert_request(AlertFormat format, const AlertMessage& message, Duration repeat);

// unavailable: the receiver is down or limits the rate. refused: it has rejected this alert, perhaps with status 200.
Result<> check_alert_reply(AlertFormat format, const HttpReply& reply);

// The environment of an alert command, as "NAME=value".
std::vector<std::string> alert_variables(const AlertMessage& message);

}  // namespace gfs::master
