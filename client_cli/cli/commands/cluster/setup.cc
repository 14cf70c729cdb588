// setup and restore: make a machine with the Debian package a master or a chunkserver. They write the settings in
// /etc/gfs, and let systemd start the service, which counts as started when it serves.
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <unistd.h>

#include <filesystem>

#include "base/config.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "bus/listen_address.h"
#include "bus/security/key_file.h"
#include "bus/security/token.h"
#include "client_cli/cli/commands/cluster/setting_text.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/records/shell_job.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/transfer/local/local_files.h"
#include "master/backup/restore.h"

namespace gfs::cli {

namespace {

using Changes = std::vector<std::pair<std::string_view, std::string>>;

constexpr const char* kMasterFile = "/etc/gfs/master.toml";
constexpr const char* kChunkserverFile = "/etc/gfs/chunkserver.toml";
constexpr const char* kBackupCopy = "/var/lib/gfs/restoring.backup";  // where the user gfs can read it

// The first key for people goes to whoever runs this, unless they have one (set -C).
constexpr const char* kGiveKey =
    "runuser -l \"${{SUDO_USER:-root}}\" -c 'umask 077; mkdir -p .config/gfs; set -C; cat >.config/gfs/key' <{}";

// Up to 1 MiB of it.
Result<std::string> small_file(const std::string& path) {
  Result<LocalSource> source = LocalSource::open(path, true);
  if (!source) return fail(std::move(source));
  return source->read();
}

Result<> change_settings(const std::string& path, const Changes& changes) {
  Result<std::string> text = small_file(path);
  if (!text) return fail(std::move(text));
  for (const auto& [name, value] : changes) *text = with_setting(std::move(*text), name, value);
  Result<LocalTarget> target = LocalTarget::begin(path, {.replace = true, .through_link = true}, {});
  if (!target) return fail(std::move(target));
  Result<> written = target->write(*text);
  if (written) written = target->end();
  return written ? target->appear() : written;
}

// Shows people the command, and waits for its end. What it says goes to stderr.
Result<> run_command(Session& session, const std::string& command) {
  session.out().note(command);
  const Streams& streams = session.out().streams();
  Result<int> code = run_shell_job(command, "", {streams.input, streams.error, streams.error}, {});
  if (!code) return fail(std::move(code));
  if (*code != 0) return fail(Code::unavailable, "'{}' ended with {}", command, *code);
  return {};
}

// Starts a service, with these commands, and shows why if it does not serve.
Result<> start(Session& session, const std::string& service, const std::string& commands) {
  Result<> done = run_command(session, commands);
  if (!done) (void)run_command(session, fmt::format("journalctl --unit={} --lines=5 --output=cat", service));
  return done;
}

Result<> start_for_good(Session& session, const std::string& service) {
  return start(session, service, fmt::format("systemctl enable --quiet {0} && systemctl restart {0}", service));
}

// The line that a person types. Without a terminal: invalid_argument, which is `otherwise`.
Result<std::string> ask(Session& session, std::string_view question, std::string_view otherwise) {
  const int input = session.out().streams().input;
  if (::isatty(input) == 0) return fail(Code::invalid_argument, "{}", otherwise);
  session.out().raw_error(question);
  std::string line;
  for (char next = 0;;) {
    const ssize_t size = ::read(input, &next, 1);
    if (size < 0 || interrupted()) return fail(Code::cancelled, "interrupted");
    if (size == 0 || next == '\n') return line;
    line += next;
  }
}

// IPv4, without loopback.
std::vector<std::string> own_addresses() {
  std::vector<std::string> found;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return found;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    if ((one->ifa_flags & IFF_LOOPBACK) != 0 || (one->ifa_flags & IFF_UP) == 0) continue;
    char text[INET_ADDRSTRLEN] = "";
    const auto* address = reinterpret_cast<const sockaddr_in*>(one->ifa_addr);
    if (::inet_ntop(AF_INET, &address->sin_addr, text, sizeof text) != nullptr) found.emplace_back(text);
  }
  ::freeifaddrs(all);
  return found;
}

// By which the other machines reach this master.
Result<bus::Address> master_listens(Session& session, const Arguments& arguments) {
  std::string given = arguments.value("listen");
  if (given.empty()) {
    const std::vector<std::string> own = own_addresses();
    if (own.empty())
      return fail(Code::invalid_argument, "this machine has only a loopback address: name one with --listen");
    if (own.size() > 1) {
      const std::string question =
          fmt::format("Address for the other machines, one of {} [{}]: ", fmt::join(own, ", "), own.front());
      const std::string otherwise =
          fmt::format("this machine has several addresses: --listen with one of {}", fmt::join(own, ", "));
      Result<std::string> typed = ask(session, question, otherwise);
      if (!typed) return typed;
      given = std::move(*typed);
    }
    if (given.empty()) given = own.front();
  }
  return bus::master_address(given);
}

struct MasterSettings {
  std::string data, listen, follow, join;
  bool insecure = false;
  bool formatted = false;
};

Result<MasterSettings> master_settings() {
  Result<Config> config = Config::load(kMasterFile);
  if (!config) return fail(std::move(config));
  MasterSettings master;
  config->get("data", master.data);
  config->get("listen", master.listen);
  config->get("follow", master.follow);
  config->get("join", master.join);
  config->get("insecure", master.insecure);
  std::error_code unknown;
  master.formatted = std::filesystem::exists(master.data + "/identity", unknown);
  return master;
}

Result<> choose_listen(Session& session, const Arguments& arguments, MasterSettings& master) {
  Result<bus::Address> chosen = master_listens(session, arguments);
  if (!chosen) return fail(std::move(chosen));
  master.listen = std::move(*chosen);
  return change_settings(kMasterFile, {{"listen", master.listen}});
}

// Runs the master with flags that are for its first start only, until it serves. If this program is interrupted, the
// unit still ends a minute after it serves, and removes the copy of a backup.
Result<> first_start(Session& session, const std::string& unit, const std::string& flags) {
  Result<> done = start(session, unit,
                        fmt::format("systemd-run --quiet --collect --unit={} --uid=gfs -p Type=notify -p UMask=0077 "
                                    "-p TimeoutStartSec=infinity -p RuntimeMaxSec=60 -p 'ExecStopPost=-rm -f {}' "
                                    "gfs-master --config {} {}",
                                    unit, kBackupCopy, kMasterFile, flags));
  return done ? run_command(session, "systemctl stop " + unit) : done;
}

void give_admin_key(Session& session, const MasterSettings& master) {
  const std::string key = master.data + "/admin.key";
  std::error_code unknown;
  if (!std::filesystem::exists(key, unknown) || run_command(session, fmt::format(kGiveKey, key))) return;
  session.warn(
      fmt::format("~/.config/gfs/key is unchanged. If it is a key of this cluster, use it with --master {}; "
                  "else set GFS_KEY to a copy of {}, which root can read",
                  master.listen, key));
}

Result<int> become_master(Session& session, const Arguments& arguments) {
  Result<MasterSettings> master = master_settings();
  if (!master) return fail(std::move(master));
  Result<> done;
  if (!master->formatted || arguments.has("listen")) done = choose_listen(session, arguments, *master);
  if (done && !master->formatted) done = first_start(session, "gfs-format", "--format");
  if (done) done = start_for_good(session, "gfs-master");
  if (!done) return fail(std::move(done));
  if (!master->formatted) give_admin_key(session, *master);
  Output& out = session.out();
  out.note(fmt::format("\nThe master serves at {}. Next, for each machine with disks, of which this may be one:",
                       master->listen));
  out.note("  gfs-cli key invite --role chunkserver --name NAME");
  out.note("and there, with the token that this prints:");
  out.note("  sudo gfs-cli setup join TOKEN");
  return kOk;
}

Result<int> become_chunkserver(Session& session, const Arguments& arguments, const std::string& text) {
  Result<bus::Token> token = bus::Token::parse(text);
  if (!token) return fail(std::move(token));
  char host[256] = "";
  ::gethostname(host, sizeof host - 1);
  const std::string rack = arguments.value("rack", host);
  Result<> done = change_settings(
      kChunkserverFile, {{"join", text}, {"rack", rack}, {"listen", arguments.value("listen", "tcp://0.0.0.0:7510")}});
  if (done) done = start_for_good(session, "gfs-chunkserver");
  if (!done) return fail(std::move(done));
  session.out().note(
      fmt::format("\nThis machine keeps chunks now, in rack {}. On the master's machine, gfs-cli status "
                  "shows the cluster.",
                  rack));
  return kOk;
}

// `otherwise`: ends the sentence for a machine without the package.
Result<> check_machine(std::string_view verb, std::string_view otherwise = {}) {
  if (::access(kMasterFile, F_OK) != 0) {
    return fail(Code::not_found, "{} is not there: {} is for machines with the Debian package gfs{}", kMasterFile, verb,
                otherwise);
  }
  if (::geteuid() != 0) return fail(Code::not_allowed, "{0} changes this machine: sudo gfs-cli {0}", verb);
  return {};
}

Result<int> setup(Session& session, const Arguments& arguments) {
  if (Result<> may = check_machine("setup"); !may) return fail(std::move(may));
  const std::string what = arguments.count() > 0 ? arguments[0] : "";
  if (what == "master" && arguments.count() == 1) return become_master(session, arguments);
  if (what == "join" && arguments.count() == 2) return become_chunkserver(session, arguments, arguments[1]);
  if (!what.empty()) return fail(Code::invalid_argument, "it is either: setup master, or: setup join TOKEN");
  Result<std::string> token = ask(session,
                                  "The token with which this machine joins a cluster (gfs-cli key invite --role "
                                  "chunkserver\nprints one). Empty: it becomes the master of a new cluster.\nToken: ",
                                  "say what this machine is to be: setup master, or: setup join TOKEN");
  if (!token) return fail(std::move(token));
  return token->empty() ? become_master(session, arguments) : become_chunkserver(session, arguments, *token);
}

std::string quoted_for_sh(std::string_view word) {
  std::string quoted = "'";
  for (const char one : word) quoted += one == '\'' ? std::string("'\\''") : std::string(1, one);
  return quoted + "'";
}

// Whether the cluster of this backup has keys. The backup is whole.
Result<bool> has_keys(const std::string& path) {
  const Result<std::shared_ptr<const master::Backup>> backup = master::open_backup(path);
  if (!backup) return fail(Error(backup.error()));
  return !(*backup)->about.key.empty();
}

Result<> check_unused(const MasterSettings& master) {
  if (master.formatted) {
    return fail(Code::refused,
                "{} is the directory of a master, which setup master --listen ADDR starts; with keys, admin.key in it "
                "lets you in. To restore another backup, stop gfs-master, and move that directory away",
                master.data);
  }
  std::error_code unknown;
  if (std::filesystem::exists(master.data + "/shadow", unknown)) {
    return fail(Code::refused,
                "{} is the directory of a shadow, and may be newer than the backup: master promote makes it the "
                "master. To restore all the same, stop gfs-master, remove follow from {}, and move that directory away",
                master.data, kMasterFile);
  }
  if (master.follow.empty() && master.join.empty()) return {};
  return fail(Code::refused, "{} has follow or join: stop gfs-master, remove that setting, and move {} away",
              kMasterFile, master.data);
}

// Makes the master's directory of the backup. The settings are not changed.
Result<> restore_directory(Session& session, const Arguments& arguments, const std::string& listen, bool keyed) {
  // The only key of an admin may have been on the lost machine.
  const std::string flags =
      fmt::format("--listen {} --restore {}{}{}", quoted_for_sh(listen), kBackupCopy, keyed ? " --new-admin" : "",
                  arguments.has("master-is-off") ? " --master-is-off" : "");
  Result<> done =
      run_command(session, fmt::format("install -m 600 -o gfs -- {} {}", quoted_for_sh(arguments[0]), kBackupCopy));
  if (done) done = first_start(session, "gfs-restore", flags);
  ::unlink(kBackupCopy);  // it has the master's secret key
  return done;
}

// KeyFile::load() takes only the caller's own.
Result<bus::KeyFile> key_of_another_user(const std::string& path) {
  const Result<std::string> text = small_file(path);
  if (!text) return fail(Error(text.error()));
  return bus::KeyFile::parse(*text, path);
}

void say_what_follows_a_restore(Output& out, const MasterSettings& master, bool keyed) {
  out.note(fmt::format("\nThe master serves at {}.", master.listen));
  out.note("Chunkservers that still run follow it within ten seconds: gfs-cli status.");
  out.note("If one is missing, its files wait ten minutes for it (salvage_after).");
  out.note("gfs-cli orphan ls lists what was stored after the backup.");
  if (!keyed) return;
  if (const Result<bus::KeyFile> admin = key_of_another_user(master.data + "/admin.key"))
    out.note(fmt::format("The new key of an admin is {}.", admin->pair.key.text()));
  out.note("All keys of the backup are let in (gfs-cli key ls). Revoke those of admins that");
  out.note("were on the lost machine, and those that you have revoked since the backup.");
}

Result<int> restore_master(Session& session, const Arguments& arguments) {
  const Result<bool> keyed = has_keys(arguments[0]);
  if (!keyed) return fail(Error(keyed.error()));
  if (Result<> may = check_machine("restore", "; elsewhere: gfs-master --restore FILE"); !may)
    return fail(std::move(may));
  Result<MasterSettings> master = master_settings();
  if (!master) return fail(std::move(master));
  if (Result<> unused = check_unused(*master); !unused) return fail(std::move(unused));
  Result<bus::Address> listen = master_listens(session, arguments);
  if (!listen) return fail(std::move(listen));
  master->listen = std::move(*listen);
  if (!*keyed && !master->insecure && !bus::only_local(master->listen)) {
    return fail(Code::refused, "this cluster has no keys: on a network that you trust, set insecure = true in {}",
                kMasterFile);
  }
  Result<> done = restore_directory(session, arguments, master->listen, *keyed);
  if (done) done = change_settings(kMasterFile, {{"listen", master->listen}});
  if (!done) return fail(std::move(done));
  give_admin_key(session, *master);
  done = start_for_good(session, "gfs-master");
  if (!done) return fail(std::move(done));
  say_what_follows_a_restore(session.out(), *master, *keyed);
  return kOk;
}

}  // namespace

