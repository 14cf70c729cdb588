#include "chunkserver/config.h"

#include <algorithm>
#include <cctype>

#include "base/home.h"
#include "base/host_name.h"
#include "base/test_chunk_size.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "bus/messages/cluster/chunkserver_master.h"

namespace gfs::chunkserver {

namespace {

bool is_part_of_name(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '_' || c == '-';
}

// No address looks like one.
bool is_server_name(const std::string& name) {
  return !name.empty() && name.size() <= bus::kServerNameMax &&
         std::isalpha(static_cast<unsigned char>(name[0])) != 0 && std::ranges::all_of(name, is_part_of_name) &&
         name != "all";
}

std::string name_of_machine() {
  const std::string name = machine_name_of(own_host_name()).substr(0, bus::kServerNameMax);
  return is_server_name(name) ? name : std::string();
}

}  // namespace

Result<> read_file(const std::string& path, Options& options, Settings& settings) {
  Result<Config> config = Config::load(path);
  if (!config) return fail(std::move(config).error());
  Options file;
  config->get("data", file.data);
  config->get("master", file.masters);
  config->get("listen", file.listen);
  config->get("advertise", file.advertise);
  config->get("rack", file.rack);
  config->get("name", file.name);
  config->get("insecure", file.insecure);
  config->get("http", file.http);
  config->get("join", file.join);
  config->get_duration("handshake_timeout", options.limits.handshake);
  config->get_size("staging", settings.staging_max);
  config->get_duration("staging_age", settings.staging_age);
  config->get_duration("data_wait", settings.data_wait);
  config->get_size("journal_segment", settings.journal_segment);
  config->get_size("direct_io_min", settings.direct_io_min);
  config->get_size("space_reserve", settings.space_reserve);
  config->get_duration("quarantine_time", settings.quarantine_time);
  config->get("purge_when_full", settings.purge_when_full);
  config->get("collect_limit", settings.collect_limit);
  config->get("collect_percent", settings.collect_percent);
  config->get_duration("collect_window", settings.collect_window);
  config->get_duration("scrub_pass", settings.scrub_pass);
  config->get_size("scrub_rate", settings.scrub_rate);
  config->get_size("yield_rate", settings.yield_rate);
  config->get("disk_errors_max", settings.disk_errors_max);
  config->get_duration("disk_probe", settings.disk_probe);
  config->get("log_level", options.monitor.log_level);
  config->get("trace", options.monitor.trace.to);
  config->get("trace_one_in", options.monitor.trace.one_in);
  config->get_duration("trace_slow", options.monitor.trace.slow);
  options.monitor.shown += config->text(bus::kSecretSettings);
  Result<> finished = config->finish();
  if (finished) finished = bus::check_handshake_timeout(options.limits.handshake);
  if (!finished) return finished;
  if (options.data.empty()) options.data = file.data;
  if (options.masters.empty()) options.masters = file.masters;
  if (options.listen.empty()) options.listen = file.listen;
  if (options.advertise.empty()) options.advertise = file.advertise;
  if (options.rack.empty()) options.rack = file.rack;
  if (options.name.empty()) options.name = file.name;
  options.insecure = options.insecure || file.insecure;
  if (options.http.empty()) options.http = file.http;
  if (options.join.empty()) options.join = file.join;
  return {};
}

Result<> complete(Options& options) {
  for (std::string* address : {&options.listen, &options.advertise})
    *address = bus::complete_address(*address, bus::kChunkserverPort);
  for (std::vector<std::string>* paths : {&options.data, &options.forget_disks}) {
    for (std::string& path : *paths) {
      if (Result<> expanded = expand_home(path); !expanded) return expanded;
    }
  }
  if (Result<> expanded = expand_home(options.monitor.trace.to); !expanded) return expanded;
  return bus::check_http_setting(options.http);
}

Result<> apply(const Options& options, Settings& settings) {
  if (options.data.empty()) return fail(Code::invalid_argument, "--data: no directory was given");
  for (std::size_t i = 0; i < options.data.size(); ++i) {
    const std::string& name = options.data[i];
    if (name.empty()) return fail(Code::invalid_argument, "--data: the name of a directory is empty");
    if (std::find(options.data.begin(), options.data.begin() + static_cast<std::ptrdiff_t>(i), name) !=
        options.data.begin() + static_cast<std::ptrdiff_t>(i)) {
      return fail(Code::invalid_argument, "--data {}: it was given twice", name);
    }
  }
  settings.forget_disks = options.forget_disks;
  if (options.listen.empty()) return fail(Code::invalid_argument, "--listen: no address was given");
  for (const std::string& list : options.masters) {
    for (std::size_t at = 0; at <= list.size();) {
      const std::size_t end = std::min(list.find(',', at), list.size());
      Result<bus::Address> address = bus::master_address(list.substr(at, end - at));
      if (!address) return fail(Code::invalid_argument, "--master: {}", address.error().message);
      settings.masters.push_back(std::move(*address));
      at = end + 1;
    }
  }
  if (settings.masters.empty() && !options.keyed)
    return fail(Code::invalid_argument,
                "--master: no address was given, and --join has no token. The data directory {} has no key; if this "
                "server had one, its disk may not be mounted",
                options.data.front());
  Result<bus::ListenAt> listen = bus::listen_at(options.listen);
  if (!listen) return fail(Code::invalid_argument, "--listen: {}", listen.error().message);
  settings.listen = *listen;
  settings.gossip = *bus::gossip_at(options.listen);
  if (!options.insecure && !options.keyed && !bus::only_local(options.listen)) {
    return fail(Code::refused,
                "--listen {}: without keys only loopback addresses are allowed. Use --join with a token, or "
                "--insecure on a network that you trust",
                options.listen);
  }
  if (!options.advertise.empty()) {
    Result<bus::ListenAt> advertise = bus::listen_at(options.advertise);
    if (!advertise) return fail(Code::invalid_argument, "--advertise: {}", advertise.error().message);
    Result<> dialable = bus::check_advertised(options.advertise);
    if (!dialable) return fail(Code::invalid_argument, "--advertise: {}", dialable.error().message);
    settings.advertise = *advertise;
    settings.gossip_advertise = *bus::gossip_at(options.advertise);
  }
  if (!options.rack.empty()) settings.rack = options.rack;
  if (settings.rack.size() > 255) return fail(Code::invalid_argument, "--rack: longer than 255 bytes");
  settings.name = options.name.empty() ? name_of_machine() : options.name;
  if (!options.name.empty() && !is_server_name(options.name))
    return fail(Code::invalid_argument,
                "--name {}: a name has at most 64 letters, digits, '.', '_' and '-', and begins with a letter",
                options.name.substr(0, 100));
  if (settings.quarantine_time < Duration::zero() || settings.collect_window <= Duration::zero()) {
    return fail(Code::invalid_argument, "quarantine_time must not be negative, and collect_window must be positive");
  }
  if (settings.scrub_pass != Duration::zero() && (settings.scrub_pass < 1s || settings.scrub_pass > 24h * 3650))
    return fail(Code::invalid_argument, "scrub_pass: it is neither 0s nor between 1s and ten years");
  if (settings.disk_probe < 1s || settings.disk_probe > 24h)
    return fail(Code::invalid_argument, "disk_probe: it is not between 1s and 24h");
  if (settings.collect_percent > 100) {
    return fail(Code::invalid_argument, "collect_percent: {} is more than 100", settings.collect_percent);
  }
  const Result<std::uint64_t> chunk_size = test_chunk_size_or(settings.chunk_size);
  if (!chunk_size) return fail(Error(chunk_size.error()));
  settings.chunk_size = *chunk_size;
  return {};
}

}  // namespace gfs::chunkserver
