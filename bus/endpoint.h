// Endpoint: typed calls on a node's Bus, with deadlines, request ids, roles and limits.
//
//   Stat ask{"/readme"};
//   FileInfo info = co_await endpoint.call(Peer::at(master), ask);          // Task<Stat::Reply>
//
//   endpoint.serve<&FileService::stat>(service);                            // Task<FileInfo> stat(Stat, Caller)
//
// * A call always ends: with the reply, with the server's error, or with unreachable (nothing left this process),
//   lost_link or deadline (may have happened). The request carries the remaining time: a server does not start expired
//   work (expired), and cancels a handler when its deadline passes.
// * The deadline of a call that waits for bulk data or a disk follows its progress (CallOptions::longest). If the caller
//   stops waiting, the server is notified and does not send the reply.
// * Replies are matched by correlation id. Late ones are dropped and counted.
// * Refused with an answer, counted and logged: an unknown kind, a wrong cluster or protocol version, a role that may
//   not send the kind, a body that does not decode, expired work, a message for another server.
// * Dropped, counted and logged: messages whose envelope does not decode, and replies from a peer that was not asked.
// * Limits: calls in flight and running handlers (Options). Beyond them: overloaded.
// * Both ends of a call or push are spans of the trace that the sender works for, unless it waits for news.
// * A message with a member `Bytes payload` carries it in a frame of its own.
//
// Owned by a composition root; lives on its executor's thread. Services outlive it, or stop() is called before they
// end.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/random.h"
#include "base/runtime/executor.h"
#include "base/runtime/task.h"
#include "base/runtime/task_group.h"
#include "base/trace/span.h"
#include "bus/bus.h"
#include "bus/codec/codec.h"
#include "bus/deadlines.h"
#include "bus/envelope.h"
#include "bus/flow/progress_notices.h"
#include "bus/handler.h"
#include "bus/late_answers.h"
#include "bus/leader_requests.h"
#include "bus/messages/client/master.h"
#include "bus/messages/types.h"
#include "bus/pending_calls.h"
#include "bus/security/key_limits.h"

namespace gfs::bus {

struct CallOptions {
  Duration deadline = 5s;
  RequestId request;  // nil client: none (not a mutation)
  // Receives the log index of the state that the answer shows, also with an error. Unchanged without an answer, or if
  // the peer has no log.
  std::shared_ptr<std::uint64_t> index;
  // Receives how far the shadow that answered is behind its master, also with an error; below 0: it is no shadow.
  // Unchanged without an answer.
  std::shared_ptr<std::int64_t> behind_ms;
  // The server that the request is for. An address may lead elsewhere: to this machine itself, or to a board that got
  // the address since. Any other server answers unreachable and changes nothing. Nil: whoever is there.
  ServerId receiver = {};
  // If this is above `deadline`, the call lasts up to this long, and ends only after `deadline` without progress
  // (pending_calls.h). The default is the message's own `longest`, if it declares one.
  Duration longest = {};
  std::string ticket = {};  // ChunkLayout::ticket
  bool stale_ok = false;    // Envelope::stale_ok
};

struct EndpointCounters {
  std::uint64_t calls = 0, served = 0, late_replies = 0, deadlines = 0;
  std::uint64_t refused = 0;                        // refused and dropped messages, as listed above
  std::uint64_t withdrawn = 0;                      // answers that were not sent, as nobody waited for them any more
  std::array<std::uint64_t, 6> sent{}, received{};  // messages, by MessageType
};

template <class M>
concept CarriesPayload = requires(M& m) {
  { m.payload } -> std::same_as<Bytes&>;
};

template <class M>
concept WaitsForNews = requires(const M& m) { m.wait_ms; };

template <class S, class M>
Task<EncodedReply> run_handler(S& service, Task<typename M::Reply> (S::*method)(M, Caller), M ask, Caller caller) {
  typename M::Reply reply = co_await (service.*method)(std::move(ask), std::move(caller));
  EncodedReply answer;
  answer.body = encode(reply);
  if constexpr (CarriesPayload<typename M::Reply>) answer.payload = std::move(reply.payload);
  co_return answer;
}

// An encoded message that is ready to be sent.
struct Outgoing {
  std::string_view kind;
  Bytes body;
  Bytes payload;
  ServerId receiver = {};
  Role role = {};      // 0: this node's
  bool waits = false;  // for news
  Duration longest = {};
};

template <class M>
Outgoing encode_request(M& ask) {
  Outgoing out{M::kind, encode(ask), {}};
  if constexpr (CarriesPayload<M>) out.payload = std::move(ask.payload);
  if constexpr (WaitsForNews<M>) out.waits = ask.wait_ms > 0;
  if constexpr (requires { M::longest; }) out.longest = out.waits ? Duration::zero() : M::longest;
  return out;
}

class Endpoint final : public Bus::Receiver {
 public:
  struct Options {
    Role role = kClient;
    std::string program;                     // for Hello and logs: "gfs-master 0.8.0"
    std::size_t calls_max = 65536;           // in flight
    std::size_t handlers_max = 8192;         // running; with keys, those for one client at most half as many, ...
    std::uint64_t asked_max = 128ull << 20;  // ... with at most so many bytes of requests
    bool seeks = false;                      // it goes to the leader of a group itself
    std::uint32_t protocol = kProtocolVersion;
  };

