// Which format a URL selects, the body that each service gets, and which replies count as a delivery.
#include "master/health/alerts/alert_format.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace gfs::master {
namespace {

using enum AlertFormat;

AlertMessage second_loss() {
  return {.alert = {.code = "GFS_SERVERS_LOST", .machines = {"pi4"}, .recovered = {"pi3"}},
          .master = "tcp://pi1:7500",
          .time = 86'400'000,
          .summary = "pi4 <is> down"};
}

nlohmann::json posted(AlertFormat format, const AlertMessage& message = second_loss()) {
  return nlohmann::json::parse(alert_request(format, message, 12h).body);
}

TEST(AlertFormats, TheUrlOrTheSettingChooses) {
  const std::vector<std::pair<std::string, AlertFormat>> cases{
      {"https://hooks.slack.com/services/T/B/X", slack},
      {"https://discord.com/api/webhooks/12/X?wait=true", discord},
      {"https://discord.com/api/v10/webhooks/12/X/slack", slack},
      {"https://user:secret@ntfy.example.org/storage", ntfy},
      {"https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=X", wecom},
      {"https://oapi.dingtalk.com/robot/send?access_token=X", dingtalk},
      {"https://open.larksuite.com/open-apis/bot/v2/hook/X", feishu},
      {"http://monitor:9093/api/v2/alerts", alertmanager},
      {"https://example.org/api/webhooks/12/X", json},
      {"https://example.org?next=/robot/send", json},
      {"curl -d @- https://example.org/robot/send", json}};
  for (const auto& [url, format] : cases) EXPECT_EQ(choose_alert_format("auto", url).value(), format) << url;
  EXPECT_EQ(choose_alert_format("json", cases[0].first).value(), json);
  EXPECT_EQ(choose_alert_format("alertmanager", cases[0].first).value(), alertmanager);
  EXPECT_FALSE(choose_alert_format("teams", ""));
}

TEST(AlertFormats, EachChatGetsTheTextInItsOwnField) {
  const HttpPost plain = alert_request(ntfy, second_loss(), 12h);
  EXPECT_TRUE(plain.body.starts_with("gfs warning: pi4 <is> down.\n"));
  EXPECT_TRUE(std::ranges::count(plain.headers, "Priority: 4") > 0);
  EXPECT_TRUE(posted(slack)["text"].get<std::string>().starts_with("gfs warning: pi4 &lt;is&gt; down."));
  EXPECT_EQ(posted(discord)["content"], plain.body);
  const nlohmann::json robot{{"msgtype", "text"}, {"text", {{"content", plain.body}}}};
  EXPECT_EQ(posted(wecom), robot);
  EXPECT_EQ(posted(dingtalk), robot);
  EXPECT_EQ(posted(feishu), (nlohmann::json{{"msg_type", "text"}, {"content", {{"text", plain.body}}}}));
  AlertMessage huge = second_loss();
  huge.summary.assign(5000, 'x');
  EXPECT_LE(posted(discord, huge)["content"].get<std::string>().size(), 2000u);
}

TEST(AlertFormats, AlertmanagerGetsOneAlertForEachMachine) {
  const nlohmann::json alerts = posted(alertmanager);
  ASSERT_EQ(alerts.size(), 2u);
  EXPECT_EQ(alerts[0]["labels"]["alertname"], "GfsServersLost");
  EXPECT_EQ(alerts[0]["labels"]["machine"], "pi4");
  EXPECT_EQ(alerts[0]["endsAt"], "1970-01-03T00:05:00Z");
  EXPECT_EQ(alerts[1]["labels"]["machine"], "pi3");
  EXPECT_EQ(alerts[1]["endsAt"], "1970-01-02T00:00:00Z");
}

TEST(AlertFormats, ARefusalWithStatus200IsAFailure) {
  EXPECT_TRUE(check_alert_reply(wecom, {200, R"({"errcode":0,"errmsg":"ok"})"}));
  EXPECT_TRUE(check_alert_reply(feishu, {200, R"({"code":0,"msg":"success"})"}));
  EXPECT_TRUE(check_alert_reply(json, {200, R"({"code":200})"}));
  EXPECT_TRUE(check_alert_reply(discord, {204, ""}));
  const Result<> keyword = check_alert_reply(dingtalk, {200, R"({"errcode":310000,"errmsg":"no keyword"})"});
  EXPECT_EQ(keyword.error().text(), "refused: the receiver rejected the alert with code 310000: no keyword");
  EXPECT_EQ(check_alert_reply(feishu, {200, R"({"code":19021})"}).error().code, Code::refused);
  EXPECT_EQ(check_alert_reply(json, {200, R"({"errcode":40008})"}).error().code, Code::refused);
  EXPECT_EQ(check_alert_reply(wecom, {200, "<html>Sign in</html>"}).error().code, Code::refused);
  EXPECT_EQ(check_alert_reply(wecom, {200, R"({"errcode":45009})"}).error().code, Code::unavailable);
  EXPECT_EQ(check_alert_reply(slack, {429, ""}).error().code, Code::unavailable);
  EXPECT_FALSE(
      check_alert_reply(json, {404, R"({"message":"no route /hook/s3cret"})"}).error().text().contains("s3cret"));
}

}  // namespace
}  // namespace gfs::master
