// QuotaRefusals: finds the writers that a quota keeps refusing.
//
// Refusals are counted for the quota's directory or, if a key is limited to a directory below it, for that one. Each camera
// under a shared quota therefore has its own alarm, which no other camera's key can raise or clear.
//
// Three refusals over 30 s raise the alarm. It ends when the refused change would fit, when the quota is changed, or when
// a file has come or gone there. An append or an overwrite does not end it, because a quota hardly checks those.
//
// Owned by WorkMonitor; pure: time is an argument.
#pragma once

#include <map>

#include "master/work/work_review.h"

namespace gfs::master {

class QuotaRefusals {
 public:
  explicit QuotaRefusals(const MasterState& state) : state_(state) {}

  // Continues the alarms that an earlier leader has logged.
  void inherit();
  // May be called in the middle of an op.
  void note(const DirectoryPolicies::Refusal& refusal, WallMs now);
  void review(WorkReview& review);
  // Forgets all refusals so far.
  void acknowledge() { refused_.clear(); }

 private:
  struct Refused {
    InodeId limited;  // the directory of the quota
    std::uint64_t wanted = 0;
    std::uint32_t count = 0;
    WallMs first = 0, last = 0;
    bool is_raised = false;
    // At the latest refusal.
    std::int64_t quota = 0;
    Usage usage = {};
  };

  std::int64_t quota_of(InodeId directory, bool of_names) const;
  std::uint64_t used(InodeId directory, bool of_names) const;
  bool fits(InodeId limited, bool of_names, std::uint64_t wanted) const;
  bool has_ended(const WorkAlarm& alarm, const Refused& refused) const;

  const MasterState& state_;
  std::map<WorkAlarm, Refused> refused_;
};

}  // namespace gfs::master
