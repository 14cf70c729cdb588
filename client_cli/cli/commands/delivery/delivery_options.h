// The options with which `consume` and `watch` hand over their jobs and events: --exec or --to, and the retries.
#pragma once

#include <optional>
#include <string>

#include "client_cli/cli/commands/delivery/receiver_address.h"
#include "client_cli/cli/session/arguments.h"
#include "client_cli/cli/session/session.h"
#include "client_cli/client/retry_rules.h"

namespace gfs::cli {

// A webhook or an MQTT broker.
struct Receiver {
  ReceiverAddress address;
  std::string token = {};        // a bearer token, for HTTP
  std::string authorities = {};  // a PEM file; empty: the system's authorities are trusted
};

struct DeliveryOptions {
  // Without a target, jobs and events are printed.
  bool has_target() const { return !command.empty() || receiver; }

  std::string command;
  std::optional<Receiver> receiver;
  std::optional<Duration> timeout;  // of one attempt; a receiver always has one
  client::RetryRules retries;
};

Result<DeliveryOptions> delivery_options(const Session& session, const Arguments& arguments);

// Warns if the dead-letter file cannot be written. That is no error, because its directory may be created later. Fails only
// if the master does not answer.
Task<> warn_of_dead_letter_file(Session& session, Filesystem& filesystem, std::string path);

// The help of the options that both commands have.
inline constexpr std::string_view kToHelp = "deliver to this webhook or MQTT broker; @FILE reads the URL from a file";
inline constexpr std::string_view kToSecretHelp =
    "with --to: a file with the password of the URL's user, or with a bearer token if the URL has no user";
inline constexpr std::string_view kToCaHelp = "with --to: trust only the certificate authorities in this PEM file";
inline constexpr std::string_view kJobTimeoutHelp =
    "end an attempt that takes longer (default: 30s with --to, no limit with --exec)";

}  // namespace gfs::cli
