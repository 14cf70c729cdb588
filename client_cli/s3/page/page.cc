#include "client_cli/s3/page/page.h"

#include <algorithm>

#include "base/log.h"
#include "client_cli/s3/page/assets.h"
#include "client_cli/s3/page/browsing.h"
#include "client_cli/s3/page/changes.h"
#include "client_cli/s3/page/history.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3::page {

namespace {

constexpr WallMs kSessionMs = 30ll * 24 * 3'600'000;
constexpr std::size_t kSignInMax = 1024;
constexpr std::string_view kBearerScheme = "Bearer ", kLinkPath = "/file", kSessionPath = "/api/session";
constexpr std::string_view kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; media-src 'self'; "
    "connect-src 'self'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'";

struct PageRoute {
  std::string_view method, path;
  Task<HttpResponse> (*handler)(Visit&);
};

constexpr auto kPageRoutes = std::to_array<PageRoute>({
    {"GET", kLinkPath, &serve_file},
    {"HEAD", kLinkPath, &serve_file},
    {"GET", kSessionPath, &describe_session},
    {"GET", "/api/list", &list_directory},
    {"GET", "/api/entry", &describe_entry},
    {"GET", "/api/text", &read_text},
    {"GET", "/api/link", &share_file},
    {"GET", "/api/target", &check_target},
    {"PUT", "/api/file", &upload_file},
    {"POST", "/api/folder", &create_folder},
    {"POST", "/api/rename", &rename_entry},
    {"POST", "/api/delete", &delete_entry},
    {"GET", "/api/trash", &list_trash},
    {"POST", "/api/restore", &restore_item},
    {"GET", "/api/versions", &list_versions},
});

Result<HttpResponse> serve_asset(std::string_view method, std::string_view path) {
  const std::string_view name = path == "/" ? "index.html" : split_once(path, '/').second;
  const std::string_view text = find_asset(name);
  if (text.empty() || (method != "GET" && method != "HEAD")) return reject(kMissing, "the page has no such address");
  const char* type = name.ends_with(".js") ? "javascript" : name.ends_with(".css") ? "css" : "html";
  return HttpResponse{200, {{"content-type", fmt::format("text/{}; charset=utf-8", type)}}, std::string(text)};
}

// Other origins cannot get a token, so this is only a second barrier. They may still navigate to the page or to a link.
Result<> check_fetching_site(const Fields& headers, std::string_view path) {
  const std::string_view site = field(headers, "sec-fetch-site");
  const bool is_navigation = field(headers, "sec-fetch-dest") == "document" && !path.starts_with("/api/");
  if (site.empty() || site == "same-origin" || site == "none" || is_navigation) return {};
  return reject(kAccessDenied, "other web pages cannot use this page");
}

// The body is "ID SECRET". No form can have this content type, and scripts of other origins are not allowed to send it.
Task<std::pair<std::string, std::string>> read_credentials(HttpRequest request) {
  if (field(request.headers, "content-type") != "application/x-gfs-credentials")
    co_await reject(kInvalidRequest, "the request to sign in has the wrong content type");
  const Bytes body = co_await request.body(kSignInMax + 1);
  if (body.size() > kSignInMax) co_await reject(kWrongSecret, "the access key or its secret is too long");
  const auto [id, secret] = split_once(body.view(), ' ');
  co_return std::pair(std::string(id), std::string(secret));
}

HttpResponse problem_response(Shared& shared, const Error& error, Attempt attempt) {
  Problem problem = problem_of(error, attempt);
  if (problem.status >= 500 && problem.status != kNotImplemented.status) {
    ++shared.counters.server_errors;
    log::write_limited(log::Level::warn, "page_request_failed", {{"why", error.text()}});
  }
  if (attempt != Attempt::link)
    return json_response({{"error", problem.name}, {"message", problem.message}, {"advice", problem.advice}},
                         problem.status);
  return {problem.status,
          {{"content-type", "text/plain; charset=utf-8"}},
          fmt::format("The file cannot be shown, because {}.\n{}\n", problem.message, problem.advice)};
}

}  // namespace

