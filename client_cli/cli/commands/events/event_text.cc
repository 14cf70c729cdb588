#include "client_cli/cli/commands/events/event_text.h"

#include "base/units.h"
#include "client_cli/client/events/event_json.h"
#include "client_cli/client/events/selection.h"

namespace gfs::cli {

namespace {

// Everything about the event except kind and path.
std::string details(const Output& out, const ServerNames& names, const bus::Event& event) {
  std::string text;
  const auto say = [&text](const std::string& one) { text += (text.empty() ? "" : " ") + one; };
  if (!event.target.empty()) say("-> " + out.name(event.target));
  if (event.handle.value != 0) say(fmt::format("chunk {} [{}]", hex(event.handle), event.chunk));
  if (event.version.value != 0) say(fmt::format("version {}", event.version));
  if (event.length != 0) say(fmt::format("length {}", event.length));
  if (event.size != 0) say(fmt::format("size {}", event.size));
  if (event.replicas != 0) say(fmt::format("replicas {}", event.replicas));
  if (!event.server.nil()) say("server " + names.of(event.server));
  if (event.server.nil() && !event.machine.empty()) say(out.name(event.machine));
  if (!event.address.empty()) say(out.name(event.address));
  if (!event.by.empty()) say("by " + out.name(event.by));
  if (!event.reason.empty()) say("(" + out.name(event.reason) + ")");
  return text;
}

}  // namespace

std::string clock_text(std::int64_t time_ms) {
  std::string text = format_wall(time_ms);
  return text.insert(text.size() - 1, fmt::format(".{:03}", (time_ms % 1000 + 1000) % 1000));
}

void print_event(Output& out, const ServerNames& names, const bus::Event& event) {
  if (out.json()) {
    out.object(client::event_json(event));
  } else if (out.to_terminal()) {
    out.line(fmt::format("{}  {:<20} {}  {}", out.colored(Output::Color::faint, clock_text(event.time_ms)), event.kind,
                         out.name(event.path), out.colored(Output::Color::faint, details(out, names, event))));
  } else {
    out.line(fmt::format("{}\t{}\t{}\t{}\t{}", event.identity(), event.time_ms, event.kind, event.path,
                         details(out, names, event)));
  }
}

Result<> check_kind(const std::string& kind) {
  const Result<> known = client::check_event_kind(kind);
  if (!known) return fail(known.error().code, "--kind {}", known.error().message);
  return {};
}

Result<> parse_from(Session& session, const std::string& text, bus::ReadFrom& from, bus::EventPosition& after) {
  if (client::parse_event_start(text, from, after)) return {};
  std::string whole = text;
  if (text.find(':') == text.npos) {
    auto ask = [](Filesystem& filesystem) { return filesystem.cursors(); };
    Result<bus::ListCursors::Reply> log = session.run<bus::ListCursors::Reply>(ask);
    if (!log) return fail(std::move(log));
    whole = fmt::format("{}:{}", log->last.epoch, text);
  }
  if (client::parse_event_start(whole, from, after)) return {};
  return fail(Code::invalid_argument, "--from {}: must be now, beginning or a position (1:905)", text);
}

}  // namespace gfs::cli
