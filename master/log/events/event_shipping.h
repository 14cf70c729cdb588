// EventShipping: sends past events to new or lagging members of a group. These start from a checkpoint, so they cannot
// derive earlier events from the log. Without them, subscribers would miss events when such a master becomes the
// leader.
//
// Owned by Replica; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/cluster/masters.h"
#include "master/log/events/event_log.h"

namespace gfs::master {

class EventShipping {
 public:
  explicit EventShipping(EventLog& events) : events_(events) {}

  void serve(bus::Endpoint& endpoint) { endpoint.serve<&EventShipping::fetch>(*this); }
  Task<bus::FetchEvents::Reply> fetch(bus::FetchEvents ask, bus::Caller caller);

 private:
  EventLog& events_;
};

// Fetches the missing events up to `through` from another master, and stores them durably. Fails with unavailable if
// that master lacks them. Safe to retry.
Task<> fetch_events(bus::Endpoint& endpoint, bus::Peer from, EventLog& events, bus::EventPosition through);

// Replaces the events with those of the other masters, if their history begins before `before`. Returns
// whether it did.
Task<bool> refetch_events(bus::Endpoint& endpoint, std::vector<bus::Address> masters, EventLog& events,
                          bus::EventPosition before);

}  // namespace gfs::master
