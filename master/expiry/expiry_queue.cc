#include "master/expiry/expiry_queue.h"

#include <algorithm>

#include "master/expiry/state/expirable.h"

namespace gfs::master {

namespace {

constexpr std::size_t kExemptMax = 2 * ExpiryRules::kMax;
constexpr std::size_t kCapacityMax = 1 << 17;

}  // namespace

// Files in use get room of their own, or they could hide all others.
void ExpiryQueue::add_file(InodeId file, WallMs now) {
  const ExpiryRule* rule = state_.expiry().find(holder_);
  if (rule == nullptr) return;
  const bool has_one_name = state_.names().further_names().of(file).empty();
  const InodeId name = has_one_name ? file : name_under_rule(state_, holder_, file);
  if (name.value == 0) return;
  if (rule->is_too_large(state_.names().whole(name).bytes) && oversized_.size() < kCapacityMax) oversized_.insert(file);
  const Entry entry{ages_from(state_.names(), name, *rule), file};
  if (entry > horizon_ || !oldest_.insert(entry).second) return;
  if (capacity_ < kCapacityMax && must_stay(name, now)) ++capacity_;
  if (oldest_.size() <= capacity_) return;
  oldest_.erase(std::prev(oldest_.end()));
  horizon_ = *oldest_.rbegin();
}

void ExpiryQueue::add_exempt(InodeId entry) {
  if (exempt_.size() < kExemptMax) return exempt_.push_back(entry);
  further_exempt_bytes_ += state_.names().whole(entry).bytes;
}

std::uint64_t ExpiryQueue::exempt_bytes() const {
  const Namespace& names = state_.names();
  std::uint64_t bytes = further_exempt_bytes_;
  for (const InodeId entry : exempt_) {
    if (entry_is_within(names, entry, holder_)) bytes += names.whole(entry).bytes;
  }
  const InodeId snapshots = names.snapshots().directory();
  return bytes + (holder_ == Namespace::kRoot && snapshots.value != 0 ? names.usage(snapshots).bytes : 0);
}

bool ExpiryQueue::must_stay(InodeId name, WallMs now) const {
  const InodeId file = state_.names().resolve(name);
  return open_.contains(file) || is_in_use(state_, file, now) || has_running_job(state_, name, now);
}

std::uint64_t ExpiryQueue::plan_oversized(const ExpiryRule& rule, WallMs now, ExpireFilesOp& op) {
  std::uint64_t all = 0;
  for (auto at = oversized_.begin(); at != oversized_.end() && op.files.size() < kFilesPerOp;) {
    const InodeId file = *at++, name = name_under_rule(state_, holder_, file);
    const std::uint64_t bytes = name.value != 0 ? state_.names().whole(name).bytes : 0;
    if (!rule.is_too_large(bytes)) {
      oversized_.erase(file);
      continue;
    }
    all += bytes;
    if (!must_stay(name, now)) op.files.push_back({file, ages_from(state_.names(), name, rule)});
  }
  return all;
}

ExpireFilesOp ExpiryQueue::plan(WallMs now) {
  const Namespace& names = state_.names();
  const ExpiryRule& rule = *state_.expiry().find(holder_);
  ExpireFilesOp op{.directory = holder_, .files = {}, .exempt = exempt_bytes()};
  std::uint64_t used = names.usage(holder_).bytes;
  used -= std::min(used, op.exempt + plan_oversized(rule, now, op));
  if (!op.files.empty()) return op;
  // Sudden growth may be that of one file, which only a scan can find.
  const std::uint64_t before = std::exchange(used_before_, used).value_or(used);
  needs_scan_ = rule.is_too_large(used) && used > before + rule.bytes / 4;
  if (needs_scan_) return op;
  const auto is_due = [&](WallMs from) { return rule.is_too_old(from, now) || rule.is_too_large(used); };
  auto at = oldest_.begin();
  while (at != oldest_.end() && is_due(at->first) && op.files.size() < kFilesPerOp) {
    const auto [from, file] = *at;
    const InodeId name = name_under_rule(state_, holder_, file);
    const Entry current{name.value != 0 ? ages_from(names, name, rule) : INT64_MAX, file};
    if (current != *at) {
      if (current <= horizon_) oldest_.insert(current);
      at = oldest_.erase(at);
      continue;
    }
    ++at;
    if (oversized_.contains(file) || is_in_use(state_, file, now)) continue;
    if (!must_stay(name, now)) op.files.push_back({file, from});
    used -= std::min(used, names.whole(name).bytes);
  }
  needs_scan_ = at == oldest_.end() && is_due(horizon_.first);
  return op;
}

}  // namespace gfs::master
