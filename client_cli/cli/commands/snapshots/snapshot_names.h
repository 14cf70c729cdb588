// Shared by the snapshot commands: names and paths of snapshots, finding one, creating one.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "client_cli/cli/session/arguments.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

using Snapshot = bus::ListSnapshots::Snapshot;

// "monday" -> "/.snapshots/monday"
std::string snapshot_path(std::string_view name);

// The name from NAME or its path /.snapshots/NAME. Error: invalid_argument.
Result<std::string> snapshot_name(std::string_view text);

// Visits snapshots by name, starting after `after`, until `visit` returns false.
using VisitSnapshot = std::function<bool(const Snapshot& snapshot)>;
Result<> walk_snapshots(Session& session, std::string after, const VisitSnapshot& visit);

// Error: not_found.
Result<Snapshot> find_snapshot(Session& session, const std::string& name);

// Creates a snapshot, or a writable copy, under --req if that was given, locks it with --lock, and prints the result.
Result<int> make_snapshot(Session& session, const Arguments& arguments, std::string source, std::string target);

Result<> set_lock(Session& session, bus::LockSnapshots ask);

}  // namespace gfs::cli
