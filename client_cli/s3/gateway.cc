#include "client_cli/s3/gateway.h"

#include <algorithm>

#include "base/log.h"
#include "base/runtime/scoped_timer.h"
#include "base/runtime/wait_list.h"
#include "client_cli/s3/forms/form_upload.h"
#include "client_cli/s3/health_check.h"
#include "client_cli/s3/multipart/upload.h"
#include "client_cli/s3/page/page.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"
#include "client_cli/s3/routes.h"

namespace gfs::s3 {

namespace {

// Longer than the wait for space, so that a full cluster still gets its own status.
constexpr Duration kKeepAlive = 20s;
constexpr std::size_t kSlowCallsMax = 256;
constexpr std::size_t kErrorMessageMax = 2048;  // it may quote the request

HttpResponse error_response(Shared& shared, const Error& error, const std::string& id) {
  const ErrorCode code = code_of(error);
  const bool is_ours = code.status >= 500 && code.status != kNotImplemented.status;
  ++(is_ours ? shared.counters.server_errors : shared.counters.client_errors);
  if (is_ours) log::write_limited(log::Level::warn, "s3_request_failed", {{"request", id}, {"why", error.text()}});
  std::string message = error.message.substr(0, kErrorMessageMax);
  std::ranges::replace_if(message, [](unsigned char c) { return c < ' '; }, '?');
  return XmlWriter("Error").add("Code", code.name).add("Message", message).add("RequestId", id).response(code.status);
}

Task<HttpResponse> run_handler(std::shared_ptr<Call> call, Handler handler) {
  Result<HttpResponse> response = co_await handler(*call).outcome();
  // The master says only that something is missing. These calls fail with the S3 code for it.
  if (!response && response.error().code == Code::not_found && !call->target.bucket.empty()) {
    (void)co_await call->require_bucket(call->target.bucket);
    if (call->target.query.contains("uploadId")) co_await (co_await Upload::open(*call)).check_alive();
  }
  co_return std::move(response);
}

// A call that may outlast the client's read timeout.
struct SlowCall {
  std::optional<HttpResponse> response;
  WaitList<> changed;
  bool declared = false;  // the XML declaration has been sent
};

Task<> wait_for_response(Executor& executor, std::shared_ptr<SlowCall> slow) {
  const ScopedTimer timer(executor, executor.now() + kKeepAlive, [slow] { slow->changed.tell(); });
  if (!slow->response) co_await slow->changed.wait();
}

Task<Bytes> next_of_slow_call(Executor& executor, std::shared_ptr<SlowCall> slow) {
  if (!std::exchange(slow->declared, true)) co_return Bytes::of(std::string(kXmlDeclaration));
  co_await wait_for_response(executor, slow);
  if (!slow->response) co_return Bytes::of(" ");
  co_return Bytes::of(std::exchange(slow->response->body, {})).slice(kXmlDeclaration.size());
}

// Notes whether a read of the body is waiting.
Task<Bytes> watch_read(Task<Bytes> read, std::shared_ptr<bool> reading) {
  *reading = true;
  Result<Bytes> bytes = co_await std::move(read).outcome();
  *reading = bytes && !bytes->empty();
  co_return std::move(bytes);
}

Task<HttpResponse> run_with_keep_alive(std::shared_ptr<Call> call, Handler handler, std::string id) {
  Shared& shared = call->shared;
  if (shared.slow_calls.size() >= kSlowCallsMax)
    co_await fail(Code::overloaded, "{} copies are in progress", kSlowCallsMax);
  // A response would discard the rest of the body.
  const auto reading = std::make_shared<bool>(false);
  call->http.body = [body = call->http.body, reading](std::size_t size) { return watch_read(body(size), reading); };
  const auto slow = std::make_shared<SlowCall>();
  shared.slow_calls.spawn(run_handler(std::move(call), handler), [&shared, slow, id](Result<HttpResponse> response) {
    slow->response = response ? *std::move(response) : error_response(shared, response.error(), id);
    slow->changed.tell();
  });
  do co_await wait_for_response(shared.executor, slow);
  while (!slow->response && *reading);
  if (slow->response) co_return *std::move(slow->response);
  HttpResponse response{200, {{"content-type", "application/xml"}}};
  response.stream = [&shared, slow] { return next_of_slow_call(shared.executor, slow); };
  co_return response;
}

bool allows_origin(const Settings& settings, std::string_view origin) {
  return !origin.empty() && std::ranges::any_of(settings.origins, [origin](const std::string& one) {
    return one == "*" || one == origin;
  });
}

// Without signatures, any web page in a browser on this machine could use the gateway.
Result<> check_local_use(const Settings& settings, const Fields& headers) {
  const bool is_local = is_local_host(field(headers, "host"), settings.domain);
  if (is_local && (!headers.contains("origin") || allows_origin(settings, field(headers, "origin")))) return {};
  return reject(
      kAccessDenied,
      "without a secret file, the gateway serves other host names and web pages only with --domain and --cors");
}

Result<HttpResponse> answer_preflight(const Settings& settings, const Fields& headers) {
  if (!allows_origin(settings, field(headers, "origin")))
    return reject(kAccessDenied, "the gateway was not started with --cors for this origin");
  return HttpResponse{200,
                      {{"access-control-allow-methods", "GET, HEAD, PUT, POST, DELETE"},
                       {"access-control-allow-headers", std::string(field(headers, "access-control-request-headers"))},
                       {"access-control-max-age", "3600"}}};
}

// Returns the id of the key that may read the bucket for anyone, or nothing if the bucket is private or missing.
Task<std::string> find_public_id(const Settings& settings, std::string bucket) {
  const Result<client::AccessKeys> keys = settings.access_keys();
  if (!keys) co_return std::string();
  const std::shared_ptr<client::Filesystem> own = co_await settings.connect({});
  client::Objects objects(*own);
  const std::string path = fmt::format("{}/{}", without_slash(settings.root), bucket);
  Result<Object> found = co_await objects.look(path).outcome();
  if (!found && found.error().code == Code::not_allowed) co_return std::string();
  const Object directory = co_await std::move(found);
  co_return keys->public_id(path, directory.version.inode, directory.public_key);
}

Task<Signer> find_signer(Shared& shared, const HttpRequest& request, Target& target) {
  const Settings& settings = shared.settings;
  if (!settings.access_keys) co_return Signer();
  if (!is_signed(request, target) && reduce_to_public_read(request, target)) {
    Signer anyone{co_await find_public_id(settings, target.bucket)};
    if (!anyone.id.empty()) co_return anyone;
  }
  co_return authenticate(request, target, co_await settings.access_keys(), shared.executor.wall_now());
}

// Many applications ask for the ACL public-read with each upload. It is the truth in a public bucket. Returns whether the
// request concerns an ACL in such a bucket.
Task<bool> accept_public_acl(const Settings& settings, HttpRequest& request, const Target& target) {
  const bool wants_public = field(request.headers, "x-amz-acl") == "public-read";
  if (!settings.access_keys || target.bucket.empty() || (!wants_public && !target.query.contains("acl")))
    co_return false;
  if ((co_await find_public_id(settings, target.bucket)).empty()) co_return false;
  if (wants_public) request.headers.erase("x-amz-acl");
  co_return true;
}

Task<HttpResponse> dispatch(Shared& shared, HttpRequest request, std::string id) {
  const Settings& settings = shared.settings;
  if (request.method == "OPTIONS") co_return answer_preflight(settings, request.headers);
  if (settings.local_hosts_only) co_await check_local_use(settings, request.headers);
  Target target = co_await parse_target(request.target, field(request.headers, "host"), settings.domain);
  std::optional<FormUpload> form;
  Signer signer;
  if (is_form_upload(request, target)) {
    form = co_await FormUpload::open(settings, request, target, shared.executor.wall_now());
    signer = form->signer();
  } else {
    signer = co_await find_signer(shared, request, target);
  }
  drop_placeholder_checksums(target.query);
  unfold_query(target.query, request.headers);
  const bool has_public_acl = co_await accept_public_acl(settings, request, target);
  const Route* route = co_await find_route(request, target);
  std::shared_ptr<client::Filesystem> filesystem = co_await settings.connect(signer.id);
  auto call = std::make_shared<Call>(
      Call{shared, std::move(request), std::move(target), std::move(signer), std::move(filesystem)});
  call->has_public_acl = has_public_acl;
  if (route->may_be_slow) co_return co_await run_with_keep_alive(std::move(call), route->handler, std::move(id));
  HttpResponse response = co_await run_handler(std::move(call), route->handler);
  co_return form ? form->respond(std::move(response)) : std::move(response);
}

}  // namespace

Gateway::Gateway(Executor& executor, Random& random, Settings settings)
    : shared_(new Shared{executor, random, std::move(settings)}),
      health_(std::make_unique<HealthCheck>(*shared_)),
      page_(std::make_unique<page::Page>(*shared_)) {
  shared_->counters.root = shared_->settings.root;
}

Gateway::~Gateway() = default;

Task<HttpResponse> Gateway::handle(HttpRequest request) {
  if (HealthCheck::is_asked(request)) co_return co_await health_->answer();
  ++shared_->counters.requests;
  const std::string id = hex(shared_->random.next()), origin(field(request.headers, "origin"));
  Result<HttpResponse> result = co_await dispatch(*shared_, std::move(request), id).outcome();
  HttpResponse response = result ? *std::move(result) : error_response(*shared_, result.error(), id);
  response.headers["x-amz-request-id"] = id;
  response.headers["x-content-type-options"] = "nosniff";
  if (!shared_->settings.origins.empty()) response.headers["vary"] = "Origin";
  if (allows_origin(shared_->settings, origin)) {
    response.headers["access-control-allow-origin"] = origin;
    response.headers["access-control-expose-headers"] = "*";
  }
  co_return response;
}

Task<HttpResponse> Gateway::handle_page(HttpRequest request) {
  return HealthCheck::is_asked(request) ? health_->answer() : page_->handle(std::move(request));
}

bus::ReportGateway Gateway::report() const { return shared_->counters; }

}  // namespace gfs::s3
