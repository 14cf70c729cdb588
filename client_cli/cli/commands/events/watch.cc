#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/events/event_text.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/subscriber.h"

namespace gfs::cli {

namespace {

using client::Subscriber;
using client::Subscription;
using Events = std::vector<bus::Event>;

constexpr Duration kAcknowledgeEvery = 1s;
constexpr Duration kAcknowledgeSilence = 10min;  // without matching events, so that the cursor does not lapse

// The subscriber lives on the client's thread.
struct Watching {
  Session& session;
  Subscription subscription;
  std::shared_ptr<Subscriber> subscriber;
  bus::EventPosition printed;  // and flushed
  Instant acknowledged{};
  bool behind = false;  // the cursor has not followed the latest printed events yet
};

Task<Events> next(Watching& watching, Filesystem& filesystem) {
  if (!watching.subscriber) watching.subscriber = std::make_shared<Subscriber>(filesystem, watching.subscription);
  if (!watching.behind) co_return co_await watching.subscriber->next();
  const Duration left = watching.acknowledged + kAcknowledgeEvery - filesystem.executor().now();
  co_return co_await watching.subscriber->next(std::clamp<Duration>(left, 0s, kAcknowledgeEvery));
}

Task<> acknowledge(Watching& watching) {
  if (watching.subscriber) co_await watching.subscriber->acknowledge(watching.printed);
}

Task<> drop(Watching& watching) {
  watching.subscriber.reset();
  co_return;
}

// Events are done when they are printed and flushed. The cursor follows a moment later, which costs the master little.
Result<> watch(Watching& watching, std::uint64_t count) {
  Output& out = watching.session.out();
  bool away = false;
  while (count > 0) {
    auto ask = [&watching](Filesystem& filesystem) { return next(watching, filesystem); };
    Result<Events> events = watching.session.run<Events>(ask);
    if (!events) {
      const Code code = events.error().code;
      if (code == Code::cancelled || !client::master_may_recover(code)) return fail(std::move(events));
      if (!std::exchange(away, true))
        watching.session.warn("the master does not answer; no event will be missed: " + events.error().message);
      continue;
    }
    if (std::exchange(away, false)) watching.session.warn("the master answers again");
    bus::EventPosition printed = watching.subscriber->at();
    const ServerNames names = names_for(watching.session, *events);
    for (const bus::Event& event : *events) {
      print_event(out, names, event);
      if (--count > 0) continue;
      printed = event.position();
      break;
    }
    Result<> written = out.flush();
    if (!written) return written;
    watching.printed = printed;
    if (!events->empty()) watching.behind = !watching.subscription.cursor.empty();
    const Instant now = watching.session.executor().now();
    if (now - watching.acknowledged < (watching.behind ? kAcknowledgeEvery : kAcknowledgeSilence)) continue;
    watching.acknowledged = now;
    Result<> moved = watching.session.run<void>([&watching](Filesystem&) { return acknowledge(watching); });
    if (!moved && moved.error().code != Code::cancelled && !client::master_may_recover(moved.error().code))
      return moved;
    if (moved) watching.behind = false;
  }
  return {};
}

Result<int> run(Session& session, const Arguments& arguments) {
  Watching watching{session, {}, {}};
  Subscription& wanted = watching.subscription;
  if (arguments.count() > 0) {
    Result<std::string> path = session.path(arguments[0]);
    if (!path) return fail(std::move(path));
    wanted.filter.path = *path == "/" ? "" : *path;
  }
  if (arguments.has("kind")) {
    Result<> known = check_kind(arguments.value("kind"));
    if (!known) return fail(std::move(known));
    wanted.filter.kinds.push_back(arguments.value("kind"));
  }
  wanted.cursor = arguments.value("name");
  Result<std::uint64_t> count = arguments.number("count", UINT64_MAX, 1, UINT64_MAX);
  if (!count) return fail(std::move(count));
  Result<> from = parse_from(session, arguments.value("from", "now"), wanted.from, wanted.after);
  if (!from) return fail(std::move(from));
  const TerminationCaught caught;
  session.end_when_unread();
  Result<> watched = watch(watching, *count);
  if (watching.subscriber) {
    (void)session.run_to_end<void>([&watching](Filesystem&) { return acknowledge(watching); });
    (void)session.run_to_end<void>([&watching](Filesystem&) { return drop(watching); });
  }
  if (watched) return kOk;
  if (watched.error().code == Code::cancelled) return kInterrupted;  // the usual end
  return fail(std::move(watched));
}

}  // namespace

const Command kWatch{
    .name = "watch",
    .group = "Events",
    .usage = "[PATH] [--from now|beginning|POSITION] [--name CURSOR] ...",
    .summary = "print changes as they happen",
    .help =
        "Prints changes at or below PATH until you press Ctrl-C. Changes are printed in\n"
        "order, and none is missed if the connection or the master fails. With --name,\n"
        "the master stores the position, and the next watch with that name resumes there.\n"
        "Piped output is tab-separated: position, time in milliseconds, kind, path and\n"
        "details. docs/guide/events.md lists the kinds of events.\n"
        "Example: watch /logs --kind chunk.sealed --json",
    .options = {{0, "from", "now|beginning|POSITION",
                 "start now (the default), at the beginning, or after a position that watch printed"},
                {0, "name", "CURSOR", "store the position on the master under this name"},
                {0, "kind", "KIND", "show only one kind (chunk.sealed) or one family of kinds (chunk.)"},
                {'n', "count", "N", "exit after N events"}},
    .arguments_min = 0,
    .arguments_max = 1,
    .run = run,
};

}  // namespace gfs::cli
