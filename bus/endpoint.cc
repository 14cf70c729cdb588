#include "bus/endpoint.h"

#include <algorithm>
#include <bit>
#include <vector>

#include "base/log.h"
#include "base/mutant.h"
#include "bus/dial_errors.h"
#include "bus/messages/given_up.h"
#include "bus/security/roles.h"

namespace gfs::bus {

namespace {

constexpr std::size_t kTextMax = 1024;
constexpr std::size_t kReasonsMax = 8;
constexpr std::size_t kReasonMax = 128;

// The longest deadline (49 days): the envelope has 32 bits of milliseconds.
constexpr Duration kDeadlineMax = std::chrono::milliseconds(UINT32_MAX);

// Fewer bytes than this between two looks at a connection are no progress, only its heartbeats.
constexpr std::uint64_t kProgress = 1024;

// An answer to a call that began so much later shows that the earlier one is not delayed by the connection.
constexpr Duration kOvertaken = 2s;

// Peers with calls that have `longest`.
constexpr std::size_t kAnsweredMax = 4096;
constexpr std::size_t kBusyMax = 4096;

// Payloads from this size on wait for room on their connection.
constexpr std::size_t kLargeAnswer = 64 << 10;

// Not in the middle of a UTF-8 character.
std::string cut(std::string text, std::size_t size = kTextMax) {
  if (text.size() <= size) return text;
  while (size > 0 && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80) --size;
  text.resize(size);
  return text;
}

// The failed steps of an error for the envelope: the latest ones, if there are many.
std::vector<std::string> packed(const std::vector<Reason>& why) {
  std::vector<std::string> out;
  for (std::size_t i = why.size() - std::min(why.size(), kReasonsMax); i < why.size(); ++i) {
    out.push_back(cut(why[i].server, kReasonMax));
    out.push_back(cut(why[i].reason, kReasonMax));
  }
  return out;
}

std::vector<Reason> unpacked(std::vector<std::string> why) {
  std::vector<Reason> out;
  for (std::size_t i = 0; i + 1 < why.size() && out.size() < kReasonsMax; i += 2) {
    out.push_back({cut(std::move(why[i]), kReasonMax), cut(std::move(why[i + 1]), kReasonMax)});
  }
  return out;
}

// The receiver of this envelope continues the span.
void carry(trace::Span& span, const Address& to, const Bytes& payload, Envelope& header) {
  if (!span) return;
  span.describe(to, payload.size());
  header.trace = span.context();
}

}  // namespace

struct Endpoint::Pending {
  Promise<Frames> promise;
  Peer peer;
  std::string_view kind;
  Duration waits;
  Duration longest;  // 0: the deadline is fixed
  Instant begun;
  Bus::Traffic seen;  // at the last look
  Deadlines::Mark deadline;
  std::shared_ptr<std::uint64_t> index;
  std::shared_ptr<std::int64_t> behind_ms;
  trace::Span span;
  bool long_poll = false;

  void end(Result<Frames> result) {
    span.end(result);
    promise.set(std::move(result));
  }
};

// Measures one request. If its handler is cancelled, by its deadline or with the leadership, it has failed.
class Endpoint::Serving {
 public:
  Serving(Executor& executor, const Method& method, const Envelope& header, detail::Frame& handler)
      : executor_(executor), served_(method.served), begun_(executor.now()) {
    const bool of_client = !method.waits && (header.role & kAnyClient) != 0;
    if (of_client && method.senders != kEverybody) served_->of_clients = true;
    if (!header.trace.empty()) span_ = trace::Span::continued(header.trace, header.kind, trace::Kind::server);
    if (!span_ && of_client) span_ = trace::Span::operation(header.kind, trace::Kind::server);
    handler.span = span_.ref();
    handler.activity = {method.name};
  }
  Serving(Serving&& other) noexcept
      : executor_(other.executor_),
        served_(std::exchange(other.served_, nullptr)),
        begun_(other.begun_),
        span_(std::move(other.span_)) {}
  ~Serving() { end(Code::cancelled); }

  void end(const Result<Answer>& result) { end(result ? Code::ok : result.error().code); }

 private:
  void end(Code code) {
    if (served_ != nullptr) std::exchange(served_, nullptr)->add(code, executor_.now() - begun_);
    span_.end(code);
  }

