#include "master/work/quota_refusals.h"

#include "base/mutant.h"
#include "base/units.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kRefusalsToRaise = 3;
constexpr WallMs kRefusedFor = 30'000;
constexpr WallMs kSameRefusal = 500;  // one request may be checked several times

bool is_of_names(const WorkAlarm& alarm) { return alarm.kind == WorkAlarm::Kind::refused_names; }

}  // namespace

void QuotaRefusals::inherit() {
  const Namespace& names = state_.names();
  for (const auto& [alarm, wanted] : state_.work().alarms()) {
    const bool of_names = is_of_names(alarm);
    if (!of_names && alarm.kind != WorkAlarm::Kind::refused_bytes) continue;
    for (InodeId at = alarm.subject.inode; names.inode(at) != nullptr; at = names.inode(at)->parent) {
      if (fits(at, of_names, wanted)) continue;
      refused_[alarm] = {.limited = at,
                         .wanted = static_cast<std::uint64_t>(wanted),
                         .is_raised = true,
                         .quota = quota_of(at, of_names),
                         .usage = names.usage(alarm.subject.inode)};
      break;
    }
  }
}

void QuotaRefusals::note(const DirectoryPolicies::Refusal& refusal, WallMs now) {
  const Namespace& names = state_.names();
  if (refusal.limited == names.snapshots().directory()) return;  // GFS_SNAPSHOTS_FAILING reports that
  InodeId writers = refusal.limited;
  if (const std::string_view area = key_area_of(state_, names.path_of(refusal.directory)); !area.empty()) {
    const Result<InodeId> directory = names.find(area);
    if (directory && names.is_within(*directory, refusal.limited)) writers = *directory;
  }
  using enum WorkAlarm::Kind;
  Refused& refused = refused_[{refusal.of_names ? refused_names : refused_bytes, WorkSubject::directory(writers)}];
  if (refused.count == 0) refused.first = now;
  if (refused.count == 0 || now - refused.last >= kSameRefusal) {
    ++refused.count;
    refused.last = now;
  }
  refused.is_raised = refused.is_raised || (refused.count >= kRefusalsToRaise && now - refused.first >= kRefusedFor);
  refused.limited = refusal.limited;
  refused.wanted = std::min<std::uint64_t>(refusal.wanted, INT64_MAX / 8);
  refused.quota = quota_of(refusal.limited, refusal.of_names);
  refused.usage = names.usage(writers);
}

void QuotaRefusals::review(WorkReview& review) {
  std::erase_if(refused_, [this](const auto& one) { return has_ended(one.first, one.second); });
  for (const auto& [alarm, refused] : refused_) {
    if (!refused.is_raised) continue;
    const bool of_names = is_of_names(alarm);
    const auto amount = [of_names](std::uint64_t count) {
      return of_names ? std::to_string(count) : format_size(count);
    };
    const std::string holder =
        refused.limited == alarm.subject.inode ? "it" : shown_name(state_.names().path_of(refused.limited));
    review.add(alarm,
               fmt::format("refuses writes, because {} has {} of a quota of {}{}", holder,
                           amount(used(refused.limited, of_names)), amount(refused.quota), of_names ? " files" : ""),
               review.raised(alarm).value_or(static_cast<std::int64_t>(refused.wanted)));
  }
}

std::int64_t QuotaRefusals::quota_of(InodeId directory, bool of_names) const {
  const bus::Policy* policy = state_.names().policies().find(directory);
  if (policy == nullptr) return bus::Policy::kInherit;
  return of_names ? policy->quota_files : policy->quota_bytes;
}

std::uint64_t QuotaRefusals::used(InodeId directory, bool of_names) const {
  const Usage usage = state_.names().usage(directory);
  return of_names ? usage.names() : usage.bytes;
}

bool QuotaRefusals::fits(InodeId limited, bool of_names, std::uint64_t wanted) const {
  const std::int64_t quota = quota_of(limited, of_names);
  return quota < 0 || std::cmp_less_equal(used(limited, of_names) + wanted, quota);
}

bool QuotaRefusals::has_ended(const WorkAlarm& alarm, const Refused& refused) const {
  const Namespace& names = state_.names();
  const bool of_names = is_of_names(alarm);
  if (names.inode(alarm.subject.inode) == nullptr || !names.is_within(alarm.subject.inode, refused.limited))
    return true;
  if (quota_of(refused.limited, of_names) != refused.quota || fits(refused.limited, of_names, refused.wanted))
    return true;
  const Usage now = names.usage(alarm.subject.inode);
  if (of_names) return now.names() != refused.usage.names();
  if (MUTANT("any_write_ends_refusals")) return now != refused.usage;
  const bool has_gone = now.files < refused.usage.files && now.bytes < refused.usage.bytes;
  const bool has_come = now.files > refused.usage.files && now.bytes > refused.usage.bytes;
  return has_gone || (has_come && fits(refused.limited, false, 0));
}

}  // namespace gfs::master
