
#include "base/text.h"
#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

using Mount = bus::ListMounts::Mount;

std::string id_text(std::uint64_t mount) { return fmt::format("{:016x}", mount); }

std::string_view state_of(const Mount& mount) {
  return std::cmp_greater(mount.silent_ms, bus::MountOpen::kLeaseMs) ? "silent" : "up";
}

Json mount_json(const Mount& mount) {
  const bus::MountCounters& counters = mount.counters;
  return {{"mount", id_text(mount.mount)},
          {"host", mount.host},
          {"mountpoint", mount.mountpoint},
          {"path", mount.path},
          {"key", mount.key},
          {"state", state_of(mount)},
          {"version", mount.version},
          {"last_seen_ms", mount.silent_ms},
          {"locked_files", mount.locked_files},
          {"open_files", counters.open_files},
          {"inodes", counters.inodes},
          {"requests", counters.requests},
          {"errors", counters.errors},
          {"bytes_read", counters.bytes_read},
          {"bytes_written", counters.bytes_written},
          {"unsent_bytes", counters.unsent_bytes}};
}

Result<int> list_mounts(Session& session, const Arguments&) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.mounts(); };
  Result<std::vector<Mount>> mounts = session.run<std::vector<Mount>>(ask);
  if (!mounts) return fail(std::move(mounts));
  Table table({"ID", "HOST", "MOUNTPOINT", "PATH", "STATE", ">SEEN", ">OPEN", ">LOCKED", ">ERRORS", "VERSION"});
  for (const Mount& mount : *mounts) {
    if (out.json()) {
      out.object(mount_json(mount));
      continue;
    }
    const std::string state(state_of(mount));
    const std::string seen = out.to_terminal() ? format_duration(std::chrono::seconds(mount.silent_ms / 1000)) + " ago"
                                               : std::to_string(mount.silent_ms);
    std::vector<std::string> row{id_text(mount.mount),
                                 out.name(mount.host),
                                 out.name(mount.mountpoint),
                                 out.name(mount.path),
                                 out.colored(state == "up" ? Output::Color::good : Output::Color::warning, state),
                                 seen,
                                 std::to_string(mount.counters.open_files),
                                 std::to_string(mount.locked_files),
                                 std::to_string(mount.counters.errors)};
    // Programs that read a pipe rely on its nine columns.
    if (out.to_terminal()) row.push_back(mount.version.empty() ? "-" : out.name(mount.version));
    table.add(std::move(row));
  }
  if (!mounts->empty() && !out.json()) table.print(out);
  return kOk;
}

Result<int> evict_mount(Session& session, const Arguments& arguments) {
  const std::string& text = arguments[0];
  const std::uint64_t mount = parse_integer<std::uint64_t>(text, 16).value_or(0);
  if (mount == 0) {
    return fail(Code::invalid_argument, "{} is not the id of a mount; `gfs-cli mounts` shows the ids",
                escape_for_terminal(text.substr(0, 100)));
  }
  Result<> evicted = session.run<void>([mount](Filesystem& filesystem) { return filesystem.evict_mount(mount); });
  if (!evicted && evicted.error().code == Code::not_found) {
    const Error unknown{Code::not_found, fmt::format("there is no mount {}", id_text(mount)), {}};
    return session.report("mounts evict", unknown, "`gfs-cli mounts` lists the mounts");
  }
  if (!evicted) return fail(std::move(evicted));
  if (session.out().json()) session.out().object({{"mount", id_text(mount)}});
  return kOk;
}

}  // namespace

const Command kMounts{
    .name = "mounts",
    .group = "Mounts",
    .usage = "",
    .summary = "list the mounts of the cluster",
    .help =
        "Lists the sessions of gfs-mount. A mount with a `reader` key has none. A mount\n"
        "is `silent` if it has not renewed its lease for 10 seconds. OPEN and LOCKED\n"
        "count files. Piped output is tab-separated, with SEEN in milliseconds and\n"
        "without VERSION. --json has the version, the key and more counters.\n"
        "To mount the cluster, use the program gfs-mount.\n"
        "Example: mounts",
    .options = {},
    .run = list_mounts,
};

const Command kMountsEvict{
    .name = "mounts evict",
    .group = "Mounts",
    .usage = "ID",
    .summary = "end a mount's session and release its locks",
    .help =
        "Use this when a program holds a lock that it will never release, or to remove a\n"
        "machine that is gone from the list. Programs on that mount get EIO for the files\n"
        "that they had locked. Eviction does not keep a mount out; to do that, revoke its\n"
        "key.\n"
        "Example: mounts evict 5be1c07a92d4f310",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = evict_mount,
    .takes = {Takes::mount},
};

}  // namespace gfs::cli