  Endpoint(Executor& executor, Random& random, Bus& bus, Options options);
  ~Endpoint() override;

  // Nil until known (a client's first call is Hello). A server that has one refuses envelopes of another cluster.
  void set_cluster(ClusterId cluster) { cluster_ = cluster; }
  ClusterId cluster() const { return cluster_; }
  // This node, if it is a chunkserver: it refuses messages that name another one.
  void set_self(ServerId self) { self_ = self; }
  ServerId self() const { return self_; }
  // Imitates another version of gfs.
  void set_protocol(std::uint32_t protocol) { options_.protocol = protocol; }
  // Called for each request or cast that is refused for its protocol number.
  void on_other_protocol(std::function<void(const OtherProtocol&)> observer) {
    protocol_observer_ = std::move(observer);
  }
  // The log index for the answers of this node, if it is a master.
  void set_index(std::function<std::uint64_t()> index) { index_ = std::move(index); }
  // Checks the sender of each order (a message that only masters may send), as its role is only its own claim.
  void guard_orders(std::function<Result<>(const Peer& from)> guard) { order_guard_ = std::move(guard); }
  // In a cluster with keys: called with the client and the key of each change, before it is served.
  void on_change(std::function<void(ClientId, const Identity&)> observer) { change_observer_ = std::move(observer); }
  // In a cluster with keys: checks what a key that is limited to a directory asks for. Without it such a key may ask for
  // nothing that has a place.
  using Limit = KeyLimits::ScopeCheck;
  void set_limit(Limit limit) { limits_.set_scope_check(std::move(limit)); }
  // Called for each request, reply and push of a client. The identity is null in a cluster without keys.
  struct Usage {
    std::uint64_t requests = 0, bytes_received = 0, bytes_sent = 0;
  };
  using UsageObserver = std::function<void(const Identity*, const Usage&)>;
  void on_usage(UsageObserver observer) { usage_observer_ = std::move(observer); }
  // Decides whether the work on a request advances, given its chunk (0: none). Without it, no handler outlasts its
  // first deadline.
  void set_progress_check(std::function<bool(ChunkHandle)> advances) { advances_ = std::move(advances); }
  // For a shadow: how far it is behind its master, in ms. Every answer carries it.
  void set_behind(std::function<std::int64_t()> behind_ms) { behind_ms_ = std::move(behind_ms); }
  Executor& executor() { return executor_; }
  Random& random() { return random_; }
  Bus& bus() { return bus_; }
  const std::string& program() const { return options_.program; }

  template <class M>
  Task<typename M::Reply> call(Peer to, M ask, CallOptions options = {}) {
    Frames frames = co_await start_call(std::move(to), encode_request(ask), std::move(options));
    typename M::Reply reply = co_await decode<typename M::Reply>(frames.body);
    if constexpr (CarriesPayload<typename M::Reply>) reply.payload = std::move(frames.payload);
    co_return reply;
  }

  // The same for a request that is already encoded.
  Future<Frames> start_call(Peer to, Outgoing out, CallOptions options);

  // For a caller that has destroyed calls with `longest`: tells the peer that nobody waits for their answers.
  void let_go(const Address& peer) { calls_.drop_abandoned(peer); }
  // Whether the answer to a call that began then may be on its way: something came from the peer since `seen` (at first:
  // within this time), and no call that began later was answered. `seen` is renewed.
  bool coming(const Address& peer, Instant begun, Duration within, Bus::Traffic& seen) const {
    return calls_.coming(peer, begun, within, seen);
  }

  // When a call of this kind last made progress while it was waiting; Instant::min() if none has.
  Instant last_progress(std::string_view kind) const { return calls_.last_progress(kind); }
  // When the peer last sent a reply or a notice; Instant::min() if it has not.
  Instant last_heard(const Peer& peer) const { return calls_.last_heard(peer); }

