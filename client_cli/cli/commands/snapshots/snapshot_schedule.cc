#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/snapshots/snapshot_names.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/real_path.h"

namespace gfs::cli {

namespace {

using Schedule = bus::ListSnapshotSchedules::Schedule;

Json schedule_json(const Schedule& schedule) {
  return {{"path", schedule.path},
          {"every_ms", schedule.every_ms},
          {"keep", schedule.keep},
          {"snapshots", schedule.snapshots},
          {"newest", schedule.newest.empty() ? Json(nullptr) : Json(schedule.newest)},
          {"due_in_ms", schedule.due_in_ms},
          {"error", schedule.error.empty() ? Json(nullptr) : Json(schedule.error)},
          {"locked", schedule.locked}};
}

Result<int> list_schedules(Session& session) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.snapshot_schedules(); };
  Result<std::vector<Schedule>> schedules = session.run<std::vector<Schedule>>(ask);
  if (!schedules) return fail(std::move(schedules));
  const auto time = [&out](std::int64_t ms) {
    return out.to_terminal() ? format_duration(std::chrono::milliseconds(ms)) : std::to_string(ms);
  };
  Table table({"PATH", ">EVERY", ">KEEP", ">SNAPSHOTS", ">DUE IN", "NEWEST", "STATE"});
  for (const Schedule& one : *schedules) {
    if (out.json()) {
      out.object(schedule_json(one));
      continue;
    }
    table.add({out.name(one.path) + (out.to_terminal() && one.locked ? " (locked)" : ""), time(one.every_ms),
               std::to_string(one.keep), std::to_string(one.snapshots), time(one.due_in_ms),
               one.newest.empty() ? "-" : out.name(one.newest),
               one.error.empty() ? "ok" : "failed: " + out.name(one.error)});
  }
  if (!out.json() && !schedules->empty()) table.print(out);
  return kOk;
}

Result<int> run_snapshot_schedule(Session& session, const Arguments& arguments) {
  const bool off = arguments.has("off"), has_every = arguments.has("every"), has_keep = arguments.has("keep");
  const bool lock = arguments.has("lock"), unlock = arguments.has("unlock");
  if ((lock && unlock) || (off && (lock || unlock)))
    return fail(Code::invalid_argument, "give only one of --lock, --unlock and --off");
  if (arguments.count() == 0 && !off && !has_every && !has_keep && !lock && !unlock) return list_schedules(session);
  if (arguments.count() == 0 || (has_keep ? off || !has_every : !off && !lock && !unlock))
    return fail(Code::invalid_argument, "give a PATH, and either --every and --keep, or --off, --lock or --unlock");
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  const Result<Duration> every = has_every ? parse_duration(arguments.value("every")) : Duration::zero();
  if (!every) return fail(Code::invalid_argument, "--every: {}", every.error().message);
  if (has_every && *every < 1s) return fail(Code::invalid_argument, "--every: the shortest interval is 1s");
  Result<std::uint64_t> keep = arguments.number("keep", 0, 1, 999);
  if (!keep) return fail(std::move(keep));
  if (has_keep) path = real_path(session, *path);
  if (!path) return fail(std::move(path));
  auto work = [&](Filesystem& filesystem) {
    return filesystem.set_snapshot_schedule(*path, *every, static_cast<std::uint32_t>(*keep));
  };
  const auto apply = [&] {
    const bus::LockSnapshots change{
        .locked = lock, .path = *path, .every_ms = to_ms(*every), .keep = static_cast<std::uint32_t>(*keep)};
    return lock || unlock ? set_lock(session, change) : session.run<void>(work);
  };
  Result<> done = apply();
  // An existing schedule may have the path of a link, or that of its target.
  if (!done && done.error().code == Code::not_found && !has_keep) {
    path = real_path(session, *path);
    if (!path) return fail(std::move(path));
    done = apply();
  }
  if (!done) return fail(std::move(done));
  return kOk;
}

}  // namespace

const Command kSnapshotSchedule{
    .name = "snapshot schedule",
    .group = "Snapshots",
    .usage = "[PATH --every TIME --keep N | PATH --off] [--lock|--unlock]",
    .summary = "set, list or end snapshot schedules",
    .help =
        "The leader snapshots PATH now and then at each interval, and deletes all but the\n"
        "newest N of these snapshots. A path can have schedules with different intervals.\n"
        "Without arguments, lists the schedules. Piped output is tab-separated: path,\n"
        "interval in milliseconds, keep, snapshots, milliseconds until the next snapshot,\n"
        "newest snapshot and state.\n"
        "Example: snapshot schedule /photos --every 1d --keep 7",
    .options = {{0, "every", "TIME", "the interval, such as 1h or 1d"},
                {0, "keep", "N", "the number of snapshots to keep"},
                {0, "off", "", "end the path's schedules, or the one with --every"},
                {0, "lock", "", "let only admins change the schedule and its snapshots"},
                {0, "unlock", "", "unlock the schedule and its snapshots (role admin)"}},
    .arguments_max = 1,
    .run = run_snapshot_schedule,
    .takes = {Takes::new_path},
};

}  // namespace gfs::cli