  Executor& executor_;
  Served* served_;
  Instant begun_;
  trace::Span span_;
};

Endpoint::Endpoint(Executor& executor, Random& random, Bus& bus, Options options)
    : executor_(executor),
      random_(random),
      bus_(bus),
      options_(std::move(options)),
      call_deadlines_(executor, [this](std::uint64_t id) { on_call_deadline(id); }),
      handler_deadlines_(executor, [this](std::uint64_t task) {
        led_.erase(task);
        handlers_.cancel(task);
      }) {
  bus_.attach(this);
}

Endpoint::~Endpoint() {
  stop();
  forgotten_.clear();  // callers that still wait end as cancelled, while the endpoint still exists
  bus_.attach(nullptr);
}

void Endpoint::stop() {
  stopped_ = true;
  call_deadlines_.clear();
  handler_deadlines_.clear();
  forgotten_.merge(pending_);
  handlers_.cancel();
  led_.clear();
  waiting_.clear();
}

void Endpoint::add_method(std::string_view kind, Method method) {
  if (!method.waits) method.served = &served_[std::string(kind)];
  (leads_ ? led_methods_ : methods_)[std::string(kind)] = std::move(method);
}

const Endpoint::Method* Endpoint::method_of(const std::string& kind, bool& led) const {
  auto found = led_methods_.find(kind);
  led = found != led_methods_.end();
  if (led) return &found->second;
  found = methods_.find(kind);
  return found == methods_.end() ? nullptr : &found->second;
}

Result<> Endpoint::check_limit(std::string_view kind, const std::optional<Places>& places, const Caller& caller) const {
  const bool anywhere = places && places->along.empty() && places->at.empty() && places->below.empty() &&
                        places->inodes.empty() && places->pack.value == 0 && !places->part;
  if (anywhere) return {};
  if (!places || !limit_) {
    return fail(Code::not_allowed, "the key of {} is only for {}, and {} is about more", caller.sender->name,
                caller.sender->path, kind);
  }
  return limit_(caller, *places);
}

Envelope Endpoint::envelope(MessageType type, std::string_view kind, ServerId receiver) {
  ++counters_.sent[std::to_underlying(type)];
  Envelope envelope;
  envelope.cluster = cluster_;
  envelope.type = type;
  envelope.role = options_.role;
  envelope.kind = kind;
  envelope.to = receiver;
  return envelope;
}

Future<Frames> Endpoint::start_call(Peer to, Outgoing out, CallOptions options) {
  Promise<Frames> promise;
  Future<Frames> future = promise.future();
  ++counters_.calls;
  if (stopped_) {
    promise.set(fail(Code::shutting_down, "{} to {}: this node is stopping", out.kind, to.text()));
    return future;
  }
  if (pending_.size() >= options_.calls_max) {
    promise.set(
        fail(Code::overloaded, "{} to {}: {} calls are already in flight", out.kind, to.text(), pending_.size()));
    return future;
  }
  if (options.deadline <= Duration::zero()) {
    promise.set(fail(Code::expired, "{} to {}: no time left", out.kind, to.text()));
    return future;
  }
  Duration waits = std::min(options.deadline, kDeadlineMax);
  std::uint64_t id = next_correlation_++;
  Envelope header = envelope(MessageType::request, out.kind, options.receiver);
  header.id = id;
  if (out.role != Role{}) header.role = out.role;
  header.seeks = options_.seeks;
  header.request = options.request;
  header.ticket = std::move(options.ticket);
  header.deadline_ms = static_cast<std::uint32_t>(std::max<std::int64_t>(to_ms(waits), 1));
  trace::Span span = out.waits ? trace::Span() : trace::Span::child(out.kind, trace::Kind::client);
  carry(span, to.address, out.payload, header);
  Result<> sent = bus_.send(to, Frames{encode(header), std::move(out.body), std::move(out.payload)});
  if (!sent) {
    span.end(sent);
    promise.set(fail(std::move(sent)));
    return future;
  }
  const Instant now = executor_.now();
  const Duration longest = to.dialled() && options.longest > waits ? options.longest : Duration::zero();
  // The first look comes before the deadline, which then knows what has moved since.
  const Instant first = now + (longest > Duration::zero() ? waits * 2 / 5 : waits);
  Deadlines::Mark deadline = call_deadlines_.set(first, id);
  pending_.emplace(id, Pending{std::move(promise),
                               std::move(to),
                               out.kind,
                               waits,
                               longest,
                               now,
                               {},
                               deadline,
                               std::move(options.index),
                               std::move(options.behind_ms),
                               std::move(span),
                               out.waits});
  return future;
}

void Endpoint::on_call_deadline(std::uint64_t id) {
  auto found = pending_.find(id);
  if (found == pending_.end() || goes_on(id, found->second)) return;
  Pending pending = std::move(found->second);
  pending_.erase(found);
  ++counters_.deadlines;
  if (pending.longest > Duration::zero()) give_up(pending.peer.address, {id});
  pending.end(fail(Code::deadline, "{} to {}: no answer within {} ms", pending.kind, pending.peer.text(),
                   to_ms(pending.waits)));
}

bool Endpoint::goes_on(std::uint64_t id, Pending& call) {
  if (call.longest == Duration::zero()) return false;
  const Instant now = executor_.now();
  const Instant due = call.begun + call.waits, end = call.begun + call.longest;
  const bool moves = coming(call.peer.address, call.begun + kOvertaken, Duration::zero(), call.seen);
  if (now >= due && (!moves || now >= end)) return false;
  call.deadline = call_deadlines_.set(now < due ? due : std::min(now + call.waits, end), id);
  return true;
}

bool Endpoint::coming(const Address& peer, Instant begun, Duration within, Bus::Traffic& seen) const {
  const Bus::Traffic before = std::exchange(seen, bus_.traffic(peer));
  auto answered = answered_.find(peer);
  if (seen.link == 0 || (answered != answered_.end() && answered->second > begun)) return false;
  if (before.link == 0) return seen.quiet < within;
  return seen.link == before.link && seen.come + seen.left >= before.come + before.left + kProgress;
}

void Endpoint::let_go(const Address& peer) {
  std::vector<std::uint64_t> ids;
  for (const auto& [id, pending] : pending_) {
    const bool gone = pending.longest > Duration::zero() && pending.promise.abandoned();
    if (gone && pending.peer.address == peer) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());
  for (std::uint64_t id : ids) {
    call_deadlines_.remove(pending_.at(id).deadline);
    pending_.erase(id);
  }
  give_up(peer, std::move(ids));
}

void Endpoint::give_up(const Address& peer, std::vector<std::uint64_t> ids) {
  if (stopped_ || ids.empty() || bus_.traffic(peer).link == 0) return;
  ids.resize(std::min(ids.size(), GivenUp::kMost));
  const Envelope header = envelope(MessageType::reply, GivenUp::kind);  // with the id 0
  (void)bus_.send(Peer::at(peer), Frames{encode(header), encode(GivenUp{std::move(ids)}), {}});
}

void Endpoint::on_given_up(const Peer& from, const Frames& frames) {
  Result<GivenUp> message = decode<GivenUp>(frames.body);
  if (!message || from.dialled()) return;
  message->ids.resize(std::min(message->ids.size(), GivenUp::kMost));
  for (std::uint64_t id : message->ids) {
    if (late_.give_up(from.route, id)) ++counters_.withdrawn;
  }
}

Result<> Endpoint::send_cast(const Peer& to, Outgoing out) {
  return bus_.send(to, Frames{encode(envelope(MessageType::cast, out.kind, out.receiver)), std::move(out.body),
                              std::move(out.payload)});
}

Result<> Endpoint::send_push(const Address& to, Outgoing out) {
  Envelope header = envelope(MessageType::data, out.kind, out.receiver);
  trace::Span span = trace::Span::child(out.kind, trace::Kind::producer);
  carry(span, to, out.payload, header);
  Result<> sent = bus_.push(to, Frames{encode(header), std::move(out.body), std::move(out.payload)});
  // A full queue only tells the sender to wait.
  span.end(sent ? Code::ok : sent.error().code == Code::overloaded ? Code::cancelled : sent.error().code);
  return sent;
}

Result<> Endpoint::send_event(std::string topic, Outgoing out) {
  return bus_.publish(std::move(topic),
                      Frames{encode(envelope(MessageType::event, out.kind)), std::move(out.body), {}});
}

Result<> Endpoint::admit(const Envelope& header, Roles senders, bool known) const {
  if (header.v != kProtocolVersion) {
    return fail(Code::wrong_version, "this node uses protocol version {}, not {}", kProtocolVersion, header.v);
  }
  bool foreign = header.cluster.nil() ? !cluster_.nil() && header.kind != Hello::kind && !known
                                      : !cluster_.nil() && header.cluster != cluster_;
  if (foreign) {
    return fail(Code::wrong_cluster, "this is cluster {}, the message is for {}", cluster_,
                header.cluster.nil() ? "none" : header.cluster.text());
  }
  if (!header.to.nil() && !self_.nil() && header.to != self_ && !MUTANT("orders_of_others_obeyed")) {
    return fail(Code::unreachable, "the message is for server {}, but server {} answers at this address", header.to,
                self_);
  }
  if (senders != 0 && (!std::has_single_bit(header.role) || (header.role & senders) == 0)) {
    return fail(Code::not_allowed, "{} may not be sent by role {} ({})", header.kind, header.role,
                name_of(static_cast<Role>(header.role)));
  }
  return {};
}

void Endpoint::refuse(const std::string& from, std::string_view kind, const Error& error) {
  ++counters_.refused;
  log::write_limited(log::Level::warn, "message_refused", {{"peer", from}, {"kind", kind}, {"why", error.text()}});
}

void Endpoint::on_message(const Peer& from, Frames frames) {
  if (stopped_) return;
  Result<Envelope> header = decode<Envelope>(frames.envelope);
  if (!header) return refuse(from.text(), "?", header.error());
  switch (header->type) {
    case MessageType::reply:
      ++counters_.received[std::to_underlying(header->type)];
      return on_reply(from, std::move(*header), std::move(frames));
    case MessageType::request:
    case MessageType::cast:
      ++counters_.received[std::to_underlying(header->type)];
      return on_request(from, std::move(*header), std::move(frames));
    case MessageType::data:
    case MessageType::event:
      break;
  }
  refuse(from.text(), header->kind, Error{Code::malformed, "not a control message", {}});
}

void Endpoint::on_reply(const Peer& from, Envelope header, Frames frames) {
  if (header.id == 0 && header.kind == GivenUp::kind) return on_given_up(from, frames);
  auto found = pending_.find(header.id);
  if (found == pending_.end()) {
    ++counters_.late_replies;
    return;
  }
  if (found->second.peer != from) {
    return refuse(from.text(), found->second.kind,
                  Error{Code::malformed, "a reply to a request for " + found->second.peer.text(), {}});
  }
  Pending pending = std::move(found->second);
  pending_.erase(found);
  call_deadlines_.remove(pending.deadline);
  if (pending.longest > Duration::zero()) {
    if (answered_.size() >= kAnsweredMax) answered_.clear();
    Instant& latest = answered_[pending.peer.address];
    latest = std::max(latest, pending.begun);
  }
  if (pending.index && header.index != 0) *pending.index = header.index;
  if (pending.behind_ms) *pending.behind_ms = header.behind_ms;
  if (header.v != kProtocolVersion) {
    pending.end(fail(Code::wrong_version, "{} answered in protocol version {}", pending.peer.text(), header.v));
  } else if (header.code != 0) {
    pending.end(
        fail(Error{static_cast<Code>(header.code), cut(std::move(header.text)), unpacked(std::move(header.why))}));
  } else {
    pending.end(std::move(frames));
  }
}

Result<std::shared_ptr<Endpoint::Share>> Endpoint::share_of(const Identity& sender, std::uint64_t bytes) {
  if (busy_.size() >= kBusyMax) std::erase_if(busy_, [](const auto& one) { return one.second.use_count() == 1; });
  std::shared_ptr<Busy>& busy = busy_[sender.key];
  if (!busy) busy = std::make_shared<Busy>();
  const auto running = static_cast<std::size_t>(busy.use_count()) - 1;
  if (running >= std::max<std::size_t>(options_.handlers_max / 2, 1) || busy->bytes + bytes > options_.asked_max) {
    return fail(Code::overloaded, "{} requests of {} with {} bytes are already being served", running, sender.name,
                busy->bytes);
  }
  return std::make_shared<Share>(busy, bytes);
}

void Endpoint::on_request(const Peer& from, Envelope header, Frames frames) {
  const bool wants_answer = header.type == MessageType::request;
  // From here on the envelope says what the key proves. Such a request is not passed on: it would come with another key.
  if (frames.sender) {
    header.role = frames.sender->role;
    header.seeks = true;
    if (change_observer_ && !header.request.client.nil()) change_observer_(header.request.client, *frames.sender);
  }
  Caller caller{from, static_cast<Role>(header.role), header.request, Instant::max(), frames.sender, {}};
  if (index_) caller.index = std::make_shared<std::uint64_t>(0);
  caller.ticket = std::move(header.ticket);
  if (wants_answer) caller.deadline = executor_.now() + std::chrono::milliseconds(header.deadline_ms);
  bool led = false;
  const Method* found = method_of(header.kind, led);
  const Roles senders = found == nullptr ? 0 : frames.sender ? found->with_keys : found->senders;
  Result<> admitted = admit(header, senders, frames.sender != nullptr);
  if (admitted && found == nullptr && elsewhere_ && elsewhere_(from, header, frames)) return;
  if (admitted && found == nullptr) {
    admitted = methods_.empty()
                   ? fail(Code::unavailable, "{} is still starting", options_.program)
                   : fail(Code::unknown_kind, "{} does not serve {}", options_.program, header.kind.substr(0, 64));
  }
  if (admitted && order_guard_ && found->senders == kMaster) admitted = order_guard_(from);
  if (admitted && led && lead_guard_) admitted = lead_guard_(header.kind, caller.role);
  if (admitted && wants_answer && header.deadline_ms == 0) {
    admitted = fail(Code::expired, "{}: its deadline had passed before it was started", header.kind);
  }
  if (admitted && handlers_.size() >= options_.handlers_max) {
    admitted = fail(Code::overloaded, "{} requests are already being served", handlers_.size());
  }
  std::shared_ptr<Share> busy;
  if (admitted && frames.sender && (header.role & kAnyClient) != 0) {
    Result<std::shared_ptr<Share>> share = share_of(*frames.sender, frames.size());
    if (share) busy = std::move(*share);
    if (!share) admitted = fail(std::move(share));
  }
  Result<Task<Answer>> work = Task<Answer>();
  if (admitted) {
    work = found->run(std::move(frames), caller);
    if (!work) admitted = fail(std::move(work));
  }
  if (!admitted) {
    refuse(from.text(), header.kind.substr(0, 64), admitted.error());
    if (wants_answer) answer(from, header.id, 0, fail(std::move(admitted)));
    return;
  }
  ++counters_.served;
  Serving serving(executor_, *found, header, *work->frame());
  // The handler may end before spawn() returns.
  const std::uint64_t task = handlers_.next_id();
  if (!wants_answer) {
    if (led) led_[task] = {from, 0, {}};
    handlers_.spawn(std::move(*work), [this, task, busy, serving = std::move(serving)](Result<Answer> result) mutable {
      serving.end(result);
      led_.erase(task);
    });
    return;
  }
  // The end of the handler removes the deadline, and the deadline cancels the handler.
  Deadlines::Mark deadline = handler_deadlines_.set(caller.deadline, task);
  if (led) led_[task] = {from, header.id, deadline};
  handlers_.spawn(std::move(*work),
                  [this, from, id = header.id, deadline, task, index = caller.index, busy, arrived = executor_.now(),
                   serving = std::move(serving)](Result<Answer> result) mutable {
                    serving.end(result);
                    handler_deadlines_.remove(deadline);
                    const std::uint64_t at = index ? *index : 0;
                    if (led_.erase(task) > 0) return answer_led({from, id, at, arrived, std::move(result)});
                    answer(from, id, at, std::move(result));
                  });
}

void Endpoint::answer(const Peer& to, std::uint64_t id, std::uint64_t index, Result<Answer> result) {
  if (!late_.wanted(to.route, id)) {
    ++counters_.withdrawn;
    return;
  }
  Envelope header = envelope(MessageType::reply, {});
  header.id = id;
  header.index = index == 0 && index_ ? index_() : index;
  if (behind_ms_) header.behind_ms = behind_ms_();
  Frames frames;
  const bool succeeded = result.has_value();
  if (succeeded) {
    frames.body = std::move(result->body);
    frames.payload = std::move(result->payload);
  } else {
    header.code = static_cast<std::uint16_t>(result.error().code);
    header.text = cut(result.error().message);
    header.why = packed(result.error().why);
  }
  frames.envelope = encode(header);
  const bool large = frames.payload.size() >= kLargeAnswer && !to.dialled();
  if (large && (late_.waiting(to.route) || bus_.crowded(to))) {
    if (late_.add(to.route, id, std::move(frames))) return;
    log::write_limited(log::Level::warn, "reply_not_sent", {{"peer", to.text()}, {"why", "too many bytes wait"}});
    return;
  }
  Result<> sent = bus_.send(to, std::move(frames));
  if (sent) return;
  log::write_limited(log::Level::debug, "reply_not_sent", {{"peer", to.text()}, {"why", sent.error().text()}});
  // The work was done, but the reply cannot be sent: the caller must not wait for it.
  if (succeeded && sent.error().code == Code::too_large) {
    answer(to, id, index, fail(Code::internal, "the reply cannot be sent: {}", sent.error().message));
  }
}

void Endpoint::on_room(const Peer& peer) {
  if (stopped_) return;
  while (late_.waiting(peer.route) && !bus_.crowded(peer)) {
    Result<> sent = bus_.send(peer, *late_.take(peer.route));
    if (sent) continue;
    log::write_limited(log::Level::debug, "reply_not_sent", {{"peer", peer.text()}, {"why", sent.error().text()}});
  }
}

void Endpoint::on_data(Frames frames) {
  if (stopped_) return;
  Result<Envelope> header = decode<Envelope>(frames.envelope);
  if (!header) return refuse("data", "?", header.error());
  ++counters_.received[std::to_underlying(MessageType::data)];
  if (frames.sender) header->role = frames.sender->role;
  auto found = data_methods_.find(header->kind);
  Result<> admitted =
      admit(*header, found == data_methods_.end() ? 0 : found->second.senders, frames.sender != nullptr);
  if (admitted && (found == data_methods_.end() || header->type != MessageType::data)) {
    admitted = fail(Code::unknown_kind, "no pipeline takes {}", header->kind.substr(0, 64));
  }
  if (admitted) {
    trace::Span span = trace::Span::continued(header->trace, header->kind, trace::Kind::consumer);
    const trace::Scope scope(span.ref());
    admitted = found->second.run(frames);
    span.end(admitted);
  }
  if (!admitted) refuse("data", header->kind.substr(0, 64), admitted.error());
}

void Endpoint::on_event(const Address& publisher, std::string topic, Frames frames) {
  if (stopped_) return;
  Result<Envelope> header = decode<Envelope>(frames.envelope);
  if (!header) return refuse(publisher, "?", header.error());
  ++counters_.received[std::to_underlying(MessageType::event)];
  Result<> admitted = admit(*header, 0, frames.sender != nullptr);
  auto found = event_handlers_.find(header->kind);
  if (admitted && found == event_handlers_.end()) return;
  if (admitted) admitted = found->second(publisher, topic, frames);
  if (!admitted) refuse(publisher, header->kind.substr(0, 64), admitted.error());
}

std::optional<Instant> Endpoint::waits_since(const Peer& peer, Instant after, bool long_polls) const {
  std::optional<Instant> oldest;
  for (const auto& [id, pending] : pending_) {
    if (pending.long_poll && !long_polls) continue;
    if (pending.peer == peer && pending.begun > after) oldest = std::min(oldest.value_or(pending.begun), pending.begun);
  }
  return oldest;
}

void Endpoint::end_calls(const Peer& peer, Code code, std::string_view why) {
  std::vector<std::uint64_t> ids;
  for (const auto& [id, pending] : pending_) {
    if (pending.peer == peer) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());
  for (std::uint64_t id : ids) {
    auto found = pending_.find(id);
    if (found == pending_.end()) continue;
    Pending pending = std::move(found->second);
    pending_.erase(found);
    call_deadlines_.remove(pending.deadline);
    pending.end(fail(code, "{} to {}: {}", pending.kind, peer.text(), why));
  }
}

void Endpoint::on_link_lost(const Peer& peer, const LinkLoss& loss) {
  if (stopped_) return;
  answered_.erase(peer.address);
  const Code never = loss.reason.starts_with(kNotLetIn) ? Code::not_allowed : Code::unreachable;
  end_calls(peer, loss.never_connected ? never : Code::lost_link, loss.reason);
  if (link_observer_) link_observer_(peer, loss);
}

}  // namespace gfs::bus
