#include "master/health/work/silent_sources.h"

#include <algorithm>

#include "base/map_lookup.h"
#include "base/mutant.h"

namespace gfs::master {

namespace {

constexpr WallMs kAskBeforeDue = 5000;
// With a longer period, a silent directory waits for the log to say that it is written again.
constexpr WallMs kShortPeriod = 120'000;

}  // namespace

void SilentSources::note_growth(InodeId file, WallMs now) {
  if (state_.work().sources().empty() || MUTANT("growth_is_silence")) return;
  note_activity(source_directory(state_.names(), file), now);
}

void SilentSources::note_activity(InodeId directory, WallMs now) {
  for (InodeId at = directory; state_.names().inode(at) != nullptr; at = state_.names().inode(at)->parent) {
    if (state_.work().sources().contains(at)) grown_[at] = now;
  }
}

bool SilentSources::review(WorkReview& review) {
  const std::map<InodeId, ExpectedSource>& sources = state_.work().sources();
  std::erase_if(grown_, [&](const auto& one) {
    return !sources.contains(one.first) || sources.at(one.first).written >= one.second;
  });
  bool needs_growth = false;
  for (const auto& [directory, source] : sources) {
    if (review.now - source.written <= source.every) review.time_is_running(source.every);
    if (review.now - source.written <= source.every - kAskBeforeDue) continue;
    const WallMs silent = silence(directory, review.now);
    if (silent <= source.every - kAskBeforeDue || !is_live(state_.names(), directory)) continue;
    const WorkAlarm alarm{WorkAlarm::Kind::silent, WorkSubject::directory(directory)};
    const bool is_raised = review.is_raised(alarm);
    // A new leader does not know when a write was last refused.
    const bool may_be_refused = !review.has_led_for(source.every) && is_refused(review, directory);
    const bool is_due = silent > source.every && (is_raised || (review.has_settled(source.every) && !may_be_refused));
    needs_growth =
        needs_growth || silent <= source.every || !review.has_settled(source.every) || source.every < kShortPeriod;
    if (!is_due) continue;
    review.add(alarm, fmt::format("has had no write for {}, but expects one every {}", spoken_ms(silent),
                                  spoken_ms(source.every)));
  }
  return needs_growth;
}

WallMs SilentSources::silence(InodeId directory, WallMs now) const {
  return now - std::max(state_.work().sources().at(directory).written, find_or(grown_, directory, WallMs{0}));
}

bool SilentSources::is_refused(const WorkReview& review, InodeId directory) const {
  return std::ranges::any_of(review.found, [&](const Stoppage& one) {
    const InodeId refused = one.alarm.subject.inode;
    return one.alarm.kind <= WorkAlarm::Kind::refused_names &&
           (state_.names().is_within(directory, refused) || state_.names().is_within(refused, directory));
  });
}

}  // namespace gfs::master
