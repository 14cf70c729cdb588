#include "master/health/work/dead_services.h"

#include <algorithm>

#include "base/map_lookup.h"

namespace gfs::master {

namespace {

constexpr WallMs kServiceReportEvery = bus::ReportWorker::kEveryMs;
constexpr WallMs kMissingAfter = kServiceReportEvery + 10'000;
// A service may have lived for one more period after its last report.
constexpr WallMs kDiedAfter = 300'000 + kServiceReportEvery;

}  // namespace

void DeadServices::review(WorkReview& review) {
  using enum WorkService::Presence;
  if (began_ == 0) began_ = review.now;
  std::erase_if(heard_, [&review](const auto& one) { return review.now - one.second > kDiedAfter; });
  std::erase_if(workers_, [&review](const auto& one) { return review.now - one.second > kMissingAfter; });
  for (const auto& [subject, service] : review.state.work().services()) {
    if (service.presence == stopped) continue;
    if (review.now - began_ > kMissingAfter) review_workers(review, subject, service);
    const WallMs heard = last_heard(subject);
    if (service.presence == running) {
      if (const WallMs since = std::max(heard, began_); review.now - since > kMissingAfter)
        review.changes.push_back(
            {.subject = subject, .has_presence = true, .presence = missing, .missing_since = since});
      continue;
    }
    if (heard > service.missing_since) {
      review.changes.push_back({.subject = subject, .has_presence = true, .presence = running});
      continue;
    }
    const WorkAlarm alarm{WorkAlarm::Kind::died, subject};
    const WallMs gone = review.now - service.missing_since;
    if (gone < kDiedAfter) review.time_is_running(kDiedAfter);
    // A group has one alarm at a time, so that one failure sends one alert.
    if (gone < kDiedAfter || review.is_raised({WorkAlarm::Kind::behind, subject})) continue;
    const bool is_gateway = subject.type == WorkSubject::Type::gateway;
    review.add(alarm, fmt::format("{} {} ago", is_gateway ? "vanished" : "lost its last worker", spoken_ms(gone)));
  }
}

void DeadServices::review_workers(WorkReview& review, const WorkSubject& subject, const WorkService& group) const {
  std::vector<ClientId> silent = group.workers;
  std::erase_if(silent, [this](ClientId one) { return workers_.contains(one); });
  if (!silent.empty()) review.changes.push_back({.subject = subject, .silent = std::move(silent)});
}

// Simple clients send no reports as workers, but they keep a group alive.
WallMs DeadServices::last_heard(const WorkSubject& service) const {
  const WallMs reported = find_or(heard_, service, WallMs{0});
  if (service.type != WorkSubject::Type::group) return reported;
  return std::max(reported, groups_.last_request({service.inode, service.name}));
}

}  // namespace gfs::master
