#include "client_cli/mount/leases/held_leases.h"

#include <algorithm>

#include "base/map_lookup.h"
#include "base/mutant.h"
#include "client_cli/mount/session.h"

namespace gfs::mount {

namespace {

constexpr Duration kLeaseTime = std::chrono::milliseconds(bus::SubtreeLease::kLastsMs);
constexpr std::size_t kLeasesMax = 256;
constexpr int kDepthMax = 64;  // outdated records can form a cycle

}  // namespace

void HeldLeases::add(const bus::SubtreeLease& lease, Stamp stamp, Instant asked) {
  if (lease.subtrees.empty() || stamp < trusted_from_) return;
  if (executor_.now() >= last_end_ || leases_.size() >= kLeasesMax) leases_.clear();
  if (MUTANT("lease_counts_from_reply")) asked = executor_.now();
  const Instant end = asked + allowing_for_drift(std::chrono::microseconds(lease.delay_us) + kLeaseTime);
  last_end_ = std::max(last_end_, end);
  for (const auto& [directory, since] : lease.subtrees) {
    if (Lease& held = leases_[directory]; end > held.end) held = {std::max(since, trusted_from_), end};
  }
}

void HeldLeases::distrust_before(Stamp stamp) {
  trusted_from_ = std::max(trusted_from_, stamp);
  leases_.clear();
}

// A lease on an ancestor counts only if the records that lead to it are recent enough for that lease.
std::optional<Stamp> HeldLeases::unchanged_since(InodeId directory) const {
  const Instant now = executor_.now();
  Stamp oldest_record = UINT64_MAX;
  for (int depth = 0; now < last_end_ && depth < kDepthMax; ++depth) {
    const Lease* lease = find_or_null(leases_, directory);
    if (lease != nullptr && now < lease->end && lease->since <= oldest_record)
      return MUTANT("lease_trusts_old_cache") ? 1 : lease->since;
    const Node* node = nodes_.find(directory);
    if (node == nullptr || node->record.links == 0) break;
    oldest_record = std::min(oldest_record, node->stamp);
    directory = node->record.parent;
  }
  return std::nullopt;
}

}  // namespace gfs::mount
