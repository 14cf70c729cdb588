#include "master/cluster/layout/planning/failure_reports.h"

namespace gfs::master {

FailureReports::Action FailureReports::weigh(const Report& report, Instant now) {
  expire(now);
  const auto& [handle, version, reporter, member, by_itself, heard] = report;
  bool before = false;
  for (auto at = reports_.lower_bound({handle, member, ServerId{}}); at != reports_.end(); ++at) {
    const auto& [its_chunk, its_member, its_reporter] = at->first;
    if (its_chunk != handle || its_member != member) break;
    before = before || its_reporter != reporter || at->second.version != version;
  }
  if (before || by_itself || !heard) {
    forget(handle, member);
    return Action::remove;
  }
  const Key key{handle, member, reporter};
  if (reports_.emplace(key, Received{now, version}).second) by_age_.emplace(now, key);
  return Action::move_primary;
}

void FailureReports::forget(ChunkHandle handle, ServerId member) {
  auto at = reports_.lower_bound({handle, member, ServerId{}});
  while (at != reports_.end() && std::get<0>(at->first) == handle && std::get<1>(at->first) == member) {
    by_age_.erase({at->second.at, at->first});
    at = reports_.erase(at);
  }
}

void FailureReports::expire(Instant now) {
  while (!by_age_.empty() && (by_age_.begin()->first + kKept < now || by_age_.size() >= kMax)) {
    reports_.erase(by_age_.begin()->second);
    by_age_.erase(by_age_.begin());
  }
}

}  // namespace gfs::master
