#include "master/files/expiry/expiry_queue.h"

#include <algorithm>

#include "master/state/expiry/expirable.h"

namespace gfs::master {

namespace {

constexpr std::size_t kExemptMax = 2 * ExpiryRules::kMax;
constexpr std::size_t kCapacityMax = 1 << 17;

// The main file goes first, because a database must not outlive its journal.
void add_family(const Namespace& names, const std::vector<InodeId>& family, const ExpiryRule& rule, ExpireFilesOp& op) {
  for (const InodeId name : family) {
    op.files.push_back({names.resolve(name), ages_from(names, name, rule), name != family.front()});
    if (!names.further_names().of(names.resolve(name)).empty()) break;  // the op may remove another of its names
  }
}

}  // namespace

void ExpiryQueue::add_file(InodeId file, WallMs now) {
  const ExpiryRule* rule = state_.expiry().find(holder_);
  if (rule == nullptr) return;
  const bool has_one_name = state_.names().further_names().of(file).empty();
  const InodeId name = has_one_name ? file : name_under_rule(state_, holder_, file);
  if (name.value == 0) return;
  if (rule->age > 0) add_to(by_age_, name, *rule, now);
  if (rule->bytes == 0) return;
  add_to(by_size_, name, *rule, now);
  if (is_oversized(state_, name, *rule) && oversized_.size() < kCapacityMax) oversized_.insert(file);
}

// Files in use get room of their own, or they could hide all others.
void ExpiryQueue::add_to(Lane& lane, InodeId name, const ExpiryRule& rule, WallMs now) {
  const Namespace& names = state_.names();
  if (names.inode(name)->parent.value == 0 || times_of(names, {name}, rule).*lane.time > lane.horizon.first) return;
  const std::vector<InodeId> family = family_of(names, name);
  const Entry entry{times_of(names, family, rule).*lane.time, names.resolve(name)};
  if (entry > lane.horizon || !lane.oldest.insert(entry).second) return;
  if (lane.capacity < kCapacityMax && must_stay(family, now)) ++lane.capacity;
  if (lane.oldest.size() <= lane.capacity) return;
  lane.oldest.erase(std::prev(lane.oldest.end()));
  lane.horizon = *lane.oldest.rbegin();
}

void ExpiryQueue::add_exempt(InodeId entry) {
  if (exempt_.size() < kExemptMax) exempt_.insert(entry);
  if (!exempt_.contains(entry)) further_exempt_bytes_ += state_.names().whole(entry).stored();
}

bool ExpiryQueue::is_exempt(InodeId entry) const {
  const Namespace& names = state_.names();
  return entry_is_within(names, entry, holder_) && expiry_holder(state_, names.inode(entry)->parent) == holder_ &&
         (is_own_entry(entry_name(names, entry)) || state_.expiry().find(entry) != nullptr);
}

std::uint64_t ExpiryQueue::used_bytes() const {
  const std::uint64_t all = state_.names().usage(holder_).stored();
  return all - std::min(all, exempt_bytes());
}

std::optional<bool> ExpiryQueue::has_room(std::uint64_t bytes, WallMs order) const {
  const ExpiryRule& rule = *state_.expiry().find(holder_);
  if (rule.is_too_large(bytes)) return false;
  std::uint64_t used = used_bytes() + bytes;
  for (const auto& [time, file] : by_size_.oldest) {
    if (!rule.is_too_large(used) || time >= order) break;
    const InodeId name = name_under_rule(state_, holder_, file);
    if (name.value != 0 && times_of(state_.names(), family_of(state_.names(), name), rule).order < order)
      used -= std::min(used, stored_bytes(state_, name));
  }
  if (!rule.is_too_large(used)) return true;
  return order <= by_size_.horizon.first ? std::optional(false) : std::nullopt;
}

WallMs ExpiryQueue::lifetime(WallMs now) const {
  const ExpiryRule& rule = *state_.expiry().find(holder_);
  const WallMs by_age = rule.age > 0 ? rule.age : INT64_MAX;
  const std::uint64_t used = used_bytes();
  const WallMs oldest = (by_size_.oldest.empty() ? by_size_.horizon : *by_size_.oldest.begin()).first;
  if (rule.bytes == 0 || used <= rule.bytes / 2 || oldest < 0) return by_age;
  const double share = static_cast<double>(used) / static_cast<double>(rule.bytes);
  return std::min(by_age, static_cast<WallMs>(static_cast<double>(state_.order_at(now) - oldest) / share));
}

std::uint64_t ExpiryQueue::exempt_bytes() const {
  const Namespace& names = state_.names();
  std::uint64_t bytes = further_exempt_bytes_;
  for (const InodeId entry : exempt_) {
    if (is_exempt(entry)) bytes += names.whole(entry).stored();
  }
  const InodeId snapshots = names.snapshots().directory();
  return bytes + (holder_ == Namespace::kRoot && snapshots.value != 0 ? names.usage(snapshots).stored() : 0);
}

bool ExpiryQueue::must_stay(const std::vector<InodeId>& family, WallMs now) const {
  return std::ranges::any_of(family, [&](InodeId name) {
    const InodeId file = state_.names().resolve(name);
    return is_held_(file) || is_in_use(state_, file, now) || has_running_job(state_, name, now);
  });
}

std::uint64_t ExpiryQueue::plan_oversized(const ExpiryRule& rule, const DoubtfulFiles& doubts, WallMs now,
                                          ExpireFilesOp& op) {
  std::uint64_t all = 0;
  for (auto at = oversized_.begin(); at != oversized_.end() && op.files.size() < kFilesPerOp;) {
    const InodeId file = *at++, name = name_under_rule(state_, holder_, file);
    if (name.value == 0 || !is_oversized(state_, name, rule)) {
      oversized_.erase(file);
      continue;
    }
    const std::uint64_t confirmed = stored_bytes(state_, name) - doubts.bytes_of(state_, file);
    if (!rule.is_too_large(confirmed)) continue;
    all += confirmed;
    const std::vector<InodeId> family = family_of(state_.names(), name);
    if (!must_stay(family, now)) add_family(state_.names(), family, rule, op);
  }
  return all;
}

ExpireFilesOp ExpiryQueue::plan(WallMs now, const DoubtfulFiles& doubts) {
  std::erase_if(exempt_, [this](InodeId entry) { return !is_exempt(entry); });
  const ExpiryRule& rule = *state_.expiry().find(holder_);
  const std::uint64_t doubtful = doubts.bytes(state_, holder_);
  ExpireFilesOp op{.directory = holder_, .files = {}, .exempt = exempt_bytes() + doubtful};
  std::uint64_t used = used_bytes();
  used -= std::min(used, doubtful);
  if (rule.is_too_large(used)) used -= std::min(used, plan_oversized(rule, doubts, now, op));
  if (!op.files.empty()) return op;
  // Sudden growth may be that of one file, which only a scan can find.
  const std::uint64_t before = std::exchange(used_before_, used).value_or(used);
  needs_scan_ = rule.is_too_large(used) && used > before + rule.bytes / 4;
  if (needs_scan_) return op;
  // Files that are too old make space, so the size is judged when they are gone.
  plan_lane(by_age_, used, now, op);
  if (op.files.empty() && !needs_scan_) plan_lane(by_size_, used, now, op);
  return op;
}

void ExpiryQueue::plan_lane(Lane& lane, std::uint64_t used, WallMs now, ExpireFilesOp& op) {
  const Namespace& names = state_.names();
  const ExpiryRule& rule = *state_.expiry().find(holder_);
  const auto is_due = [&](WallMs time) {
    return &lane == &by_age_ ? rule.is_too_old(time, now) : rule.is_too_large(used);
  };
  const auto is_set_aside = [&](InodeId name) {
    return (&lane == &by_size_ && oversized_.contains(names.resolve(name))) ||
           is_in_use(state_, names.resolve(name), now);
  };
  std::set<InodeId> databases;
  auto at = lane.oldest.begin();
  while (at != lane.oldest.end() && is_due(at->first) && op.files.size() < kFilesPerOp) {
    const InodeId name = name_under_rule(state_, holder_, at->second);
    const std::vector<InodeId> family = name.value != 0 ? family_of(names, name) : std::vector<InodeId>();
    const Entry current{family.empty() ? INT64_MAX : times_of(names, family, rule).*lane.time, at->second};
    // A companion that has outlived its database has become older, and keeps its turn.
    if (current > *at) {
      if (current <= lane.horizon) lane.oldest.insert(current);
      at = lane.oldest.erase(at);
      continue;
    }
    ++at;
    if (std::ranges::any_of(family, is_set_aside) || (family.size() > 1 && !databases.insert(family.front()).second))
      continue;
    if (!must_stay(family, now)) add_family(names, family, rule, op);
    for (const InodeId member : family) used -= std::min(used, stored_bytes(state_, member));
  }
  needs_scan_ = at == lane.oldest.end() && is_due(lane.horizon.first);
}

}  // namespace gfs::master
