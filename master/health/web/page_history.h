// PageHistory: what the web page shows of the past (load, growth and events), and the address of each master's page.
//
// The leader measures, and each follower copies the result every ten seconds, so the history survives an election. It is
// only in memory. Followers also see the log's events themselves, so they miss none of those.
//
// Owned by Replica; pure: `now` is an argument.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "bus/messages/monitoring.h"
#include "master/health/web/event_history.h"
#include "master/health/web/trends.h"

namespace gfs::master {

class PageHistory {
 public:
  static constexpr Duration kStep = 10s, kKept = 1h;

  // `load.age_ms` is relative to `now`. Ignores a point for a step that has one.
  void add_load(const bus::CopyHistory::Load& load, Instant now);
  std::string load_json(Instant now) const;

  EventHistory& events() { return events_; }
  Trends& trends() { return trends_; }
  // Empty: not known.
  std::string page_of(MasterId master) const;

  // The follower's request, the leader's reply to it, and the follower's use of that.
  bus::CopyHistory request(bus::CopyHistory::Page own, Instant now) const;
  bus::CopyHistory::Reply reply(const bus::CopyHistory& ask, bus::CopyHistory::Page own, const MasterState& state,
                                Instant now);
  void take(bus::CopyHistory::Reply copy, Instant now);

 private:
  struct Point {
    Instant at;
    bus::CopyHistory::Load load;
  };

  std::deque<Point> points_;
  EventHistory events_;
  Trends trends_;
  std::map<MasterId, std::string> pages_;
};

}  // namespace gfs::master