  // When the oldest call to this peer began that still waits for its answer; of those that began after `after`.
  // `long_polls`: whether calls that wait for news count.
  std::optional<Instant> waits_since(const Peer& peer, Instant after = {}, bool long_polls = true) const {
    return calls_.waits_since(peer, after, long_polls);
  }
  // Ends the calls to this peer, without an answer.
  void end_calls(const Peer& peer, Code code, std::string_view why) { calls_.end_all(peer, code, why, Cause::unknown); }

  // One way on the control conversation, without an answer. `receiver`: as in CallOptions.
  template <class M>
  Result<> cast(const Peer& to, M message, ServerId receiver = {}) {
    Outgoing out{M::kind, encode(message), {}, receiver};
    if constexpr (CarriesPayload<M>) out.payload = std::move(message.payload);
    return send_cast(to, std::move(out));
  }

  // One way on the pipeline, to a data address.
  template <class M>
  Result<> push(const Address& to, M message, ServerId receiver = {}) {
    Outgoing out{M::kind, encode(message), std::move(message.payload), receiver};
    return send_push(to, std::move(out));
  }

  template <class M>
  Result<> publish(std::string topic, const M& message) {
    return send_event(std::move(topic), Outgoing{M::kind, encode(message), {}});
  }

  // Handler: void(const Address& publisher, const std::string& topic, M message). One per message kind.
  template <class M>
  Result<> subscribe(const Address& publisher, std::string prefix,
                     std::function<void(const Address&, const std::string&, M)> handler) {
    event_handlers_[std::string(M::kind)] = [handler = std::move(handler)](const Address& from,
                                                                           const std::string& topic,
                                                                           const Frames& frames) -> Result<> {
      Result<M> message = decode<M>(frames.body);
      if (!message) return fail(std::move(message));
      handler(from, topic, std::move(*message));
      return {};
    };
    return bus_.subscribe(publisher, std::move(prefix));
  }

  // Task<M::Reply> S::method(M, Caller), for calls. It serves casts of M, too; their reply is dropped.
  template <auto method, class S>
  void serve(S& service) {
    serve_method(service, method);
  }

  // void S::method(M), for messages of the pipeline, in the order of their arrival. Must not block.
  template <auto method, class S>
  void serve_data(S& service) {
    serve_data_method(service, method);
  }

  // The handlers that `add` registers with serve() get only requests with `stale_ok` that have no other handler, and only
  // while `behind_ms` is not negative. Their replies carry that age.
  void serve_stale(const std::function<void()>& add, std::function<std::int64_t()> behind_ms);

  // The requests that this node serves only while it leads its group.
  LeaderRequests& leader() { return leader_; }

  // Gets requests of kinds that this node does not serve now. False: they are refused.
  using Elsewhere = std::function<bool(const Peer& from, const Envelope& header, const Frames& frames)>;
  void set_elsewhere(Elsewhere elsewhere) { elsewhere_ = std::move(elsewhere); }
  // For such a request: has another node answer it ...
  void pass_on(const Address& to, const Peer& from, Envelope header, Frames frames);
  // ... or refuses it.
  void decline(const Peer& from, const Envelope& header, const Error& why);

  // Called once for each dialled connection that failed or broke, after its calls have ended.
  void on_link_lost(std::function<void(const Peer&, const LinkLoss&)> observer) {
    link_observer_ = std::move(observer);
  }

  // Cancels all handlers and ignores all further messages. Calls in flight do not end: their callers must be gone
  // first. The destructor of a composition root calls it first.
  void stop();

  EndpointCounters counters() const;
  // By kind; those that were never asked for, too.
  const std::map<std::string, Served, std::less<>>& served() const { return served_; }
  std::size_t running() const { return handlers_.size(); }

  // Bus::Receiver
  void on_message(const Peer& from, Frames frames) override;
  void on_data(Frames frames) override;
  void on_event(const Address& publisher, std::string topic, Frames frames) override;
  void on_link_lost(const Peer& peer, const LinkLoss& loss) override;
  void on_room(const Peer& peer) override;
  bool awaits_reply(const Peer& peer) const override { return waits_since(peer).has_value(); }

 private:
  struct DataMethod {
    Roles senders = 0;
    std::function<Result<>(const Frames&)> run;
  };
  class Serving;

  Result<> send_cast(const Peer& to, Outgoing out);
  Result<> send_push(const Address& to, Outgoing out);
  Result<> send_event(std::string topic, Outgoing out);

