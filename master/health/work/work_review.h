// WorkReview: one pass of the leader over its users' work. Each detector adds the stoppages that it finds.
//
// Pure. Lives during one pass of WorkMonitor.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "master/health/work/stoppage.h"
#include "master/state/state.h"

namespace gfs::master {

class WorkReview {
 public:
  using Raised = std::map<WorkAlarm, std::int64_t>;

  // `led`: for how long this master has been the leader.
  WorkReview(const MasterState& of, WallMs time, Duration led, const Raised& raised)
      : state(of), now(time), led_(to_ms(led)), raised_(raised) {}

  // The number of an alarm that the previous pass has raised, perhaps on an earlier leader.
  std::optional<std::int64_t> raised(const WorkAlarm& alarm) const;
  bool is_raised(const WorkAlarm& alarm) const { return raised_.contains(alarm); }
  // Whether programs have had the time to start and to do work that is due within `period`. After a power cut, they come
  // up later than the masters.
  bool has_settled(WallMs period) const;
  bool has_led_for(WallMs period) const { return led_ >= period; }

  // `what` continues a sentence that begins with the name of the subject. A subject that was removed is ignored.
  void add(WorkAlarm alarm, const std::string& what, std::int64_t number = 0);
  bool has(const WorkAlarm& alarm) const;

  // A time of this length is being measured. The next leader continues from the time of the last op, so an idle log needs
  // an entry now and then.
  void time_is_running(WallMs period);
  bool needs_entry() const { return !has_entry_; }

  const MasterState& state;
  const WallMs now;  // the master's time
  std::vector<Stoppage> found;
  std::vector<ServiceChange> changes;  // to be logged

 private:
  const WallMs led_;
  const Raised& raised_;
  bool has_entry_ = true;
};

// "25 s", "12 min", "3 h", "8 days".
std::string spoken_time(Duration time);
inline std::string spoken_ms(WallMs time) { return spoken_time(std::chrono::milliseconds(time)); }

// The innermost directory at or above the path to which a key is limited; empty: there is none.
std::string_view key_area_of(const MasterState& state, std::string_view path);

// Escapes a user's text and shortens it to a few hundred bytes. Different texts stay different.
std::string shown_name(std::string_view name);

}  // namespace gfs::master