const Command kSetup{
    .name = "setup",
    .group = "Installation and upgrade",
    .usage = "[master | join TOKEN] [--listen ADDR] [--rack NAME]",
    .summary = "set up a master or chunkserver here",
    .help =
        "Requires the Debian package. Writes the settings to /etc/gfs, starts the\n"
        "service, enables it at boot, and waits until it is ready. Without arguments, the\n"
        "command prompts for what it needs.\n"
        "Example: setup join gfs1.c2VjcmV0...",
    .options = {{0, "listen", "ADDR", "address to listen on (default: this machine's address)"},
                {0, "rack", "NAME", "rack of the chunkserver (default: this machine's name)"}},
    .arguments_max = 2,
    .run = setup,
    .takes = {Takes::text},
};

const Command kRestore{
    .name = "restore",
    .group = "Backup and recovery",
    .usage = "FILE [--listen ADDR] [--master-is-off]",
    .summary = "restore the master here from a backup",
    .help =
        "Use this when the master is permanently lost. It works like `setup master`, but\n"
        "takes the namespace and keys from the backup, and creates a new admin key. It\n"
        "requires the Debian package; without the package, run\n"
        "`gfs-master --restore FILE`. To recover deleted files, use `trash restore`\n"
        "instead.\n"
        "Example: restore /mnt/usb/gfs.backup",
    .options = {{0, "listen", "ADDR", "address to listen on (default: this machine's address)"},
                {0, "master-is-off", "", "confirm that the lost master's machine is off"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = restore_master,
    .takes = {Takes::local},
};

}  // namespace gfs::cli