  Envelope envelope(MessageType type, std::string_view kind, ServerId receiver = {});
  // Whether a message with this envelope is accepted.
  // `known`: its sender's key was let in, so it belongs to this cluster.
  Result<> admit(const Envelope& header, Roles senders, bool known) const;
  void refuse(const std::string& from, std::string_view kind, const Error& error);
  Task<EncodedReply> ask_for(Address to, Envelope header, Frames frames, Duration left,
                             std::shared_ptr<std::uint64_t> index);
  // Serves a request of this node's protocol or of the public one, and refuses any other.
  void on_any_request(const Peer& from, Envelope header, Frames frames);
  void on_request(const Peer& from, Envelope header, Frames frames);
  Envelope reply_to(const Peer& peer, std::string_view kind);
  void note_usage(Roles role, const Identity* sender, const Usage& usage) const {
    if (usage_observer_ && (role & kAnyClient) != 0) usage_observer_(sender, usage);
  }
  void on_reply(const Peer& from, Envelope header, Frames frames);
  void give_up(const Address& peer, std::vector<std::uint64_t> ids);
  void answer(const Peer& to, std::uint64_t id, std::uint64_t index, Result<EncodedReply> result,
              std::int64_t behind_ms = -1, ProgressNotices::Watch watch = {});
  ProgressNotices::Hooks notice_hooks();
  void cancel_handler(std::uint64_t task);

  template <class S, class M>
  void serve_method(S& service, Task<typename M::Reply> (S::*method)(M, Caller)) {
    auto run = [this, &service, method](Frames frames, Caller caller) -> Result<Handler::Work> {
      Result<M> ask = decode<M>(frames.body);
      if (!ask) return fail(std::move(ask));
      if (caller.sender && !caller.sender->path.empty()) {
        std::optional<Places> places;
        if constexpr (requires { ask->places(); }) places = ask->places();
        Result<> allowed = limits_.check_scope(M::kind, places, caller);
        if (!allowed) return fail(std::move(allowed));
      }
      if constexpr (CarriesPayload<M>) ask->payload = std::move(frames.payload);
      ChunkHandle chunk;
      if constexpr (requires { chunk = ask->handle; }) chunk = ask->handle;
      return Handler::Work{run_handler<S, M>(service, method, std::move(*ask), std::move(caller)), chunk};
    };
    add_method(M::kind, Handler{M::senders, senders_with_keys<M>(), run, WaitsForNews<M>, nullptr, M::kind.data()});
  }
  template <class S, class M>
  void serve_data_method(S& service, void (S::*method)(M)) {
    data_methods_[std::string(M::kind)] = DataMethod{M::senders, [&service, method](const Frames& frames) -> Result<> {
                                                       Result<M> message = decode<M>(frames.body);
                                                       if (!message) return fail(std::move(message));
                                                       message->payload = frames.payload;
                                                       (service.*method)(std::move(*message));
                                                       return {};
                                                     }};
  }
  void add_method(std::string_view kind, Handler method);

  // Set once.
  Executor& executor_;
  Random& random_;
  Bus& bus_;
  Options options_;
  ClusterId cluster_;
  ServerId self_;  // nil: no chunkserver
  std::function<std::uint64_t()> index_;
  std::function<Result<>(const Peer&)> order_guard_;
  std::function<void(ClientId, const Identity&)> change_observer_;
  std::function<std::int64_t()> behind_ms_, stale_behind_ms_;
  std::function<void(const OtherProtocol&)> protocol_observer_;
  Elsewhere elsewhere_;
  std::function<bool(ChunkHandle)> advances_;
  UsageObserver usage_observer_;

  // State.
  bool stopped_ = false;
  PendingCalls calls_;
  LeaderRequests leader_;
  KeyLimits limits_;
  ProgressNotices notices_{executor_, notice_hooks()};
  LateAnswers late_;
  Deadlines handler_deadlines_;  // of the tasks in handlers_ that get no notices
  std::uint64_t next_correlation_ = 1;
  std::map<std::string, Served, std::less<>> served_;
  std::map<std::string, Handler, std::less<>> methods_, stale_methods_;
  std::set<std::string, std::less<>> passed_kinds_;
  std::map<std::string, DataMethod, std::less<>> data_methods_;
  std::map<std::string, std::function<Result<>(const Address&, const std::string&, const Frames&)>, std::less<>>
      event_handlers_;
  std::function<void(const Peer&, const LinkLoss&)> link_observer_;
  EndpointCounters counters_;
  TaskGroup handlers_;
};

}  // namespace gfs::bus
