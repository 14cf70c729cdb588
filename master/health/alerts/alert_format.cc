#include "master/health/alerts/alert_format.h"

#include <fmt/ranges.h>

#include <array>
#include <cctype>

#include "base/units.h"
#include "bus/monitoring/health_codes.h"
#include "bus/monitoring/status_json.h"

namespace gfs::master {

namespace {

using AlertJson = nlohmann::ordered_json;

// In the order of AlertFormat.
constexpr std::array<std::string_view, 8> kAlertFormatNames{"json",  "slack",    "discord", "ntfy",
                                                            "wecom", "dingtalk", "feishu",  "alertmanager"};
// Discord accepts 2,000 characters, and WeCom 2,048 bytes.
constexpr std::size_t kChatTextMax = 1900, kFindingsInAlert = 5, kReplyQuoted = 200;
// The codes with which WeCom, DingTalk and Feishu report their rate limits.
constexpr std::array kRateLimitCodes{45009, 130101, 660026, 11232};

// Services are recognized by their paths, so that a proxy or a private installation works too.
AlertFormat format_of_url(std::string_view url) {
  if (!is_http_address(url)) return AlertFormat::json;
  url = url.substr(url.find("//") + 2);
  url = url.substr(0, url.find_first_of("?#"));
  const std::string_view path = url.substr(std::min(url.find('/'), url.size()));
  std::string_view host = url.substr(0, url.size() - path.size());
  host = host.substr(host.rfind('@') + 1);
  if (host.starts_with("hooks.slack.com") && path.starts_with("/services/")) return AlertFormat::slack;
  if (host.starts_with("ntfy.")) return AlertFormat::ntfy;
  if (path.ends_with("/cgi-bin/webhook/send")) return AlertFormat::wecom;
  if (path.ends_with("/robot/send")) return AlertFormat::dingtalk;
  if (path.contains("/open-apis/bot/v2/hook/")) return AlertFormat::feishu;
  if (path.ends_with("/api/v2/alerts")) return AlertFormat::alertmanager;
  // Discord's path is /api[/VERSION]/webhooks/NUMBER/TOKEN. With /slack after it, Discord takes Slack's body.
  constexpr std::string_view kWebhooks = "/webhooks/";
  if (const std::size_t at = path.find(kWebhooks); at != std::string_view::npos && url.contains("discord")) {
    const std::string_view rest = path.substr(at + kWebhooks.size());
    const std::size_t slash = rest.find_first_not_of("0123456789");
    if (slash > 0 && slash != std::string_view::npos && rest[slash] == '/') {
      if (!rest.substr(slash + 1).contains('/')) return AlertFormat::discord;
      if (rest.ends_with("/slack")) return AlertFormat::slack;
    }
  }
  return AlertFormat::json;
}

std::string_view alert_state(const Alert& alert) { return alert.firing ? "firing" : "resolved"; }

std::string recovered_names(const Alert& alert) { return list_of_names(names_in(alert.recovered, Listed::both)); }

std::string_view alert_severity(const Alert& alert) {
  return alert.code == kNoLeaderAlert ? "critical" : bus::severity_of(alert.code);
}

std::string meaning_of_alert(std::string_view code) {
  if (code == kTestAlert) return "this is a test; alerts arrive here";
  if (code == kNoLeaderAlert)
    return "this master knows no leader: it is cut off, or too few masters run and the cluster is stopped";
  std::string meaning(bus::meaning_of(code));
  std::ranges::replace(meaning, '\n', ' ');
  return meaning;
}

// What is wrong, or no longer wrong, about this code.
std::string alert_detail(const AlertMessage& message) {
  const Alert& alert = message.alert;
  if (!alert.firing) return alert.recovered.empty() ? "resolved" : "resolved for " + recovered_names(alert);
  std::vector<std::string> parts = message.findings;
  if (parts.empty()) parts.push_back(meaning_of_alert(alert.code));
  if (const std::size_t all = parts.size(); all > kFindingsInAlert) {
    parts.resize(kFindingsInAlert);
    parts.push_back(fmt::format("and {} more", all - kFindingsInAlert));
  }
  if (!alert.recovered.empty()) parts.push_back("resolved for " + recovered_names(alert));
  return fmt::format("{}", fmt::join(parts, "; "));
}

// One line. Its beginning, up to the code, is released.
std::string alert_line(const AlertMessage& message) {
  const Alert& alert = message.alert;
  std::string text = fmt::format("gfs at {}: {}", message.master, alert.code);
  if (!alert.firing) {
    text += " is over";
    if (!alert.recovered.empty()) text += " for " + recovered_names(alert);
    return message.summary.empty() ? text : text + ". Now " + message.summary;
  }
  text += alert.repeated ? " still holds: " : ": ";
  if (!message.summary.empty())
    text += fmt::format("{}. {}{}Details: ", message.summary, message.advice, message.advice.empty() ? "" : " ");
  text += alert_detail(message);
  return message.servers.empty() ? text : text + ". Now " + message.servers;
}

// For a phone, which may show only the first line. It always contains "gfs", for robots that require a keyword.
std::string chat_text(const AlertMessage& message) {
  const Alert& alert = message.alert;
  std::string text = fmt::format("gfs {}: ", alert.code == kTestAlert ? "test"
                                             : alert.firing           ? alert_severity(alert)
                                                                      : "resolved");
  const std::string detail =
      fmt::format("{}{}: {}", alert.code, alert.repeated ? " (still active)" : "", alert_detail(message));
  if (message.summary.empty()) {
    text += detail;
  } else if (alert.firing) {
    text += fmt::format("{}.\n{}{}{}", message.summary, message.advice, message.advice.empty() ? "" : "\n", detail);
  } else {
    text += fmt::format("{}{}{}\nNow {}.", alert.code, alert.recovered.empty() ? "" : " on ", recovered_names(alert),
                        message.summary);
  }
  text += "\n" + (message.page.empty() ? "Sent by the master at " + message.master : message.page);
  std::size_t end = std::min(text.size(), kChatTextMax);
  while (end < text.size() && (text[end] & 0xc0) == 0x80) --end;  // not within a UTF-8 character
  return text.substr(0, end);
}

std::string escaped_for_slack(std::string_view text) {
  std::string escaped;
  for (const char one : text)
    escaped += one == '&' ? "&amp;" : one == '<' ? "&lt;" : one == '>' ? "&gt;" : std::string(1, one);
  return escaped;
}

AlertJson generic_alert(const AlertMessage& message) {
  const Alert& alert = message.alert;
  return {{"v", 1},
          {"text", alert_line(message)},
          {"code", alert.code},
          {"state", alert_state(alert)},
          {"severity", alert_severity(alert)},
          {"repeated", alert.repeated},
          {"advice", meaning_of_alert(alert.code)},
          {"cluster", message.cluster.text()},
          {"master", message.master},
          {"time_ms", message.time},
          {"summary", message.summary},
          {"machines", names_in(alert.machines, Listed::machines)},
          {"recovered", names_in(alert.recovered, Listed::machines)},
          {"subjects", names_in(alert.machines, Listed::subjects)},
          {"recovered_subjects", names_in(alert.recovered, Listed::subjects)}};
}

// "GFS_SERVERS_LOST" is "GfsServersLost", as in the supplied Prometheus rules.
std::string alertmanager_name(std::string_view code) {
  std::string name;
  for (std::size_t i = 0; i < code.size(); ++i) {
    if (code[i] != '_') name += i == 0 || code[i - 1] == '_' ? code[i] : static_cast<char>(std::tolower(code[i]));
  }
  return name;
}

// Alertmanager identifies an alert by its labels, so each machine gets one. It resolves an alert at `endsAt`, which by
// default is minutes away; here that time lies beyond the next repeat.
AlertJson alertmanager_alerts(const AlertMessage& message, Duration repeat) {
  const Alert& alert = message.alert;
  const Duration lasts = alert.code == kTestAlert ? 5min : repeat == Duration::zero() ? 365 * 24h : 2 * repeat + 5min;
  AlertJson all = AlertJson::array();
  const auto add = [&](const std::string& machine, bool firing) {
    AlertJson labels{{"alertname", alertmanager_name(alert.code)},
                     {"code", alert.code},
                     {"severity", alert_severity(alert)},
                     {"cluster", message.cluster.text()}};
    if (!machine.empty())
      labels[is_marked_subject(machine) ? "subject" : "machine"] = names_in({machine}, Listed::both)[0];
    if (alert.code == kNoLeaderAlert) labels["instance"] = message.master;
    all.push_back({{"labels", std::move(labels)},
                   {"annotations",
                    {{"summary", message.summary.empty() ? meaning_of_alert(alert.code) : message.summary},
                     {"description", alert_line(message)}}},
                   {"startsAt", format_wall(message.time)},
                   {"endsAt", format_wall(message.time + (firing ? to_ms(lasts) : 0))}});
    if (!message.page.empty()) all.back()["generatorURL"] = message.page;
  };
  for (const std::string& machine : alert.machines) add(machine, true);
  for (const std::string& machine : alert.recovered) add(machine, false);
  if (all.empty()) add({}, alert.firing);
  return all;
}

AlertJson alert_body(AlertFormat format, const AlertMessage& message, Duration repeat) {
  switch (format) {
    case AlertFormat::slack:
      return {{"text", escaped_for_slack(chat_text(message))}};
    case AlertFormat::discord:
      return {{"content", chat_text(message)}, {"allowed_mentions", {{"parse", AlertJson::array()}}}};
    case AlertFormat::wecom:
    case AlertFormat::dingtalk:
      return {{"msgtype", "text"}, {"text", {{"content", chat_text(message)}}}};
    case AlertFormat::feishu:
      return {{"msg_type", "text"}, {"content", {{"text", chat_text(message)}}}};
    case AlertFormat::alertmanager:
      return alertmanager_alerts(message, repeat);
    default:
      return generic_alert(message);
  }
}

// The receiver's own explanation. Other text is not quoted, because an error page may repeat the secret URL.
std::string reason_in_reply(const HttpReply& reply, const AlertJson& json) {
  for (const char* field : {"errmsg", "msg", "message", "error"}) {
    if (!json.contains(field) || !json[field].is_string()) continue;
    const auto& reason = json[field].get_ref<const std::string&>();
    return ": " + reason.substr(0, std::min(reason.find('/'), kReplyQuoted));
  }
  const bool one_word =
      !reply.body.empty() && reply.body.size() <= kReplyQuoted &&
      std::ranges::all_of(reply.body, [](char one) { return (one >= 'a' && one <= 'z') || one == '_'; });
  return one_word ? ": " + reply.body : "";  // Slack's "no_text"
}

}  // namespace

Result<AlertFormat> choose_alert_format(std::string_view setting, std::string_view url) {
  if (setting == "auto") return format_of_url(url);
  const auto* const found = std::ranges::find(kAlertFormatNames, setting);
  if (found == kAlertFormatNames.end())
    return fail(Code::invalid_argument, "the formats are auto, {}", fmt::join(kAlertFormatNames, ", "));
  return static_cast<AlertFormat>(found - kAlertFormatNames.begin());
}

HttpPost alert_request(AlertFormat format, const AlertMessage& message, Duration repeat) {
  if (format != AlertFormat::ntfy) return {.body = bus::json_line(alert_body(format, message, repeat))};
  const Alert& alert = message.alert;
  const bool critical = alert.firing && alert_severity(alert) == "critical";
  return {.body = chat_text(message),
          .headers = {"Content-Type: text/plain; charset=utf-8",
                      fmt::format("Title: {}{}", alert.code, alert.firing ? "" : " is resolved"),
                      fmt::format("Priority: {}", critical       ? 5
                                                  : alert.firing ? 4
                                                                 : 3),
                      fmt::format("Tags: {}", critical       ? "rotating_light"
                                              : alert.firing ? "warning"
                                                             : "heavy_check_mark")}};
}

Result<> check_alert_reply(AlertFormat format, const HttpReply& reply) {
  const AlertJson json = AlertJson::parse(reply.body, nullptr, false);
  if (reply.status / 100 != 2) {
    const bool passing = reply.status == 408 || reply.status == 429 || (reply.status >= 502 && reply.status <= 504);
    return fail(passing ? Code::unavailable : Code::refused, "the receiver replied with HTTP status {}{}", reply.status,
                reason_in_reply(reply, json));
  }
  // A robot behind a URL that was not recognized also says `errcode`. Other programs use `code` for success, too.
  const char* field = format == AlertFormat::feishu ? (json.contains("code") ? "code" : "StatusCode") : "errcode";
  if (json.contains(field) && json[field].is_number_integer()) {
    const auto code = json[field].get<std::int64_t>();
    if (code == 0) return {};
    return fail(std::ranges::count(kRateLimitCodes, code) > 0 ? Code::unavailable : Code::refused,
                "the receiver rejected the alert with code {}{}", code, reason_in_reply(reply, json));
  }
  if (json.contains("ok") && json["ok"] == false)
    return fail(Code::refused, "the receiver rejected the alert{}", reason_in_reply(reply, json));
  if (format == AlertFormat::wecom || format == AlertFormat::dingtalk || format == AlertFormat::feishu)
    return fail(Code::refused, "the receiver's reply does not confirm the alert; check `alert_format`");
  return {};
}

std::vector<std::string> alert_variables(const AlertMessage& message) {
  const Alert& alert = message.alert;
  return {"GFS_ALERT_CODE=" + alert.code, fmt::format("GFS_ALERT_STATE={}", alert_state(alert)),
          fmt::format("GFS_ALERT_SEVERITY={}", alert_severity(alert)), "GFS_ALERT_TEXT=" + alert_line(message),
          fmt::format("GFS_ALERT_MACHINES={}",
                      fmt::join(names_in(alert.firing ? alert.machines : alert.recovered, Listed::machines), " "))};
}

}  // namespace gfs::master
