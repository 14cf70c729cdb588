#include "tests/sim/guarantees/objects/page_user.h"

#include <nlohmann/json.hpp>

#include "tests/sim/site/inspections.h"

namespace gfs::sim::guarantees {
namespace {

class PageUser {
 public:
  PageUser(Stage& stage, Gateways& gateways) : stage_(stage), gateways_(gateways) {}

  Task<> run() {
    S3Request sign_in{"POST", "/api/session", {{"content-type", "application/x-gfs-credentials"}}};
    sign_in.page_of = 0;
    token_ = text_in(co_await gateways_.send(sign_in), "token");
    const std::string content(stage_.random.between(1, 400'000), 'p');
    const bool is_acknowledged = co_await upload_across_power_cut(content);
    const s3::HttpResponse again = co_await until_served("PUT", "/api/file?path=" + path_, content);
    expect(again.status == 409 || (again.status == 200 && !is_acknowledged), "an acknowledged upload was lost", again);
    const s3::HttpResponse other = co_await until_served("PUT", "/api/file?path=" + path_, "other");
    expect(other.status == 409, "an upload has replaced a file without a confirmation", other);
    co_await check_content(content);

    const s3::HttpResponse deleted = co_await until_served("POST", "/api/delete?path=" + path_);
    const std::string item = text_in(deleted, "item");
    if (item.empty()) co_return;  // there is no trash, or an earlier attempt has deleted it
    const auto until = nlohmann::json::parse(deleted.body).value("until", std::int64_t{0});
    (void)co_await until_served("POST", fmt::format("/api/restore?item={}&until={}&path={}", item, until, path_));
    co_await check_content(content);
  }

 private:
  static std::string text_in(const s3::HttpResponse& response, const char* name) {
    return response.status == 200 ? nlohmann::json::parse(response.body).value(name, "") : "";
  }

  Task<s3::HttpResponse> send(std::string method, std::string target, std::string body) {
    S3Request request{std::move(method), std::move(target), {{"authorization", "Bearer " + token_}}, std::move(body)};
    request.page_of = 0;
    return gateways_.send(std::move(request));
  }

  Task<s3::HttpResponse> until_served(std::string method, std::string target, std::string body = {}) {
    s3::HttpResponse response;
    const auto attempt = [&](client::Filesystem&) -> Task<> {
      response = co_await send(method, target, body);
      if (response.status >= 500) co_await fail(Code::unavailable, "status {}: {}", response.status, response.body);
    };
    co_await stage_.op.command("use the page for files", attempt);
    co_return response;
  }

  Task<bool> upload_across_power_cut(std::string content) {
    Site& site = stage_.site;
    bool is_acknowledged = false;
    TaskGroup uploading;
    uploading.spawn(send("PUT", "/api/file?path=" + path_, std::move(content)),
                    [&](Result<s3::HttpResponse> response) { is_acknowledged = response && response->status == 200; });
    co_await site.world().sleep(std::chrono::milliseconds(stage_.random.between(1, 200)));
    site.power_off(stage_.random.pick(site.members(bus::kMaster))->machine());
    co_await stage_.pause(10s);
    for (Machine& machine : site.machines()) site.power_on(machine);
    co_await uploading.idle();
    co_await check_whole(stage_.op);
    co_return is_acknowledged;
  }

  Task<> check_content(std::string content) {
    const s3::HttpResponse entry = co_await until_served("GET", "/api/entry?path=" + path_);
    expect(entry.status == 200, "the file is missing", entry);
    if (entry.status != 200) co_return;
    if ((co_await until_served("GET", "/" + text_in(entry, "link"))).body != content)
      stage_.site.found("objects", "the page serves other bytes than were uploaded");
  }

  void expect(bool holds, std::string_view otherwise, const s3::HttpResponse& response) {
    if (!holds) stage_.site.found("objects", fmt::format("page: {}: {} {}", otherwise, response.status, response.body));
  }

  Stage& stage_;
  Gateways& gateways_;
  const std::string path_ = fmt::format("{}/bucket0/from-the-page", kDirectory);
  std::string token_;
};

}  // namespace

Task<> use_page_across_power_cut(Stage& stage, Gateways& gateways) {
  PageUser user(stage, gateways);
  co_await user.run();
}

}  // namespace gfs::sim::guarantees
