#include "master/log/consensus/quorum_watch.h"

#include <fmt/format.h>

#include <utility>

#include "bus/dial_errors.h"

namespace gfs::master {

namespace {

constexpr Duration kQuorumLostFor = 5s;  // masters that start together miss each other for a moment

}  // namespace

QuorumWatch::News QuorumWatch::observe(const View& view, Instant now) {
  const std::size_t needed = view.voters / 2 + 1;
  if (view.has_leader || view.silent.empty() || view.voters >= needed + view.silent.size()) {
    loss_.clear();
    lost_since_.reset();
    return view.has_leader && std::exchange(logged_, false) ? News::restored : News::none;
  }
  loss_ = fmt::format("{}: {} of {} are needed, and {} {} not answer", bus::kNoQuorum, needed, view.voters,
                      fmt::join(view.silent, " and "), view.silent.size() == 1 ? "does" : "do");
  if (!lost_since_) lost_since_ = now;
  if (now - *lost_since_ >= kQuorumLostFor)
    outage_ = {*lost_since_, now, fmt::format("{}", fmt::join(view.silent, " and "))};
  return now - *lost_since_ >= kQuorumLostFor && !std::exchange(logged_, true) ? News::lost : News::none;
}

}  // namespace gfs::master
