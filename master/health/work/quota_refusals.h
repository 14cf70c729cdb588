// QuotaRefusals: finds the writers that a quota keeps refusing.
//
// Refusals are counted for the quota's directory or, if a key is limited to a directory below it, for that one. Each camera
// under a shared quota therefore has its own alarm, which no other camera's key can raise or clear.
//
// Three refusals over 30 s raise the alarm. It ends when the refused change would fit, when the quota is changed, or when
// a file is stored or removed where it was refused. An append or an overwrite does not end it, because a quota hardly checks
// those. Neither does a writer that removes its own partial upload, as rsync and S3 clients do.
//
// Owned by WorkMonitor; pure: time is an argument.
#pragma once

#include <map>

#include "bus/messages/events.h"
#include "master/health/work/work_review.h"

namespace gfs::master {

class QuotaRefusals {
 public:
  explicit QuotaRefusals(const MasterState& state) : state_(state) {}

  // Continues the alarms that an earlier leader has logged.
  void inherit();
  // May be called in the middle of an op.
  void note(const DirectoryPolicies::Refusal& refusal, WallMs now);
  // After the event file.complete.
  void note_stored(const bus::Event& event);
  void review(WorkReview& review);
  // Forgets all refusals so far.
  void acknowledge() { refused_.clear(); }

 private:
  struct Refused {
    InodeId limited;    // the directory of the quota
    InodeId directory;  // of the latest refusal
    std::uint64_t wanted = 0;
    std::uint32_t count = 0;
    WallMs first = 0, last = 0;
    bool is_raised = false;
    // At the latest refusal.
    std::int64_t quota = 0;
    Usage usage = {};
    InodeId partial = {};  // the unfinished file, or the directory of the S3 upload
    Usage partial_usage = {};
    bool has_cleaned_up = false;
  };

  std::int64_t quota_of(InodeId directory, bool of_names) const;
  std::uint64_t used(InodeId directory, bool of_names) const;
  bool fits(InodeId limited, bool of_names, std::uint64_t wanted) const;
  InodeId writers_of(const DirectoryPolicies::Refusal& refusal) const;
  void note_cleanup(const WorkAlarm& alarm, Refused& refused, WallMs now) const;
  bool has_ended(const WorkAlarm& alarm, const Refused& refused, WallMs now) const;

  const MasterState& state_;
  std::map<WorkAlarm, Refused> refused_;
};

}  // namespace gfs::master
