#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/events/event_command.h"
#include "client_cli/cli/commands/events/event_text.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/real_path.h"
#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/subscriber.h"
#include "client_cli/client/transfer/paths.h"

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
  std::optional<EventCommand> command;  // without it, events are printed
  bus::EventPosition done;  // the events up to here are printed and flushed, or their commands have succeeded
  Instant acknowledged{};
  bool behind = false;  // the cursor has not followed the latest events yet
};

Task<Events> next(Watching& watching, Filesystem& filesystem) {
  if (!watching.subscriber) watching.subscriber = std::make_shared<Subscriber>(filesystem, watching.subscription);
  if (!watching.behind) co_return co_await watching.subscriber->next(client::kIdlePoll);
  const Duration left = watching.acknowledged + kAcknowledgeEvery - filesystem.executor().now();
  co_return co_await watching.subscriber->next(std::clamp<Duration>(left, 0s, kAcknowledgeEvery));
}

Task<> acknowledge(Watching& watching) {
  if (watching.subscriber) co_await watching.subscriber->acknowledge(watching.done);
}

Task<> drop(Watching& watching) {
  watching.subscriber.reset();
  co_return;
}

// Moves the cursor if it has not been moved for `interval`. A master that is down delays this, but is not an error.
Result<> move_cursor(Watching& watching, Duration interval) {
  const Instant now = watching.session.executor().now();
  if (now - watching.acknowledged < (watching.behind ? interval : kAcknowledgeSilence)) return {};
  Result<> moved = watching.session.run<void>([&watching](Filesystem&) { return acknowledge(watching); });
  watching.acknowledged = watching.session.executor().now();
  if (moved) watching.behind = false;
  if (moved || moved.error().code == Code::cancelled || client::master_may_recover(moved.error().code)) return {};
  return moved;
}

void mark_done(Watching& watching, const bus::Event& event) {
  if (event.is_live()) return;
  watching.done = event.position();
  watching.behind = !watching.subscription.cursor.empty();
}

Result<> print(Watching& watching, const Events& events, std::uint64_t& count) {
  if (events.empty()) return {};
  const ServerNames names = names_for(watching.session, events);
  const std::size_t printed = std::min<std::uint64_t>(events.size(), count);
  for (std::size_t i = 0; i < printed; ++i) print_event(watching.session.out(), names, events[i]);
  count -= printed;
  Result<> written = watching.session.out().flush();
  for (std::size_t i = 0; written && i < printed; ++i) mark_done(watching, events[i]);
  return written;
}

Result<> execute(Watching& watching, const Events& events, std::uint64_t& count) {
  const auto before_pause = [&watching] { (void)move_cursor(watching, 0s); };
  for (auto event = events.begin(); event != events.end() && count > 0; ++event) {
    if (watching.command->skips(*event)) continue;
    if (Result<> ran = watching.command->run(*event, before_pause); !ran) return ran;
    --count;
    mark_done(watching, *event);
    if (Result<> moved = move_cursor(watching, kAcknowledgeEvery); !moved) return moved;
  }
  return {};
}

// Repeats `attempt` while the master is away.
template <typename Attempt>
auto until_answered(Session& session, const Attempt& attempt) {
  for (bool away = false;; away = true) {
    auto result = attempt();
    if (result && away) session.warn("the master answers again");
    if (result || result.error().code == Code::cancelled || !client::master_may_recover(result.error().code))
      return result;
    if (!away) session.warn("the master does not answer; no event will be missed: " + result.error().message);
  }
}

// The cursor follows the events that are done a moment later, which costs the master little.
Result<> watch(Watching& watching, std::uint64_t count) {
  while (count > 0) {
    auto ask = [&watching](Filesystem& filesystem) { return next(watching, filesystem); };
    Result<Events> events = until_answered(watching.session, [&] { return watching.session.run<Events>(ask); });
    if (!events) return fail(std::move(events));
    Result<> handled = watching.command ? execute(watching, *events, count) : print(watching, *events, count);
    if (!handled) return handled;
    if (count > 0) watching.done = watching.subscriber->at();
    if (Result<> moved = move_cursor(watching, kAcknowledgeEvery); !moved) return moved;
  }
  return {};
}

// Events have paths without links. A link at the end stays, because programs wait for it to be switched.
Result<std::string> watched_path(Session& session, const std::string& path) {
  Result<std::string> target = real_path(session, path);
  if (!target || *target == path) return target;
  Result<std::string> parent = real_path(session, transfer::parent_of(path));
  if (!parent) return parent;
  std::string own = transfer::join(*parent, transfer::base_name(path));
  if (own != *target)
    session.warn(fmt::format("{} is a symbolic link; for the changes behind it, watch {}", path, *target));
  return own;
}

Result<> resolve_links(Session& session, Subscription& wanted, ExecOptions& exec) {
  Result<std::string> dead = real_path(session, exec.retries.dead_letter);
  if (!dead) return fail(std::move(dead));
  Result<std::string> path = watched_path(session, wanted.filter.path);
  if (!path) return fail(std::move(path));
  exec.retries.dead_letter = *std::move(dead);
  wanted.filter.path = *std::move(path);
  return {};
}

Result<int> run_watch(Session& session, const Arguments& arguments) {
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
  wanted.live = arguments.has("live");
  Result<std::uint64_t> count = arguments.number("count", UINT64_MAX, 1, UINT64_MAX);
  if (!count) return fail(std::move(count));
  Result<> from = parse_from(session, arguments.value("from", "now"), wanted.from, wanted.after);
  if (!from) return fail(std::move(from));
  Result<ExecOptions> exec = exec_options(session, arguments);
  if (!exec) return fail(std::move(exec));
  const TerminationCaught caught;
  if (!arguments.has("exec")) session.end_when_unread();
  Result<> watched = until_answered(session, [&] { return resolve_links(session, wanted, *exec); });
  if (watched) {
    if (arguments.has("exec")) watching.command.emplace(session, *std::move(exec), wanted.cursor);
    watched = watch(watching, *count);
  }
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
        "A cursor belongs to one PATH, and a watch of another path with it is refused.\n"
        "Piped output is tab-separated: position, time in milliseconds, kind, path and\n"
        "details. docs/guide/events.md lists the kinds of events.\n"
        "With --exec, the command runs once for each event, in order, and reads the event\n"
        "as JSON from standard input. The cursor advances only after exit status 0. A\n"
        "failed command is retried after one second, and then after longer delays of up\n"
        "to five minutes, while later events wait. GFS_EVENT_KIND, GFS_EVENT_PATH and\n"
        "GFS_EVENT_TARGET describe the event. GFS_TRIES and GFS_JOB are set as for\n"
        "`consume`.\n"
        "Example: watch /logs --kind chunk.sealed --json",
    .options = {{0, "from", "now|beginning|POSITION",
                 "start now (the default), at the beginning, or after a position that watch printed"},
                {0, "name", "CURSOR", "store the position on the master under this name"},
                {0, "kind", "KIND", "show only one kind (chunk.sealed) or one family of kinds (chunk.)"},
                {0, "live", "", "add events that are not in the log: appends at once, health and the leader"},
                {'n', "count", "N", "exit after N events"},
                {0, "exec", "CMD", "pass each event to this command, run with sh -c"},
                {0, "dead", "PATH", "with --exec: dead-letter file for events that fail too often"},
                {0, "tries", "N", "with --dead: maximum number of attempts (default 10)"}},
    .arguments_min = 0,
    .arguments_max = 1,
    .run = run_watch,
};

}  // namespace gfs::cli
