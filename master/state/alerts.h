// Alerts: which alerts were sent, and which are muted, by the key of their subject (master/health/alerts/alert_subject.h). They
// are in the log, so that the next leader neither repeats an alert nor forgets to resolve it.
//
// Pure: part of the state that the log rebuilds. Owned by MasterState.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "master/state/ops/alert_ops.h"

namespace gfs::master {

class Alerts {
 public:
  static constexpr std::size_t kCodesMax = 256, kCodeMax = 64;
  // From log level 9 on, there is room for the names of directories, groups and cursors.
  static constexpr std::size_t kWideCodesMax = 8192, kWideCodeMax = 640;
  enum class Limits : std::uint8_t { released, wide };

  // Both times are on the master's clock, and 0 means unset.
  struct Entry {
    WallMs told = 0;  // when the last firing alert was sent
    WallMs muted_until = 0;
  };
  const std::map<std::string, Entry, std::less<>>& all() const { return entries_; }
  // Returns the remaining time of a mute in ms, or 0.
  WallMs muted(std::string_view code, WallMs now) const;

  // Applies the op, and drops the code's mute if it has expired. May fail with too_large.
  Result<> note(const NoteAlertOp& op, WallMs now, Limits limits = Limits::released);

  std::string freeze() const;
  // Loads the result of freeze(). May fail with malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<std::string, Entry, std::less<>> entries_;
};

}  // namespace gfs::master
