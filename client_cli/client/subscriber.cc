#include "client_cli/client/subscriber.h"

#include <utility>

#include "bus/codec/codec.h"
#include "bus/messages/event_kinds.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {

namespace {

constexpr Duration kWatcherReportAgain = 1min;

}  // namespace

Result<std::vector<bus::Event>> events_of(const bus::ReadEvents::Reply& reply) {
  if (reply.count == 0) return std::vector<bus::Event>();
  Result<bus::EventList> list = bus::decode<bus::EventList>(reply.payload);
  if (!list) return fail(std::move(list));
  if (list->events.size() != reply.count)
    return fail(Code::malformed, "got {} events where {} were announced", list->events.size(), reply.count);
  return std::move(list->events);
}

Subscriber::Subscriber(Filesystem& filesystem, Subscription subscription)
    : filesystem_(filesystem), subscription_(std::move(subscription)), losses_(filesystem.parts().appends.losses()) {}

// Finds the position of "now" once: a request that is repeated later must not begin at a later "now".
Task<> Subscriber::begin() {
  if (begun_ || (subscription_.cursor.empty() && subscription_.from != bus::ReadFrom::now)) co_return;
  if (subscription_.cursor.empty()) {
    // Not from the list of cursors, which a key that is limited to a directory may not read.
    bus::ReadEvents ask{bus::ReadFrom::now, {}, {}, subscription_.filter};
    ask.wait_ms = 0;
    const bus::ReadEvents::Reply now = co_await filesystem_.read_events(std::move(ask));
    subscription_.from = bus::ReadFrom::position;
    subscription_.after = now.next;
    co_return;
  }
  const bus::ListCursors::Reply cursors = co_await filesystem_.cursors();
  if (subscription_.from == bus::ReadFrom::now) {
    subscription_.from = bus::ReadFrom::position;
    subscription_.after = cursors.last;
  }
  bool there = false;
  for (const bus::ListCursors::Cursor& one : cursors.cursors) {
    if (one.name != subscription_.cursor) continue;
    there = true;
    subscription_.after = one.at;
    if (one.path.empty() || one.path == path()) continue;
    // The master refuses this, unless the paths differ only in spelling.
    bus::SetCursor ask{.name = one.name, .from = bus::ReadFrom::cursor, .path = path()};
    (void)co_await filesystem_.set_cursor(std::move(ask));
  }
  if (!there) {
    bus::SetCursor ask{subscription_.cursor, subscription_.from, subscription_.after};
    ask.path = path();
    const bus::SetCursor::Reply set = co_await filesystem_.set_cursor(std::move(ask));
    subscription_.after = set.at;
  }
  acknowledged_ = subscription_.after;
  subscription_.from = bus::ReadFrom::position;
  begun_ = true;
  const Result<> reported = co_await report(deliveries_).outcome();  // a reader's key can follow, but not report
  if (!reported && subscription_.on_unrecorded && !master_may_recover(reported.error().code))
    subscription_.on_unrecorded();
}

Task<> Subscriber::report(bus::ReportWatcher::Deliveries deliveries, std::uint32_t dead_letters) {
  if (subscription_.cursor.empty() || !begun_) co_return;
  Context& context = filesystem_.parts().context;
  deliveries_ = deliveries;
  report_again_at_ = context.executor.now() + kWatcherReportAgain;
  bus::ReportWatcher ask{.name = subscription_.cursor,
                         .kinds = subscription_.filter.kinds,
                         .patterns = subscription_.patterns,
                         .due_ms = subscription_.due_ms,
                         .deliveries = deliveries,
                         .dead_letters = dead_letters,
                         .path = subscription_.filter.path};
  (void)co_await context.master.ask(std::move(ask), "report the cursor", context.deadline(),
                                    MasterClient::AnswerFrom::master);
  report_again_at_.reset();
}

Task<> Subscriber::repeat_report() {
  if (report_again_at_ && filesystem_.executor().now() >= *report_again_at_)
    (void)co_await report(deliveries_).outcome();
}

// Like begin(), it finds "now" once.
Task<> Subscriber::begin_live() {
  if (!subscription_.live) {
    const auto kind = std::ranges::find_if(subscription_.filter.kinds, bus::is_live_only_kind);
    if (kind == subscription_.filter.kinds.end()) co_return;
    co_await fail(Code::invalid_argument, "events of the kind {} are not in the log; watch with the option `live`",
                  *kind);
  }
  if (!live_.empty()) co_return;
  bus::ReadEvents ask{.from = bus::ReadFrom::now, .filter = subscription_.filter, .wait_ms = 0};
  ask.live = bus::ReadEvents::kLiveFromNow;
  const bus::ReadEvents::Reply now = co_await filesystem_.read_events(std::move(ask));
  live_ = now.live;
}

Task<std::vector<bus::Event>> Subscriber::next(Duration wait) {
  co_await begin_live();
  co_await begin();
  co_await repeat_report();
  Executor& executor = filesystem_.executor();
  const Instant until = executor.now() + wait;
  while (true) {
    bus::ReadEvents ask{subscription_.from, subscription_.after, {}, subscription_.filter};
    ask.bytes = subscription_.bytes;
    ask.live = live_;
    ask.wait_ms = static_cast<std::uint32_t>(to_ms(std::max(until - executor.now(), Duration::zero())));
    const bus::ReadEvents::Reply reply = co_await filesystem_.read_events(std::move(ask));
    std::vector<bus::Event> events = co_await events_of(reply);
    if (subscription_.live) live_ = reply.live;
    subscription_.from = bus::ReadFrom::position;
    subscription_.after = reply.next;
    // The master may answer without events before the time is over, to say how far it has searched.
    const bool more = events.empty() && reply.next < reply.last;
    if (!more) co_return events;
  }
}

Task<> Subscriber::acknowledge(bus::EventPosition through) {
  co_await repeat_report();
  if (subscription_.cursor.empty() || !begun_ || through <= acknowledged_) co_return;
  co_await filesystem_.parts().appends.check(losses_);
  bus::SetCursor ask{subscription_.cursor, bus::ReadFrom::position, through, true};
  ask.path = path();
  (void)co_await filesystem_.set_cursor(std::move(ask));
  acknowledged_ = through;
}

}  // namespace gfs::client
