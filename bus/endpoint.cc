#include "bus/endpoint.h"

#include <algorithm>
#include <bit>
#include <vector>

#include "base/log.h"
#include "base/mutant.h"
#include "bus/dial_errors.h"
#include "bus/messages/given_up.h"
#include "bus/messages/progress.h"
#include "bus/security/roles.h"
#include "bus/wire_reasons.h"

namespace gfs::bus {

namespace {

constexpr std::size_t kTextMax = 1024, kAdviceMax = 256;

// The longest deadline (49 days): the envelope has 32 bits of milliseconds.
constexpr Duration kDeadlineMax = std::chrono::milliseconds(UINT32_MAX);

// Kinds of requests that are passed on.
constexpr std::size_t kPassedMax = 256;

// Payloads from this size on wait for room on their connection.
constexpr std::size_t kLargeAnswer = 64 << 10;

void put_error(const Error& error, Envelope& header) {
  WireReasons why = pack_reasons(error.why);
  header.code = std::to_underlying(error.code);
  header.text = cut_text(error.message, kTextMax);
  header.why = std::move(why.texts);
  if (header.v == kPublicProtocol) return;
  header.cause = std::to_underlying(error.cause);
  header.why_fields = std::move(why.fields);
  header.advice = cut_text(error.advice, kAdviceMax);
}

Error error_in(Envelope header) {
  return {.code = static_cast<Code>(header.code),
          .message = cut_text(std::move(header.text), kTextMax),
          .why = unpack_reasons(header.why, header.why_fields),
          .cause = static_cast<Cause>(header.cause),
          .reported = true,
          .advice = cut_text(std::move(header.advice), kAdviceMax)};
}

// Drops the replies that a GivenUp message names, and returns how many were still waiting.
std::uint64_t withdraw(LateAnswers& late, const Peer& from, const Frames& frames) {
  Result<GivenUp> message = decode<GivenUp>(frames.body);
  if (!message) return 0;
  message->ids.resize(std::min(message->ids.size(), GivenUp::kMost));
  std::uint64_t withdrawn = 0;
  for (std::uint64_t id : message->ids) withdrawn += late.give_up(from.route, id) ? 1 : 0;
  return withdrawn;
}

// The receiver of this envelope continues the span.
void carry(trace::Span& span, const Address& to, const Bytes& payload, Envelope& header) {
  if (!span) return;
  span.describe(to, payload.size());
  header.trace = span.context();
}

}  // namespace

// Measures one request. If its handler is cancelled, by its deadline or with the leadership, it has failed.
class Endpoint::Serving {
 public:
  Serving(Executor& executor, const Handler& method, const Envelope& header, detail::Frame& handler)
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

