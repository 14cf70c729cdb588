#include "master/log/consensus/quorum_watch.h"

#include <fmt/ranges.h>

#include <utility>

namespace gfs::master {

namespace {

constexpr Duration kQuorumLostFor = 5s;  // masters that start together miss each other for a moment

std::string describe_missing_voters(const QuorumWatch::View& view) {
  std::vector<std::string> clauses;
  const auto add = [&clauses](const std::vector<std::string>& names, std::string_view one, std::string_view several) {
    if (!names.empty())
      clauses.push_back(fmt::format("{} {}", fmt::join(names, " and "), names.size() == 1 ? one : several));
  };
  add(view.silent, "does not answer", "do not answer");
  add(view.older, "runs an older version of gfs and must be upgraded",
      "run an older version of gfs and must be upgraded");
  add(view.newer, "runs a newer version of gfs, so this master must be upgraded",
      "run a newer version of gfs, so this master must be upgraded");
  return fmt::format("{}", fmt::join(clauses, ", and "));
}

}  // namespace

QuorumWatch::News QuorumWatch::observe(const View& view, Instant now) {
  const std::size_t needed = view.voters / 2 + 1;
  std::vector<std::string> missing = view.silent;
  missing.insert(missing.end(), view.older.begin(), view.older.end());
  missing.insert(missing.end(), view.newer.begin(), view.newer.end());
  if (view.has_leader || missing.empty() || view.voters >= needed + missing.size()) {
    loss_.clear();
    lost_since_.reset();
    return view.has_leader && std::exchange(logged_, false) ? News::restored : News::none;
  }
  loss_ = fmt::format("the masters have lost their quorum: {} of {} are needed, and {}", needed, view.voters,
                      describe_missing_voters(view));
  if (!lost_since_) lost_since_ = now;
  if (now - *lost_since_ >= kQuorumLostFor)
    outage_ = {*lost_since_, now, fmt::format("{}", fmt::join(missing, " and "))};
  return now - *lost_since_ >= kQuorumLostFor && !std::exchange(logged_, true) ? News::lost : News::none;
}

}  // namespace gfs::master
