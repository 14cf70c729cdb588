// QuarantineLimit: which replicas may go into quarantine without an operator's permission.
//
// If the master is wrong about garbage, it is wrong about many chunks at once. So each replica must be paid for, from
// the credit that new chunks have earned or else from an hourly allowance (deletion_budget.h).
//
// Small replicas have a budget of their own, so they never delay the large ones, which free the space. A large replica
// must fit into a budget of replicas and into one of bytes, so small chunks never pay for it.
//
// An operator can allow more. This permission is limited in number and time, and ends with a restart.
//
// A stale replica, whose chunk is whole elsewhere, may go unless half of all replicas are in quarantine. Otherwise
// rebalancing would use up the limit that deletions need.
//
// Owned by QuarantineService. Pure: `now` is an argument.
#pragma once

#include <cstdint>

#include "base/disk/free_space.h"
#include "chunkserver/repair/deletion_budget.h"

namespace gfs::chunkserver {

class QuarantineLimit {
 public:
  struct Settings {
    DeletionBudget::Settings replicas;
    std::uint64_t chunk_size = std::uint64_t{64} << 20;
  };
  struct Amount {
    std::uint64_t replicas = 0, bytes = 0;
  };
  // What the server has at present.
  struct Stock {
    Amount held, quarantined;
  };
  // What a restart must not forget.
  struct Turnover {
    DeletionBudget::Saved large, bytes, small;
    bool operator==(const Turnover&) const = default;
  };

  explicit QuarantineLimit(Settings settings);

  // Whether a replica of a deleted chunk may go now.
  bool allows(std::uint64_t length, const Stock& stock, Instant now);
  // Counts a replica that has gone into quarantine. `stock` is from before that.
  void took(std::uint64_t length, const Stock& stock, Instant now);
  // Counts a replica that an earlier process moved there after its last record.
  void took_earlier(std::uint64_t length, Instant when);
  bool allows_stale(const Stock& stock, Instant now) const { return !is_half_gone(stock) || is_permitted(now); }
  void took_stale(const Stock& stock);

  // Counts chunks that began on this server, and the bytes by which chunks have grown.
  void came(Amount amount, Amount held, Instant now);
  // The chunk of this replica has just been deleted. While space is low, the cap on credit does not apply to it.
  void note_deleted(std::uint64_t length, Instant now, const FreeSpace& space = {});
  // Replaces any earlier permission.
  void allow(std::uint64_t up_to, Instant until);

  std::uint64_t chunk_size() const { return settings_.chunk_size; }
  Turnover turnover() const { return {large_.saved(), bytes_.saved(), small_.saved()}; }
  // Continues from what an earlier process had counted at `then`.
  void resume(const Turnover& earlier, Instant then);

 private:
  bool is_large(std::uint64_t length) const;
  bool has_credit(std::uint64_t length) const;
  bool has_allowance(std::uint64_t length, const Stock& stock);
  bool is_half_gone(const Stock& stock) const;
  bool is_permitted(Instant now) const { return permitted_ > 0 && now < permitted_until_; }
  void pay(std::uint64_t length, Instant now);
  void expire(Instant now);

  const Settings settings_;
  DeletionBudget large_, bytes_, small_;
  std::uint64_t permitted_ = 0;
  Instant permitted_until_{};
};

}  // namespace gfs::chunkserver
