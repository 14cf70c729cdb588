// FailureReports: what to do when a primary reports that a member failed a mutation.
//
// The report of one server is not enough to drop a replica: the reporter's own network may be broken, and it would then
// go on alone. So, as long as the master hears the reported member well:
//
//   first report                                       another member becomes primary: it will see who is right
//   the same primary reports it again in a later       the reported member goes
//   version, within 10 minutes
//   a second member reports it within that time        the reported member goes
//
// A second report about the same version is a repeated message and does not count: no lost or repeated message costs a
// replica.
//
// A member that reports itself, or that the master cannot reach either, goes at once. Reports are weighed for each
// chunk: a broken link between two servers then costs each of their chunks a new primary, never a replica.
//
// Owned by Layout; pure: `now` is an argument. Bounded: the oldest reports are dropped.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/id.h"
#include "base/time.h"

namespace gfs::master {

class FailureReports {
 public:
  static constexpr Duration kKept = std::chrono::minutes(10);
  static constexpr std::size_t kMax = 65536;

  struct Report {
    ChunkHandle handle;
    Version version;            // of the configuration that the reporter leads
    ServerId reporter, member;  // the member is the one that failed
    bool by_itself = false;     // the member reported its own failure
    bool heard = true;          // the master reaches the member
  };
  enum class Action : std::uint8_t { remove, move_primary };

  Action weigh(const Report& report, Instant now);
  // The member was dropped: if it joins again, it starts without reports.
  void forget(ChunkHandle handle, ServerId member);

  std::size_t size() const { return reports_.size(); }

 private:
  using Key = std::tuple<ChunkHandle, ServerId, ServerId>;  // chunk, member, reporter
  struct Received {
    Instant at{};
    Version version;
  };

  void expire(Instant now);

  std::map<Key, Received> reports_;
  std::set<std::pair<Instant, Key>> by_age_;
};

}  // namespace gfs::master