  void end(const Result<EncodedReply>& result) { end(result ? Code::ok : result.error().code); }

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
      calls_(executor, bus,
             [this](const Address& peer, std::vector<std::uint64_t> ids) { give_up(peer, std::move(ids)); }),
      leader_({.send =
                   [this](LeaderRequests::Reply reply) {
                     answer(reply.to, reply.id, reply.index, std::move(reply.result));
                   },
               .cancel =
                   [this](std::uint64_t task, const LeaderRequests::Running& request) {
                     if (request.id != 0) handler_deadlines_.remove(request.deadline);
                     handlers_.cancel(task);
                   },
               .log_index = [this] { return index_ ? index_() : 0; }},
              options_.handlers_max),
      limits_(std::max<std::size_t>(options_.handlers_max / 2, 1), options_.asked_max),
      handler_deadlines_(executor, [this](std::uint64_t task) { cancel_handler(task); }) {
  bus_.attach(this);
}

ProgressNotices::Hooks Endpoint::notice_hooks() {
  const auto advances = [this](const ProgressNotices::Request& request) {
    if (stopped_ || !late_.wanted(request.from.route, request.id)) return false;
    return request.task == 0 || (advances_ && advances_(request.chunk));
  };
  const auto send = [this](const Peer& to, std::vector<std::uint64_t> ids) {
    const Envelope header = reply_to(to, InProgress::kind);  // with the id 0
    return bus_.send(to, Frames{encode(header), encode(InProgress{std::move(ids)}), {}});
  };
  return {advances, send, [this](std::uint64_t task) { cancel_handler(task); }};
}

void Endpoint::cancel_handler(std::uint64_t task) {
  leader_.ended(task);
  handlers_.cancel(task);
}

Endpoint::~Endpoint() {
  stop();
  calls_.cancel_stopped();  // callers that still wait end as cancelled, while the endpoint still exists
  bus_.attach(nullptr);
}

void Endpoint::stop() {
  stopped_ = true;
  calls_.stop();
  handler_deadlines_.clear();
  handlers_.cancel();
  leader_.stop();
}

EndpointCounters Endpoint::counters() const {
  EndpointCounters all = counters_;
  all.deadlines = calls_.timeouts();
  return all;
}

void Endpoint::add_method(std::string_view kind, Handler method) {
  if (!method.waits) method.served = &served_[std::string(kind)];
  if (leader_.leads()) return leader_.add(kind, std::move(method));
  methods_[std::string(kind)] = std::move(method);
}

void Endpoint::serve_stale(const std::function<void()>& add, std::function<std::int64_t()> behind_ms) {
  CHECK(!leader_.leads(), "these handlers outlast every term");
  stale_behind_ms_ = std::move(behind_ms);
  methods_.swap(stale_methods_);
  add();
  methods_.swap(stale_methods_);
}

Envelope Endpoint::envelope(MessageType type, std::string_view kind, ServerId receiver) {
  ++counters_.sent[std::to_underlying(type)];
  Envelope envelope;
  envelope.v = type == MessageType::event ? kPublicProtocol : options_.protocol;
  envelope.cluster = cluster_;
  envelope.type = type;
  envelope.role = options_.role;
  envelope.kind = kind;
  envelope.to = receiver;
  return envelope;
}

Envelope Endpoint::reply_to(const Peer& peer, std::string_view kind) {
  Envelope header = envelope(MessageType::reply, kind);
  if (peer.is_public) header.v = kPublicProtocol;
  return header;
}

Future<Frames> Endpoint::start_call(Peer to, Outgoing out, CallOptions options) {
  Promise<Frames> promise;
  Future<Frames> future = promise.future();
  ++counters_.calls;
  if (stopped_) {
    promise.set(fail(Code::shutting_down, "{} to {}: this node is stopping", out.kind, to.text()));
    return future;
  }
  if (calls_.size() >= options_.calls_max) {
    promise.set(fail(Code::overloaded, "{} to {}: {} calls are already in flight", out.kind, to.text(), calls_.size()));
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
  header.stale_ok = options.stale_ok;
  header.request = options.request;
  header.ticket = std::move(options.ticket);
  header.deadline_ms = static_cast<std::uint32_t>(std::max<std::int64_t>(to_ms(waits), 1));
  Duration longest = std::min(options.longest > Duration::zero() ? options.longest : out.longest, kDeadlineMax);
  if (longest <= waits || MUTANT("deadlines_ignore_progress")) longest = Duration::zero();
  header.longest_ms = static_cast<std::uint32_t>(to_ms(longest));
  trace::Span span = out.waits ? trace::Span() : trace::Span::child(out.kind, trace::Kind::client);
  carry(span, to.address, out.payload, header);
  Result<> sent = bus_.send(to, Frames{encode(header), std::move(out.body), std::move(out.payload)});
  if (!sent) {
    span.end(sent);
    promise.set(fail(std::move(sent)));
    return future;
  }
  calls_.add(id, {.promise = std::move(promise),
                  .peer = std::move(to),
                  .kind = out.kind,
                  .waits = waits,
                  .longest = longest,
                  .index = std::move(options.index),
                  .behind_ms = std::move(options.behind_ms),
                  .span = std::move(span),
                  .long_poll = out.waits});
  return future;
}

void Endpoint::give_up(const Address& peer, std::vector<std::uint64_t> ids) {
  if (stopped_ || ids.empty() || bus_.traffic(peer).link == 0) return;
  ids.resize(std::min(ids.size(), GivenUp::kMost));
  const Envelope header = envelope(MessageType::reply, GivenUp::kind);  // with the id 0
  (void)bus_.send(Peer::at(peer), Frames{encode(header), encode(GivenUp{std::move(ids)}), {}});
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
    return with_advice(
        (senders & kAnyClient) == kAdmin ? "only an admin can do this; use an admin key (--key FILE)" : "",
        fail(Code::not_allowed, "{} may not be sent by role {} ({})", header.kind, header.role,
             name_of(static_cast<Role>(header.role))));
  }
  return {};
}

void Endpoint::refuse(const std::string& from, std::string_view kind, const Error& error) {
  ++counters_.refused;
  const bool starting = methods_.empty() && error.code == Code::unavailable;  // the sender simply tries again
  log::write_limited(starting ? log::Level::debug : log::Level::warn, "message_refused",
                     {{"peer", from}, {"kind", kind}, {"why", error.text()}});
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
      return on_any_request(from, std::move(*header), std::move(frames));
    case MessageType::data:
    case MessageType::event:
      break;
  }
  refuse(from.text(), header->kind, Error{Code::malformed, "not a control message", {}});
}

void Endpoint::on_reply(const Peer& from, Envelope header, Frames frames) {
  if (header.id == 0 && header.kind == GivenUp::kind) {
    if (!from.dialled()) counters_.withdrawn += withdraw(late_, from, frames);
    return;
  }
  if (header.id == 0 && header.kind == InProgress::kind) {
    if (const Result<InProgress> notice = decode<InProgress>(frames.body)) calls_.note_in_progress(from, notice->ids);
    return;
  }
  const PendingCalls::Call* found = calls_.find(header.id);
  if (found == nullptr) {
    ++counters_.late_replies;
    calls_.note_late_reply(from, header.id);
    return;
  }
  if (found->peer != from)
    return refuse(from.text(), found->kind,
                  Error{Code::malformed, "a reply to a request for " + found->peer.text(), {}});
  PendingCalls::Call pending = calls_.take_answered(header.id);
  if (pending.index && header.index != 0) *pending.index = header.index;
  if (pending.behind_ms) *pending.behind_ms = header.behind_ms;
  if (header.v != options_.protocol || header.speaks != 0) {
    Error error = peer_has_protocol(options_.protocol, header.speaks != 0 ? header.speaks : header.v);
    error.message = fmt::format("{} to {}: {}", pending.kind, from.text(), error.message);
    pending.end(fail(std::move(error)));
  } else if (header.code != 0) {
    pending.end(fail(error_in(std::move(header))));
  } else {
    pending.end(std::move(frames));
  }
}

void Endpoint::on_any_request(const Peer& from, Envelope header, Frames frames) {
  if (header.v == options_.protocol) return on_request(from, std::move(header), std::move(frames));
  const Roles role = frames.sender ? Roles{frames.sender->role} : header.role;
  const bool is_own = header.kind == Hello::kind && is_own_client(decode<Hello>(frames.body).value_or(Hello()).program);
  if (!is_own && is_of_public_client(header, role))
    return on_request({from.address, from.route, true}, std::move(header), std::move(frames));
  const Error refusal = refusal_of_protocol(options_.program, options_.protocol, header.v);
  const OtherProtocol other{static_cast<Role>(role), header.v, bus_.sender_host(), frames.sender.get()};
  ++counters_.refused;
  log::write_limited(log::Level::warn, "other_version_refused",
                     {{"host", other.host},
                      {"key", frames.sender ? frames.sender->name : ""},
                      {"role", name_of(other.role)},
                      {"protocol", header.v},
                      {"upgrade", header.v < options_.protocol ? "that machine" : "this machine"}});
  // A node of another cluster is no concern of this one.
  const bool is_foreign = !header.cluster.nil() && header.cluster != cluster_;
  if (protocol_observer_ && !is_foreign) protocol_observer_(other);
  if (header.type != MessageType::request) return;
  // The sender understands only a reply with its own number.
  Envelope reply = envelope(MessageType::reply, {});
  reply.v = header.v;
  reply.speaks = options_.protocol;
  reply.id = header.id;
  put_error(refusal, reply);
  (void)bus_.send(from, Frames{encode(reply), {}, {}});
}

void Endpoint::on_request(const Peer& from, Envelope header, Frames frames) {
  const bool wants_answer = header.type == MessageType::request;
  // From here on the envelope says what the key proves. Such a request is not passed on: it would come with another key.
  if (frames.sender) {
    header.role = frames.sender->role;
    header.seeks = true;
    if (change_observer_ && !header.request.client.nil()) change_observer_(header.request.client, *frames.sender);
  }
  note_usage(header.role, frames.sender.get(), {.requests = 1, .bytes_received = frames.size()});
  Caller caller{from, static_cast<Role>(header.role), header.request, Instant::max(), frames.sender, {}};
  if (index_) caller.index = std::make_shared<std::uint64_t>(0);
  caller.ticket = std::move(header.ticket);
  if (wants_answer) caller.deadline = executor_.now() + std::chrono::milliseconds(header.deadline_ms);
  const Handler* found = leader_.find(header.kind);
  const bool led = found != nullptr;
  if (!led) {
    const auto always = methods_.find(header.kind);
    if (always != methods_.end()) found = &always->second;
  }
  std::int64_t behind_ms = -1;
  if (found == nullptr && header.stale_ok && stale_methods_.contains(header.kind)) {
    behind_ms = stale_behind_ms_();
    if (behind_ms >= 0) found = &stale_methods_.at(header.kind);
  }
  const Roles senders = found == nullptr ? 0 : frames.sender ? found->with_keys : found->senders;
  Result<> admitted = admit(header, senders, frames.sender != nullptr);
  if (admitted && found == nullptr && elsewhere_ && elsewhere_(from, header, frames)) return;
  if (admitted && found == nullptr) {
    admitted = methods_.empty()
                   ? fail(Code::unavailable, "{} is still starting", options_.program)
                   : fail(Code::unknown_kind, "{} does not serve {}", options_.program, header.kind.substr(0, 64));
  }
  if (admitted && order_guard_ && found->senders == kMaster) admitted = order_guard_(from);
  if (admitted && led) admitted = leader_.admit(header.kind, caller.role);
  if (admitted && wants_answer && header.deadline_ms == 0) {
    admitted = fail(Code::expired, "{}: its deadline had passed before it was started", header.kind);
  }
  if (admitted && handlers_.size() >= options_.handlers_max) {
    admitted = fail(Code::overloaded, "{} requests are already being served", handlers_.size());
  }
  std::shared_ptr<KeyLimits::Share> busy;
  if (admitted && frames.sender && (header.role & kAnyClient) != 0) {
    Result<std::shared_ptr<KeyLimits::Share>> share = limits_.take_share(*frames.sender, frames.size());
    if (share) busy = std::move(*share);
    if (!share) admitted = fail(std::move(share));
  }
  Result<Handler::Work> work = Handler::Work();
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
  Serving serving(executor_, *found, header, *work->task.frame());
  // The handler may end before spawn() returns.
  const std::uint64_t task = handlers_.next_id();
  if (!wants_answer) {
    if (led) leader_.started(task, {from, 0, {}});
    handlers_.spawn(std::move(work->task),
                    [this, task, busy, serving = std::move(serving)](Result<EncodedReply> result) mutable {
                      serving.end(result);
                      leader_.ended(task);
                    });
    return;
  }
  // The end of the handler removes the deadline, and the deadline cancels the handler.
  const Instant arrived = executor_.now();
  Deadlines::Mark deadline;
  ProgressNotices::Watch watch;
  if (header.longest_ms > header.deadline_ms) {
    const Duration longest = std::min<Duration>(std::chrono::milliseconds(header.longest_ms), kLongestCopy);
    watch = notices_.watch({from, header.id, task, work->chunk, caller.deadline - arrived, arrived, arrived + longest});
  } else {
    deadline = handler_deadlines_.set(caller.deadline, task);
  }
  if (led) leader_.started(task, {from, header.id, deadline});
  handlers_.spawn(std::move(work->task),
                  [this, from, id = header.id, deadline, task, index = caller.index, busy, behind_ms,
                   role = caller.role, sender = caller.sender, arrived, watch = std::move(watch),
                   serving = std::move(serving)](Result<EncodedReply> result) mutable {
                    serving.end(result);
                    handler_deadlines_.remove(deadline);
                    if (result)
                      note_usage(role, sender.get(), {.bytes_sent = result->body.size() + result->payload.size()});
                    const std::uint64_t at = index ? *index : 0;
                    if (leader_.ended(task)) return leader_.reply({from, id, at, arrived, std::move(result)});
                    watch.note_handled();
                    answer(from, id, at, std::move(result), behind_ms, std::move(watch));
                  });
}

void Endpoint::decline(const Peer& from, const Envelope& header, const Error& why) {
  if (header.type == MessageType::request) answer(from, header.id, 0, fail(Error(why)));
}

void Endpoint::pass_on(const Address& to, const Peer& from, Envelope header, Frames frames) {
  if (header.type != MessageType::request || header.deadline_ms == 0) return;
  if (handlers_.size() >= options_.handlers_max)
    return decline(from, header, Error{Code::overloaded, "too many requests are being served", {}});
  const std::uint64_t id = header.id;
  const Duration left = std::chrono::milliseconds(header.deadline_ms);
  auto index = std::make_shared<std::uint64_t>(0);
  handlers_.spawn(
      ask_for(to, std::move(header), std::move(frames), left, index),
      [this, from, id, index](Result<EncodedReply> result) { answer(from, id, *index, std::move(result)); });
}

Task<EncodedReply> Endpoint::ask_for(Address to, Envelope header, Frames frames, Duration left,
                                     std::shared_ptr<std::uint64_t> index) {
  if (passed_kinds_.size() >= kPassedMax && !passed_kinds_.contains(header.kind))
    co_await fail(Code::unknown_kind, "{} does not pass on {}", options_.program, header.kind.substr(0, 64));
  // The call may outlive this task, and keeps only a view of its kind.
  const std::string_view kind = *passed_kinds_.insert(header.kind.substr(0, 64)).first;
  Outgoing out{kind, std::move(frames.body), std::move(frames.payload), {}, static_cast<Role>(header.role)};
  CallOptions options;
  options.deadline = left;
  options.request = header.request;
  options.index = std::move(index);
  Frames reply = co_await start_call(Peer::at(to), std::move(out), std::move(options));
  co_return EncodedReply{std::move(reply.body), std::move(reply.payload)};
}

void Endpoint::answer(const Peer& to, std::uint64_t id, std::uint64_t index, Result<EncodedReply> result,
                      std::int64_t behind_ms, ProgressNotices::Watch watch) {
  if (!late_.wanted(to.route, id)) {
    ++counters_.withdrawn;
    return;
  }
  Envelope header = reply_to(to, {});
  header.id = id;
  header.index = index == 0 && index_ ? index_() : index;
  header.behind_ms = behind_ms_ ? behind_ms_() : behind_ms;
  Frames frames;
  const bool succeeded = result.has_value();
  if (succeeded) {
    frames.body = std::move(result->body);
    frames.payload = std::move(result->payload);
  } else {
    put_error(result.error(), header);
  }
  frames.envelope = encode(header);
  const bool large = frames.payload.size() >= kLargeAnswer && !to.dialled();
  if (large && (late_.waiting(to.route) || bus_.crowded(to))) {
    if (late_.add(to.route, id, std::move(frames), std::move(watch))) return;
    log::write_limited(log::Level::warn, "reply_not_sent", {{"peer", to.text()}, {"why", "too much data is queued"}});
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
  note_usage(header->role, frames.sender.get(), {.bytes_received = frames.size()});
  if (header->v != options_.protocol && !is_of_public_client(*header, header->role))
    return refuse("data", header->kind.substr(0, 64),
                  refusal_of_protocol(options_.program, options_.protocol, header->v));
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
  if (header->v != kPublicProtocol)
    return refuse(publisher, header->kind.substr(0, 64), peer_has_protocol(kPublicProtocol, header->v));
  Result<> admitted = admit(*header, 0, frames.sender != nullptr);
  auto found = event_handlers_.find(header->kind);
  if (admitted && found == event_handlers_.end()) return;
  if (admitted) admitted = found->second(publisher, topic, frames);
  if (!admitted) refuse(publisher, header->kind.substr(0, 64), admitted.error());
}

void Endpoint::on_link_lost(const Peer& peer, const LinkLoss& loss) {
  if (stopped_) return;
  calls_.note_link_lost(peer);
  const Code never = is_rejection(loss.cause) ? Code::not_allowed : Code::unreachable;
  calls_.end_all(peer, loss.never_connected ? never : Code::lost_link, loss.reason, loss.cause);
  if (link_observer_) link_observer_(peer, loss);
}

}  // namespace gfs::bus
