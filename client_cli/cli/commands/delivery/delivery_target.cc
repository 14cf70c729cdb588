#include "client_cli/cli/commands/delivery/delivery_target.h"

#include "client_cli/cli/commands/delivery/mqtt_target.h"
#include "client_cli/cli/commands/delivery/webhook_target.h"

namespace gfs::cli {

namespace {

class CommandTarget final : public DeliveryTarget {
 public:
  CommandTarget(const DeliveryOptions& options, Streams streams)
      : command_(options.command), timeout_(options.timeout), streams_(streams) {}

  Result<DeliveryOutcome> deliver(const Delivery& delivery) override {
    Environment variables = delivery.variables;
    variables.emplace_back("GFS_TRIES", std::to_string(delivery.tries));
    Streams streams = streams_;
    if (delivery.content) streams.input = *delivery.content;
    Result<int> status = delivery.content ? run_shell_job(command_, streams, variables, timeout_)
                                          : run_shell_job(command_, delivery.body, streams, variables, timeout_);
    if (!status && status.error().code == Code::deadline) return DeliveryOutcome{status.error().message};
    if (!status) return fail(std::move(status));
    if (*status == 0) return DeliveryOutcome();
    return DeliveryOutcome{fmt::format("the command exited with status {}", *status), *status};
  }

 private:
  const std::string command_;
  const std::optional<Duration> timeout_;
  const Streams streams_;
};

}  // namespace

Result<std::unique_ptr<DeliveryTarget>> DeliveryTarget::create(const DeliveryOptions& options, Streams streams,
                                                               std::string_view topic) {
  if (!options.has_target()) return nullptr;
  if (!options.receiver) return std::make_unique<CommandTarget>(options, streams);
  if (options.receiver->address.is_mqtt()) return create_mqtt_target(*options.receiver, *options.timeout, topic);
  return create_webhook_target(*options.receiver, *options.timeout);
}

bool InterruptGrace::is_over() {
  if (!interrupted()) return false;
  const auto now = std::chrono::steady_clock::now();
  if (!end_) end_ = now + 1s;
  return now >= *end_;
}

}  // namespace gfs::cli
