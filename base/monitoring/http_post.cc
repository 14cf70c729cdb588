#include "base/monitoring/http_post.h"

#include <algorithm>

#include "base/monitoring/http_connection.h"

namespace gfs {

Result<> check_http_address(std::string_view address) {
  const std::string_view rest = address.substr(address.find("//") + 2);
  if (rest.empty() || rest.front() == '/') return fail(Code::invalid_argument, "the address has no host");
  if (std::ranges::any_of(rest, [](unsigned char one) { return one <= ' '; }))
    return fail(Code::invalid_argument, "the address has a space or a control character in it");
  return {};
}

void prepare_posts() { (void)HttpConnection::create({}); }

Result<HttpReply> http_post(HttpPost post, const std::atomic<bool>& stop) {
  Result<HttpConnection> connection = HttpConnection::create({});
  if (!connection) return fail(std::move(connection));
  return connection->post(std::move(post), [&stop] { return stop.load(); });
}

Result<> post_json(const std::string& address, const std::string& json, Duration patience,
                   const std::atomic<bool>& stop) {
  Result<HttpReply> reply = http_post({.address = address, .body = json, .patience = patience}, stop);
  if (!reply) return fail(std::move(reply));
  if (reply->status / 100 != 2) return fail(Code::unavailable, "the reply has the HTTP status {}", reply->status);
  return {};
}

}  // namespace gfs
