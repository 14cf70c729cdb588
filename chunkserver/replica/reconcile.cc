#include "chunkserver/replica/reconcile.h"

#include <algorithm>
#include <tuple>

namespace gfs::chunkserver {

namespace {

// The better state has the higher rank.
auto rank_of(const bus::ReplicaState& state, const std::vector<MemberState>& members) {
  const auto agreeing = std::ranges::count_if(members, [&state](const MemberState& one) {
    return one.held && !one.joining && one.state.version == state.version && one.state.serial == state.serial &&
           same_content(one.state, state);
  });
  return std::tuple(!state.suspect, !state.distrusted, !state.damaged, state.version, state.serial, agreeing,
                    state.length);
}

}  // namespace

Result<std::size_t> choose_base(const std::vector<MemberState>& members, bool salvage) {
  std::optional<std::size_t> base;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const MemberState& member = members[i];
    if (member.joining || !member.held || member.state.version.value == 0) continue;
    if (!base || rank_of(member.state, members) > rank_of(members[*base].state, members)) base = i;
  }
  if (!base) return fail(Code::not_found, "no member that can be the base holds the chunk");
  if (members[*base].state.suspect && !salvage) {
    return fail(Code::suspect, "every member that can be the base may have lost bytes in a power cut");
  }
  return *base;
}

bool same_content(const bus::ReplicaState& one, const bus::ReplicaState& other) {
  return one.length == other.length && one.sealed == other.sealed && one.digest == other.digest;
}

bool differs(const MemberState& member, const bus::ReplicaState& base) {
  const bool same_place = member.state.version == base.version && member.state.serial == base.serial;
  if (!member.held || !same_place || member.state.suspect || !same_content(member.state, base)) return true;
  return member.state.damaged && !base.damaged;
}

}  // namespace gfs::chunkserver
