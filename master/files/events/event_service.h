// EventService: delivers events to subscribers, publishes notices, and keeps the cursors of consumers.
//
// A subscriber asks for the events after a position. If there are none, its call waits. So an idle subscriber costs the
// memory of one call and an answer every few seconds, and one that does not ask costs nothing. Each new event is
// compared with the filters of the waiting calls, so no search is needed after a long silence.
//
// New events are shown to all subscribers together, after a short pause that grows with the load. So under load one
// answer brings many events, and subscribers that want the same share it.
//
// Owned by Master; lives on its loop.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/events.h"
#include "master/files/events/live_events.h"
#include "master/log/events/event_log.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class EventService {
 public:
  struct Settings {
    std::size_t waiting_max = 4096;  // subscribers
    Duration gather = 1ms;           // the pause between deliveries of new events ...
    Duration gather_max = 20ms;      // ... and its limit under load
  };

  EventService(const MasterState& state, Journal& journal, EventLog& events, LiveEvents& live, Settings settings)
      : state_(state),
        journal_(journal),
        events_(events),
        live_(live),
        settings_(std::move(settings)),
        noted_(events.last()) {}
  ~EventService() {
    if (showing_ != 0) endpoint_->executor().cancel(showing_);
  }

  // Sets the fields that bus::ListCursors::with_lags asks for. May be empty.
  std::function<Task<>(bus::ListCursors::Reply&)> add_lags;

  void serve(bus::Endpoint& endpoint);
  // Runs for ever. Every second it publishes the end of the log.
  Task<> run();

  // These events were just added to the event log.
  void note(const std::vector<bus::Event>& events);
  // Publishes something that is not in the log. Subscribers of live events get it too.
  void notice(bus::Event event);
  void notice_of_chunk(std::string kind, ChunkHandle handle, ServerId server = {});

  Task<bus::ReadEvents::Reply> read(bus::ReadEvents ask, bus::Caller caller);
  Task<bus::SetCursor::Reply> set_cursor(bus::SetCursor ask, bus::Caller caller);
  Task<bus::Done> remove_cursor(bus::RemoveCursor ask, bus::Caller caller);
  Task<bus::ListCursors::Reply> list_cursors(bus::ListCursors ask, bus::Caller caller);

  std::size_t waiting() const { return waiting_.size(); }

 private:
  // A waiting call; lives in its coroutine's frame.
  struct Waiting {
    const bus::EventFilter& filter;
    bus::EventPosition& at;  // everything up to here was compared
    bool live = false;       // live events wake it too
    Promise<void> woken;
  };
  using Key = std::pair<std::string, std::uint64_t>;  // the wanted path, and a unique number
  struct Place {
    EventService& service;
    Key key;
    TimerId timer = 0;
    ~Place();
  };
  // The contents of an answer so far.
  struct Found {
    bus::EventPosition at;
    std::string events;
    std::uint32_t count = 0;
    bool full = false;
  };
  // A recent answer with events. Subscribers with the same position and filter get it, too.
  struct Answer {
    bus::EventPosition after;
    bus::EventFilter filter;
    std::size_t bytes = 0;  // its limit
    bool full = false;
    bus::ReadEvents::Reply reply;
    Bytes packed;  // the compressed payload, once a caller could use it
  };

  // The logged events, as every subscriber may see them. It stops waiting when `live`, which may be null, has an event.
  Task<bus::ReadEvents::Reply> read_logged(bus::ReadEvents ask, Instant until, LiveEvents::Reader* live);
  void append_live(LiveEvents::Reader& reader, std::size_t bytes, bus::ReadEvents::Reply& reply) const;
  bool is_heard() const { return endpoint_->bus().heard() || live_.is_wanted(LiveEvents::Topic::notices); }
  Result<bus::EventPosition> begin_of(bus::ReadFrom from, const bus::EventPosition& given,
                                      const std::string& name) const;
  Result<> check_kept(const bus::EventPosition& at) const;
  void take(const EventBlock& block, const bus::EventFilter& filter, std::size_t bytes, Found& found) const;
  Task<> wait(const bus::EventFilter& filter, bus::EventPosition& at, Instant until, bool live);
  Answer* answer_for(const bus::EventPosition& after, const bus::EventFilter& filter, std::size_t bytes);
  bus::ReadEvents::Reply again(Answer& answer, bool may_pack) const;
  // Waits until the newest events are shown to all subscribers.
  Task<> shown(Instant until);
  void show_soon();
  Instant show_not_before() const;
  void pace(std::size_t answers);
  void publish(const bus::Event& event);
  void wake(const bus::Event& event);
  void wake(const bus::Event& event, const std::string& first, const std::string& last);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  EventLog& events_;
  LiveEvents& live_;
  const Settings settings_;
  bus::Endpoint* endpoint_ = nullptr;

  // State.
  std::uint64_t last_place_ = 0;
  std::map<Key, Waiting*> waiting_;
  bus::EventPosition noted_;          // events up to here were compared with the waiting calls
  bus::EventPosition shown_;          // later events are not delivered yet
  std::vector<Promise<void>> woken_;  // calls that get their answers together ...
  TimerId showing_ = 0;               // ... when this timer fires
  Instant last_shown_{};
  Duration gather_ = settings_.gather;
  std::size_t since_shown_ = 0;  // events
  std::array<Answer, 4> answers_;
  std::size_t next_answer_ = 0;
};

}  // namespace gfs::master
