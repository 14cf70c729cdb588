#include "chunkserver/replica/reconcile.h"

#include <algorithm>
#include <tuple>

#include "base/mutant.h"

namespace gfs::chunkserver {

namespace {

using Members = std::vector<MemberState>;

bool can_be_base(const MemberState& member) {
  return member.held && !member.joining && member.state.version.value != 0;
}

std::pair<Version, Serial> position_of(const bus::ReplicaState& state) { return {state.version, state.serial}; }

// After a lost mutation, recovery drops all later ones, but not an adoption. So only a serial proves that a replica has
// everything before it.
bool is_trusted(const bus::ReplicaState& state, const Members& members) {
  if (!state.suspect) return true;
  std::optional<std::pair<Version, Serial>> sound;
  for (const MemberState& one : members) {
    if (can_be_base(one) && !one.state.suspect) sound = std::max(sound, std::optional(position_of(one.state)));
  }
  return sound && state.serial.value > 0 && position_of(state) >= *sound && !MUTANT("doubt_outranks_position");
}

std::ptrdiff_t count_agreeing(const bus::ReplicaState& state, const Members& members) {
  return std::ranges::count_if(members, [&state](const MemberState& one) {
    return one.held && position_of(one.state) == position_of(state) && same_content(one.state, state) &&
           !MUTANT("one_overwrites_two");
  });
}

// The better state has the higher rank.
auto rank_of(const bus::ReplicaState& state, const Members& members) {
  const std::ptrdiff_t agreeing = count_agreeing(state, members);
  return std::tuple(is_trusted(state, members), !state.distrusted, !state.damaged, position_of(state), agreeing,
                    !state.suspect, state.serial.value == 0 ? state.length : 0);
}

bool contradicts(const MemberState& member, const bus::ReplicaState& base, const Members& members,
                 std::uint64_t synced) {
  const bus::ReplicaState& state = member.state;
  if (!can_be_base(member) || position_of(state) != position_of(base) || same_content(state, base)) return false;
  if (state.distrusted || (state.suspect && state.serial.value == 0) || MUTANT("one_overwrites_two")) return false;
  return rank_of(state, members) == rank_of(base, members) || base.length < std::min(state.length, synced);
}

// A base that ends before the synced range does may end with a hole. It takes an intact journal to confirm that, or two
// if some data file has more. The primary checks a single replica itself.
bool may_hide_loss(const bus::ReplicaState& base, const Members& members, std::uint64_t synced) {
  if (is_trusted(base, members) || base.length >= synced || std::ranges::count_if(members, can_be_base) < 2)
    return false;
  const auto has_more = [&](const MemberState& one) { return one.unverified_length > base.length; };
  const auto confirms = [](const MemberState& one) { return can_be_base(one) && !one.journal_damaged; };
  return std::ranges::count_if(members, confirms) < (std::ranges::any_of(members, has_more) ? 2 : 1);
}

}  // namespace

Result<std::size_t> choose_base(const std::vector<MemberState>& members, bool salvage, std::uint64_t synced) {
  const MemberState* base = nullptr;
  for (const MemberState& one : members) {
    if (can_be_base(one) && (base == nullptr || rank_of(one.state, members) > rank_of(base->state, members)))
      base = &one;
  }
  if (base == nullptr) return fail(Code::not_found, "no member that can be the base holds the chunk");
  if (!is_trusted(base->state, members) && !salvage)
    return fail(Code::suspect, "every member that can be the base may have lost bytes in a power cut");
  for (const MemberState& one : members) {
    if (one.state.damaged && count_agreeing(base->state, members) > 1) continue;  // what they lack is a hole
    const bool is_ahead = one.held && !one.state.distrusted && position_of(one.state) > position_of(base->state);
    if (is_ahead && base->state.length < std::min(one.state.length, synced) && !MUTANT("resync_below_synced"))
      base = &one;
  }
  if (std::ranges::any_of(members,
                          [&](const MemberState& one) { return contradicts(one, base->state, members, synced); })) {
    return fail(Code::refused,
                "its replicas differ at version {}, serial {}, and none is known to be right; all are kept",
                base->state.version, base->state.serial);
  }
  if (may_hide_loss(base->state, members, synced)) {
    return fail(Code::refused,
                "after damage to a journal, only {} of {} synced bytes can be verified; all replicas are kept",
                base->state.length, synced);
  }
  return static_cast<std::size_t>(base - members.data());
}

bool same_content(const bus::ReplicaState& one, const bus::ReplicaState& other) {
  return one.length == other.length && one.sealed == other.sealed && one.digest == other.digest;
}

bool lacks_overwrite(const MemberState& member, const bus::ReplicaState& base) {
  const bus::ReplicaState& state = member.state;
  if (!can_be_base(member) || state.suspect || state.damaged || position_of(state) >= position_of(base)) return false;
  return state.length == base.length && state.sealed == base.sealed && state.digest != base.digest;
}

bool differs(const MemberState& member, const bus::ReplicaState& base) {
  const bool same_place = member.state.version == base.version && member.state.serial == base.serial;
  if (!member.held || !same_place || member.state.suspect || !same_content(member.state, base)) return true;
  return member.state.damaged && !base.damaged;
}

}  // namespace gfs::chunkserver
