#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/delivery/pattern_options.h"
#include "client_cli/cli/commands/events/event_sender.h"
#include "client_cli/cli/commands/events/event_text.h"
#include "client_cli/cli/commands/events/start_time.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/patterns.h"
#include "client_cli/cli/session/real_path.h"
#include "client_cli/cli/session/service.h"
#include "client_cli/cli/session/time_option.h"
#include "client_cli/cli/transfer/walk.h"
#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/client/cluster/outage_notice.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/subscriber.h"
#include "client_cli/transfer/paths.h"
#include "master/files/events/event_patterns.h"

namespace gfs::cli {

namespace {

using client::Subscriber;
using client::Subscription;
using master::EventPatterns;
using Events = std::vector<bus::Event>;

constexpr Duration kAcknowledgeEvery = 1s;
constexpr Duration kAcknowledgeSilence = 10min;  // without matching events, so that the cursor does not lapse

// The subscriber lives on the client's thread.
struct Watching {
  Session& session;
  Subscription subscription;
  std::shared_ptr<Subscriber> subscriber;
  EventPatterns patterns;
  std::optional<WallMs> start_time;
  WatcherHealth health;
  std::optional<EventSender> sender;  // without it, events are printed
  bus::EventPosition done;  // the events up to here are printed and flushed, or their target has acknowledged them
  Instant acknowledged{};
  bool behind = false;  // the cursor has not followed the latest events yet
};

// The first request does not wait, so that a service learns at once whether its key and its cursor can be used.
Task<Events> first(Watching& watching, Service& service, Filesystem& filesystem) {
  if (!watching.subscriber) watching.subscriber = std::make_shared<Subscriber>(filesystem, watching.subscription);
  Events events = co_await watching.subscriber->next(0s);
  service.ready();
  co_return events;
}

Task<Events> next(Watching& watching, Filesystem& filesystem) {
  if (!watching.behind) co_return co_await watching.subscriber->next(client::kIdlePoll);
  const Duration left = watching.acknowledged + kAcknowledgeEvery - filesystem.executor().now();
  co_return co_await watching.subscriber->next(std::clamp<Duration>(left, 0s, kAcknowledgeEvery));
}

Task<> acknowledge(Watching& watching) {
  if (!watching.subscriber) co_return;
  // The report comes first, so that the cursor passes no dead letter of which health has not heard.
  if (WatcherHealth& health = watching.health; health.has_news()) {
    const Result<> reported =
        co_await watching.subscriber->report(health.deliveries(), health.dead_letters()).outcome();
    if (!reported && client::master_may_recover(reported.error().code)) co_await fail(Error(reported.error()));
    health.note_reported();
  }
  co_await watching.subscriber->acknowledge(watching.done);
}

Task<> drop(Watching& watching) {
  watching.subscriber.reset();
  co_return;
}

// Moves the cursor if it has not been moved for `interval`. A master that is down delays this, but is not an error.
Result<> move_cursor(Watching& watching, Duration interval) {
  const Instant now = watching.session.executor().now();
  const bool has_news = watching.behind || watching.health.has_news();
  if (now - watching.acknowledged < (has_news ? interval : kAcknowledgeSilence)) return {};
  Result<> moved = watching.session.run<void>([&watching](Filesystem&) { return acknowledge(watching); });
  watching.acknowledged = watching.session.executor().now();
  if (moved) watching.behind = false;
  if (moved || moved.error().code == Code::cancelled || client::master_may_recover(moved.error().code)) return {};
  return moved;
}

void mark_done(Watching& watching, const bus::Event& event) {
  if (event.is_live()) return;  // a live event has no position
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

Result<> deliver(Watching& watching, const Events& events, std::uint64_t& count) {
  const auto before_pause = [&watching] { (void)move_cursor(watching, 0s); };
  for (auto event = events.begin(); event != events.end() && count > 0; ++event) {
    if (watching.sender->skips(*event)) {
      mark_done(watching, *event);
    } else if (event->is_live()) {
      const Result<bool> delivered = watching.sender->send_live(*event);
      if (!delivered) return fail(Error(delivered.error()));
      if (*delivered) --count;
    } else {
      if (Result<> sent = watching.sender->send(*event, before_pause); !sent) return sent;
      --count;
      mark_done(watching, *event);
    }
    if (Result<> moved = move_cursor(watching, kAcknowledgeEvery); !moved) return moved;
  }
  return {};
}

// Repeats `attempt` while the master is away.
template <typename Attempt>
auto until_answered(Session& session, const Attempt& attempt) {
  for (client::OutageNotice outage;;) {
    auto result = attempt();
    if (result && outage.note_success()) session.warn("the master answers again");
    if (result || result.error().code == Code::cancelled || !client::master_may_recover(result.error().code))
      return result;
    if (outage.note_failure(result.error()))
      session.warn("the master does not answer; no event will be missed: " + result.error().message);
  }
}

// The cursor follows the events that are done a moment later, which costs the master little.
Result<> watch(Watching& watching, Service& service, std::uint64_t count) {
  for (bool is_first = true; count > 0; is_first = false) {
    auto ask = [&](Filesystem& filesystem) {
      return is_first ? first(watching, service, filesystem) : next(watching, filesystem);
    };
    Result<Events> events = until_answered(watching.session, [&] { return watching.session.run<Events>(ask); });
    if (!events) return fail(std::move(events));
    std::erase_if(*events, [&watching](const bus::Event& event) {
      return !watching.patterns.selects(watching.subscription.filter.path, event);
    });
    Result<> handled = watching.sender ? deliver(watching, *events, count) : print(watching, *events, count);
    if (!handled) return handled;
    if (!watching.subscription.cursor.empty()) watching.health.note_idle();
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

// The path may be created later, or have been removed after the events that are asked for, so this is only a warning.
void warn_if_missing(Session& session, const std::string& path) {
  if (path.empty()) return;
  const Result<FileInfo> found = stat(session, path);
  if (found || (found.error().code != Code::not_found && found.error().code != Code::not_a_directory)) return;
  session.warn(
      is_pattern(path)
          ? fmt::format("{} does not exist, and is not expanded as a pattern; use --match to select names", path)
          : fmt::format("{} does not exist at the moment", path));
}

// The part of the start that needs the master.
Result<> prepare(Watching& watching, client::RetryRules& retries) {
  Session& session = watching.session;
  Subscription& wanted = watching.subscription;
  Result<std::string> dead = real_path(session, retries.dead_letter);
  if (!dead) return fail(std::move(dead));
  Result<std::string> path = watched_path(session, wanted.filter.path);
  if (!path) return fail(std::move(path));
  if (watching.start_time) {
    const Result<bus::EventPosition> after = position_before(session, *path, *watching.start_time);
    if (!after) return fail(Error(after.error()));
    wanted.from = bus::ReadFrom::position;
    wanted.after = *after;
  }
  if (!dead->empty()) {
    const auto check = [&](Filesystem& filesystem) { return warn_of_dead_letter_file(session, filesystem, *dead); };
    if (Result<> checked = session.run<void>(check); !checked) return checked;
  }
  retries.dead_letter = *std::move(dead);
  wanted.filter.path = *std::move(path);
  warn_if_missing(session, wanted.filter.path);
  return {};
}

Result<> read_selection(Watching& watching, const Arguments& arguments) {
  bus::EventFilter& filter = watching.subscription.filter;
  if (arguments.count() > 0) {
    Result<std::string> path = watching.session.path(arguments[0]);
    if (!path) return fail(std::move(path));
    filter.path = *path == "/" ? "" : *path;
  }
  filter.kinds = arguments.values("kind");
  for (const std::string& kind : filter.kinds) {
    if (Result<> known = check_kind(kind); !known) return known;
    if (!filter.path.empty() &&
        (kind.starts_with("server.") || kind.starts_with("health.") || kind.starts_with("leader.")))
      watching.session.warn(fmt::format("events of the kind {} have no path, so only a watch of / gets them", kind));
  }
  Result<bus::GroupRules> rules = pattern_options(watching.session, arguments);
  if (!rules) return fail(std::move(rules));
  Result<EventPatterns> patterns = EventPatterns::create(*std::move(rules));
  if (!patterns) return fail(std::move(patterns));
  watching.patterns = *std::move(patterns);
  watching.subscription.patterns = watching.patterns.rules();
  return {};
}

Result<> read_start(Watching& watching, const std::string& text) {
  const WallMs now = to_ms(std::chrono::system_clock::now().time_since_epoch());
  if (text.size() >= 5 && text[0] == '0' && text[2] == ':')
    return fail(Code::invalid_argument, "--from {}: a time of day needs its date, as in 2026-11-24T10:30", text);
  watching.start_time = parse_start_time(watching.session, text, now);
  if (watching.start_time > now) return fail(Code::invalid_argument, "--from {}: this time is in the future", text);
  if (watching.start_time) return {};
  Result<> read = parse_from(watching.session, text, watching.subscription.from, watching.subscription.after);
  if (read || read.error().code != Code::invalid_argument) return read;
  return fail(Code::invalid_argument, "{}, an age (2h) or a time (2026-11-24T10:30)", read.error().message);
}

Result<int> run_watch(Session& session, const Arguments& arguments) {
  Watching watching{session, {}, {}};
  Subscription& wanted = watching.subscription;
  if (Result<> read = read_selection(watching, arguments); !read) return fail(std::move(read));
  wanted.cursor = arguments.value("name");
  wanted.live = arguments.has("live");
  const Result<std::int64_t> due = parse_period(arguments, "due");
  if (!due) return fail(Error(due.error()));
  if (arguments.has("due") && wanted.cursor.empty()) return fail(Code::invalid_argument, "--due: only with --name");
  wanted.due_ms = *due;
  if (*due > 0) wanted.on_unrecorded = [&session] { session.warn("--due has no effect with a reader's key"); };
  Result<std::uint64_t> count = arguments.number("count", UINT64_MAX, 1, UINT64_MAX);
  if (!count) return fail(std::move(count));
  if (Result<> read = read_start(watching, arguments.value("from", "now")); !read) return fail(std::move(read));
  Result<DeliveryOptions> delivery = delivery_options(session, arguments);
  if (!delivery) return fail(std::move(delivery));
  Result<std::unique_ptr<DeliveryTarget>> target = DeliveryTarget::create(*delivery, session.out().streams(), "kind");
  if (!target) return fail(std::move(target));
  const TerminationCaught caught;
  Service service(session);
  if (!*target) session.end_when_unread();
  Result<> watched = until_answered(session, [&] { return prepare(watching, delivery->retries); });
  if (watched) {
    if (*target)
      watching.sender.emplace(session, *std::move(target), delivery->retries, wanted.cursor, watching.health);
    watched = watch(watching, service, *count);
  }
  if (watching.subscriber) {
    if (watched || watched.error().code == Code::cancelled) watching.health.note_clean_stop();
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
    .usage = "[PATH] [--from WHEN] [--name CURSOR] [--exec CMD | --to URL] ...",
    .summary = "print changes as they happen",
    .help =
        "Prints changes at or below PATH until you press Ctrl-C. Changes are printed in\n"
        "order, and none is missed if the connection or the master fails. With --name,\n"
        "the master stores the position, and the next watch with that name resumes there.\n"
        "A cursor belongs to one PATH, and a watch of another path with it is refused.\n"
        "Piped output is tab-separated: position, time in milliseconds, kind, path and\n"
        "details. docs/guide/events.md lists the kinds of events.\n"
        "--match and --exclude take the patterns of `consume`. With --match, names that\n"
        "begin with a dot are left out. To react to each new file, use `consume`.\n"
        "With --exec, the command runs once for each event, in order, and reads the event\n"
        "as JSON from standard input. The cursor advances only after exit status 0. A\n"
        "failed command is retried after one second, and then after longer delays of up\n"
        "to five minutes, while later events wait. GFS_EVENT_KIND, GFS_EVENT_PATH and\n"
        "GFS_EVENT_TARGET describe the event. GFS_TRIES and GFS_JOB are set as for\n"
        "`consume`.\n"
        "With --to, each event is posted to an http:// or https:// URL, or published to\n"
        "mqtt://HOST[:PORT]/PREFIX or mqtts:// on the topic PREFIX/KIND. The cursor\n"
        "advances when the receiver has acknowledged it. Retries are as for --exec.\n"
        "Example: watch /logs --kind file.removed --kind dir.removed --from 2h\n"
        "Example: watch /logs --exclude '.*' --name audit --to mqtt://127.0.0.1/gfs",
    .options = {{0, "from", "WHEN",
                 "start now (the default), at the beginning, after a position that watch printed, or at a time "
                 "such as 2h or 2026-11-24T10:30+01:00"},
                {0, "name", "CURSOR", "store the position on the master under this name"},
                {0, "due", "TIME", "with --name: raise GFS_WATCHER_BEHIND if an event waits for longer, or off"},
                {0, "kind", "KIND", "show only this kind (file.removed) or family of kinds (file.); repeatable", false,
                 true},
                {0, "match", "PATTERN", "show only names that match one of these shell patterns", false, true},
                {0, "exclude", "PATTERN", "leave out files and trees with such names; repeatable", false, true},
                {0, "ignore-case", "", "patterns ignore the case of ASCII letters"},
                {0, "live", "", "add events that are not in the log: appends at once, health and the leader"},
                {'n', "count", "N", "exit after N events"},
                {0, "exec", "CMD", "pass each event to this command, run with sh -c"},
                {0, "to", "URL", kToHelp},
                {0, "to-secret", "FILE", kToSecretHelp},
                {0, "to-ca", "FILE", kToCaHelp},
                {0, "job-timeout", "TIME", kJobTimeoutHelp},
                {0, "dead", "PATH", "with --exec or --to: dead-letter file for events that fail too often"},
                {0, "tries", "N", "with --dead: maximum number of attempts (default 10)"}},
    .arguments_min = 0,
    .arguments_max = 1,
    .run = run_watch,
};

}  // namespace gfs::cli
