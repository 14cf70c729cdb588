// MasterClient: the client's calls to the master. The first is Hello, which gives the cluster's id and the chunk size.
// Calls are repeated within the operation's deadline, depending on the kind of error.
//
// A mutation keeps its RequestId over its tries, so the master executes it once. The final error lists each failed try.
//
// use_request() gives the next change() the id of an earlier one, perhaps of another process. If the earlier one was a
// different request, the master refuses, and the error is conflict.
//
// In a group of masters it goes to the one that leads: it asks any of them, and follows what they say. While none
// leads, the pauses between its tries grow, for all its calls together.
//
// With Settings::stale_ok a question goes to a shadow when the master does not answer; a change never does. A master
// that has no leader then answers as a shadow would.
//
// Owned by Context; one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/client/master.h"
#include "client_cli/client/cluster/key_verdict.h"
#include "client_cli/client/cluster/leader_watch.h"
#include "client_cli/client/cluster/master_choice.h"
#include "client_cli/client/cluster/master_group.h"
#include "client_cli/client/cluster/meter.h"
#include "client_cli/client/cluster/request_window.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/cluster/space_wait.h"
#include "client_cli/client/settings.h"

namespace gfs::client {

class MasterClient {
 public:
  MasterClient(bus::Endpoint& endpoint, const Settings& settings)
      : endpoint_(endpoint),
        settings_(settings),
        client_(ClientId::random(endpoint.random())),
        masters_(settings.master),
        watch_(endpoint, masters_, IdlePace::of(settings), [this] { expect_masters(); }),
        choice_(masters_.leader(), settings.stale_ok ? settings.shadows : std::vector<bus::Address>()) {
    expect_masters();
  }

  // Called with each master that answers, so that other parts of the client ask the same one.
  void on_answer(std::function<void(const bus::Address&)> observer) { on_answer_ = std::move(observer); }

  // The master that leads, as far as known.
  const bus::Address& address() const { return masters_.leader(); }

  // All that it knows of.
  std::vector<bus::Address> addresses() const { return masters_.all(); }
  // From now on, calls fail with no_space if the cluster stays full, instead of with a temporary error.
  void limit_wait_for_space() { space_wait_.emplace(); }
  // Notes that servers were full, and returns whether to try again. Purging often frees space within seconds.
  bool waits_for_space();
  Meter& meter() { return meter_; }

  // A fresh id; all tries of one mutation use the same.
  RequestId next_request() { return last_request_ = fresh_request(); }
  RequestId last_request() const { return last_request_; }
  // Another part of the client sent a mutation under this id.
  void note_request(RequestId request) { last_request_ = request; }
  void use_request(RequestId request) { given_ = request; }
  ClientId client() const { return client_; }
  bool used() const { return last_sequence_ > 0; }  // an id of this client was given out
  std::uint64_t last_index() const { return *index_; }
  // An earlier answer, of this index, is given to the caller after all.
  void return_to_index(std::uint64_t index) { *index_ = index; }
  std::optional<Staleness> take_staleness() { return std::exchange(staleness_, std::nullopt); }
  // The latest answer to a question came from a shadow.
  bool on_shadow() const { return on_shadow_; }
  // Nothing has been heard of it yet, or the latest try was in vain.
  bool silent() const { return silent_; }

  // Sends Hello until it is answered; does nothing once connected.
  Task<> connect(std::string what, Instant deadline);
  std::uint64_t chunk_size() const { return chunk_size_; }  // after connect()

  // Who may answer a question. Only the master, if a change depends on the answer or nobody else knows it.
  enum class AnswerFrom : std::uint8_t { any, master };
  // `patience`: the deadline of one try; zero: Settings::call_deadline.
  template <class M>
  Task<typename M::Reply> ask(M message, std::string what, Instant deadline, AnswerFrom from = AnswerFrom::any,
                              Duration patience = {}) {
    return repeat<M>(std::move(message), std::move(what), deadline, RequestId{}, from, patience);
  }
  template <class M>
  Task<typename M::Reply> change(M message, std::string what, Instant deadline, Duration patience = {}) {
    if (given_) {
      last_request_ = *std::exchange(given_, {});
      return change_as<M>(std::move(message), std::move(what), deadline, last_request_, patience);
    }
    return repeat<M>(std::move(message), std::move(what), deadline, next_request(), AnswerFrom::master, patience);
  }
  // Repeats a change that the master has reported to be still in progress.
  template <class M>
  Task<typename M::Reply> change_again(M message, std::string what, Instant deadline, RequestId request,
                                       Duration patience) {
    return repeat<M>(std::move(message), std::move(what), deadline, request, AnswerFrom::master, patience);
  }
  // A change that is a step of another one; use_request() is meant for that other one.
  template <class M>
  Task<typename M::Reply> change_aside(M message, std::string what, Instant deadline) {
    return repeat<M>(std::move(message), std::move(what), deadline, fresh_request(), AnswerFrom::master);
  }

