#include "master/files/events/event_service.h"

#include <algorithm>
#include <utility>

#include "base/encoding/packing.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/chores.h"
#include "bus/codec/codec.h"
#include "master/files/events/event_filter.h"
#include "master/log/monitoring/counters.h"

namespace gfs::master {

namespace {

constexpr Duration kHeadEvery = 1s, kWaitMax = 30s;
constexpr Duration kOnTheWay = 200ms;        // an answer leaves this long before the caller's deadline
constexpr std::size_t kBytesMax = 1 << 20;   // of events in one answer
constexpr std::uint32_t kEventsMax = 16384;  // in one answer
constexpr std::size_t kPackedMin = 2048;     // bytes: smaller answers are not compressed
constexpr std::size_t kBlocksAtOnce = 16;    // that one call searches; then it answers with the position it reached
constexpr std::size_t kCursorTextsMax = 512 << 10;  // bytes of text in a list, so that it fits in a message
constexpr std::int64_t kDeliveriesPerMs = 40;       // up to this rate the shortest pause is kept

// The first bytes of a bus::EventList with `count` events.
std::string list_header(std::uint32_t count) {
  std::string header(
      "\x81\xa6"
      "events"
      "\xdd");
  for (int shift = 24; shift >= 0; shift -= 8) header += static_cast<char>(count >> shift & 255);
  return header;
}

// The directory to which the caller's key is limited; empty: it has no limit.
std::string directory_of(const bus::Caller& caller) { return caller.sender ? caller.sender->path : std::string(); }

Result<> check_visible(const Cursors& cursors, std::string_view name, const bus::Caller& caller) {
  const Cursor* cursor = cursors.find(name);
  if (cursor == nullptr || in_scope(*cursor, directory_of(caller))) return {};
  return fail(Code::not_allowed, "cursor {} belongs to another key", name);
}

bool takes_all(const bus::EventFilter& filter) { return filter == bus::EventFilter(); }

}  // namespace

EventService::Place::~Place() {
  service.endpoint_->executor().cancel(timer);
  service.waiting_.erase(key);
}

void EventService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  live_.on_released = [this](const bus::Event& event) {
    wake(event);
    if (!woken_.empty()) show_soon();
  };
  endpoint.serve<&EventService::read>(*this);
  endpoint.serve<&EventService::set_cursor>(*this);
  endpoint.serve<&EventService::remove_cursor>(*this);
  endpoint.serve<&EventService::list_cursors>(*this);
}

Task<> EventService::run() {
  while (true) {
    co_await sleep_for_chore(endpoint_->executor(), kHeadEvery);
    bus::Event head;
    head.epoch = events_.last().epoch;
    head.index = events_.last().index;
    head.kind = "head";
    head.time_ms = endpoint_->executor().wall_now();
    publish(head);
  }
}

void EventService::publish(const bus::Event& event) {
  if (!endpoint_->bus().heard()) return;
  if (endpoint_->leader().is_held()) return endpoint_->leader().after_hold([this, event] { publish(event); });
  const auto send = [&](std::string topic) {
    Result<> sent = endpoint_->publish(std::move(topic), bus::Notice{event});
    if (!sent) log::write_limited(log::Level::warn, "notice_not_sent", {{"why", sent.error().text()}});
  };
  if (event.kind == "head") return send("@head");
  if (event.path.empty()) return send("@cluster/" + event.kind);
  send(event.path);
  if (!event.target.empty()) send(event.target);
}

void EventService::notice(bus::Event event) {
  event.epoch = event.index = 0;
  event.time_ms = endpoint_->executor().wall_now();
  event.machine = server_name(state_, event.server);
  publish(event);
  if (live_.is_wanted(LiveEvents::Topic::notices)) live_.add(LiveEvents::Topic::notices, std::move(event));
}

void EventService::notice_of_chunk(std::string kind, ChunkHandle handle, ServerId server) {
  const std::optional<Chunk> chunk = is_heard() ? state_.chunks().find(handle) : std::nullopt;
  if (!chunk) return;
  bus::Event event;
  event.kind = std::move(kind);
  event.handle = handle;
  event.inode = chunk->inode;
  event.path = state_.names().planned_path_of(chunk->inode);
  event.chunk = chunk->index;
  event.version = chunk->configuration.version;
  event.members = chunk->configuration.members;
  event.server = server;
  notice(std::move(event));
}

void EventService::note(const std::vector<bus::Event>& events) {
  for (const bus::Event& event : events) {
    publish(event);
    if (!waiting_.empty()) wake(event);
  }
  noted_ = events_.last();
  since_shown_ += events.size();
  if (!woken_.empty()) show_soon();
}

