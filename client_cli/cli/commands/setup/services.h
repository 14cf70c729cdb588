// Starts the services of the Debian package or the tarball through systemd, and acts as their user. The caller is root.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "client_cli/cli/commands/setup/machine_settings.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

inline constexpr const char* kBackupCopy = "/var/lib/gfs/restoring.backup";  // where the user gfs can read it

std::string quoted_for_sh(std::string_view word);

// Fails unless the caller is root and gfs is installed. A program of the tarball installs it. `otherwise` ends the
// sentence for a machine that has neither.
Result<> prepare_machine(Session& session, std::string_view command, std::string_view otherwise = {});

// Returns the word that starts an installed program, such as "gfs-master". The tarball may not be in the PATH.
std::string installed_program(std::string_view name);

// Shows the command and runs it. Its output goes to stderr.
Result<> run_command(Session& session, const std::string& command);
// Runs the command without showing it, and returns its standard output.
Result<std::string> output_of(Session& session, const std::string& command);

// Runs `work` as the user gfs, so that the files it creates belong to the services.
Result<> as_service_user(const std::function<Result<>()>& work);

// Enables and restarts a service, and waits for it. Shows what the service is waiting for, or its log if it exits.
enum class Until : std::uint8_t {
  started,  // enough for a member of a group whose other masters may be down
  serving
};
Result<> start_service(Session& session, const std::string& service, Until until);

// Runs the master with flags that are for its first start only, until it serves. If this program is interrupted, the
// master still ends a minute after it serves, and the copy of a backup is removed.
Result<> run_first_start(Session& session, const MasterSettings& master, const std::string& flags);
// Ends such a master, if one was left behind.
void stop_first_start(Session& session);

// Saves the master's admin.key as the key of the user who runs this command, unless that user has a key.
void give_admin_key(Session& session, const MasterSettings& master, bool warn_if_kept);

}  // namespace gfs::cli
