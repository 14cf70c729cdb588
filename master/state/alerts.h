// Alerts: which health codes an operator was told of, and which are muted. In the log, so that the next leader neither
// tells a code again nor forgets to tell its end.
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

  // Both are the master's time; 0: it is not so.
  struct Entry {
    WallMs told = 0;  // last, that it holds
    WallMs muted_until = 0;
  };
  const std::map<std::string, Entry, std::less<>>& all() const { return entries_; }
  // For how many more ms; 0: it is not muted.
  WallMs muted(std::string_view code, WallMs now) const;

  // Also drops that code's mute if it is over. too_large.
  Result<> note(const NoteAlertOp& op, WallMs now);

  std::string freeze() const;
  // Adds what freeze() returned; malformed.
  Result<> load(std::string_view piece);
  std::string dump() const;

 private:
  std::map<std::string, Entry, std::less<>> entries_;
};

}  // namespace gfs::master
