// Delivers to a webhook: one POST for each delivery, as a CloudEvent in binary mode. Only a status 2xx acknowledges it.
#pragma once

#include "client_cli/cli/commands/delivery/delivery_target.h"

namespace gfs::cli {

Result<std::unique_ptr<DeliveryTarget>> create_webhook_target(const Receiver& receiver, Duration timeout);

}  // namespace gfs::cli
