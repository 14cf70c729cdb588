// DeletionBudget: how much may go into quarantine without an operator's permission, in one unit: replicas or bytes.
//
//   allowance  Within an hour, 5 % of what the server holds, or `least` if that is more. At most half of it may be in
//              quarantine at any time.
//   credit     As much as has come within a day, because a recorder deletes as much as it writes. It is capped at a
//              quarter of what the server holds, `least`, or the credit spent in the last hour, so that an import does
//              not lift the limit.
//
// Garbage is collected minutes after its deletion. Credit that is set aside at the deletion no longer counts against the
// cap, so a burst of chunks that replace one another pays for itself.
//
// Owned by QuarantineLimit. Pure: `now` is an argument.
#pragma once

#include <cstdint>
#include <deque>

#include "base/time.h"

namespace gfs::chunkserver {

class DeletionBudget {
 public:
  struct Settings {
    std::uint64_t least = 100;
    std::uint32_t percent = 5;
    Duration window = 1h;
    Duration quarantine = 72h;
  };

  // What a restart must not forget.
  struct Saved {
    std::uint64_t credit = 0;
    std::uint64_t spent = 0;    // credit, within the window
    std::uint64_t taken = 0;    // of the allowance, within the window
    std::uint64_t charged = 0;  // taken, and still in quarantine
    std::uint64_t set_aside = 0;
    bool operator==(const Saved&) const = default;
  };

  explicit DeletionBudget(Settings settings) : settings_(settings) {}

  // Forgets what is too old to count. Call it before the functions without a time.
  void expire(Instant now);

  std::uint64_t credit() const { return credit_ + set_aside_; }
  void earn(std::uint64_t amount, std::uint64_t held, Instant now);
  // `uncapped`: it may also take what the cap has withheld.
  void set_aside(std::uint64_t amount, bool uncapped);
  void spend(std::uint64_t amount, Instant now);
  // Gives up credit that is not set aside, because its chunk was paid for from another budget.
  void forfeit(std::uint64_t amount);

  std::uint64_t allowance(std::uint64_t held, std::uint64_t quarantined);
  // This may exceed the allowance, if an operator has permitted that.
  void take(std::uint64_t amount, Instant now);

  Saved saved() const { return {credit_, sum_of(spent_), sum_of(taken_), charged_, set_aside_}; }
  // Continues from what an earlier process had counted at `then`.
  void resume(Saved earlier, Instant then);

 private:
  struct Step {
    Instant when{};
    std::uint64_t amount = 0;
  };

  static std::uint64_t sum_of(const std::deque<Step>& steps);
  static void add(std::deque<Step>& steps, std::uint64_t amount, Duration period, Instant now);

  const Settings settings_;
  std::deque<Step> taken_, spent_;  // within the window
  std::uint64_t charged_ = 0;       // it falls when the quarantine does, or has had time to empty
  Instant charged_at_{};
  std::deque<Step> came_;  // within a day
  std::uint64_t credit_ = 0, set_aside_ = 0;
  std::uint64_t withheld_ = 0;  // the further credit that there would be without the cap
};

}  // namespace gfs::chunkserver
