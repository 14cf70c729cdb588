#include "master/config.h"

#include <algorithm>
#include <filesystem>

#include "base/config.h"
#include "base/home.h"
#include "base/test_chunk_size.h"
#include "base/text.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "bus/security/token.h"
#include "master/health/alerts/alert_sender.h"
#include "master/state/epoch.h"

namespace gfs::master {

namespace {

constexpr std::size_t kFollowMax = 16;  // addresses; a group has fewer masters

// It does not follow links, because the disk may hang.
std::string absolute_directory(const std::string& path) {
  std::error_code unknown;
  return (std::filesystem::absolute(path, unknown) / "").lexically_normal().parent_path();
}

// 0: the next epoch.
Result<std::uint64_t> epoch_from(const std::string& text) {
  if (text.empty()) return 0;
  const std::uint64_t epoch = parse_integer<std::uint64_t>(text).value_or(0);
  if (epoch >= 2 && epoch <= kEpochMax) return epoch;
  return fail(Code::invalid_argument, "--adopt-new-epoch: '{}' is not a number from 2 to {}", text, kEpochMax);
}

// Smaller chunks fill sooner, so retention checks them more often by the same factor.
Result<> apply_test_chunk_size(Settings& settings) {
  const Result<std::uint64_t> size = test_chunk_size_or(settings.chunk_size);
  if (!size) return fail(Error(size.error()));
  settings.let_go_every /= static_cast<std::int64_t>(settings.chunk_size / *size);
  settings.chunk_size = *size;
  return {};
}

}  // namespace

Result<> read_file(const std::string& path, Options& options, Settings& settings) {
  Result<Config> config = Config::load(path);
  if (!config) return fail(std::move(config));
  Options file;
  config->get("data", file.data);
  config->get("listen", file.listen);
  config->get("advertise", file.advertise);
  config->get("insecure", file.insecure);
  config->get("http", file.http);
  config->get("follow", file.follow);
  config->get("join", file.join);
  config->get("backup_to", file.backup_to);
  config->get("replicas", settings.replicas);
  config->get("minimum_for_writing", settings.minimum_for_writing);
  config->get_duration("heartbeat", settings.heartbeat);
  config->get_duration("suspect_after", settings.suspect_after);
  config->get_duration("lost_after", settings.lost_after);
  config->get_duration("lease", settings.lease);
  config->get_duration("election_timeout", settings.election_timeout);
  config->get_duration("election_timeout_max", settings.election_timeout_max);
  config->get_duration("handshake_timeout", options.limits.handshake);
  config->get_duration("heal_after", settings.heal_after);
  config->get_duration("repair_after", settings.repair_after);
  config->get_duration("repair_after_leaving", settings.repair_after_leaving);
  config->get_duration("mass_loss_pause", settings.mass_loss_pause);
  config->get_size("repair_rate_server", settings.repair_per_server);
  config->get_size("repair_rate_cluster", settings.repair_per_cluster);
  config->get("balance_threshold", settings.balance_threshold);
  config->get_duration("salvage_after", settings.salvage_after);
  config->get_duration("trash", settings.trash);
  config->get("trash_items", settings.trash_items);
  config->get_duration("collect_after", settings.collect_after);
  config->get_duration("orphans_kept", settings.orphans_kept);
  config->get_size("log_segment", settings.log_segment);
  config->get_size("log_reserve", settings.log_reserve);
  config->get_size("checkpoint_after", settings.checkpoint_after);
  config->get("shadows_max", settings.shadows_max);
  config->get_size("events_kept", settings.events_kept);
  config->get_size("events_kept_for_cursors", settings.events_kept_for_cursors);
  config->get("alert", options.alert);
  config->get("alert_format", options.alert_format);
  config->get_duration("alert_after", settings.alert_after);
  config->get_duration("alert_repeat", settings.alert_repeat);
  config->get("log_level", options.monitor.log_level);
  config->get("trace", options.monitor.trace.to);
  config->get("trace_one_in", options.monitor.trace.one_in);
  config->get_duration("trace_slow", options.monitor.trace.slow);
  options.monitor.shown += config->text(bus::kSecretSettings);
  Result<> finished = config->finish();
  if (!finished) return finished;
  // Here, so that a shadow hears of it long before it becomes the master.
  if (const Result<> target = check_alert_target(options.alert); !target)
    return fail(Code::invalid_argument, "alert: {}", target.error().message);
  if (const Result<AlertFormat> format = choose_alert_format(options.alert_format, options.alert); !format)
    return fail(Code::invalid_argument, "alert_format: {}", format.error().message);
  if (settings.alert_after > 24h) return fail(Code::invalid_argument, "alert_after is more than a day");
  if (Result<> valid = bus::check_handshake_timeout(options.limits.handshake); !valid) return valid;
  if (options.data.empty()) options.data = file.data;
  if (options.listen.empty()) options.listen = file.listen;
  if (options.advertise.empty()) options.advertise = file.advertise;
  if (options.follow.empty()) options.follow = file.follow;
  if (options.join.empty()) options.join = file.join;
  if (options.backup_to.empty()) options.backup_to = file.backup_to;
  options.insecure = options.insecure || file.insecure;
  if (options.http.empty()) options.http = file.http;
  return {};
}

Result<> complete(Options& options) {
  for (std::string* address : {&options.listen, &options.advertise})
    *address = bus::complete_address(*address, bus::kMasterPort);
  for (std::string* path :
       {&options.data, &options.restore, &options.backup_to, &options.key, &options.monitor.trace.to}) {
    if (Result<> expanded = expand_home(*path); !expanded) return expanded;
  }
  return bus::check_http_setting(options.http);
}

namespace {

Result<> apply_addresses(const Options& options, bus::ListenAt& at, bus::Address& advertise_as) {
  if (options.listen.empty()) return fail(Code::invalid_argument, "--listen: no address was given");
  Result<bus::ListenAt> listen = bus::listen_at(options.listen);
  if (!listen) return fail(Code::invalid_argument, "--listen: {}", listen.error().message);
  at = *listen;
  at.data.clear();
  if (!options.insecure && !options.keyed && !bus::only_local(options.listen)) {
    return fail(Code::refused,
                "--listen {}: without keys only loopback addresses are allowed. Use --format to create a cluster with "
                "keys, or --insecure on a network that you trust",
                options.listen);
  }
  if (options.advertise.empty()) return {};
  Result<bus::ListenAt> advertise = bus::listen_at(options.advertise);
  if (!advertise) return fail(Code::invalid_argument, "--advertise: {}", advertise.error().message);
  Result<> dialable = bus::check_advertised(options.advertise);
  if (!dialable) return fail(Code::invalid_argument, "--advertise: {}", dialable.error().message);
  advertise_as = advertise->control;
  return {};
}

}  // namespace

Result<ShadowSettings> shadow_from(const Options& options) {
  if (options.format || !options.restore.empty())
    return fail(Code::invalid_argument, "--follow cannot be combined with --format or --restore");
  ShadowSettings settings;
  Result<std::vector<bus::Address>> follow = bus::master_addresses(options.follow);
  if (!follow) return fail(Code::invalid_argument, "--follow: {}", follow.error().message);
  if (follow->size() > kFollowMax)
    return fail(Code::invalid_argument,
                "--follow: {} addresses are more than {}; one is enough: the shadow learns the others from it",
                follow->size(), kFollowMax);
  bus::ListenAt listen;
  Result<> addresses = apply_addresses(options, listen, settings.advertise);
  if (!addresses) return fail(std::move(addresses));
  settings.listen = listen.control;
  if (std::ranges::count(*follow, settings.listen) > 0)
    return fail(Code::invalid_argument, "--follow {}: this is the address of the shadow itself", settings.listen);
  settings.follow = std::move(follow->front());
  settings.others.assign(std::next(follow->begin()), follow->end());
  return settings;
}

Result<> apply(const Options& options, Settings& settings) {
  if (options.data.empty()) return fail(Code::invalid_argument, "--data: no directory was given");
  Result<> addresses = apply_addresses(options, settings.listen, settings.advertise);
  if (!addresses) return addresses;
  settings.gossip = *bus::gossip_at(options.listen);
  if (!options.advertise.empty()) settings.gossip_advertise = *bus::gossip_at(options.advertise);
  if (!options.backup_to.empty()) {
    settings.backup.path = absolute_directory(options.backup_to);
    if ((settings.backup.path + "/").starts_with(absolute_directory(options.data) + "/"))
      return fail(Code::invalid_argument, "--backup-to: {} is in the data directory, and would be lost with it",
                  options.backup_to);
  }
  settings.format = options.format;
  settings.recover_alone = options.recover_alone;
  if (!options.join.empty() && !bus::Token::looks_like_one(options.join)) {
    Result<bus::Address> join = bus::master_address(options.join);
    if (!join) return fail(Code::invalid_argument, "--join: {}", join.error().message);
    settings.join = std::move(*join);
    if (options.format || options.recover_alone || options.adopt_new_epoch)
      return fail(Code::invalid_argument,
                  "--join cannot be combined with --format, --recover-alone or --adopt-new-epoch");
  }
  if (!options.restore.empty() &&
      (options.format || !options.join.empty() || options.recover_alone || options.adopt_new_epoch))
    return fail(Code::invalid_argument,
                "--restore cannot be combined with --format, --join, --recover-alone or --adopt-new-epoch");
  if (options.adopt_new_epoch) {
    Result<std::uint64_t> epoch = epoch_from(options.epoch);
    if (!epoch) return fail(std::move(epoch));
    if (options.format)
      return fail(Code::invalid_argument, "--adopt-new-epoch is for an existing directory, --format for a new one");
    settings.adopt_epoch = *epoch;
  }
  if (settings.replicas == 0 || settings.replicas > 8) {
    return fail(Code::invalid_argument, "replicas: {} is not between 1 and 8", settings.replicas);
  }
  if (settings.minimum_for_writing == 0 || settings.minimum_for_writing > 3) {
    return fail(Code::invalid_argument, "minimum_for_writing: {} is not between 1 and 3", settings.minimum_for_writing);
  }
  if (settings.heartbeat < 10ms || settings.suspect_after < 2 * settings.heartbeat ||
      settings.lost_after < settings.suspect_after) {
    return fail(Code::invalid_argument,
                "heartbeat, suspect_after, lost_after: each must be longer than the previous one");
  }
  if (settings.election_timeout < 150ms || settings.election_timeout > 30s)
    return fail(Code::invalid_argument, "election_timeout is not between 150ms and 30s");
  if (settings.election_timeout_max < 2 * settings.election_timeout || settings.election_timeout_max > 10min)
    return fail(Code::invalid_argument,
                "election_timeout_max is not between twice the election_timeout and 10 minutes");
  if (settings.heal_after < Duration::zero() || settings.salvage_after < settings.lost_after)
    return fail(Code::invalid_argument, "salvage_after: it must not be shorter than lost_after");
  for (const auto& [name, time] : {std::pair{"repair_after", settings.repair_after},
                                   {"repair_after_leaving", settings.repair_after_leaving},
                                   {"mass_loss_pause", settings.mass_loss_pause}}) {
    if (time < Duration::zero() || time > 24h * 30)
      return fail(Code::invalid_argument, "{} is not between 0s and 30 days", name);
  }
  if (settings.balance_threshold > 50)
    return fail(Code::invalid_argument, "balance_threshold: {} is not between 0 and 50 percent",
                settings.balance_threshold);
  if (settings.trash < Duration::zero() || settings.trash > 24h * 3650)
    return fail(Code::invalid_argument, "trash is not between 0s and 10 years");
  if (settings.collect_after < Duration::zero()) return fail(Code::invalid_argument, "collect_after is negative");
  if (settings.orphans_kept < Duration::zero() || settings.orphans_kept > 24h * 3650)
    return fail(Code::invalid_argument, "orphans_kept is not between 0s and 10 years");
  if (settings.log_segment < 4096)
    return fail(Code::invalid_argument, "log_segment: {} is less than 4KiB", settings.log_segment);
  if (settings.checkpoint_after < 4096)
    return fail(Code::invalid_argument, "checkpoint_after: {} is less than 4KiB", settings.checkpoint_after);
  if (settings.events_kept_for_cursors < settings.events_kept)
    return fail(Code::invalid_argument, "events_kept_for_cursors is less than events_kept");
  if (settings.shadows_max > 64)
    return fail(Code::invalid_argument, "shadows_max: {} is more than 64", settings.shadows_max);
  return apply_test_chunk_size(settings);
}

}  // namespace gfs::master
