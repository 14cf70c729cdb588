// EventHistory: the recent events that the web page shows, as sentences.
//
// Leases and chunk versions are left out. Events about machines are kept apart from those about files, so that a busy
// writer does not hide a lost server.
//
// Pure.
#pragma once

#include <deque>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "bus/messages/events.h"
#include "bus/messages/monitoring.h"
#include "master/state/state.h"

namespace gfs::master {

class EventHistory {
 public:
  using Event = bus::CopyHistory::Event;
  static constexpr std::size_t kOfMachines = 16, kOfFiles = 6;

  // `state` has just applied the entries that gave these events.
  void note(std::span<const bus::Event> events, const MasterState& state);
  // Remembers the servers' names for the time when they have left the state.
  void note_names(const MasterState& state);
  // Ignores an event that is here already.
  void add(Event event);

  // The newest first.
  const std::deque<Event>& of_machines() const { return machines_; }
  const std::deque<Event>& of_files() const { return files_; }

 private:
  std::string server_name(ServerId server, const MasterState& state) const;

  std::deque<Event> machines_, files_;
  std::map<ServerId, std::string> names_;
};

}  // namespace gfs::master