void EventService::show_soon() {
  if (showing_ != 0) return;
  showing_ = endpoint_->executor().at(show_not_before(), [this] {
    showing_ = 0;
    shown_ = events_.last();
    std::vector<Promise<void>> woken = std::exchange(woken_, {});
    pace(woken.size());
    for (Promise<void>& one : woken) one.set({});
  });
}

Instant EventService::show_not_before() const { return std::max(endpoint_->executor().now(), last_shown_ + gather_); }

// A caller whose deadline comes first sees the events at once.
Task<> EventService::shown(Instant until) {
  if (show_not_before() >= until) {
    shown_ = events_.last();
    co_return;
  }
  Future<void> woken = woken_.emplace_back().future();
  show_soon();
  co_await std::move(woken);
}

// An answer costs much more than an event in it. So the more there is to deliver, the more events each answer collects.
void EventService::pace(std::size_t answers) {
  const Instant now = endpoint_->executor().now();
  const std::int64_t passed = std::max<std::int64_t>(to_ms(now - std::exchange(last_shown_, now)), 1);
  const auto deliveries = static_cast<std::int64_t>(std::exchange(since_shown_, 0) * answers);
  gather_ = std::clamp<Duration>(settings_.gather * (deliveries / passed) / kDeliveriesPerMs, settings_.gather,
                                 settings_.gather_max);
}

void EventService::wake(const bus::Event& event) {
  wake(event, "", "");
  for (const std::string& path : {event.path, event.target}) {
    if (path.empty()) continue;
    // Wakes subscribers of the path and of the directories above it. An event about a tree wakes those of the paths
    // below it, too.
    for (std::size_t end = path.find('/', 1); end != path.npos; end = path.find('/', end + 1))
      wake(event, path.substr(0, end), path.substr(0, end));
    wake(event, path, path);
    if (is_of_tree(event.kind)) wake(event, path == "/" ? path : path + "/", path == "/" ? "0" : path + "0");
  }
  if (event.kind == "epoch.began") wake(event, "", "\x7f");
}

// Wakes the subscribers with a path from `first` to `last` whose filter the event passes.
void EventService::wake(const bus::Event& event, const std::string& first, const std::string& last) {
  for (auto one = waiting_.lower_bound({first, 0}); one != waiting_.end() && one->first.first <= last;) {
    Waiting& waiting = *one->second;
    if ((event.is_live() && !waiting.live) || !matches(waiting.filter, event)) {
      ++one;
      continue;
    }
    waiting.at = std::max(waiting.at, noted_);  // no earlier event passed its filter
    woken_.push_back(std::move(waiting.woken));
    one = waiting_.erase(one);
  }
}

Task<> EventService::wait(const bus::EventFilter& filter, bus::EventPosition& at, Instant until, bool live) {
  if (at < events_.last()) co_return;  // newer events have not been compared with the filter
  if (waiting_.size() >= settings_.waiting_max)
    co_await fail(Code::overloaded, "{} subscribers are already waiting for events", waiting_.size());
  Waiting waiting{filter, at, live, {}};
  Future<void> woken = waiting.woken.future();
  Place place{*this, {filter.path, ++last_place_}, 0};
  waiting_.emplace(place.key, &waiting);
  place.timer = endpoint_->executor().at(until, [this, key = place.key] {
    auto own = waiting_.extract(key);
    if (!own) return;
    own.mapped()->at = std::max(own.mapped()->at, noted_);
    own.mapped()->woken.set({});
  });
  co_await std::move(woken);
}

Result<> EventService::check_kept(const bus::EventPosition& at) const {
  if (at < events_.oldest() && events_.awaits_history())
    return fail(Code::unavailable, "events after {} are being fetched from the other masters", at.text());
  if (at < events_.oldest()) {
    ++counted.lapsed_reads;
    return fail(Code::events_lapsed, "events after {} have expired: the oldest are after {}", at.text(),
                events_.oldest().text());
  }
  if (at > events_.last())
    return fail(Code::conflict, "position {} is not of this log, which ends at {}", at.text(), events_.last().text());
  return {};
}

Result<bus::EventPosition> EventService::begin_of(bus::ReadFrom from, const bus::EventPosition& given,
                                                  const std::string& name) const {
  bus::EventPosition at = given;
  if (from == bus::ReadFrom::now) return events_.last();
  if (from == bus::ReadFrom::beginning) return events_.oldest();
  if (from == bus::ReadFrom::cursor) {
    const Cursor* cursor = state_.cursors().find(name);
    if (cursor == nullptr) return fail(Code::not_found, "there is no cursor {}", name);
    at = cursor->at;
  }
  if (MUTANT("events_skip_rest_of_entry")) at.sub = bus::EventPosition::kWhole;
  Result<> kept = check_kept(at);
  if (!kept) return fail(std::move(kept));
  return at;
}

