#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/mirror/options.h"
#include "client_cli/mirror/state/marker.h"

namespace gfs::cli {

namespace {

Result<int> list_mirrors(Session& session, const Arguments&) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.cursors(); };
  Result<bus::ListCursors::Reply> reply = session.run<bus::ListCursors::Reply>(ask);
  if (!reply) return fail(std::move(reply));
  Table table({"NAME", "SOURCE", "TARGET", "STATE", ">BEHIND", ">WAITING", "WHY"});
  bool any = false;
  for (const bus::ListCursors::Cursor& cursor : reply->cursors) {
    if (!cursor.name.starts_with(mirror::kCursorPrefix)) continue;
    any = true;
    const std::string name = cursor.name.substr(mirror::kCursorPrefix.size());
    mirror::Report report = mirror::Report::parse(cursor.note);
    const bool watched = cursor.due_ms > 0;
    // A mirror that was stopped leaves its last report behind.
    const bool outdated = report.state == "ok" || session.executor().wall_now() - report.reported_ms > cursor.due_ms;
    if (watched && cursor.behind_ms > cursor.due_ms && outdated && report.state != "refused" && !report.id.empty()) {
      report.state = "silent";
      report.why = "the mirror does not report; check that it is running";
    }
    if (!report.warning.empty()) report.why = report.why.empty() ? report.warning : report.warning + ": " + report.why;
    if (report.why.empty() && report.missed > 0)
      report.why = fmt::format("up to {} of logs expired before they were copied", format_size(report.missed));
    if (report.why.empty() && cursor.missed_files > 0)
      report.why = fmt::format("up to {} files were removed before they were copied", cursor.missed_files);
    if (out.json()) {
      out.object({{"name", name},
                  {"source", report.source},
                  {"target", report.target},
                  {"state", report.state},
                  {"behind_ms", watched ? Json(cursor.behind_ms) : Json(nullptr)},
                  {"due_ms", cursor.due_ms},
                  {"reported_ms", report.reported_ms},
                  {"waiting", report.waiting},
                  {"missed", report.missed},
                  {"why", report.why}});
    } else {
      const std::string behind = watched ? format_duration(std::chrono::seconds(cursor.behind_ms / 1000)) : "-";
      table.add({out.name(name), out.name(report.source), out.name(report.target), out.name(report.state), behind,
                 std::to_string(report.waiting), out.name(report.why)});
    }
  }
  if (any && !out.json()) table.print(out);
  return kOk;
}

Result<int> allow_mirror(Session& session, const Arguments& arguments) {
  const bus::SetCursor ask{.name = mirror::cursor_name(arguments[0]), .from = bus::ReadFrom::cursor, .allow = true};
  auto work = [&ask](Filesystem& filesystem) { return filesystem.set_cursor(ask); };
  Result<bus::SetCursor::Reply> reply = session.run<bus::SetCursor::Reply>(work);
  if (reply) return kOk;
  if (reply.error().code != Code::not_found) return fail(std::move(reply));
  const Error unknown{Code::not_found, fmt::format("there is no mirror {}", arguments[0]), {}};
  return session.report("mirror allow", unknown,
                        "`gfs-cli mirror ls` lists the mirrors that have been started at least once");
}

}  // namespace

const Command kMirrorLs{
    .name = "mirror ls",
    .group = "Mirrors",
    .usage = "",
    .summary = "show how far each mirror is behind, and why",
    .help =
        "Lists the mirrors that copy from this cluster. BEHIND is the time since a mirror\n"
        "last reported that it had caught up. To forget a mirror that no longer runs, use\n"
        "`cursor rm mirror:NAME`.\n"
        "Example: mirror ls",
    .options = {},
    .run = list_mirrors,
};

const Command kMirrorAllow{
    .name = "mirror allow",
    .group = "Mirrors",
    .usage = "NAME",
    .summary = "confirm what a mirror has held back or refused",
    .help =
        "Confirms the removals that the mirror is holding, or lets a refused mirror use\n"
        "its target at the next start. Check the reason with `mirror ls` first.\n"
        "Example: mirror allow sites-yard",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = allow_mirror,
    .takes = {Takes::mirror},
};

}  // namespace gfs::cli