 private:
  // The deadline of a try while there is another node to ask.
  static constexpr Duration kPatience = 1s;

  // Another master may lead by now.
  static bool is_away(Code code) {
    return code == Code::unreachable || code == Code::lost_link || code == Code::deadline ||
           code == Code::shutting_down;
  }
  // Who may answer, the best first.
  std::vector<bus::Address> to_ask(AnswerFrom from) const;
  // The tries of one call.
  struct Tries {
    Attempts attempts;
    Instant deadline;
    bool changes = false;
    std::vector<bus::Address> left = {};  // to be asked before the next pause
    Backoff backoff = {};
    InARow in_a_row = {};
    int moved = 0;
    KeyVerdict key = {};
    std::set<bus::Address> foreign = {};  // addresses at which another cluster has answered
    std::optional<Error> outage = {};     // a lost quorum or another version, which says more than a silent master
  };
  // Returns the pause before the next try, or the call's final error.
  Result<Duration> after_failure(Tries& tries, const bus::Address& from, const Error& error);
  // After a failed try in a group: chooses the next master. Returns the pause before it.
  Duration next_master(Tries& tries, const bus::Address& from, const Error& error);
  Task<> wait_for_turn(RequestWindow::Slot& slot, std::string what, Instant deadline);
  void expect_masters();

  // Notes for MasterChoice whether `from` answered (with a result or an error).
  void note_reached(const bus::Address& from, const Error* error);
  // Notes whether an answer came from a shadow. refused: it did, and Settings::stale_ok is not set.
  Result<> note_source(const bus::Address& from, std::int64_t behind_ms, Code code);

  RequestId fresh_request() { return {client_, ++last_sequence_}; }

  template <class M>
  Task<typename M::Reply> repeat(M message, std::string what, Instant deadline, RequestId request, AnswerFrom from,
                                 Duration patience = {}) {
    bus::Outgoing out = bus::encode_request(message);
    const bool waits = out.waits;  // for news: that is no latency
    RequestWindow::Slot slot = request.sequence != 0 ? window_.take() : RequestWindow::Slot();
    auto task = decoded<typename M::Reply>(
        tries(std::move(out), std::move(what), deadline, request, from, patience, std::move(slot)));
    return waits ? std::move(task) : meter_.measure(Meter::Op::metadata, std::move(task));
  }

  template <class M>
  Task<typename M::Reply> change_as(M message, std::string what, Instant deadline, RequestId request,
                                    Duration patience) {
    Result<typename M::Reply> reply =
        co_await repeat<M>(std::move(message), std::move(what), deadline, request, AnswerFrom::master, patience)
            .outcome();
    if (!reply && reply.error().code == Code::invalid_argument) reply.error().code = Code::conflict;
    co_return std::move(reply);
  }

  template <class Reply>
  static Task<Reply> decoded(Task<bus::Frames> call) {
    bus::Frames frames = co_await std::move(call);
    Result<Reply> reply = bus::decode<Reply>(frames.body);
    if constexpr (bus::CarriesPayload<Reply>) {
      if (reply) reply->payload = std::move(frames.payload);
    }
    co_return std::move(reply);
  }

  // Sends a question together with Hello. Returns nothing unless the leader has answered it successfully.
  Task<std::optional<bus::Frames>> connect_and_ask(bus::Outgoing message, std::string what, Instant deadline);
  // Sends the request until a master replies. `usual`: the deadline of one try, or zero.
  Task<bus::Frames> tries(bus::Outgoing message, std::string what, Instant deadline, RequestId request, AnswerFrom from,
                          Duration usual, RequestWindow::Slot given);

  bus::Endpoint& endpoint_;
  const Settings& settings_;
  Meter meter_{endpoint_.executor()};
  const ClientId client_;
  std::uint64_t last_sequence_ = 0;
  RequestId last_request_;
  std::optional<RequestId> given_;  // for the next change
  const std::shared_ptr<std::uint64_t> index_ = std::make_shared<std::uint64_t>(0);
  std::uint64_t chunk_size_ = 0;  // 0: not connected yet
  MasterGroup masters_;
  LeaderWatch watch_;
  MasterChoice choice_;
  RequestWindow window_;
  std::function<void(const bus::Address&)> on_answer_;
  std::optional<SpaceWait> space_wait_;
  bool on_shadow_ = false;
  bool silent_ = true;
  std::optional<Staleness> staleness_;
};

}  // namespace gfs::client
