#include "client_cli/cli/commands/delivery/mqtt_connection.h"

#include <mqtt_protocol.h>

#include <condition_variable>
#include <mutex>
#include <random>

#include "base/monitoring/http_connection.h"
#include "base/runtime/signals_blocked.h"
#include "client_cli/cli/commands/delivery/mosquitto_library.h"

namespace gfs::cli {

namespace {

constexpr int kKeepAliveSeconds = 60;
constexpr int kLoopMs = 1000;

const MosquittoLibrary& mqtt() { return MosquittoLibrary::get(); }

// A broker closes the older of two connections that have the same id. Every broker accepts 23 letters and digits.
std::string unique_client_id() {
  std::random_device random;
  return fmt::format("gfs{:08x}{:08x}", random(), random());
}

}  // namespace

struct MqttConnection::Shared {
  Shared() = default;
  Shared(const Shared&) = delete;
  Shared& operator=(const Shared&) = delete;
  ~Shared() { mqtt().destroy(client); }

  int configure(const Receiver& receiver, Protocol protocol);
  void run(const Receiver& receiver, Protocol protocol);
  void change(Phase phase, std::string failure = {});
  void close(int result);
  bool is_closed();

  static void on_connect(mosquitto*, void* self, int reason, int, const mosquitto_property*);
  static void on_publish(mosquitto*, void* self, int, int reason, const mosquitto_property*);
  static void on_log(mosquitto*, void* self, int level, const char* text);

