// Subscriber: reads events from the master's log: in order, each once, none missed.
//
// It keeps the position of the last event it gave and asks for those after it. So after a lost link, a restart of the
// master or a pause of a day it simply asks again. With a cursor the master keeps the position, too, and the next
// process continues after the events that this one acknowledged.
//
// Live events (Event::is_live) come between the logged ones if the subscription asks for them. They have no position, so
// they affect neither at() nor the cursor.
//
// Used on the Filesystem's thread. The Filesystem outlives it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client_cli/client/filesystem.h"

namespace gfs::client {

struct Subscription {
  bus::EventFilter filter;
  bus::ReadFrom from = bus::ReadFrom::now;  // or `after`, the oldest, the cursor
  bus::EventPosition after;
  // The cursor of this name is used if it exists, else created where `from` says. Empty: no cursor.
  // Calls fail with already_exists if the cursor belongs to another path than that of the filter.
  std::string cursor;
  std::uint32_t bytes = 1 << 20;  // of events in one answer, at most; but always one event
  Duration wait = 5s;             // next() gives nothing if there was no event for this long; at most 30 s
  bool live = false;              // next() also gives live events
  // For the lag of the cursor, as in bus::ReportWatcher. The caller applies the patterns itself.
  bus::GroupRules patterns = {};
  std::int64_t due_ms = bus::kKeepDue;
  std::function<void()> on_unrecorded = {};  // is called at the start if the key may not report them
};

class Subscriber {
 public:
  Subscriber(Filesystem& filesystem, Subscription subscription);

  // The next events; empty if nothing happened while the master was reachable. May be called again after an error such
  // as unavailable or unreachable (the master was away for longer than an operation's deadline), and continues where it
  // was. events_lapsed: the events after at() are not kept any more; the message names the oldest position.
  Task<std::vector<bus::Event>> next() { return next(subscription_.wait); }
  // The same, but waits at most this long for an event.
  Task<std::vector<bus::Event>> next(Duration wait);

  // The position of the last event that next() gave.
  const bus::EventPosition& at() const { return subscription_.after; }

  // The events up to `through` are processed: moves the cursor there, unless it is there already. The client's appends are
  // synced first. io_error: some of them were lost, so a new Subscriber must process the events again.
  Task<> acknowledge(bus::EventPosition through);
  // Tells the master how the deliveries of the cursor's events go.
  Task<> report(bus::ReportWatcher::Deliveries deliveries, std::uint32_t dead_letters = 0);

 private:
  Task<> begin();
  Task<> begin_live();
  // Repeats a report that has failed, at most once a minute.
  Task<> repeat_report();
  // The path that the cursor belongs to.
  std::string path() const { return subscription_.filter.path.empty() ? "/" : subscription_.filter.path; }

  Filesystem& filesystem_;
  Subscription subscription_;
  std::uint64_t losses_;  // of appends, when it was created
  bool begun_ = false;
  std::string live_;  // bus::ReadEvents::live
  bus::EventPosition acknowledged_;
  bus::ReportWatcher::Deliveries deliveries_ = bus::ReportWatcher::Deliveries::unknown;
  std::optional<Instant> report_again_at_;  // while the master has not recorded the last report
};

// Unpacks the events of an answer; malformed if it cannot.
Result<std::vector<bus::Event>> events_of(const bus::ReadEvents::Reply& reply);

}  // namespace gfs::client
