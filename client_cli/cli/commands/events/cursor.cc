#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/events/event_text.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Json cursor_json(const std::string& name, const bus::EventPosition& at) {
  return {{"name", name}, {"at", at.text()}, {"epoch", at.epoch}, {"index", at.index}};
}

Result<int> list(Session& session, const Arguments&) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.cursors_with_lags(); };
  Result<bus::ListCursors::Reply> reply = session.run<bus::ListCursors::Reply>(ask);
  if (!reply) return fail(std::move(reply));
  Table table({"NAME", "AT", ">BEHIND", "STATE", ">OLDEST"});
  for (const bus::ListCursors::Cursor& one : reply->cursors) {
    // If the master has not counted its events, all entries of the log do. Those of an older epoch cannot be compared.
    const bool comparable = one.waiting >= 0 || one.at.epoch == reply->last.epoch || one.at.index == 0;
    const std::uint64_t behind = one.waiting >= 0 ? static_cast<std::uint64_t>(one.waiting)
                                                  : reply->last.index - std::min(one.at.index, reply->last.index);
    const std::string_view state = one.lapsed ? "lapsed" : one.failing ? "failing" : one.overdue ? "overdue" : "ok";
    if (out.json()) {
      Json json = cursor_json(one.name, one.at);
      json["behind"] = comparable ? Json(behind) : Json(nullptr);
      json["state"] = state;
      json["moved_ms"] = one.moved_ms;
      if (!one.path.empty()) json["path"] = one.path;
      if (one.waiting >= 0) json["oldest_ms"] = one.oldest_ms;
      if (one.watch_due_ms > 0) json["due_ms"] = one.watch_due_ms;
      out.object(std::move(json));
    } else {
      std::vector<std::string> row{out.name(one.name), one.at.text(), comparable ? std::to_string(behind) : "-",
                                   std::string(state)};
      // Programs that read a pipe rely on its four columns.
      if (out.to_terminal())
        row.push_back(one.waiting > 0 ? format_duration(std::chrono::seconds((one.oldest_ms + 999) / 1000)) : "-");
      table.add(std::move(row));
    }
  }
  if (!out.json() && !reply->cursors.empty()) table.print(out);
  return kOk;
}

Result<int> set(Session& session, const Arguments& arguments) {
  bus::SetCursor ask{.name = arguments[0]};
  Result<> from = parse_from(session, arguments[1], ask.from, ask.at);
  if (!from) return fail(std::move(from));
  auto work = [&ask](Filesystem& filesystem) { return filesystem.set_cursor(ask); };
  Result<bus::SetCursor::Reply> reply = session.run<bus::SetCursor::Reply>(work);
  if (!reply) return fail(std::move(reply));
  if (session.out().json()) session.out().object(cursor_json(ask.name, reply->at));
  return kOk;
}

Result<int> remove(Session& session, const Arguments& arguments) {
  auto work = [&arguments](Filesystem& filesystem) { return filesystem.remove_cursor(arguments[0]); };
  Result<> removed = session.run<void>(work);
  if (!removed) return fail(std::move(removed));
  return kOk;
}

}  // namespace

const Command kCursorLs{
    .name = "cursor ls",
    .group = "Events",
    .usage = "",
    .summary = "list event cursors",
    .help =
        "Lists the named event consumers that the master tracks, with their positions.\n"
        "BEHIND counts the cursor's own events that are not processed yet, up to 10,000,\n"
        "and OLDEST is the age of the first one. For a mirror, BEHIND counts log entries.\n"
        "A cursor is lapsed if the events after it are no longer retained, failing if its\n"
        "deliveries keep failing, and overdue if an event has waited longer than --due.\n"
        "Example: cursor ls",
    .options = {},
    .run = list,
};

const Command kCursorSet{
    .name = "cursor set",
    .group = "Events",
    .usage = "NAME now|beginning|POSITION",
    .summary = "create or move a cursor",
    .help =
        "Stop the cursor's watcher first, because it keeps its own position and writes\n"
        "that back. This also releases the cursor from the path that it belongs to, so\n"
        "that the next watch can use it for another path.\n"
        "Example: cursor set camera beginning",
    .options = {},
    .arguments_min = 2,
    .arguments_max = 2,
    .run = set,
    .takes = {Takes::cursor, Takes::text},
    .keywords = {"", "now|beginning"},
};

const Command kCursorRm{
    .name = "cursor rm",
    .group = "Events",
    .usage = "NAME",
    .summary = "remove a cursor",
    .help =
        "The master no longer retains events for this cursor.\n"
        "Example: cursor rm camera",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = remove,
    .takes = {Takes::cursor},
};

}  // namespace gfs::cli
