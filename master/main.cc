// gfs-master: keeps the namespace of a gfs cluster and knows where its chunks are.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/disk/posix_disk.h"
#include "base/doubtful_settings.h"
#include "base/log.h"
#include "base/runtime/daemon.h"
#include "base/runtime/event_loop.h"
#include "base/runtime/hangup.h"
#include "base/runtime/memory.h"
#include "base/runtime/program.h"
#include "base/runtime/service_manager.h"
#include "base/secrets.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "bus/monitoring/monitor.h"
#include "bus/names/resolve_listen.h"
#include "bus/security/known_masters.h"
#include "bus/security/machine_token.h"
#include "bus/security/roles.h"
#include "bus/zmq/keys/node_bus.h"
#include "bus/zmq/keys/node_key.h"
#include "bus/zmq/zmq_context.h"
#include "gossip/gossip_service.h"
#include "master/config.h"
#include "master/files/backup/continuous/local_backup_disk.h"
#include "master/files/backup/restore.h"
#include "master/health/alerts/alert_sender.h"
#include "master/health/web/page.h"
#include "master/log/recovery/identity.h"
#include "master/start_check.h"

namespace gfs::master {

namespace {

constexpr std::string_view kNoKey = "create a new token with `gfs-cli key invite` (see docs/operations/security.md)";

constexpr Duration kAdminWaitAtStop = 10s;  // enough for an election

char** given_arguments = nullptr;

std::string_view advice_for(Code code) {
  switch (code) {
    case Code::in_use:
      return "stop the other process, or choose another --data or --listen";
    case Code::not_formatted:
      return "check --data, or use --format to create a new cluster in an empty directory";
    case Code::corrupt:
    case Code::wrong_cluster:
      return "restore this file from a copy (for a whole directory, see docs/operations/master_directory.md); nothing "
             "in the directory was changed";
    case Code::wrong_version:
      return "use the newer version of gfs-master that wrote this directory";
    case Code::read_only:
      return "check the disk and the directory's owner and mode";
    case Code::no_space:
      return "free some space on this disk";
    case Code::invalid_argument:
    case Code::malformed:
      return "see `gfs-master --help`";
    default:
      return {};
  }
}

int complain(std::string_view what, const Error& error) {
  if (error.cause == Cause::needs_recovery)
    return gfs::complain("gfs-master", what, error, "see docs/operations/recovery.md");
  std::string advice(advice_for(error.code));
  if (!error.advice.empty()) advice += (advice.empty() ? "" : "; ") + error.advice;
  return gfs::complain("gfs-master", what, error, advice);
}

// The key of a shadow. One that can become the master has the key of that one, from a backup: everybody knows it.
Result<bus::KeyFile> shadow_key(const Options& options) {
  const std::string kept = options.data.empty() ? "" : bus::node_key_path(options.data);
  if (!kept.empty() && bus::has_key_or_copy(kept)) return bus::load_key_or_copy(kept);
  if (kept.empty()) return bus::KeyFile::load(options.key);
  Result<std::shared_ptr<const Backup>> backup = open_backup(options.key);
  if (!backup) {
    backup.error().message += "; with --data a shadow needs the master's own key, which gfs-cli backup FILE has";
    return fail(std::move(backup));
  }
  Result<bus::KeyFile> key = bus::KeyFile::parse((*backup)->about.key, "the backup's key");
  if (!key) return key;
  const Result<std::vector<bus::Address>> follow = bus::master_addresses(options.follow);
  if (follow) key->masters.push_back({follow->front(), key->pair.key});
  Result<> saved = bus::save_key_and_copy(*key, kept);
  if (!saved) return fail(std::move(saved));
  return key;
}

// Starts this program anew, as it was started.
int start_anew() {
  log::info("starts_anew");
  ::execv("/proc/self/exe", given_arguments);
  return complain("cannot start as a master", Error{Code::io_error, std::strerror(errno), {}});
}

int run_shadow(const Options& options, ShadowSettings settings) {
  EventLoop loop;
  stop_on_signals(loop);
  ServiceReporter reporter(loop, ServiceReporter::Ready::after_grace);
  Random random(Random::seed_from_machine());
  bus::Monitor monitor(loop, "shadow", options.advertise.empty() ? options.listen : options.advertise, options.monitor);
  settings.report = monitor.reporter();
  std::unique_ptr<PosixDisk> disk;
  if (!options.backup_to.empty()) log::warn("no_backup", {{"why", "a shadow uses backup_to only after its promotion"}});
  if (!options.data.empty()) {
    Result<std::unique_ptr<PosixDisk>> opened = PosixDisk::open(options.data, loop);
    if (opened) {
      std::error_code unknown;
      const bool fresh = !std::filesystem::exists(options.data + "/shadow", unknown);
      Result<> empty = fresh ? loop.run(check_empty(**opened)) : Result<>();
      if (!empty) opened = fail(std::move(empty));
    }
    if (!opened) return complain("cannot keep its copy in " + options.data, opened.error());
    disk = std::move(*opened);
    settings.disk = disk.get();
    monitor.add_pool(disk->buffers());
  }
  std::shared_ptr<bus::Keyring> keys;  // outlives the bus
  if (options.keyed) {
    Result<bus::KeyFile> key = shadow_key(options);
    if (!key)
      return gfs::complain("gfs-master", "has no key to start with", key.error(),
                           bus::advice_on_key(key.error(), kNoKey));
    key->beside = false;
    // A standby has the key of a master, which ends with that master.
    const bool standby = key->role == bus::name_of(bus::kMaster);
    keys = standby ? std::make_shared<bus::Keyring>(*key) : bus::remembering_keyring(*key);
    settings.keys = keys.get();
  }
  bus::ZmqBus bus(loop, random, options.limits);
  if (keys) bus.use_keys(*keys);
  const std::string follow = settings.follow;
  bool promoted = false;
  std::optional<Error> broken;
  settings.ended = [&](std::optional<Error> error) {
    promoted = !error;
    broken = std::move(error);
    loop.stop();
  };
  Shadow shadow(loop, random, bus, std::move(settings));
  Result<> started = loop.run(shadow.start());
  if (!started && stop_signals() > 0) return 0;
  if (!started) return complain("cannot follow " + follow, started.error());
  bus::Keyring no_keys(bus::KeyPair{});
  const std::string certificate = options.data.empty() ? options.key + ".http.pem" : options.data + "/http.pem";
  const auto http = monitor.show({.observe = [&shadow](Sheet& sheet) { return shadow.observe(sheet); },
                                  .status = [&shadow] { return shadow.status(); },
                                  .ready = [&shadow] { return shadow.ready(); }},
                                 keys ? *keys : no_keys, {options.http, shadow.listening(), certificate});
  // It may have the settings of a master on the same machine.
  if (!http) log::warn("no_http", {{"why", http.error().message}, {"set", "http"}});
  reporter.follow([&shadow] { return shadow.ready(); });
  notify_service_manager("READY=1");
  if (stop_signals() == 0) loop.run();
  shadow.stop();
  if (promoted) return start_anew();
  if (broken) return complain("cannot continue in " + options.data, *broken);
  reporter.stop();
  log::info("stopped");
  return 0;
}

// A master's directory that was a shadow's is started as before: --follow means nothing any more. Any other master does
// not follow, and may be an old one that must not serve.
Result<> check_follow(Options& options) {
  std::error_code unknown;
  if (options.follow.empty() || options.data.empty()) return {};
  if (!is_master_directory(options.data, unknown)) return {};
  const Result<std::vector<bus::Address>> follow = bus::master_addresses(options.follow);
  std::ifstream mark(options.data + "/" + kPromoted);
  const std::string followed{std::istreambuf_iterator<char>(mark), {}};
  if (!follow || followed_text(*follow) != followed) {
    return fail(
        Code::invalid_argument,
        "--follow {}: {} is the directory of a master. To let it follow, empty that directory, or choose another "
        "--data; if it is the master now, start it without --follow",
        options.follow, options.data);
  }
  options.follow.clear();
  return {};
}

Result<bus::AdminKey> make_admin(const std::string& path, ClusterId cluster, std::vector<bus::KnownMaster> masters,
                                 std::uint64_t version = 0) {
  bus::KeyFile admin;
  admin.version = version;
  admin.cluster = cluster;
  admin.role = admin.name = bus::name_of(bus::kAdmin);
  admin.pair = bus::KeyPair::random();
  admin.masters = std::move(masters);
  Result<> saved = admin.save(path);
  if (!saved) return fail(std::move(saved));
  std::error_code unknown;
  return bus::AdminKey{admin.pair.key, std::filesystem::absolute(path, unknown)};
}

// The keys of a new cluster: this master's, and the first one for people.
bus::KeyFile make_keys(const Options& options, Settings& settings) {
  bus::KeyFile own;
  own.role = bus::name_of(bus::kMaster);
  own.name = "master";
  own.pair = bus::KeyPair::random();
  const bus::Address address =
      settings.advertise.empty() ? bus::advertised(settings.listen.control, {}) : settings.advertise;
  own.masters = {{address, own.pair.key}};
  bus::KeyFile admin = own;
  admin.role = admin.name = bus::name_of(bus::kAdmin);
  admin.pair = bus::KeyPair::random();
  settings.first_admin = admin.pair.key;
  settings.save_keys = [own, admin, data = options.data](ClusterId cluster) mutable -> Result<> {
    own.cluster = admin.cluster = cluster;
    const std::string path = data + "/admin.key";
    Result<> saved = admin.save(path);
    if (saved) saved = bus::save_key_and_copy(own, bus::node_key_path(data));
    if (saved)
      log::info("keys_made", {{"admin", path}, {"next", "GFS_KEY=" + path + " gfs-cli key invite --role chunkserver"}});
    return saved;
  };
  return own;
}

// Whether this process has a key, or is about to get one.
bool gets_key(const Options& options, const Settings& settings) {
  if (settings.restore) return !settings.restore->about.key.empty();
  if (!options.follow.empty())
    return !options.key.empty() || (!options.data.empty() && bus::has_key_or_copy(bus::node_key_path(options.data)));
  if (options.format) return options.keys || (!options.insecure && !bus::only_local(options.listen));
  return bus::Token::looks_like_one(options.join) || bus::has_key_or_copy(bus::node_key_path(options.data));
}

// After a restore that did not happen: they are secrets, and another backup must not start with them.
void remove_restored_keys(const Options& options) {
  std::error_code unknown;
  if (options.restore.empty() || is_master_directory(options.data, unknown) || unknown) return;
  bus::remove_key_and_copy(bus::node_key_path(options.data));
  if (options.new_admin) std::filesystem::remove(options.data + "/admin.key", unknown);  // else it is the operator's
}

// Puts the key of the backup's master into the directory: the others know that one.
Result<> restore_key(const Options& options, const Settings& settings) {
  remove_restored_keys(options);
  const std::string& text = settings.restore->about.key;
  if (text.empty()) return {};
  Result<bus::KeyFile> key = bus::KeyFile::parse(text, "the backup's key");
  if (!key) return fail(std::move(key));
  const bus::Address address =
      settings.advertise.empty() ? bus::advertised(settings.listen.control, {}) : settings.advertise;
  key->masters = {{address, key->pair.key}};
  key->version = bus::key_version(settings.restore->about.epoch + 1, 0);  // newer than what clients remember
  return bus::save_key_and_copy(*key, bus::node_key_path(options.data));
}

// This master's key; nothing: the cluster has none.
Result<std::optional<bus::KeyFile>> find_key(const Options& options, Settings& settings) {
  if (settings.format) {
    if (!options.keyed) return std::nullopt;
    return make_keys(options, settings);
  }
  std::string token = bus::Token::looks_like_one(options.join) ? options.join : "";
  const bool joins = !token.empty();
  std::error_code unknown;
  if (joins && is_master_directory(options.data, unknown) &&
      std::filesystem::exists(bus::node_key_path(options.data), unknown)) {
    log::info("token_not_used", {{"why", "this is already a master's directory; to join again, empty it"}});
    const Result<bus::Token> parsed = bus::token_for(bus::kMaster, std::exchange(token, {}));
    if (parsed) settings.join = parsed->masters.front().address;
  }
  Result<std::optional<bus::KeyFile>> key = bus::node_key(options.data, token, bus::kMaster);
  if (!key || !*key) return key;
  settings.key_cluster = (*key)->cluster;
  if (joins && settings.join.empty() && !(*key)->masters.empty()) settings.join = (*key)->masters.front().address;
  // If the very first start was interrupted, the log does not have it yet.
  const std::string path = options.data + "/admin.key";
  if (options.new_admin) {
    Result<bus::AdminKey> made = make_admin(path, (*key)->cluster, (*key)->masters, (*key)->version);
    if (!made) return fail(std::move(made));
    settings.new_admin = true;
    log::info("admin_key_pending",
              {{"file", path}, {"why", "it becomes valid when this process has reached a leader"}});
  }
  const Result<bus::KeyFile> admin = bus::KeyFile::load(path);
  if (admin) settings.first_admin = admin->pair.key;
  return key;
}

// An operator is waiting for the result of such a start.
bool is_one_time_start(const Options& options) {
  return options.format || !options.restore.empty() || options.recover_alone || options.adopt_new_epoch;
}

// At boot, the disk and the address may appear after this process. On a first start by hand, their absence is more likely
// a mistake, which the later checks report.
void wait_for_disk_and_address(const Options& options) {
  if (is_one_time_start(options)) return;
  const bool can_join = bus::Token::looks_like_one(options.join) ||
                        (!options.join.empty() && (options.insecure || bus::only_local(options.listen)));
  if (is_supervised() && !options.data.empty() && options.follow.empty() && !can_join) {
    wait_at_start("waits_for_disk", [&]() -> Result<> {
      if (has_daemon_data(options.data)) return {};
      return fail(Code::unavailable, "{} is empty or missing; mount its disk, or run `gfs-cli setup` on a new machine",
                  options.data);
    });
  }
  if (is_supervised() || has_daemon_data(options.data)) bus::wait_for_addresses({options.listen, options.http});
}

Task<std::unique_ptr<DiskLock>> lock_directory(Disk& disk) { co_return co_await disk.lock("LOCK"); }

// Takes the directory's lock early if this start overwrites key files, which a running master must keep.
Result<> prepare_directory(EventLoop& loop, Disk& disk, const Options& options, Settings& settings) {
  std::error_code unknown;
  if (!settings.restore && !(options.new_admin && is_master_directory(options.data, unknown))) return {};
  Result<std::unique_ptr<DiskLock>> lock = loop.run(settings.restore ? lock_restorable(disk) : lock_directory(disk));
  if (!lock) return fail(std::move(lock));
  settings.lock = std::move(*lock);
  return settings.restore ? restore_key(options, settings) : Result<>();
}

Task<> wait_for_new_admin(Executor& executor, const Master& master) {
  for (const Instant end = executor.now() + kAdminWaitAtStop; master.is_new_admin_pending() && executor.now() < end;)
    co_await executor.sleep(10ms);
}

int complain_of_pending_admin(const Options& options) {
  return gfs::complain("gfs-master", options.data + "/admin.key may not be valid",
                       Error{Code::unavailable, "no leader has confirmed the new key", {}},
                       "start again with --new-admin while a majority of the masters is running");
}

// Only this process can register the key of --new-admin, so it does that first.
int stop_master(EventLoop& loop, Master& master, const Options& options) {
  log::info("stopping");
  if (master.is_new_admin_pending()) (void)loop.run(wait_for_new_admin(loop, master));
  const bool is_pending = master.is_new_admin_pending();
  Result<> stopped = loop.run(master.stop());
  if (is_pending) return complain_of_pending_admin(options);
  if (!stopped && (stop_signals() < 2 || stopped.error().code == Code::io_error))
    return complain("did not stop cleanly", stopped.error());
  log::info("stopped");
  return 0;
}

int run(const Options& options, Settings settings) {
  EventLoop loop;
  LocalBackupDisk backup_disk;  // its destructor waits for the disk, so the ports must be free by then
  stop_on_signals(loop);
  using Ready = ServiceReporter::Ready;
  ServiceReporter reporter(loop, is_one_time_start(options) ? Ready::when_serving : Ready::after_grace);
  bus::Monitor monitor(loop, "master", options.advertise.empty() ? options.listen : options.advertise, options.monitor);
  settings.report = monitor.reporter();
  Random random(Random::seed_from_machine());
  PosixDisk::Options for_disk;
  for_disk.create = settings.format || settings.restore || !options.join.empty();
  Result<std::unique_ptr<PosixDisk>> disk = PosixDisk::open(options.data, loop, for_disk);
  if (!disk && disk.error().code == Code::not_found) disk.error().code = Code::not_formatted;
  if (!disk) return complain("cannot open " + options.data, disk.error());
  if (const Result<> ready = prepare_directory(loop, **disk, options, settings); !ready)
    return complain((settings.restore ? "cannot restore into " : "cannot start in ") + options.data, ready.error());
  Result<std::optional<bus::KeyFile>> key = find_key(options, settings);
  if (!key) remove_restored_keys(options);
  if (!key)
    return gfs::complain("gfs-master", "has no key to start with", key.error(),
                         bus::advice_on_key(key.error(), kNoKey));
  bus::NodeKey own(options.data, bus::kMaster, std::move(*key));
  settings.keys = &own.keys();
  settings.keep_key = own.keep();
  settings.make_admin = [path = options.data + "/admin.key"](ClusterId cluster, std::vector<bus::KnownMaster> masters) {
    return make_admin(path, cluster, std::move(masters));
  };
  bus::BusLimits limits = options.limits;
  limits.ping_accepted = 2min;  // each peer pings as often as it needs to, and a client may pay for the bytes
  bus::NodeBus bus(loop, random, own.keys(), limits);
  bus::BusLimits for_gossip = gossip::bus_limits();
  for_gossip.handshake = options.limits.handshake;
  bus::NodeBus gossip(loop, random, own.keys(), for_gossip);
  Promise<Error> died;
  settings.fatal = [&died](const Error& error) { died.set(error); };
  AlertSender alerts(
      loop, {options.alert, choose_alert_format(options.alert_format, options.alert).value_or(AlertFormat::json),
             settings.alert_repeat});
  if (!options.alert.empty())
    settings.send_alert = [&alerts](AlertMessage message) { return alerts.send(std::move(message)); };
  settings.alerts_to_chat = alerts.is_chat();
  settings.history = true;
  settings.measure_heap = [meter = std::make_shared<HeapMeter>()] { return meter->measure(); };
  const bus::HttpService* page = nullptr;
  settings.page_url = [&page](const std::string& host) { return page == nullptr ? std::string() : page->url(host); };
  if (const Result<> opened = backup_disk.open(loop, settings.backup); !opened)
    return complain("cannot open " + options.backup_to, opened.error());
  Master master(loop, random, bus, **disk, std::move(settings), &gossip);
  Result<> started = loop.run(master.start());
  if (!started) remove_restored_keys(options);
  if (!started && stop_signals() > 0) return master.is_new_admin_pending() ? complain_of_pending_admin(options) : 0;
  if (!started) return complain("cannot start in " + options.data, started.error());
  own.watch_files(loop);
  monitor.add_pool((*disk)->buffers());
  const auto http = monitor.show({.observe = [&master](Sheet& sheet) { return master.observe(sheet); },
                                  .status = [&master] { return master.status(); },
                                  .ready = [&master] { return master.ready(); },
                                  .page = page_html(),
                                  .overview = [&master](bool history) { return master.overview(history); },
                                  .view = [&master](bus::ViewPage ask) { return master.view_page(std::move(ask)); }},
                                 own.keys(), {options.http, master.listening().control, options.data + "/http.pem"});
  if (!http) return complain("cannot serve HTTP", http.error());
  reporter.follow([&master] { return master.ready(); });
  page = http->get();
  notify_service_manager("READY=1");

  auto wait = [](Promise<Error>& promise) -> Task<Error> { co_return co_await promise.future(); };
  if (stop_signals() > 0) loop.stop();  // a signal at the very end of the start has not stopped anything yet
  Result<Error> fatal = loop.run(wait(died));
  if (fatal) return complain("cannot continue in " + options.data, *fatal);
  reporter.stop();
  return stop_master(loop, master, options);
}

Result<> check_doubtful_settings(const Options& options) {
  Result<> valid = check_path_setting("data", options.data);
  if (valid) valid = check_path_setting("backup_to", options.backup_to);
  if (valid) valid = check_command_setting("alert", options.alert);
  const std::string& trace = options.monitor.trace.to;
  if (valid && !trace.contains("://")) valid = check_path_setting("trace", trace);
  return valid;
}

int parse_and_run(int argc, char** argv) {
  CLI::App app{"Stores the namespace of a gfs cluster and tracks the locations of its chunks.", "gfs-master"};
  app.set_version_flag("--version", "gfs-master " GFS_VERSION);
  Options options;
  std::string file;
  app.add_option("--data", options.data,
                 "data directory for the log and checkpoints; only one master can use it at a time")
      ->type_name("DIR");
  app.add_option("--listen", options.listen,
                 "control address: tcp://HOST:PORT (events use PORT+2, gossip PORT+3) or ipc://PATH")
      ->type_name("ADDR");
  app.add_flag("--format", options.format, "create a new cluster in an empty or missing directory, then serve it");
  app.add_option(
         "--restore", options.restore,
         "replace a lost master: restore this backup (from `gfs-cli backup` or --backup-to) into an empty or missing "
         "directory, then serve it")
      ->type_name("FILE");
  app.add_option("--backup-to", options.backup_to,
                 "keep a continuous backup in this directory, which should be on another disk. It contains the "
                 "master's secret key")
      ->type_name("DIR");
  app.add_flag("--master-is-off", options.master_is_off,
               "with --restore: confirm that the lost master's machine is off or dead. Required unless a majority of "
               "the chunkservers confirm that they have no master");
  CLI::Option* adopt =
      app.add_option("--adopt-new-epoch", options.epoch,
                     "adopt a directory that was restored from a copy or whose log was truncated, and continue in the "
                     "next log epoch, or in EPOCH (2 to 1024). Use it for one start only")
          ->expected(0, 1)
          ->type_name("[=EPOCH]");
  app.add_option("--config", file,
                 "TOML file with these and further settings (see docs/reference/settings.md); flags override it")
      ->type_name("FILE");
  bool check = false;
  app.add_flag("--check-config", check,
               "validate the settings, flags, token, key and data directory, then exit with status 0 if they are "
               "valid or 2 if not");
  app.add_option("--advertise", options.advertise,
                 "control address that other nodes and clients connect to (default: the bound address)")
      ->type_name("ADDR");
  app.add_option("--http", options.http,
                 "address for the web page, /metrics, /status, /healthz and /readyz, or off (default: control port + "
                 "4, if it is free)")
      ->type_name("HOST:PORT");
  app.add_flag("--insecure", options.insecure,
               "allow a non-loopback address without keys, and thus without authentication or encryption");
  app.add_flag("--keys", options.keys,
               "with --format: require keys (the default on a non-loopback address, unless --insecure is given)");
  app.add_option("--follow", options.follow,
                 "run as a shadow of this master or its group. A shadow serves reads, which may be slightly stale, and "
                 "rejects changes. With --data it is a standby: it stores its state there, and `gfs-cli master "
                 "promote` can make it the master, after which --follow is ignored. One master of the group is enough; "
                 "if you list several, one may be down at startup")
      ->type_name("ADDR[,ADDR]");
  app.add_flag("--new-admin", options.new_admin,
               "in a cluster with keys: create a new admin.key in the data directory, if all admin keys are lost. Use "
               "it for one start only");
  app.add_option("--key", options.key,
                 "with --follow, in a cluster with keys: a key file with the role shadow, from `gfs-cli join`. For the "
                 "first start with --data, give a backup instead, which contains the master's own key")
      ->type_name("FILE");
  app.add_option("--join", options.join,
                 "join this master's group, starting from an empty or missing directory. In a cluster with keys, give "
                 "the token from `gfs-cli key invite --role master`. An existing member uses this address to find the "
                 "other masters if they have moved")
      ->type_name("ADDR|TOKEN");
  app.add_flag("--recover-alone", options.recover_alone,
               "recover from loss of quorum when all other masters are permanently lost: continue as the only master, "
               "in the next log epoch. Use it for one start only");
  app.footer(
      "Example: gfs-master --data ./master --listen tcp://127.0.0.1:7500 --format\n"
      "From a backup: gfs-master --data ./master --listen tcp://127.0.0.1:7500 --restore ./gfs.backup\n"
      "A second master: gfs-master --data ./master2 --listen tcp://127.0.0.1:7600 --join tcp://127.0.0.1:7500\n"
      "A shadow: gfs-master --follow tcp://127.0.0.1:7500 --listen tcp://127.0.0.1:7700");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr && app.count("--join") > 0) {  // pieces of the token
      std::cerr << "Unexpected arguments. If the token contains spaces or line breaks, put it in quotes.\n";
      return 2;
    }
    std::ostringstream errors;
    const int code = app.exit(error, std::cout, errors);
    std::cerr << hide_secrets(errors.str());
    return code == 0 ? 0 : 2;
  }
  options.adopt_new_epoch = adopt->count() > 0;
  Settings settings;
  Result<> ready;
  options.monitor.shown = bus::shown_command({argv, argv + argc});
  if (!file.empty()) ready = read_file(file, options, settings);
  if (ready) ready = complete(options);
  if (ready) ready = bus::check_settings(options.monitor);
  if (ready) ready = check_doubtful_settings(options);
  if (ready && !check) wait_for_disk_and_address(options);
  if (ready) ready = bus::resolve_listen(options.listen);
  if (ready) ready = check_follow(options);
  if (ready && !options.restore.empty()) {
    Result<std::shared_ptr<const Backup>> backup = open_backup(options.restore);
    for (const std::string& name : backups_set_aside(options.restore))
      log::warn("backup_not_used",
                {{"file", name}, {"why", "it was set aside; compare it with `gfs-cli backup --check`"}});
    if (backup) {
      Backup given = **backup;
      given.master_is_off = options.master_is_off;
      settings.restore = std::make_shared<const Backup>(std::move(given));
    }
    if (!backup) ready = fail(std::move(backup));
  }
  options.keyed = gets_key(options, settings);
  std::optional<ShadowSettings> shadow;
  if (ready && !options.follow.empty()) {
    Result<ShadowSettings> settled = shadow_from(options);
    if (settled) shadow = std::move(*settled);
    if (shadow) shadow->kept = {settings.log_segment, settings.checkpoint_after};
    if (!settled) ready = fail(std::move(settled));
  } else if (ready) {
    ready = apply(options, settings);
  }
  if (ready && check) ready = check_start(options);
  if (!ready) {
    const int code = complain("cannot start with these options", ready.error());
    return check ? 2 : code;
  }
  if (check) return 0;
  return shadow ? run_shadow(options, std::move(*shadow)) : run(options, std::move(settings));
}

const Program program("gfs-master", [](int argc, char** argv) {
  given_arguments = argv;
  limit_thread_caches();
  release_zero_pages();
  reopen_log_on_hangup();
  bus::tune_memory();
  bus::raise_descriptor_limit();
  return parse_and_run(argc, argv);
});

}  // namespace

}  // namespace gfs::master
