// setup: makes a machine with the Debian package or the tarball the first of a cluster, or a further one. It writes the
// settings in /etc/gfs and lets systemd start the services. Each step can be repeated, so an interrupted setup is
// simply run again.
#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "base/config.h"
#include "base/host_name.h"
#include "bus/listen_address.h"
#include "bus/zmq/keys/node_key.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/setup/master_address.h"
#include "client_cli/cli/commands/setup/service_keys.h"
#include "client_cli/cli/commands/setup/services.h"
#include "client_cli/cli/session/exit_code.h"
#include "master/files/backup/continuous/local_backup_disk.h"

namespace gfs::cli {

namespace {

constexpr const char* kChunkserverOnNetwork = "tcp://0.0.0.0:7510";
constexpr const char* kChunkserverOnLoopback = "tcp://127.0.0.1:7510";

bool file_exists(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

Result<ServiceKeys> use_token(Session& session, const std::string& token, const MasterSettings& master) {
  Result<std::string> chunks = chunkserver_directory();
  if (!chunks) return fail(std::move(chunks));
  session.out().note("Exchanging the token for this machine's keys ...");
  Result<ServiceKeys> keys;
  Result<> done = as_service_user([&]() -> Result<> {
    keys = obtain_service_keys(token, {master.data, *chunks, master.formatted || master.standby});
    return {};
  });
  if (!done) return fail(std::move(done));
  if (keys && keys->chunkserver_key_kept)
    session.out().note(fmt::format("The chunkserver keeps its valid key, {}.", keys->chunkserver->name));
  return keys;
}

// The unit may write only where a drop-in allows it. The `-` lets it start while the disk is missing.
Result<> set_up_backup(Session& session, const Arguments& arguments, const MasterSettings& master) {
  if (!arguments.has("backup-to")) return {};
  std::error_code unknown;
  const std::string path = std::filesystem::weakly_canonical(arguments.value("backup-to"), unknown);
  if (!path.starts_with('/') || path.find_first_of("\"\\%\n") != path.npos)
    return fail(Code::invalid_argument, "--backup-to needs an absolute path without \", \\ and %");
  for (const char* hidden : {"/home/", "/root/", "/tmp/", "/var/tmp/"}) {
    if (path.starts_with(hidden)) return fail(Code::invalid_argument, "--backup-to: the service cannot use {}", hidden);
  }
  const Result<std::string> chunks = chunkserver_directory();
  for (const std::string& data : {master.data, chunks.value_or(master.data)}) {
    if ((path + "/").starts_with((std::filesystem::path(data) / "").string()))
      return fail(Code::invalid_argument, "--backup-to: choose a directory outside the data directory {}", data);
  }
  Result<> done = master::create_backup_directory(path);
  if (done && !std::filesystem::is_empty(path, unknown) && !file_exists(path + "/backup.lock"))
    return fail(Code::refused, "--backup-to: {} is not empty; choose a new directory in it", path);
  // A path below a mount point would keep the disk mounted in the service after `umount`.
  std::string writable = path;
  for (const std::string top : {"/mnt", "/media", "/srv", "/var/lib/gfs"}) {
    if (path.starts_with(top + "/")) writable = top;
  }
  const std::string drop_in = quoted_for_sh(fmt::format("ReadWritePaths=\"-{}\"", writable));
  if (done) done = run_command(session, "chown -R gfs: -- " + quoted_for_sh(path));
  const auto check_access = [&path]() -> Result<> {
    if (::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) == 0) return {};
    return fail(Code::not_allowed, "--backup-to: the user gfs cannot write to {}; check the directories above it",
                path);
  };
  if (done) done = as_service_user(check_access);
  if (done) {
    done = run_command(
        session,
        fmt::format("mkdir -p {0} && printf '[Service]\\n%s\\n' {1} >{0}/backup.conf && systemctl daemon-reload",
                    "/etc/systemd/system/gfs-master.service.d", drop_in));
  }
  if (done) std::filesystem::remove(master.data + "/backup_to", unknown);  // it may be a new disk
  return done ? change_settings(kMasterFile, {{"backup_to", path}}) : done;
}

Result<> start_chunkserver(Session& session, const SettingChanges& changes) {
  Result<> done = change_settings(kChunkserverFile, changes);
  return done ? start_service(session, "gfs-chunkserver", Until::serving) : done;
}

// Invites this machine with the admin key that --format has left in the master's directory.
Result<> invite_own_chunkserver(Session& session, const MasterSettings& master, const std::string& name) {
  const std::string admin = master.data + "/admin.key";
  if (!file_exists(admin)) {
    return fail(Code::not_found,
                "{} does not exist. Run `gfs-cli machine invite {}` with an admin key, then `sudo gfs-cli setup join "
                "TOKEN` here",
                admin, name);
  }
  Result<std::string> token =
      output_of(session, fmt::format("runuser -u gfs -- env -i {} --quiet --key {} machine invite -- {}",
                                     installed_program("gfs-cli"), quoted_for_sh(admin), quoted_for_sh(name)));
  if (!token) return fail(std::move(token));
  Result<ServiceKeys> keys = use_token(session, token->substr(0, token->find('\n')), master);
  if (!keys) return fail(std::move(keys));
  return {};
}

Result<> add_own_chunkserver(Session& session, const Arguments& arguments, const MasterSettings& master) {
  const std::string host = own_host_name(), name = machine_name_of(host);
  const std::string rack = arguments.value("rack", host.substr(0, host.find('.')));
  if (!file_exists(bus::node_key_path(master.data))) {
    const char* listen = bus::only_local(master.listen) ? kChunkserverOnLoopback : kChunkserverOnNetwork;
    return start_chunkserver(session, {{"master", master.listen}, {"rack", rack}, {"listen", listen}});
  }
  Result<std::string> chunks = chunkserver_directory();
  if (!chunks) return fail(std::move(chunks));
  Result<> done = as_service_user([&]() -> Result<> {
    const Result<bus::KeyFile> own = bus::KeyFile::load(bus::node_key_path(*chunks));
    const Result<bus::KeyFile> masters = bus::KeyFile::load(bus::node_key_path(master.data));
    if (own && masters && own->cluster == masters->cluster) return {};
    return fail(Code::not_found, "the chunkserver has no key of this cluster");
  });
  if (!done) done = invite_own_chunkserver(session, master, name);
  return done ? start_chunkserver(session, {{"rack", rack}, {"listen", kChunkserverOnNetwork}}) : done;
}

void explain_next_machines(Output& out, const MasterSettings& master, bool with_chunkserver) {
  out.note(fmt::format("\nThe master serves at {}{}.", master.listen,
                       with_chunkserver ? ", and this machine stores chunks" : ""));
  if (!file_exists(bus::node_key_path(master.data)))
    return out.note("This cluster has no keys. To invite other machines, run `gfs-cli key init` first.");
  if (!with_chunkserver) out.note("To store chunks here too, run `sudo gfs-cli setup master --chunkserver`.");
  out.note("For each further machine, run this here (use --master for two of them):");
  out.note("  gfs-cli machine invite NAME --master");
  out.note("and this on that machine, with the token that was printed:");
  out.note("  sudo gfs-cli setup join TOKEN");
}

Result<int> create_cluster(Session& session, const Arguments& arguments) {
  stop_first_start(session);
  Result<MasterSettings> master = master_settings();
  if (!master) return fail(std::move(master));
  Result<> done = set_up_backup(session, arguments, *master);
  if (done && (!master->formatted || arguments.has("listen"))) {
    Result<bus::Address> listen = choose_master_address(session, arguments.value("listen"));
    if (!listen) return fail(std::move(listen));
    master->listen = std::move(*listen);
    done = change_settings(kMasterFile, {{"listen", master->listen}});
  }
  if (done && !master->formatted) done = run_first_start(session, *master, "--format");
  if (done) done = start_service(session, "gfs-master", master->formatted ? Until::started : Until::serving);
  if (done) give_admin_key(session, *master, !master->formatted);
  if (done && arguments.has("chunkserver")) done = add_own_chunkserver(session, arguments, *master);
  if (!done) return fail(std::move(done));
  explain_next_machines(session.out(), *master, arguments.has("chunkserver"));
  return kOk;
}

Result<> join_masters(Session& session, const Arguments& arguments, MasterSettings& master, const bus::KeyFile& key) {
  Result<> done;
  if (!master.formatted) {  // a member keeps the address that the group knows
    Result<bus::Address> listen = choose_master_address(session, arguments.value("listen"), key.masters);
    if (!listen) return fail(std::move(listen));
    master.listen = std::move(*listen);
    done = change_settings(kMasterFile, {{"listen", master.listen}, {"join", key.masters.front().address}});
  }
  return done ? start_service(session, "gfs-master", Until::serving) : done;
}

// False also after a setup that was interrupted before it wrote the settings.
bool chunkserver_is_on_network() {
  Result<Config> config = Config::load(kChunkserverFile);
  std::string listen;
  if (config) config->get("listen", listen);
  return !listen.empty() && !bus::only_local(listen);
}

Result<int> join_with_token(Session& session, const Arguments& arguments, const std::string& token) {
  Result<MasterSettings> master = master_settings();
  if (!master) return fail(std::move(master));
  if (Result<> ready = set_up_backup(session, arguments, *master); !ready) return fail(std::move(ready));
  Result<ServiceKeys> keys = use_token(session, token, *master);
  if (!keys) return fail(std::move(keys));
  const std::string rack = arguments.value("rack", keys->machine.empty() ? own_host_name() : keys->machine);
  const bool is_new_server = !keys->chunkserver_key_kept || !chunkserver_is_on_network();
  Result<> done;
  if (keys->master) done = join_masters(session, arguments, *master, *keys->master);
  if (done && keys->chunkserver) {
    const std::string listen = keys->master ? kChunkserverOnNetwork : arguments.value("listen", kChunkserverOnNetwork);
    // A chunkserver that has joined before keeps the rack and the address that it has.
    SettingChanges changes{{"join", ""}};
    if (is_new_server || arguments.has("rack")) changes.emplace_back("rack", rack);
    if (is_new_server || (!keys->master && arguments.has("listen"))) changes.emplace_back("listen", listen);
    done = start_chunkserver(session, changes);
  }
  if (!done) return fail(std::move(done));
  Output& out = session.out();
  out.note("");
  if (keys->master) out.note(fmt::format("The master serves at {}.", master->listen));
  if (!keys->master && arguments.has("backup-to"))
    session.warn("--backup-to has no effect until this machine runs a master");
  if (keys->chunkserver && is_new_server) out.note(fmt::format("This machine stores chunks, in rack {}.", rack));
  if (keys->master && keys->master->masters.size() == 1)
    out.note("Two masters cannot survive the loss of one. Add a third: `gfs-cli machine invite NAME --master`.");
  out.note("To check the cluster, run `gfs-cli machine ls` on a machine with an admin key.");
  return kOk;
}

Result<int> setup(Session& session, const Arguments& arguments) {
  if (Result<> may = prepare_machine(session, "setup"); !may) return fail(std::move(may));
  const std::string what = arguments.count() > 0 ? arguments[0] : "";
  if (what == "master" && arguments.count() == 1) return create_cluster(session, arguments);
  if (what == "join" && arguments.count() >= 2) {
    std::string token;  // a wrapped token arrives in pieces
    for (std::size_t i = 1; i < arguments.count(); ++i) token += arguments[i];
    return join_with_token(session, arguments, token);
  }
  constexpr std::string_view kChoices = "use either `setup master` or `setup join TOKEN`";
  if (!what.empty()) return fail(Code::invalid_argument, "{}", kChoices);
  Result<std::string> token = prompt_for_line(session,
                                              "To join a cluster, enter the token from `gfs-cli machine invite`. To "
                                              "create a new\ncluster, leave it empty.\nToken: ",
                                              kChoices);
  if (!token) return fail(std::move(token));
  return token->empty() ? create_cluster(session, arguments) : join_with_token(session, arguments, *token);
}

}  // namespace

const Command kSetup{
    .name = "setup",
    .group = "Installation and upgrade",
    .usage = "[master [--chunkserver] | join TOKEN] [--listen ADDR] [--rack NAME]",
    .summary = "create or join a cluster on this machine",
    .help =
        "`setup master` creates a new cluster. `setup join` sets up the chunkserver, the\n"
        "master or both, depending on the token from `machine invite` or `key invite`.\n"
        "Both write the settings to /etc/gfs, start the services, enable them at boot,\n"
        "and wait until they serve. After an interruption, run the same command again.\n"
        "Without arguments, the command prompts for what it needs. It requires the Debian\n"
        "package, or the tarball in /opt/gfs on a system with systemd.\n"
        "Example: setup join gfs1.c2VjcmV0...",
    .options = {{0, "chunkserver", "", "with master: also store chunks on this machine"},
                {0, "listen", "ADDR", "address of the master or, without one, the chunkserver"},
                {0, "backup-to", "DIR", "directory for the master's continuous backup"},
                {0, "rack", "NAME", "rack of the chunkserver (default: this machine's name)"}},
    .arguments_max = 64,
    .run = setup,
    .takes = {Takes::text},
    .keywords = {"master|join"},
};

}  // namespace gfs::cli
