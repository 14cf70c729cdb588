#include "client_cli/cli/commands/delivery/mqtt_target.h"

#include "base/units.h"
#include "client_cli/cli/commands/delivery/mosquitto_library.h"
#include "client_cli/cli/commands/delivery/mqtt_connection.h"

namespace gfs::cli {

namespace {

class MqttTarget final : public DeliveryTarget {
 public:
  MqttTarget(Receiver receiver, Duration timeout) : receiver_(std::move(receiver)), timeout_(timeout) {}

  Result<DeliveryOutcome> deliver(const Delivery& delivery) override {
    deadline_ = std::chrono::steady_clock::now() + timeout_;
    grace_ = {};
    MqttConnection::Status status = connect();
    if (status.phase == Phase::ready) {
      connection_->publish(receiver_.address.path + "/" + delivery.topic, delivery.json());
      status = await_broker();
    }
    if (status.phase != Phase::ready && status.phase != Phase::closed) {
      status.failure = "no reply within " + format_duration(timeout_);
      // A late reply must not acknowledge the next message. A thread that still dials is kept, so that none pile up.
      if (status.phase != Phase::dialling) connection_.reset();
    }
    if (status.phase == Phase::ready && status.failure.empty()) return DeliveryOutcome();
    return DeliveryOutcome{fmt::format("{}: {}", receiver_.address.origin(), status.failure)};
  }

 private:
  using Phase = MqttConnection::Phase;
  using Protocol = MqttConnection::Protocol;

  MqttConnection::Status connect() {
    if (!connection_ || connection_->wait(0s).phase == Phase::closed) connection_.emplace(receiver_, Protocol::mqtt_5);
    MqttConnection::Status status = await_broker();
    if (status.phase != Phase::closed || !status.is_other_protocol) return status;
    connection_.emplace(receiver_, Protocol::mqtt_3_1_1);
    return await_broker();
  }

  MqttConnection::Status await_broker() {
    while (true) {
      const Duration left = deadline_ - std::chrono::steady_clock::now();
      MqttConnection::Status status = connection_->wait(std::clamp<Duration>(left, 0s, 100ms));
      if (status.phase == Phase::ready || status.phase == Phase::closed || left <= 0s || grace_.is_over())
        return status;
    }
  }

  const Receiver receiver_;
  const Duration timeout_;

  std::optional<MqttConnection> connection_;
  std::chrono::steady_clock::time_point deadline_;  // of the current attempt
  InterruptGrace grace_;
};

}  // namespace

Result<std::unique_ptr<DeliveryTarget>> create_mqtt_target(const Receiver& receiver, Duration timeout,
                                                           std::string_view topic) {
  const MosquittoLibrary& library = MosquittoLibrary::get();
  if (!library.is_usable)
    return fail(Code::invalid_argument, "--to: {} is missing: install the package libmosquitto1", library.kFile);
  const std::string whole = fmt::format("{}/{}", receiver.address.path, topic);
  if (library.pub_topic_check(whole.c_str()) != MOSQ_ERR_SUCCESS || whole.starts_with('$') ||
      library.validate_utf8(whole.c_str(), static_cast<int>(whole.size())) != MOSQ_ERR_SUCCESS)
    return fail(Code::invalid_argument,
                "--to: a topic's prefix and group must be printable UTF-8 without + and #, and not begin with $");
  return std::make_unique<MqttTarget>(receiver, timeout);
}

}  // namespace gfs::cli
