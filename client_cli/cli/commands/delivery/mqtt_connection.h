// MqttConnection: one connection to an MQTT broker, from its start to its first failure. It never reconnects, so it never
// sends a message again by itself.
//
// Its own thread connects, reads the replies, and keeps the connection alive while nothing is published. The methods do
// not block for longer than a moment, and are for one other thread.
#pragma once

#include <memory>
#include <string>
#include <thread>

#include "client_cli/cli/commands/delivery/delivery_options.h"

namespace gfs::cli {

class MqttConnection {
 public:
  enum class Protocol : std::uint8_t { mqtt_5, mqtt_3_1_1 };
  enum class Phase : std::uint8_t {
    dialling,  // in the system calls that resolve the name and connect, which cannot be interrupted
    greeting,
    ready,
    publishing,
    closed,
  };
  struct Status {
    Phase phase = Phase::dialling;
    std::string failure = {};        // why the connection was closed, or the last message was refused
    bool is_other_protocol = false;  // the broker does not speak this version
  };

  MqttConnection(const Receiver& receiver, Protocol protocol);
  ~MqttConnection();
  MqttConnection(const MqttConnection&) = delete;
  MqttConnection& operator=(const MqttConnection&) = delete;

  // Returns the status once the connection is ready or closed, or after `longest`.
  Status wait(Duration longest);
  // Sends a message with QoS 1, if the connection is ready. It is ready again when the broker has replied.
  void publish(const std::string& topic, const std::string& payload);

 private:
  // Shared with the thread, which outlives this object if it is still dialling.
  struct Shared;

  std::shared_ptr<Shared> shared_;
  std::thread thread_;
};

}  // namespace gfs::cli
