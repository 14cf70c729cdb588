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
  const Entry entry{ages_from(state_.names(), name, *rule), file};
  if (entry > horizon_ || !oldest_.insert(entry).second) return;
  if (capacity_ < kCapacityMax && is_in_use(state_, file, now)) ++capacity_;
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

ExpireFilesOp ExpiryQueue::plan(WallMs now) {
  const Namespace& names = state_.names();
  const ExpiryRule& rule = *state_.expiry().find(holder_);
  ExpireFilesOp op{.directory = holder_, .files = {}, .exempt = exempt_bytes()};
  std::uint64_t used = names.usage(holder_).bytes;
  used -= std::min(used, op.exempt);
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
    if (is_in_use(state_, file, now)) continue;
    op.files.push_back({file, from});
    used -= std::min(used, names.whole(name).bytes);
  }
  has_run_out_ = at == oldest_.end() && is_due(horizon_.first);
  return op;
}

}  // namespace gfs::master
