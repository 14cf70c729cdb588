// Run: the work of a mirror from one successful Pairing::establish() on.
//
// It keeps running through outages of either side. It ends with Code::conflict or Code::events_lapsed when its state is
// no longer valid, and the next Run then starts from the cursor and the marker, as it would after a crash.
#pragma once

#include "client_cli/client/cluster/outage_notice.h"
#include "client_cli/mirror/event_reader.h"
#include "client_cli/mirror/pairing.h"
#include "client_cli/mirror/reconciler.h"

namespace gfs::mirror {

// Explains why removals are held, and what to do.
std::string held_text(const std::string& mirror);
// Returns the error's message. If a site has refused the mirror for its version, the text says what to upgrade.
std::string outage_text(const Error& error, const Filesystem& source);

class Run {
 public:
  // `top` is the directory to read: the source, or a snapshot of it.
  Run(const Options& options, Pairing& pairing, Target& target, Totals& totals, std::string top);

  // Handles the events after `start`, and catches up with `now`. A continuous mirror ends only with an error. Any other
  // compares the whole tree once, leaves the cursor no later than `now`, and returns the work that is left.
  Task<Backlog::Summary> copy(bus::EventPosition start, bus::EventPosition now);

 private:
  Task<> reconcile();
  Task<> tick();
  Task<> supervise();
  // Syncs the target, moves the cursor, and reports the state.
  Task<> checkpoint();
  Task<> sync_target(Backlog::Summary summary);
  Pairing::Status status_of(const Backlog::Summary& summary) const;
  // Returns what an operator should know before the due time has passed, or "".
  Task<std::string> warning_of(Backlog::Summary summary);
  void start_scan(bus::EventPosition since);

  Pairing& pairing_;
  Context context_;
  Copiers copiers_{context_};
  Transfers transfers_{context_, copiers_};
  Renames renames_{context_, transfers_, copiers_};
  Reconciler reconciler_{context_, transfers_, copiers_, renames_};
  EventReader events_{context_, transfers_, renames_};

  bus::EventPosition limit_ = Work::kRoutine;
  bool events_read_ = false;
  bool in_round_ = false;
  std::optional<Instant> scan_started_;
  bool scan_verifies_ = false;
  std::uint64_t finished_at_position_ = 0;  // Backlog::finished() when the marker's position was saved
  bus::EventPosition goal_;                 // the mirror has caught up when the work up to this position is done
  Instant goal_time_ = context_.executor.now();
  client::OutageNotice source_outage_, target_outage_;
  std::string outage_;           // why the target is offline
  std::string state_, warning_;  // as last reported
};

}  // namespace gfs::mirror