void EventService::take(const EventBlock& block, const bus::EventFilter& filter, std::size_t bytes,
                        Found& found) const {
  const std::size_t first = block.first_after(found.at), end = block.first_after(shown_);
  std::size_t next = first;
  if (takes_all(filter)) {
    // At least one event.
    const std::size_t room = bytes - std::min(bytes, found.events.size());
    next = std::max(block.fitting(first, room), first + (found.count == 0 ? 1 : 0));
    next = std::min({next, first + kEventsMax - found.count, end});
    found.events += block.some(first, next);
    found.count += static_cast<std::uint32_t>(next - first);
  } else {
    for (; next < end; ++next) {
      const std::string_view text = block.event(next);
      Result<bus::Event> event = bus::decode<bus::Event>(Bytes::borrowed(text.data(), text.size()));
      if (event && MUTANT("events_by_old_names")) event->target.clear();
      // An event that cannot be decoded here is delivered rather than hidden.
      if (event && !matches(filter, *event)) continue;
      if (found.count == kEventsMax || (found.count > 0 && found.events.size() + text.size() > bytes)) break;
      found.events += text;
      ++found.count;
    }
  }
  found.full = next < end;
  if (!found.full) {
    found.at = std::min(block.through, shown_);
  } else if (next > first) {
    found.at = block.position(next - 1);
  }
}

EventService::Answer* EventService::answer_for(const bus::EventPosition& after, const bus::EventFilter& filter,
                                               std::size_t bytes) {
  for (Answer& one : answers_) {
    const bool same = one.reply.count > 0 && one.bytes == bytes && one.after == after && one.filter == filter;
    if (!same || (!one.full && one.reply.next < shown_)) continue;
    PROBE("subscribers share an answer");
    return &one;
  }
  return nullptr;
}

// The same answer for another subscriber. To compress it once costs less than to send it whole to every subscriber.
bus::ReadEvents::Reply EventService::again(Answer& answer, bool may_pack) const {
  bus::ReadEvents::Reply reply = answer.reply;
  reply.oldest = events_.oldest();
  reply.last = events_.last();  // there may be newer events that are not shown yet
  if (!may_pack || reply.payload.size() < kPackedMin) return reply;
  if (answer.packed.empty()) answer.packed = pack(reply.payload);
  reply.unpacked = static_cast<std::uint32_t>(reply.payload.size());
  reply.payload = answer.packed;
  return reply;
}

Task<bus::ReadEvents::Reply> EventService::read(bus::ReadEvents ask, bus::Caller caller) {
  const std::shared_ptr<const bus::Identity> sender = caller.sender;
  const bool limited = sender && !sender->path.empty();
  if (limited || !ask.live.empty()) ask.lz4 = false;
  if (ask.from == bus::ReadFrom::cursor) co_await check_visible(state_.cursors(), ask.name, caller);
  const Duration wanted = std::min<Duration>(std::chrono::milliseconds(ask.wait_ms), kWaitMax);
  const Instant until = std::min(endpoint_->executor().now() + wanted, caller.deadline - kOnTheWay);
  ask.bytes = std::min<std::uint32_t>(ask.bytes, kBytesMax);
  ask.filter = co_await normal(std::move(ask.filter));
  const std::size_t bytes = ask.bytes;
  std::optional<LiveEvents::Reader> live;
  if (!ask.live.empty()) live = co_await live_.begin(ask.live, ask.filter, until);
  bus::ReadEvents::Reply reply = co_await read_logged(std::move(ask), until, live ? &*live : nullptr);
  if (live) append_live(*live, bytes, reply);
  if (!limited || reply.count == 0) co_return reply;
  bus::EventList list = co_await bus::decode<bus::EventList>(reply.payload);
  for (bus::Event& event : list.events) hide_outside(sender->path, event);
  reply.payload = bus::encode(list);
  co_return reply;
}

void EventService::append_live(LiveEvents::Reader& reader, std::size_t bytes, bus::ReadEvents::Reply& reply) const {
  std::string events(reply.count == 0 ? "" : reply.payload.view().substr(list_header(0).size()));
  while (const Bytes* event = live_.peek(reader, reply.next)) {
    if (reply.count == kEventsMax || (reply.count > 0 && events.size() + event->size() > bytes)) break;
    events += event->view();
    ++reply.count;
    ++reader.after;
  }
  if (reply.count > 0) reply.payload = Bytes::of(list_header(reply.count) + events);
  reply.live = live_.id_of(reader.after);
}

