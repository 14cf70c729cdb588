// QuarantineLimit: how many replicas may go into quarantine without an operator's permission.
//
// If the master is wrong about garbage, it is wrong about many chunks at once. So within an hour at most 5 % of the
// replicas go into quarantine (or 100, so that the limit does not disturb small servers), and at most half of all
// replicas may be there at any time. An operator can allow more. This permission is limited in number and time, and
// ends with a restart.
//
// Replicas that go as new ones come are no accident: a recorder that keeps the files of a week deletes as much as it
// writes, for ever. So each chunk that began here lets one more replica go, within a day. These are at most a quarter of
// all replicas (or 100), so that an import of many files does not lift the limit, or as many as were replaced in the last
// hour. Replaced replicas do not count against the other limits.
//
// A stale replica, whose chunk is whole elsewhere, is subject only to the rule of one half. Otherwise rebalancing would
// use up the limit that deletions need.
//
// Owned by QuarantineService. Pure: `now` is an argument.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>

#include "base/time.h"

namespace gfs::chunkserver {

class QuarantineLimit {
 public:
  struct Settings {
    std::uint64_t chunks = 100;
    std::uint32_t percent = 5;
    Duration window = 1h;
    Duration quarantine = 72h;
  };

  // What a restart must not forget.
  struct Turnover {
    std::uint64_t replacing = 0;  // replicas that may still go because others came
    std::uint64_t replaced = 0;   // within the window
    std::uint64_t taken = 0;      // within the window, without the replaced ones
    std::uint64_t charged = 0;    // in quarantine, without the replaced ones
    bool operator==(const Turnover&) const = default;
  };

  explicit QuarantineLimit(Settings settings) : settings_(settings) {}

  // How many more replicas may go now.
  std::uint64_t left(std::uint64_t held, std::uint64_t quarantined, Instant now);
  bool takes_stale(std::uint64_t held, std::uint64_t quarantined, Instant now) const {
    return quarantined < std::max(settings_.chunks, held) || (allowed_ > 0 && now < allowed_until_);
  }
  // With the same arguments. Beyond the rule of one half, a stale replica uses up an operator's permission.
  void took_stale(std::uint64_t held, std::uint64_t quarantined) {
    if (quarantined >= std::max(settings_.chunks, held) && allowed_ > 0) --allowed_;
  }
  // Counts replicas that have gone into quarantine, also those of earlier processes.
  void took(std::uint64_t count, Instant now);
  // Counts chunks that began on this server, which holds this many replicas now.
  void came(std::uint64_t count, std::uint64_t held, Instant now);
  Turnover turnover() const { return {replacing_, sum_of(replaced_), sum_of(taken_), charged_}; }
  // Continues from what an earlier process had counted `age` ago.
  void resume(Turnover earlier, Duration age, Instant now);
  // Replaces any earlier permission.
  void allow(std::uint64_t up_to, Instant until);

 private:
  struct Taken {
    Instant when{};
    std::uint64_t count = 0;
  };

  std::uint64_t without_operator(std::uint64_t held) const;
  static std::uint64_t sum_of(const std::deque<Taken>& counts);
  void count_in_window(std::deque<Taken>& counts, std::uint64_t count, Instant now) const;
  void forget(Instant now);

  const Settings settings_;
  std::deque<Taken> taken_;  // within the window, without those that were replaced; includes what an operator allowed
  std::deque<Taken> replaced_;  // within the window
  std::uint64_t charged_ = 0;   // as in Turnover; it falls when the quarantine does, or has had time to empty
  Instant charged_at_{};
  std::deque<Taken> came_;       // within a day ...
  std::uint64_t replacing_ = 0;  // ... and how many replicas may still go because of them
  std::uint64_t withheld_ = 0;   // how many more could go without the upper bound
  std::uint64_t allowed_ = 0;
  Instant allowed_until_{};
  std::uint64_t held_ = 0;  // at the last call of left()
};

}  // namespace gfs::chunkserver
