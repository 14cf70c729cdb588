// DeliveryTarget: where `watch` and `consume` hand over an event or a job: a command, a webhook or an MQTT broker.
//
// A target makes single attempts. Retries, dead letters and acknowledgements belong to its caller, so they are the same
// for all targets. A target has one attempt in flight, which keeps deliveries in order.
//
// The calls block. Each thread has its own target.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "client_cli/cli/commands/delivery/delivery_options.h"
#include "client_cli/cli/commands/records/shell_job.h"

namespace gfs::cli {

struct Delivery {
  // The body without its line end, for receivers.
  std::string json() const { return body.substr(0, body.size() - 1); }

  std::string body;  // as it would be printed
  std::string id;    // the same in every attempt
  std::uint32_t tries = 1;

  // For receivers.
  ClusterId cluster;
  std::string type;  // the kind of an event, or "job"
  std::string path;
  std::string topic;         // the part after the prefix
  std::int64_t time_ms = 0;  // 0: it has no time

  // For commands.
  Environment variables = {};       // besides GFS_TRIES
  std::optional<int> content = {};  // a descriptor that the command reads instead of `body`
};

struct DeliveryOutcome {
  bool is_acknowledged() const { return failure.empty(); }

  std::string failure = {};
  int exit_status = 0;  // of a command that has ended by itself
};

class DeliveryTarget {
 public:
  // Returns null if the options have no target. Does not connect yet. Fails if a library is missing, or if
  // `topic` is not valid in an MQTT topic.
  static Result<std::unique_ptr<DeliveryTarget>> create(const DeliveryOptions& options, Streams streams,
                                                        std::string_view topic);
  virtual ~DeliveryTarget() = default;

  // An error means that this machine could not start the attempt, so it is no reason for a dead letter.
  virtual Result<DeliveryOutcome> deliver(const Delivery& delivery) = 0;
};

// Tells an attempt to end one second after Ctrl-C, so that a receiver that works can still acknowledge it.
class InterruptGrace {
 public:
  bool is_over();

 private:
  std::optional<std::chrono::steady_clock::time_point> end_;
};

}  // namespace gfs::cli
