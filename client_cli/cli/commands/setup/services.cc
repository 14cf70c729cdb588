#include "client_cli/cli/commands/setup/services.h"

#include <pwd.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <thread>

#include "base/check.h"
#include "base/runtime/service_manager.h"
#include "client_cli/cli/commands/records/shell_job.h"
#include "client_cli/cli/output/interrupt.h"

namespace gfs::cli {

namespace {

constexpr const char* kFirstStartUnit = "gfs-first-start";
constexpr const char* kTarball = "/opt/gfs";
constexpr std::size_t kOutputMax = 64 << 10;
constexpr Duration kPollPeriod = 250ms;
constexpr int kPollsMax = 2400;      // ten minutes: a new master may have to fetch a large checkpoint
constexpr int kPollsBeforeNote = 8;  // shorter waits are normal

// `set -C` keeps an existing key.
constexpr const char* kGiveKey =
    "runuser -l \"${{SUDO_USER:-root}}\" -c 'umask 077; mkdir -p .config/gfs; set -C; cat >.config/gfs/key' <{} 2>&1";

bool runs_from_tarball() {
  std::error_code unknown;
  return std::filesystem::equivalent("/proc/self/exe", fmt::format("{}/bin/gfs-cli", kTarball), unknown);
}

Result<> run_into(Session& session, const std::string& command, int output) {
  const Streams& streams = session.out().streams();
  Result<int> code = run_shell_job(command, "", {streams.input, output, streams.error}, {});
  if (!code) return fail(std::move(code));
  if (interrupted()) return fail(Code::cancelled, "interrupted; run the same command again to continue");
  if (*code != 0) return fail(Code::unavailable, "`{}` exited with status {}", command, *code);
  return {};
}

Result<> with_log_on_failure(Session& session, const std::string& unit, Result<> done) {
  if (!done && !interrupted())
    (void)run_command(session, fmt::format("journalctl --unit={} --lines=8 --output=cat --no-pager", unit));
  return done;
}

// From the lines NAME=VALUE that `systemctl show` prints.
std::string property(const std::string& shown, const std::string& name) {
  const std::size_t line = ("\n" + shown).find("\n" + name + "=");
  if (line == std::string::npos) return {};
  const std::size_t value = line + name.size() + 1;
  return shown.substr(value, shown.find('\n', value) - value);
}

Result<> wait_for_service(Session& session, const std::string& service, Until until) {
  std::string status, noted;
  for (int polls = 0; polls < kPollsMax; ++polls) {
    Result<std::string> shown = output_of(session, "systemctl show --property=ActiveState,StatusText " + service);
    if (!shown) return fail(std::move(shown));
    if (property(*shown, "ActiveState") != "active")
      return fail(Code::unavailable, "{} has exited; its log is above", service);
    status = property(*shown, "StatusText");
    if (status == kStatusServing || (until == Until::started && status != kStatusStarting)) return {};
    if (polls >= kPollsBeforeNote && std::exchange(noted, status) != status)
      session.out().note(fmt::format("{}: {}", service, status));
    std::this_thread::sleep_for(kPollPeriod);
  }
  return fail(Code::deadline, "{0} does not serve yet ({1}). It keeps trying; see `systemctl status {0}`", service,
              status);
}

}  // namespace

std::string quoted_for_sh(std::string_view word) {
  std::string quoted = "'";
  for (const char one : word) quoted += one == '\'' ? std::string("'\\''") : std::string(1, one);
  return quoted + "'";
}

Result<> prepare_machine(Session& session, std::string_view command, std::string_view otherwise) {
  const bool from_tarball = runs_from_tarball();
  if (!from_tarball && ::access(kMasterFile, F_OK) != 0) {
    return fail(Code::not_found,
                "{} does not exist: `{}` is for machines with the Debian package gfs, or with the tarball in {}{}",
                kMasterFile, command, kTarball, otherwise);
  }
  if (::geteuid() != 0) {
    return fail(Code::not_allowed, "{0} changes this machine: run `sudo {1} {0}`", command,
                installed_program("gfs-cli"));
  }
  if (!from_tarball) return {};
  Result<> installed = run_command(session, fmt::format("{}/install", kTarball));
  if (!installed && !interrupted()) installed.error().code = Code::refused;  // a retry would not help
  return installed;
}

std::string installed_program(std::string_view name) {
  return runs_from_tarball() ? fmt::format("{}/bin/{}", kTarball, name) : std::string(name);
}

Result<> run_command(Session& session, const std::string& command) {
  session.out().note(command);
  return run_into(session, command, session.out().streams().error);
}

Result<std::string> output_of(Session& session, const std::string& command) {
  const int file = ::memfd_create("output", MFD_CLOEXEC);
  if (file < 0) return fail(Code::io_error, "cannot run `{}`: {}", command, std::strerror(errno));
  Result<> done = run_into(session, command, file);
  std::string output(kOutputMax, '\0');
  output.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(file, output.data(), output.size(), 0), 0)));
  ::close(file);
  if (!done) return fail(std::move(done));
  return output;
}

Result<> as_service_user(const std::function<Result<>()>& work) {
  const passwd* user = ::getpwnam("gfs");
  if (user == nullptr) return fail(Code::not_found, "there is no user gfs; `dpkg-reconfigure gfs` creates it");
  const gid_t group = ::getegid();
  const bool switched = ::setegid(user->pw_gid) == 0 && ::seteuid(user->pw_uid) == 0;
  Result<> done = switched ? work() : fail(Code::not_allowed, "cannot act as the user gfs: {}", std::strerror(errno));
  const bool back = ::seteuid(0) == 0 && ::setegid(group) == 0;
  CHECK(back, "a process that was root can become root again");
  return done;
}

Result<> start_service(Session& session, const std::string& service, Until until) {
  Result<> done = run_command(session, fmt::format("systemctl enable --quiet {0} && systemctl restart {0}", service));
  if (done) done = wait_for_service(session, service, until);
  return with_log_on_failure(session, service, std::move(done));
}

Result<> run_first_start(Session& session, const MasterSettings& master, const std::string& flags) {
  // A service that is waiting for this directory would compete for it.
  if (!has_daemon_data(master.data)) (void)output_of(session, "systemctl stop gfs-master");
  Result<> done = run_command(
      session, fmt::format("systemd-run --quiet --collect --unit={} --uid=gfs -p Type=notify -p UMask=0077 "
                           "-p TimeoutStartSec=infinity -p RuntimeMaxSec=60 -p 'ExecStopPost=-rm -f {}' "
                           "{} --config {} {}",
                           kFirstStartUnit, kBackupCopy, installed_program("gfs-master"), kMasterFile, flags));
  if (!done) return with_log_on_failure(session, kFirstStartUnit, std::move(done));
  stop_first_start(session);
  return {};
}

void stop_first_start(Session& session) {
  (void)output_of(session, fmt::format("systemctl stop {} 2>&1", kFirstStartUnit));
}

void give_admin_key(Session& session, const MasterSettings& master, bool warn_if_kept) {
  const std::string key = master.data + "/admin.key";
  std::error_code unknown;
  if (!std::filesystem::exists(key, unknown)) return;
  if (output_of(session, fmt::format(kGiveKey, quoted_for_sh(key))))
    return session.out().note("Saved the admin key as ~/.config/gfs/key.");
  if (!warn_if_kept) return;
  session.warn(
      fmt::format("~/.config/gfs/key is unchanged. If it is a key of this cluster, use it with --master {}; "
                  "otherwise set GFS_KEY to a copy of {}, which root can read",
                  master.listen, key));
}

}  // namespace gfs::cli
