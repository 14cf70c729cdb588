// restore: makes a machine with the Debian package or the tarball the master, from a backup.
#include "master/files/backup/restore.h"

#include <unistd.h>

#include "bus/listen_address.h"
#include "bus/security/key_file.h"
#include "client_cli/cli/commands/backup/set_aside.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/setup/master_address.h"
#include "client_cli/cli/commands/setup/services.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

// Returns the keys that a restore makes valid, or nothing if the cluster has none. The backup is whole.
Result<std::optional<std::vector<std::string>>> keys_in(const std::string& path) {
  const Result<std::shared_ptr<const master::Backup>> backup = master::open_backup(path);
  if (!backup) return fail(Error(backup.error()));
  if ((*backup)->about.key.empty()) return std::nullopt;
  const Result<master::MasterState> state = master::load_backup(**backup, master::kChunkSize);
  if (!state) return fail(Error(state.error()));
  return master::describe_valid_keys(*state);
}

Result<> check_unused(const MasterSettings& master) {
  if (master.formatted) {
    return fail(Code::refused,
                "{} is the directory of a master, which setup master --listen ADDR starts; with keys, authenticate "
                "with its admin.key. To restore another backup, stop gfs-master, and move that directory away",
                master.data);
  }
  if (master.standby) {
    return fail(Code::refused,
                "{} is the directory of a shadow, and may be newer than the backup: master promote makes it the "
                "master. To restore anyway, stop gfs-master, remove follow from {}, and move that directory away",
                master.data, kMasterFile);
  }
  if (master.follow.empty() && master.join.empty()) return {};
  return fail(Code::refused, "{} has follow or join: stop gfs-master, remove that setting, and move {} away",
              kMasterFile, master.data);
}

// Makes the master's directory of the backup. The settings are not changed.
Result<> restore_directory(Session& session, const Arguments& arguments, const MasterSettings& master, bool keyed) {
  // The only key of an admin may have been on the lost machine.
  const std::string flags =
      fmt::format("--listen {} --restore {}{}{}", quoted_for_sh(master.listen), kBackupCopy,
                  keyed ? " --new-admin" : "", arguments.has("master-is-off") ? " --master-is-off" : "");
  Result<> done = run_command(session, fmt::format("install -m 600 -o gfs -- {} {}",
                                                   quoted_for_sh(master::backup_file_at(arguments[0])), kBackupCopy));
  if (done) done = run_first_start(session, master, flags);
  ::unlink(kBackupCopy);  // it has the master's secret key
  return done;
}

void say_what_follows_a_restore(Output& out, const MasterSettings& master,
                                const std::optional<std::vector<std::string>>& keys) {
  out.note(fmt::format("\nThe master serves at {}.", master.listen));
  out.note("Chunkservers that still run follow it within ten seconds: gfs-cli status.");
  out.note("If one is missing, its files wait ten minutes for it (salvage_after).");
  out.note("`gfs-cli orphan ls` lists what was stored after the backup.");
  out.note("On a new machine, turn on the continuous backup: setup master --backup-to DIR.");
  if (!keys) return;
  (void)as_service_user([&]() -> Result<> {
    if (const Result<bus::KeyFile> admin = bus::KeyFile::load(master.data + "/admin.key"))
      out.note(fmt::format("The new admin key is {}.", admin->pair.key.text()));
    return {};
  });
  out.note("All keys in the backup are valid (gfs-cli key ls). Revoke the admin keys that");
  out.note("were on the lost machine, and those that you have revoked since the backup.");
  for (const std::string& key : *keys) out.note("  " + key);
}

Result<int> restore_master(Session& session, const Arguments& arguments) {
  warn_of_backups_set_aside(session, arguments[0]);
  const auto keys = keys_in(arguments[0]);
  if (!keys) return fail(Error(keys.error()));
  if (Result<> may = prepare_machine(session, "restore", "; elsewhere: gfs-master --restore FILE"); !may)
    return fail(std::move(may));
  Result<MasterSettings> master = master_settings();
  if (!master) return fail(std::move(master));
  if (Result<> unused = check_unused(*master); !unused) return fail(std::move(unused));
  Result<bus::Address> listen = choose_master_address(session, arguments.value("listen"));
  if (!listen) return fail(std::move(listen));
  master->listen = std::move(*listen);
  if (!*keys && !master->insecure && !bus::only_local(master->listen)) {
    return fail(Code::refused, "this cluster has no keys: on a network that you trust, set insecure = true in {}",
                kMasterFile);
  }
  Result<> done = restore_directory(session, arguments, *master, keys->has_value());
  if (done) done = change_settings(kMasterFile, {{"listen", master->listen}});
  if (!done) return fail(std::move(done));
  give_admin_key(session, *master, true);
  done = start_service(session, "gfs-master", Until::started);
  if (!done) return fail(std::move(done));
  say_what_follows_a_restore(session.out(), *master, *keys);
  return kOk;
}

}  // namespace

const Command kRestore{
    .name = "restore",
    .group = "Backup and recovery",
    .usage = "FILE [--listen ADDR] [--master-is-off]",
    .summary = "restore the master here from a backup",
    .help =
        "Use this when the master is permanently lost. It works like `setup master`, but\n"
        "takes the namespace and keys from the backup, and creates a new admin key. It\n"
        "requires the Debian package or the tarball, and systemd; otherwise run\n"
        "`gfs-master --restore FILE`. To recover deleted files, use `trash restore`\n"
        "instead. FILE may be the directory of a continuous backup.\n"
        "Example: restore /mnt/usb/gfs.backup",
    .options = {{0, "listen", "ADDR", "address to listen on (default: this machine's address)"},
                {0, "master-is-off", "", "confirm that the lost master's machine is off"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = restore_master,
    .takes = {Takes::local},
};

}  // namespace gfs::cli
