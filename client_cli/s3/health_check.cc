#include "client_cli/s3/health_check.h"

#include "bus/dial_errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr Duration kHealthKept = 1s, kHealthWait = 2s;

}  // namespace

bool HealthCheck::is_asked(const HttpRequest& request) {
  return split_once(request.target, '?').first == "/.gfs-health" &&
         (request.method == "GET" || request.method == "HEAD");
}

Task<HttpResponse> HealthCheck::answer() {
  if (!checked_ || shared_.executor.now() - *checked_ >= kHealthKept) {
    Task<> checking = checks_.join(0, check()).landing;
    is_healthy_ = (co_await std::move(checking).outcome()).has_value();
    checked_ = shared_.executor.now();
  }
  co_return HttpResponse{is_healthy_ ? 200 : kServiceUnavailable.status,
                         {{"content-type", "text/plain"}, {"cache-control", "no-store"}},
                         is_healthy_ ? "ok\n" : "the gateway has no leader, or cannot use its key or secret file\n"};
}

Task<> HealthCheck::check() {
  const Settings& settings = shared_.settings;
  if (settings.access_keys) (void)co_await settings.access_keys();
  const std::shared_ptr<client::Filesystem> own = co_await settings.connect({});
  client::Objects objects(*own);
  Task<Object> looking = with_deadline(shared_.executor, shared_.executor.now() + kHealthWait, "reach the leader",
                                       objects.look(settings.root));
  Result<Object> root = co_await std::move(looking).outcome();
  // A key for another directory has still reached the leader.
  if (!root && (root.error().code != Code::not_allowed || bus::is_key_refused(root.error())))
    co_await fail(std::move(root));
}

}  // namespace gfs::s3
