// DirectoryScrubber: verifies the files of a running master, and replaces damaged ones before a start needs them.
//
// The state in memory is intact, so a single master can do this too. Small files are written again. A damaged log
// segment or checkpoint is replaced by a new segment and two new checkpoints, after which all older files are removed
// as usual. Only past events have to come from another master.
//
// Owned by LogPart; lives on its loop.
#pragma once

#include <string>

#include "base/runtime/task.h"
#include "base/time.h"
#include "master/log/events/event_log.h"
#include "master/log/journal/log_store.h"

namespace gfs::master {

struct LogPart;

class DirectoryScrubber {
 public:
  explicit DirectoryScrubber(LogPart& log);

  // Runs until it is cancelled.
  Task<> run();

 private:
  Task<> repair_small_files();
  Task<> scrub();
  // Subscribers wait for this.
  Task<> restore_history();
  // These return the number of bytes that they have read.
  Task<std::uint64_t> verify_log_and_checkpoints();
  Task<std::uint64_t> verify_segment(LogStore::Segment segment);
  Task<std::uint64_t> scrub_events();
  Task<> refetch_events_before(bus::EventPosition before, std::string why);
  Task<> replace_log_and_checkpoints();
  Task<> report(bool needs_entries);
  Instant now() const;

  LogPart& log_;
  std::string damage_;      // empty: none is known
  std::string unrepaired_;  // the same for the small files
  Instant due_{}, not_before_{};
  int failures_ = 0;                    // passes in a row that found damage
  bus::EventPosition longest_history_;  // no other master had events before this
  Instant had_history_;
};

}  // namespace gfs::master