Task<HttpResponse> Page::handle(HttpRequest request) {
  ++shared_.counters.requests;
  const Attempt attempt = split_once(request.target, '?').first == kLinkPath ? Attempt::link
                          : request.method == "GET"                          ? Attempt::read
                                                                             : Attempt::change;
  Result<HttpResponse> result = co_await dispatch(std::move(request)).outcome();
  HttpResponse response = result ? *std::move(result) : problem_response(shared_, result.error(), attempt);
  response.headers.insert({{"cache-control", "no-store"},
                           {"content-security-policy", std::string(kPagePolicy)},
                           {"cross-origin-opener-policy", "same-origin"},
                           {"cross-origin-resource-policy", "same-origin"},
                           {"referrer-policy", "no-referrer"},
                           {"x-content-type-options", "nosniff"}});
  co_return response;
}

Task<HttpResponse> Page::dispatch(HttpRequest request) {
  const Settings& settings = shared_.settings;
  const std::string path(split_once(request.target, '?').first);
  if (settings.local_hosts_only && !is_local_host(field(request.headers, "host"), settings.domain))
    co_await reject(kAccessDenied, "without a secret file, the page is served only at localhost and at IP addresses");
  co_await check_fetching_site(request.headers, path);
  if (request.method == "POST" && path == kSessionPath) co_return co_await sign_in(std::move(request));
  const auto* route = std::ranges::find_if(
      kPageRoutes, [&](const PageRoute& one) { return one.method == request.method && one.path == path; });
  if (route == kPageRoutes.end()) co_return serve_asset(request.method, path);

  Target target{.query = co_await parse_parameters(split_once(request.target, '?').second)};
  const Tokens tokens(co_await keys(), settings.root);
  const WallMs now = shared_.executor.wall_now();
  std::string_view bearer = field(request.headers, "authorization");
  bearer.remove_prefix(bearer.starts_with(kBearerScheme) ? kBearerScheme.size() : bearer.size());
  Result<Grant> checked = path == kLinkPath
                              ? tokens.check_link(field(target.query, "token"), field(target.query, "path"), now)
                              : tokens.check_session(bearer, now);
  const Grant grant = co_await std::move(checked);
  std::shared_ptr<client::Filesystem> filesystem = co_await settings.connect(grant.id);
  Visit visit{Call{shared_, std::move(request), std::move(target), {grant.id}, std::move(filesystem)}, tokens, grant};
  co_return co_await route->handler(visit);
}

Task<HttpResponse> Page::sign_in(HttpRequest request) {
  const std::string peer = request.peer;
  const auto [id, secret] = co_await read_credentials(std::move(request));
  const client::AccessKeys known = co_await keys();
  const Tokens tokens(known, shared_.settings.root);
  Grant grant{.until = shared_.executor.wall_now() + kSessionMs};
  if (shared_.settings.access_keys) {
    // The page first tries without a key, in case the gateway needs none.
    if (id.empty()) co_await reject(kNotSignedIn, "you are not signed in");
    const std::string who = fmt::format("{} {}", peer, known.knows(id) ? id : "");
    if (!limit_.allows(who, shared_.executor.now()))
      co_await reject(kTooManyAttempts, "too many attempts to sign in have failed");
    if (!tokens.is_secret_of(id, secret)) {
      limit_.note_failure(who, shared_.executor.now());
      co_await reject(kWrongSecret, "the access key or its secret is wrong");
    }
    grant.id = id;
  }
  co_return json_response({{"token", tokens.session(grant)}});
}

Result<client::AccessKeys> Page::keys() {
  if (shared_.settings.access_keys) return shared_.settings.access_keys();
  if (!own_keys_) own_keys_.emplace(bus::Secret::random());
  return *own_keys_;
}

}  // namespace gfs::s3::page
