#include "master/health/work/quota_refusals.h"

#include "base/mutant.h"
#include "base/units.h"
#include "master/state/expiry/expirable.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kRefusalsToRaise = 3;
constexpr WallMs kRefusedFor = 30'000;
constexpr WallMs kRefusalForgottenAfter = 86'400'000;
// A partial upload that goes later was removed by someone else. After a cleanup, room says nothing about the next attempt.
constexpr WallMs kCleanupWithin = 5000, kRetriedWithin = 600'000;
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
                         .directory = alarm.subject.inode,
                         .wanted = static_cast<std::uint64_t>(wanted),
                         .is_raised = true,
                         .quota = quota_of(at, of_names),
                         .usage = names.usage(alarm.subject.inode)};
      break;
    }
  }
}

InodeId QuotaRefusals::writers_of(const DirectoryPolicies::Refusal& refusal) const {
  const Namespace& names = state_.names();
  const std::string_view area = key_area_of(state_, names.path_of(refusal.directory));
  if (area.empty()) return refusal.limited;
  const Result<InodeId> directory = names.find(area);
  return directory && names.is_within(*directory, refusal.limited) ? *directory : refusal.limited;
}

void QuotaRefusals::note(const DirectoryPolicies::Refusal& refusal, WallMs now) {
  const Namespace& names = state_.names();
  if (refusal.limited == names.snapshots().directory()) return;  // GFS_SNAPSHOTS_FAILING reports that
  const InodeId writers = writers_of(refusal);
  using enum WorkAlarm::Kind;
  Refused& refused = refused_[{refusal.of_names ? refused_names : refused_bytes, WorkSubject::directory(writers)}];
  if (now - refused.last > kRefusalForgottenAfter) refused.count = 0;
  if (refused.count == 0) refused.first = now;
  if (refused.count == 0 || now - refused.last >= kSameRefusal) {
    ++refused.count;
    refused.last = now;
  }
  refused.is_raised = refused.is_raised || (refused.count >= kRefusalsToRaise && now - refused.first >= kRefusedFor);
  refused.limited = refusal.limited;
  refused.wanted = std::min<std::uint64_t>(refusal.wanted, INT64_MAX / 8);
  refused.quota = quota_of(refusal.limited, refusal.of_names);
  const bool is_s3_upload = names.path_of(refusal.directory).contains("/.gfs-");
  const Inode* file = names.inode(refusal.file);
  refused.partial = is_s3_upload ? refusal.directory : file != nullptr && file->incomplete ? refusal.file : InodeId();
  refused.partial_usage = refused.partial.value != 0 ? names.whole(refused.partial) : Usage();
  refused.has_cleaned_up = false;
  refused.directory = is_s3_upload ? writers : refusal.directory;
  refused.usage = names.usage(refused.directory);
}

void QuotaRefusals::note_stored(const bus::Event& event) {
  const Namespace& names = state_.names();
  if (refused_.empty() || event.path.contains("/.gfs-")) return;
  std::erase_if(refused_, [&](const auto& one) {
    const Refused& refused = one.second;
    const bool of_names = is_of_names(one.first);
    return event.inode != refused.partial && names.is_within(event.inode, refused.directory) &&
           (of_names || event.size > 0) && fits(refused.limited, of_names, 0);
  });
}

void QuotaRefusals::note_cleanup(const WorkAlarm& alarm, Refused& refused, WallMs now) const {
  const Namespace& names = state_.names();
  if (refused.partial.value == 0 || refused.has_cleaned_up || now - refused.last > kCleanupWithin) return;
  if (names.inode(refused.partial) != nullptr && is_live(names, refused.partial)) return;
  if (names.inode(refused.directory) == nullptr || MUTANT("cleanup_ends_refusals")) return;
  refused.has_cleaned_up = true;
  refused.wanted += is_of_names(alarm) ? refused.partial_usage.names() : refused.partial_usage.stored();
  refused.usage = names.usage(refused.directory);
}

void QuotaRefusals::review(WorkReview& review) {
  for (auto& [alarm, refused] : refused_) note_cleanup(alarm, refused, review.now);
  std::erase_if(refused_, [&](const auto& one) { return has_ended(one.first, one.second, review.now); });
  for (const auto& [alarm, refused] : refused_) {
    if (!refused.is_raised) continue;
    const bool of_names = is_of_names(alarm);
    const auto amount = [of_names](std::uint64_t count) {
      return of_names ? std::to_string(count) : format_size(count);
    };
    const std::string holder =
        refused.limited == alarm.subject.inode ? "it" : shown_name(state_.names().path_of(refused.limited));
    const std::string needs = refused.wanted > 1 ? fmt::format(", and a write needs {}", amount(refused.wanted)) : "";
    review.add(
        alarm,
        fmt::format("refuses writes, because {} has {} of a quota of {}{}{}", holder,
                    amount(used(refused.limited, of_names)), amount(refused.quota), of_names ? " files" : "", needs),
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
  return of_names ? usage.names() : usage.stored();
}

bool QuotaRefusals::fits(InodeId limited, bool of_names, std::uint64_t wanted) const {
  const std::int64_t quota = quota_of(limited, of_names);
  return quota < 0 || std::cmp_less_equal(used(limited, of_names) + wanted, quota);
}

bool QuotaRefusals::has_ended(const WorkAlarm& alarm, const Refused& refused, WallMs now) const {
  const Namespace& names = state_.names();
  const bool of_names = is_of_names(alarm);
  if (names.inode(alarm.subject.inode) == nullptr || !names.is_within(alarm.subject.inode, refused.limited))
    return true;
  if (quota_of(refused.limited, of_names) != refused.quota || fits(refused.limited, of_names, refused.wanted))
    return true;
  if (names.inode(refused.directory) == nullptr) return true;
  if (refused.has_cleaned_up && refused.is_raised && now - refused.last > kRetriedWithin) return true;
  const Usage usage = names.usage(refused.directory);
  if (of_names) return usage.names() < refused.usage.names();
  if (MUTANT("any_write_ends_refusals")) return usage != refused.usage;
  return usage.files < refused.usage.files && usage.stored() < refused.usage.stored();
}

}  // namespace gfs::master
