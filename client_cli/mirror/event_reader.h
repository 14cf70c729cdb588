// EventReader: turns the source's events into work. An event only says where to look; it is never replayed.
#pragma once

#include "client_cli/mirror/renames.h"

namespace gfs::mirror {

class EventReader {
 public:
  EventReader(Context& context, Transfers& transfers, Renames& renames)
      : context_(context), transfers_(transfers), renames_(renames) {}

  // Reads the events after Backlog::position(), until it has reached `end`. Retries while the source is unavailable.
  // events_lapsed and conflict: the events cannot be continued, and the whole tree must be compared.
  Task<> run(bus::EventPosition end);
  // Finds the logs that are most likely still appended to, so that they are followed after a restart.
  Task<> find_active_logs();
  // Whether the renames that the source has reported so far are known, or as many as may wait.
  bool is_current() const { return current_; }

 private:
  void note(const bus::Event& event, bus::EventPosition since);
  // Returns nothing for a path that is not mirrored.
  std::optional<std::string> name_of(const std::string& path) const;

  Context& context_;
  Transfers& transfers_;
  Renames& renames_;
  bool current_ = false;
};

}  // namespace gfs::mirror