  mosquitto* const client = mqtt().create(unique_client_id().c_str(), true, this);
  std::mutex mutex;
  std::condition_variable changed;
  Status status;
  std::string logged_error;  // the first one; only the log says why TLS has failed
};

int MqttConnection::Shared::configure(const Receiver& receiver, Protocol protocol) {
  if (client == nullptr) return MOSQ_ERR_NOMEM;
  mqtt().threaded_set(client, true);
  mqtt().int_option(client, MOSQ_OPT_PROTOCOL_VERSION,
                    protocol == Protocol::mqtt_5 ? MQTT_PROTOCOL_V5 : MQTT_PROTOCOL_V311);
  mqtt().int_option(client, MOSQ_OPT_TCP_NODELAY, 1);
  mqtt().connect_v5_callback_set(client, on_connect);
  mqtt().publish_v5_callback_set(client, on_publish);
  mqtt().log_callback_set(client, on_log);
  const ReceiverAddress& address = receiver.address;
  if (!address.user.empty()) {
    const char* const password = address.password.empty() ? nullptr : address.password.c_str();
    if (const int result = mqtt().username_pw_set(client, address.user.c_str(), password)) return result;
  }
  if (!address.uses_tls()) return MOSQ_ERR_SUCCESS;
  const char* const authorities = receiver.authorities.empty() ? system_authorities() : receiver.authorities.c_str();
  if (mqtt().tls_set(client, authorities, nullptr, nullptr, nullptr, nullptr) == MOSQ_ERR_SUCCESS)
    return MOSQ_ERR_SUCCESS;
  on_log(client, this, MOSQ_LOG_ERR, "the file with the certificate authorities cannot be read");
  return MOSQ_ERR_TLS;
}

void MqttConnection::Shared::run(const Receiver& receiver, Protocol protocol) {
  int result = configure(receiver, protocol);
  if (result == MOSQ_ERR_SUCCESS)
    result = mqtt().connect(client, receiver.address.host.c_str(), receiver.address.port, kKeepAliveSeconds);
  if (result == MOSQ_ERR_SUCCESS) change(Phase::greeting);
  while (result == MOSQ_ERR_SUCCESS && !is_closed()) result = mqtt().loop(client, kLoopMs, 1);
  close(result);
}

void MqttConnection::Shared::change(Phase phase, std::string failure) {
  const std::lock_guard lock(mutex);
  if (status.phase == Phase::closed) return;
  status.phase = phase;
  status.failure = std::move(failure);
  changed.notify_all();
}

void MqttConnection::Shared::close(int result) {
  std::string failure = mqtt().strerror(result);  // first, because it may read errno
  if (failure.ends_with('.')) failure.pop_back();
  std::unique_lock lock(mutex);
  if (!logged_error.empty()) failure += " (" + logged_error + ")";
  // An older broker refuses in its own format.
  if (status.phase == Phase::greeting && (result == MOSQ_ERR_PROTOCOL || result == MOSQ_ERR_MALFORMED_PACKET))
    status.is_other_protocol = true;
  lock.unlock();
  change(Phase::closed, std::move(failure));
}

bool MqttConnection::Shared::is_closed() {
  const std::lock_guard lock(mutex);
  return status.phase == Phase::closed;
}

void MqttConnection::Shared::on_connect(mosquitto*, void* self, int reason, int, const mosquitto_property*) {
  Shared& shared = *static_cast<Shared*>(self);
  if (reason == MQTT_RC_SUCCESS) return shared.change(Phase::ready);
  if (reason == MQTT_RC_UNSUPPORTED_PROTOCOL_VERSION || reason == CONNACK_REFUSED_PROTOCOL_VERSION) {
    const std::lock_guard lock(shared.mutex);
    shared.status.is_other_protocol = true;
  }
  const char* const why = reason < MQTT_RC_UNSPECIFIED ? mqtt().connack_string(reason) : mqtt().reason_string(reason);
  shared.change(Phase::closed, fmt::format("the broker refused the connection: {}", why));
}

void MqttConnection::Shared::on_publish(mosquitto*, void* self, int, int reason, const mosquitto_property*) {
  const bool is_accepted = reason < MQTT_RC_UNSPECIFIED;
  static_cast<Shared*>(self)->change(
      Phase::ready, is_accepted ? "" : fmt::format("the broker refused the message: {}", mqtt().reason_string(reason)));
}

void MqttConnection::Shared::on_log(mosquitto*, void* self, int level, const char* text) {
  if (level != MOSQ_LOG_ERR) return;
  Shared& shared = *static_cast<Shared*>(self);
  const std::lock_guard lock(shared.mutex);
  if (shared.logged_error.empty()) shared.logged_error = text;
}

MqttConnection::MqttConnection(const Receiver& receiver, Protocol protocol) : shared_(std::make_shared<Shared>()) {
  const SignalsBlocked blocked;  // signals are for the program's first thread
  thread_ = std::thread([shared = shared_, receiver, protocol] { shared->run(receiver, protocol); });
}

MqttConnection::~MqttConnection() {
  const Phase phase = wait(0s).phase;
  // This also wakes the thread. A connection that is still greeting notices the change within kLoopMs.
  if (phase == Phase::ready || phase == Phase::publishing) mqtt().disconnect(shared_->client);
  if (phase == Phase::ready) {
    std::unique_lock lock(shared_->mutex);
    shared_->changed.wait_for(lock, 100ms, [this] { return shared_->status.phase == Phase::closed; });
  }
  shared_->change(Phase::closed);
  phase == Phase::dialling ? thread_.detach() : thread_.join();
}

MqttConnection::Status MqttConnection::wait(Duration longest) {
  std::unique_lock lock(shared_->mutex);
  const Status& status = shared_->status;
  shared_->changed.wait_for(lock, longest,
                            [&status] { return status.phase == Phase::ready || status.phase == Phase::closed; });
  return status;
}

void MqttConnection::publish(const std::string& topic, const std::string& payload) {
  shared_->change(Phase::publishing);
  const int result = mqtt().publish(shared_->client, nullptr, topic.c_str(), static_cast<int>(payload.size()),
                                    payload.data(), 1, false);
  if (result != MOSQ_ERR_SUCCESS) shared_->close(result);
}

}  // namespace gfs::cli
