// Delivers to an MQTT broker with QoS 1. Only the broker's PUBACK acknowledges a delivery.
//
// Each connection tries MQTT 5 first, because only that version lets a broker report that it has refused a message.
#pragma once

#include "client_cli/cli/commands/delivery/delivery_target.h"

namespace gfs::cli {

Result<std::unique_ptr<DeliveryTarget>> create_mqtt_target(const Receiver& receiver, Duration timeout,
                                                           std::string_view topic);

}  // namespace gfs::cli
