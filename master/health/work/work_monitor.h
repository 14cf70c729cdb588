// WorkMonitor: the stoppages of its users' work that health reports. It runs the detectors of this directory once a second,
// and logs the alarms that they raise and clear. A new leader starts with the logged ones.
//
// Health shows what the detectors find, also if the log accepts nothing because of a full disk.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <optional>
#include <vector>

#include "base/monitoring/sheet.h"
#include "master/files/services/live_sizes.h"
#include "master/health/work/dead_services.h"
#include "master/health/work/fill_forecast.h"
#include "master/health/work/overdue_work.h"
#include "master/health/work/quota_refusals.h"
#include "master/health/work/silent_sources.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class WorkMonitor {
 public:
  struct Sources {
    MasterState& state;
    Journal& journal;
    EventLog& events;
    GroupMonitor& groups;
    LiveEvents& live;
    LiveSizes& sizes;
    std::function<std::optional<std::uint64_t>()> free_space;  // as for FillForecast
  };

  WorkMonitor(Executor& executor, Sources sources);
  ~WorkMonitor() { from_.state.on_quota_refusal({}); }
  WorkMonitor(const WorkMonitor&) = delete;
  WorkMonitor& operator=(const WorkMonitor&) = delete;

  // Runs until it is cancelled.
  Task<> run();
  // For each event of an applied op.
  void note_event(const bus::Event& event) {
    if (event.kind == "file.complete") refusals_.note_stored(event);
  }
  // Reflects all ops that are applied.
  const std::vector<Stoppage>& stoppages();
  void note_heard(const WorkSubject& service) { services_.note_heard(service, from_.journal.now()); }
  void note_worker(ClientId worker) { services_.note_worker(worker, from_.journal.now()); }
  // Returns the op that confirms the events of a code, or retires its services. nullopt: the code reports a condition.
  std::optional<NoteWorkOp> acknowledge(std::string_view code);

  // Sets the fields that ListCursors::with_lags asks for.
  Task<> add_lags(bus::ListCursors::Reply& reply);
  Task<> observe(Sheet& sheet);

 private:
  void review();
  void review_dead_letters(WorkReview& review) const;
  // Keeps the stoppages that were raised before, and a limited number of others.
  void limit(std::vector<Stoppage>& found) const;
  // What the log lacks, as far as it fits into one op.
  NoteWorkOp unlogged() const;
  Task<> write_log();

  // Set once.
  Executor& executor_;
  const Sources from_;

  // State.
  QuotaRefusals refusals_;
  FillForecast forecast_;
  SilentSources sources_;
  DeadServices services_;
  CursorLags lags_;
  OverdueWork overdue_;
  std::optional<Instant> began_;
  // The results of the last review.
  Instant reviewed_at_{};
  std::uint64_t reviewed_index_ = 0;
  std::vector<Stoppage> stoppages_;
  WorkReview::Raised raised_;
  std::vector<ServiceChange> changes_;
  bool needs_entry_ = false;
};

}  // namespace gfs::master
