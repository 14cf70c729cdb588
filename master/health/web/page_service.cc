#include "master/health/web/page_service.h"

#include "bus/monitoring/status_json.h"
#include "master/cluster/keys/path_limit.h"

namespace gfs::master {

namespace {

std::uint32_t http_status_of(Code code) {
  switch (code) {
    case Code::invalid_argument:
    case Code::too_large:
      return 400;
    case Code::not_allowed:
      return 403;
    case Code::not_found:
    case Code::not_a_directory:
      return 404;
    default:
      return 503;
  }
}

}  // namespace

Task<bus::ViewPage::Reply> PageService::view(bus::ViewPage ask, bus::Caller) {
  Result<std::string> json = co_await render(std::move(ask)).outcome();
  if (!json) co_return bus::ViewPage::Reply{http_status_of(json.error().code), Bytes::of(json.error().message + "\n")};
  co_return bus::ViewPage::Reply{.payload = Bytes::of(std::move(*json))};
}

Result<bus::Caller> PageService::authorize(const bus::PublicKey& key) const {
  bus::Identity viewer{.key = key, .role = bus::kReader};
  if (!key.nil() || !state_.keys().empty()) {
    const bus::KeyInfo* known = state_.keys().find(key, state_.time_at(executor_.now()));
    if (known == nullptr || (known->role == bus::kGuest && !known->node.empty()))
      return fail(Code::not_allowed, "this token has expired, was revoked, or was used to join");
    if (known->role == bus::kMetrics) {
      viewer.role = bus::kMetrics;
    } else if (known->role != bus::kGuest || (known->grants & bus::kAnyClient) == 0) {
      return fail(Code::not_allowed, "this token is for a server; use one with the role reader or metrics");
    }
    viewer.name = known->name;
    viewer.path = known->path;
  }
  return bus::Caller{.role = viewer.role, .sender = std::make_shared<const bus::Identity>(viewer)};
}

Task<std::string> PageService::render(bus::ViewPage ask) {
  const bus::Caller viewer = co_await authorize(ask.key);
  const std::string& directory = viewer.sender->path;
  if (ask.view == "overview" || ask.view == "history") {
    const bus::AskOverview whole{ask.view == "history"};
    if (directory.empty()) co_return (co_await from_.overview.overview(whole, {})).payload.str();
    if (whole.history)
      co_await with_advice(bus::kOutsideScopeAdvice, fail(Code::not_allowed, "this token is only for {}", directory));
    const bus::ClusterStatus::Reply status = co_await from_.browse.admin.status({}, {});
    co_return bus::json_line({{"v", 1}, {"status", bus::json_of(status)}, {"limited_to", directory}});
  }
  co_await from_.check_current();
  if (ask.view == "activity")
    co_return co_await activity_view(from_.activity, from_.overview.load_by_key(), viewer, executor_.wall_now());
  if (ask.view != "browse") co_await fail(Code::not_found, "the leader does not know this view");
  if (viewer.role == bus::kMetrics)
    co_await fail(Code::not_allowed, "a metrics token cannot browse files; use one with the role reader");
  const std::string top = directory.empty() ? "/" : directory;
  if (ask.path.empty()) ask.path = top;
  const bus::Places places{.at = {ask.path}};
  if (!directory.empty()) co_await check_inside(state_.names(), viewer, places);
  co_return co_await browse_view(from_.browse, top, ask.path, ask.from);
}

}  // namespace gfs::master
