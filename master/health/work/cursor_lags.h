// CursorLags: how many of its own events each cursor has yet to process, and how old the first one is.
//
// A cursor's own events are those below its path that its watcher has selected (bus::ReportWatcher). The search continues
// where it stopped, so an event is examined about once for each cursor, and only if the lag is asked for.
//
// Owned by WorkMonitor; lives on its loop.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "master/files/events/event_patterns.h"
#include "master/log/events/event_log.h"

namespace gfs::master {

class CursorLags {
 public:
  struct Lag {
    std::int64_t events = 0;
    WallMs oldest = 0;
  };

  CursorLags(const MasterState& state, EventLog& events, Executor& executor)
      : state_(state), events_(events), executor_(executor) {}

  // Each of these reads a limited number of blocks, so a lag may stay unknown for some calls.
  // Finds the first event of each cursor that has a due time or is failing.
  Task<> find_oldest() { return search_all(false); }
  // Counts the events of all cursors, except those of mirrors.
  Task<> count_all() { return search_all(true); }

  // nullopt: it is not known yet. The count is complete only after count_all().
  std::optional<Lag> lag(const std::string& cursor) const;

 private:
  struct Search {
    bus::EventFilter filter;
    EventPatterns patterns;
    bus::EventPosition from = {}, reached = {};
    bus::EventPosition first = {};  // if `events` is not 0
    WallMs first_time = 0;
    std::int64_t events = 0;
    bool is_known = false;
  };

  Task<> search_all(bool counts);
  // Starts over if the cursor has passed an event that was counted, or selects other events. Null: there is no such cursor.
  Search* update(const std::string& name);
  static void examine(const EventBlock& block, std::int64_t most, Search& search);

  const MasterState& state_;
  EventLog& events_;
  Executor& executor_;
  std::map<std::string, Search> searches_;
};

}  // namespace gfs::master
