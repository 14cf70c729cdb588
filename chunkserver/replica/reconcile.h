// Reconcile: chooses the member whose state all members take when a version begins.
//
// Within a version the members have applied prefixes of the same sequence. So the most advanced member has everything
// that was acknowledged, and the others catch up with it. A joining member does not count. A member in doubt
// (`suspect`) may have lost acknowledged bytes: it is chosen only if it is at least as advanced as the members that are
// not in doubt, or if there are none and the master allows it (salvage).
//
// A disk may also have lost something without knowing. So a resync must not destroy the better copy:
// * If members at the same position differ, the majority wins. Without a majority there is no base.
// * A base that lacks synced bytes yields to any member that has them at a later position.
//
// Pure.
#pragma once

#include <optional>
#include <vector>

#include "base/result.h"
#include "bus/messages/cluster/chunk_replicas.h"

namespace gfs::chunkserver {

struct MemberState {
  bool joining = false;
  bool held = false;
  bus::ReplicaState state;
  // As in bus::PrepareVersion.
  std::uint64_t unverified_length = 0;
  bool journal_damaged = false;
};

// The index of the chosen member, the base. suspect: all members that count are in doubt, and `salvage` is not set.
// not_found: no member that can be the base holds the chunk. refused: the members contradict each other, or a salvage
// could turn synced bytes into a hole.
// `synced` is that of bus::Configure.
Result<std::size_t> choose_base(const std::vector<MemberState>& members, bool salvage, std::uint64_t synced = 0);

// Whether a member needs a resync with the base. It does not if it has the same digests and is at the same serial of
// the same version; equal digests alone do not prove equal bytes, because they are made of CRCs. A member in doubt
// always needs one. A damaged member needs one only if the base is not damaged: damaged members each serve the blocks
// they have.
bool differs(const MemberState& member, const bus::ReplicaState& base);

// Whether a resync gives the member an overwrite that it has missed. Such a write was never committed, so no primary
// has reported it, but readers see it from then on.
bool lacks_overwrite(const MemberState& member, const bus::ReplicaState& base);

// Equal length, seal and digest, whatever the version and serial are.
bool same_content(const bus::ReplicaState& one, const bus::ReplicaState& other);

}  // namespace gfs::chunkserver