Task<bus::ReadEvents::Reply> EventService::read_logged(bus::ReadEvents ask, Instant until, LiveEvents::Reader* live) {
  Executor& executor = endpoint_->executor();
  const std::size_t bytes = ask.bytes;
  const bus::EventFilter& filter = ask.filter;
  Found found;
  found.at = co_await begin_of(ask.from, ask.after, ask.name);
  if (found.at < shown_) ++counted.backfills;
  bus::EventPosition begin;  // `found` has the first matching events after this
  for (std::size_t blocks = 0; blocks < kBlocksAtOnce && !found.full;) {
    co_await check_kept(found.at);  // it may have been dropped meanwhile
    const bool nothing = found.count == 0;
    if (nothing) begin = found.at;
    if (found.at < shown_) {
      Answer* same = nothing ? answer_for(begin, filter, bytes) : nullptr;
      if (same != nullptr) co_return again(*same, ask.lz4);
      const std::shared_ptr<const EventBlock> block = co_await events_.block_after(found.at);
      take(*block, filter, bytes, found);
      ++blocks;
      if (!found.full && found.at < shown_) co_await executor.sleep(Duration::zero());  // a turn for other tasks
    } else if (!nothing || (live != nullptr && live_.peek(*live, found.at) != nullptr)) {
      break;
    } else if (found.at < events_.last()) {
      co_await shown(until);
    } else if (executor.now() < until) {
      co_await wait(filter, found.at, until, live != nullptr);
    } else {
      break;
    }
  }
  bus::ReadEvents::Reply reply{found.at, events_.oldest(), events_.last(), found.count};
  if (found.count == 0) co_return reply;
  reply.payload = Bytes::of(list_header(found.count) + found.events);
  answers_[next_answer_++ % answers_.size()] = {begin, filter, bytes, found.full, reply, {}};
  co_return reply;
}

Task<bus::SetCursor::Reply> EventService::set_cursor(bus::SetCursor ask, bus::Caller caller) {
  if (ask.due_ms < bus::SetCursor::kKeep)
    co_await fail(Code::invalid_argument, "a cursor's due time cannot be negative");
  co_await state_.check_epoch(ask.epoch);
  if (!ask.has_note) ask.note.clear();
  if (ask.note.size() > Cursors::kNoteMax)
    co_await fail(Code::too_large, "a cursor's note has at most {} bytes, not {}", Cursors::kNoteMax, ask.note.size());
  SetCursorOp op{ask.name, ask.at, ask.advance};
  op.report = {directory_of(caller), ask.due_ms, ask.caught_up, ask.allow, ask.has_note, std::move(ask.note)};
  const std::uint32_t digest = digest_of(op);  // of the request, not of the position that `now` means
  if (!ask.path.empty()) {
    bus::EventFilter watched{.path = std::move(ask.path)};
    watched = co_await normal(std::move(watched));
    op.path = watched.path.empty() ? "/" : std::move(watched.path);
  }
  if (ask.from == bus::ReadFrom::cursor) {
    op.at = {};  // advancing to the lowest position leaves the cursor where it is
    op.advance = true;
  } else {
    op.at = co_await begin_of(ask.from, ask.at, {});
  }
  bus::SetCursor::Reply reply{op.at};
  (void)co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  if (const Cursor* cursor = state_.cursors().find(ask.name)) reply = {cursor->at, cursor->status.allowed};
  co_return reply;
}

Task<bus::Done> EventService::remove_cursor(bus::RemoveCursor ask, bus::Caller caller) {
  co_await check_visible(state_.cursors(), ask.name, caller);
  RemoveCursorOp op{std::move(ask.name)};
  (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::Done{};
}

Task<bus::ListCursors::Reply> EventService::list_cursors(bus::ListCursors ask, bus::Caller caller) {
  bus::ListCursors::Reply reply;
  const std::string directory = directory_of(caller);
  std::size_t text_bytes = 0;
  for (const auto& [name, cursor] : state_.cursors().all()) {
    if (!in_scope(cursor, directory)) continue;
    const CursorStatus& status = cursor.status;
    text_bytes += status.scope.size() + status.note.size() + cursor.path.size();
    const bool fits = text_bytes <= kCursorTextsMax;
    reply.cursors.push_back({name, cursor.at, cursor.moved, cursor.at < events_.oldest(), fits ? status.scope : "",
                             status.due, status.behind(journal_.now()), fits ? status.note : "", status.allowed,
                             fits ? cursor.path : ""});
    for (const auto& [subject, loss] : state_.deletions().losses()) {
      if (subject.kind != DeletionRecords::Kind::missed_by_group &&
          DeletionRecords::is_reported(subject, loss, journal_.now()) && name == "mirror:" + subject.reader)
        reply.cursors.back().missed_files += loss.files;
    }
  }
  reply.oldest = events_.oldest();
  reply.last = events_.last();
  reply.bytes = events_.bytes();
  const RestorePoint::Cut& cut = state_.restored().cut();
  reply.restored_to = {cut.epoch, cut.index, bus::EventPosition::kWhole};
  reply.restored_ms = cut.order;
  reply.restoring = state_.restored().is_unsettled();
  if (ask.with_lags && add_lags) co_await add_lags(reply);
  co_return reply;
}

}  // namespace gfs::master
