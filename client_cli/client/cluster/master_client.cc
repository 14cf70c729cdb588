#include "client_cli/client/cluster/master_client.h"

#include <algorithm>
#include <map>

#include "bus/dial_errors.h"
#include "client_cli/client/cluster/fragments.h"

namespace gfs::client {

namespace {

constexpr std::int64_t kBehindMax = std::int64_t{1000} * 3600 * 24 * 365;  // in ms
// The longest pauses while the masters elect a leader, and while none answers.
constexpr Duration kElectionPauseMax = 1s, kSilencePauseMax = 4s;
constexpr std::size_t kDialledAtOnce = 5;

}  // namespace

std::vector<bus::Address> MasterClient::to_ask(AnswerFrom from) const {
  if (from == AnswerFrom::master) return {masters_.leader()};
  std::vector<bus::Address> order = choice_.order(endpoint_.executor().now());
  // In its place stands the master that leads by now.
  for (bus::Address& one : order) {
    if (one == choice_.master()) one = masters_.leader();
  }
  return order;
}

void MasterClient::expect_masters() {
  if (!settings_.keys) return;
  for (const bus::Address& one : masters_.all()) settings_.keys->expect_master(one);
}

Task<> MasterClient::wait_for_turn(RequestWindow::Slot& slot, std::string what, Instant deadline) {
  const Result<> admitted = co_await with_deadline(endpoint_.executor(), deadline, what, slot.admission()).outcome();
  if (!admitted) co_await fail(Code::expired, "{}: earlier changes of this client are still unanswered", what);
}

Result<Duration> MasterClient::after_failure(Tries& tries, const bus::Address& from, const Error& error) {
  // The master logs this refusal of StoreFile under the request's id, so it also settles the earlier attempts.
  if (error.code == Code::sealed) return fail(Error(error));
  if (tries.changes) {
    tries.attempts.failed_with_effect("master " + from, error);
  } else {
    tries.attempts.failed("master " + from, error);
  }
  if (const std::optional<Error> refused = tries.key.after(from, error, masters_.all()))
    return fail(tries.attempts.give_up(*refused));
  const bool lacks_space = SpaceWait::names_full_servers(error);
  // The master itself may have waited for a purge beyond the deadline.
  const bool is_late = space_wait_ && endpoint_.executor().now() >= tries.deadline;
  if (lacks_space && (!waits_for_space() || is_late)) return fail(Error{Code::no_space, error.message, error.why});
  Error last = error;
  // The address of a removed master may have been given to another cluster.
  if (error.code == Code::wrong_cluster && masters_.several()) {
    tries.foreign.insert(from);
    if (tries.foreign.size() < masters_.all().size()) last.code = Code::unreachable;
  }
  if (masters_.several() && is_handshake_refusal(error)) {
    last.code = Code::unreachable;
    if (bus::is_key_refused(error))
      last.message = fmt::format("the master at {} does not know this key; it may still be catching up", from);
  }
  const bool was_refused = tries.outage && tries.outage->cause == Cause::other_protocol;
  if (error.cause == Cause::other_protocol || (error.cause == Cause::no_quorum && !was_refused)) {
    tries.outage = error;
  } else if (!is_away(last.code) && last.code != Code::expired && error.cause != Cause::no_quorum) {
    tries.outage.reset();
  }
  const Instant now = endpoint_.executor().now();
  Rule rule = rule_of(Trying::master, lacks_space ? Code::not_enough_servers : last.code);
  Duration pause{};
  // A master that was alone may have joined others since.
  if (tries.left.empty() && (last.code == Code::not_leader || (masters_.several() && is_away(last.code)))) {
    pause = next_master(tries, from, last);
    rule.in_a_row = 0;
  } else if (tries.left.empty()) {
    pause = tries.backoff.before_next(rule.pause, endpoint_.random(), tries.deadline - now);
  }
  if (!tries.in_a_row.again(last.code, rule) || now + pause >= tries.deadline)
    return fail(tries.attempts.give_up(tries.outage.value_or(last)));
  meter_.note_retry(Meter::Op::metadata, last.code);
  return pause;
}

bool MasterClient::waits_for_space() { return !space_wait_ || !space_wait_->is_over(endpoint_.executor().now()); }

Duration MasterClient::next_master(Tries& tries, const bus::Address& from, const Error& error) {
  static constexpr bus::Retry kPauses{bus::Retry::Kind::jittered, 5ms, 40ms, 0};
  const int attempt = tries.moved++;
  if (error.code == Code::not_leader && !error.why.empty()) {
    masters_.turn_to(error.why.front().server);
    expect_masters();
    // Two that name each other are waiting for an election.
    return attempt < 2 ? Duration::zero() : kPauses.delay(0, endpoint_.random());
  }
  masters_.move_on(from);
  const Instant now = endpoint_.executor().now();
  const Duration for_outage = std::max(std::min(masters_.failing_for(now) / 8, kElectionPauseMax),
                                       std::min(masters_.silent_for(now) / 4, kSilencePauseMax));
  const Duration half_left = std::max<Duration>((tries.deadline - now) / 2, for_outage / 4);
  return std::max(kPauses.delay(std::min(attempt, 8), endpoint_.random()),
                  std::min(endpoint_.random().jitter(for_outage), half_left));
}

void MasterClient::note_reached(const bus::Address& from, const Error* error) {
  const Code code = error == nullptr ? Code::ok : is_handshake_refusal(*error) ? Code::unreachable : error->code;
  const Instant now = endpoint_.executor().now();
  silent_ = code == Code::unreachable || code == Code::lost_link || code == Code::deadline;
  const bool of_group = std::ranges::count(masters_.all(), from) > 0;
  if (!silent_ && of_group && code != Code::expired && on_answer_) on_answer_(from);
  if (code != Code::ok && master_may_recover(code)) {
    choice_.failed(from, now);
    if (of_group && code != Code::expired) masters_.note_failure(!silent_, now);
  } else {
    choice_.answered(from);
    masters_.note_answer(from);
    if (of_group) masters_.note_success();
  }
}

Result<> MasterClient::note_source(const bus::Address& from, std::int64_t behind_ms, Code code) {
  const bool shadow = behind_ms >= 0;
  if (shadow && !settings_.stale_ok) {
    return fail(Code::refused,
                "{} is a shadow of the master, and its answers may be old; add --stale-ok to read from it", from);
  }
  if (code != Code::ok && master_may_recover(code)) return {};  // no answer
  on_shadow_ = shadow;
  if (!shadow) return {};
  const Duration behind = std::chrono::milliseconds(std::min<std::int64_t>(behind_ms, kBehindMax));
  if (!staleness_ || staleness_->behind < behind) staleness_ = Staleness{from, behind};
  return {};
}

Task<> MasterClient::connect(std::string what, Instant deadline) {
  if (chunk_size_ != 0) co_return;
  // Any of them may be the leader, and one handshake after the other would take twice as long.
  if (masters_.several() && masters_.all().size() <= kDialledAtOnce) {
    for (const bus::Address& one : masters_.all()) endpoint_.bus().connect_ahead(one, bus::Bus::Port::control);
  }
  if (settings_.keys) {
    for (const bus::KnownMaster& one : std::vector(settings_.keys->recalled_servers()))
      endpoint_.bus().connect_ahead(one.address, bus::Bus::Port::control);
  }
  bus::Hello hello{"gfs-client " GFS_VERSION};
  bus::Hello::Reply reply = co_await decoded<bus::Hello::Reply>(
      tries(bus::encode_request(hello), std::move(what), deadline, RequestId{}, AnswerFrom::any, {}, {}));
  constexpr std::uint64_t kChunkMax = std::uint64_t{64} << 30;
  if (reply.cluster.nil() || reply.chunk_size == 0 || reply.chunk_size > kChunkMax ||
      reply.chunk_size % kBlockSize != 0) {
    co_await fail(Code::malformed, "master {} answered with cluster {} and chunks of {} bytes", masters_.leader(),
                  reply.cluster, reply.chunk_size);
  }
  endpoint_.set_cluster(reply.cluster);
  (void)masters_.learn(reply);
  expect_masters();
  chunk_size_ = reply.chunk_size;
}

Task<std::optional<bus::Frames>> MasterClient::connect_and_ask(bus::Outgoing message, std::string what,
                                                               Instant deadline) {
  const bus::Address to = masters_.leader();
  const auto behind = std::make_shared<std::int64_t>(-1);
  const bus::CallOptions options{std::min(kPatience, deadline - endpoint_.executor().now()), {}, index_, behind};
  Future<bus::Frames> early = endpoint_.start_call(bus::Peer::at(to), std::move(message), options);
  co_await connect(std::move(what), deadline);
  if (masters_.leader() != to) co_return std::nullopt;
  Result<bus::Frames> reply = co_await std::move(early).outcome();
  if (!reply || *behind >= 0) co_return std::nullopt;
  co_return *std::move(reply);
}

Task<bus::Frames> MasterClient::tries(bus::Outgoing message, std::string what, Instant deadline, RequestId request,
                                      AnswerFrom from, Duration usual, RequestWindow::Slot given) {
  RequestWindow::Slot slot = std::move(given);  // a parameter would last as long as the finished task
  const bool hello = message.kind == bus::Hello::kind;
  // Only a key proves the cluster before Hello has been answered.
  if (!hello && chunk_size_ == 0 && settings_.keys && !settings_.stale_ok && from == AnswerFrom::any &&
      !message.waits) {
    if (std::optional<bus::Frames> reply = co_await connect_and_ask(message, what, deadline))
      co_return *std::move(reply);
  }
  if (!hello && chunk_size_ == 0) co_await connect(what, deadline);
  if (!slot.admitted()) co_await wait_for_turn(slot, what, deadline);
  if (usual == Duration::zero()) usual = settings_.call_deadline;
  if (chunk_size_ != 0) watch_.learn();
  Executor& executor = endpoint_.executor();
  Tries tried{Attempts(std::move(what)), deadline, request.sequence != 0};
  std::map<bus::Address, Error> unreachable;  // in their latest try
  while (true) {
    if (tried.left.empty()) tried.left = to_ask(from);
    const bus::Address to = tried.left.front();
    tried.left.erase(tried.left.begin());
    const Duration patience = tried.left.empty() ? usual : std::min(usual, kPatience);
    auto behind = std::make_shared<std::int64_t>(-1);
    bus::CallOptions options{std::min(patience, deadline - executor.now()), request, index_, behind};
    options.stale_ok = settings_.stale_ok && from == AnswerFrom::any;
    bus::Peer peer = bus::Peer::at(to);
    if (masters_.several() && to == masters_.leader()) watch_.note_call(message.waits);
    const LeaderWatch::Poll poll = message.waits ? watch_.begin_poll(usual - settings_.call_deadline) : nullptr;
    Result<bus::Frames> reply = co_await endpoint_.start_call(std::move(peer), message, options).outcome();
    if (poll && reply) watch_.note_answered(poll);
    const Code code = reply ? Code::ok : reply.error().code;
    note_reached(to, reply ? nullptr : &reply.error());
    if (!hello && from == AnswerFrom::any) co_await note_source(to, *behind, code);
    if (reply) co_return std::move(*reply);
    // The last try can be too short even for a refusal to arrive, so its timeout must not hide the known cause. A
    // change keeps the timeout, because it may have been delivered.
    const bool cut_short = options.deadline <= Duration::zero() || (code == Code::deadline && !tried.changes &&
                                                                    options.deadline < std::min(patience, kPatience));
    if (auto before = unreachable.extract(to); before && cut_short) reply.error() = before.mapped();
    if (code == Code::unreachable) unreachable.emplace(to, reply.error());
    const Duration pause = co_await after_failure(tried, to, reply.error());
    co_await executor.sleep(pause);
  }
}

}  // namespace gfs::client
