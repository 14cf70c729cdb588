// LiveEvents: the recent events that are not in the log, for subscribers that ask for them (bus::ReadEvents::live).
//
// The events of one leadership form a numbered stream. A subscriber sends the id of the last event that it has seen, so a
// lost reply loses nothing, and the master keeps no queue for it. A producer drops an event when a newer one replaces
// it, and the oldest events are evicted at a limit. Nothing is recorded while no subscriber wants it.
//
// An event is delivered only after the logged events that preceded it. Under load, new events are released together
// once in each round, because a reply costs much more than an event in it.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/random.h"
#include "base/runtime/executor.h"
#include "base/runtime/wait_list.h"
#include "master/log/events/event_log.h"

namespace gfs::master {

class LiveEvents {
 public:
  // Each topic has a limit of its own, so that a burst of notices cannot evict sizes.
  enum class Topic : std::uint8_t { sizes, health, notices };

  // `leader` returns the machine and the address of this master.
  LiveEvents(Executor& executor, Random& random, const EventLog& log, std::function<bus::Event()> leader)
      : executor_(executor), random_(random), log_(log), leader_(std::move(leader)) {}
  ~LiveEvents() { executor_.cancel(releasing_); }
  LiveEvents(const LiveEvents&) = delete;
  LiveEvents& operator=(const LiveEvents&) = delete;

  // For producers.

  bool is_wanted(Topic topic) const { return executor_.now() < topics_.at(std::to_underlying(topic)).wanted_until; }
  Task<> wait_until_wanted(Topic topic);
  // Returns the number of the event, for drop().
  std::uint64_t add(Topic topic, bus::Event event);
  void drop(std::uint64_t number);
  // When a producer that polls should ask next, so that its events are released without waiting for another round.
  Instant next_round() const;
  // How many subscribers have come from another leader.
  std::uint64_t takeovers() const { return takeovers_; }

  // For subscribers.

  struct Reader {
    bus::EventFilter filter;
    std::uint64_t after = 0;  // the number of the last event that was examined
  };
  // Starts a request that may last until `until`. invalid_argument: `live` is neither "now" nor an id.
  Result<Reader> begin(std::string_view live, bus::EventFilter filter, Instant until);
  // Skips the events that do not match. Returns the encoding of the next one, if a subscriber that has read the log up
  // to `logged` may have it; else null.
  const Bytes* peek(Reader& reader, const bus::EventPosition& logged) const;
  // Makes the producers of a topic work until some seconds after `until`.
  void want(Topic topic, Instant until);
  std::string id_of(std::uint64_t number) const { return fmt::format("{:016x}-{}", stream_, number); }

  // Called for each event when it is released.
  std::function<void(const bus::Event&)> on_released;

 private:
  struct Entry {
    Topic topic = Topic::notices;
    bus::EventPosition logged;  // the end of the log when the event was added
    bus::Event event;
    Bytes encoded;
    std::size_t cost() const { return sizeof(Entry) + (2 * encoded.size()); }
  };
  struct TopicState {
    Instant wanted_until = Instant::min();
    std::set<std::uint64_t> numbers;
    std::size_t bytes = 0;
  };

  const Entry& append(Topic topic, bus::Event event);
  void release();

  // Set once.
  Executor& executor_;
  Random& random_;
  const EventLog& log_;
  const std::function<bus::Event()> leader_;

  // State.
  std::uint64_t stream_ = 0;  // random; drawn for the first subscriber
  std::uint64_t last_ = 0, released_ = 0;
  std::uint64_t takeovers_ = 0;
  std::map<std::uint64_t, Entry> entries_;
  std::array<TopicState, 3> topics_;
  WaitList<> wanted_;
  TimerId releasing_ = 0;
  Instant released_at_{};
};

}  // namespace gfs::master
