// ExpiryEstimate: how much a rule would remove now, for `setpolicy --expire`.
//
// It is exact for up to kRunsMax files. Beyond that, files of similar age are counted together.
//
// Pure.
#pragma once

#include <vector>

#include "bus/messages/client/policy.h"
#include "master/files/expiry/file_facts.h"
#include "master/state/expiry/expiry_rules.h"

namespace gfs::master {

class ExpiryEstimate {
 public:
  static constexpr std::size_t kRunsMax = 1 << 16;

  ExpiryEstimate(ExpiryRule rule, WallMs now) : rule_(rule), now_(now) {}

  void add(InodeId file, FileTimes times, std::uint64_t bytes, bool in_use, bool oversized);
  bus::SetExpiry::Reply finish() &&;

 private:
  struct Run {
    WallMs from = 0;
    InodeId first;
    std::uint64_t files = 0, bytes = 0;
    WallMs to = 0;
    auto operator<=>(const Run&) const = default;
  };

  void count_as_due(const Run& run);
  void merge_runs();

  const ExpiryRule rule_;
  const WallMs now_;
  bus::SetExpiry::Reply totals_;
  Run oversized_{.from = INT64_MAX, .first = {}, .to = INT64_MIN};  // these go first if the tree is too large
  std::uint64_t oversized_in_use_ = 0;                              // bytes that displace no other file
  std::vector<Run> runs_;                                           // the files that only the size limit could remove
};

}  // namespace gfs::master
