#include "client_cli/cli/commands/delivery/webhook_target.h"

#include "base/encoding/percent.h"
#include "base/monitoring/http_connection.h"
#include "bus/codec/base64.h"
#include "client_cli/cli/commands/events/event_text.h"

namespace gfs::cli {

namespace {

// CloudEvents encodes spaces, quotation marks, percent signs and everything that is not printable ASCII.
std::string event_header(std::string_view name, std::string_view value) {
  return fmt::format("ce-{}: {}", name, percent_encode(value, R"(!#$&'()*+,/:;<=>?@[\]^`{|})"));
}

class WebhookTarget final : public DeliveryTarget {
 public:
  WebhookTarget(HttpConnection connection, Receiver receiver, Duration timeout)
      : receiver_(std::move(receiver)), timeout_(timeout), connection_(std::move(connection)) {}

  Result<DeliveryOutcome> deliver(const Delivery& delivery) override {
    const std::string origin = receiver_.address.origin();
    InterruptGrace grace;
    const Result<HttpReply> reply =
        connection_.post({origin + receiver_.address.path, delivery.json(), headers(delivery), timeout_},
                         [&] { return grace.is_over(); });
    if (!reply) return DeliveryOutcome{fmt::format("{}: {}", origin, reply.error().message)};
    if (reply->status / 100 == 2) return DeliveryOutcome();
    // The body is not shown, because receivers repeat URLs and tokens in it.
    return DeliveryOutcome{fmt::format("{} replied with the HTTP status {}{}", origin, reply->status,
                                       reply->status / 100 == 3 ? ", and redirects are not followed" : "")};
  }

 private:
  std::vector<std::string> headers(const Delivery& delivery) const {
    std::vector<std::string> all{"Content-Type: application/json",
                                 "Expect:",  // libcurl would wait for an interim reply before it sends a large body
                                 "ce-specversion: 1.0",
                                 event_header("id", delivery.id),
                                 event_header("source", "urn:uuid:" + delivery.cluster.text()),
                                 event_header("type", delivery.type)};
    // A decoded attribute must be text. The body has the bytes of other names.
    if (!delivery.path.empty() && is_utf8(delivery.path)) all.push_back(event_header("subject", delivery.path));
    if (delivery.time_ms != 0) all.push_back(event_header("time", clock_text(delivery.time_ms)));
    if (!receiver_.token.empty()) all.push_back("Authorization: Bearer " + receiver_.token);
    return all;
  }

  const Receiver receiver_;
  const Duration timeout_;
  HttpConnection connection_;
};

}  // namespace

Result<std::unique_ptr<DeliveryTarget>> create_webhook_target(const Receiver& receiver, Duration timeout) {
  Result<HttpConnection> connection =
      HttpConnection::create({receiver.authorities, receiver.address.user, receiver.address.password});
  if (!connection) return fail(Code::invalid_argument, "--to: {}", connection.error().message);
  return std::make_unique<WebhookTarget>(*std::move(connection), receiver, timeout);
}

}  // namespace gfs::cli
