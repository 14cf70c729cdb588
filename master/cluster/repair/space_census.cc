#include "master/cluster/repair/space_census.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr std::size_t kSpacePiece = 2000;
// The rest after a pass, as a multiple of its time. Servers can come and go although the state stays the same.
constexpr int kRestIfChanged = 4, kRestIfUnchanged = 40;

}  // namespace

bool SpaceCensus::is_small() const { return state_.chunks().places() < kSpacePiece; }

void SpaceCensus::count(Instant now, std::int64_t mark) {
  pass_.reset();
  (void)walk(now, mark);
}

bool SpaceCensus::advance(Instant now, std::int64_t mark) {
  if (is_small()) return false;
  return (pass_ || now >= (state_.index() != counted_index_ ? rest_until_ : outdated_at_)) && walk(now, mark);
}

bool SpaceCensus::walk(Instant now, std::int64_t mark) {
  if (!pass_) pass_ = Pass{.begun = now, .mark = mark, .index = state_.index()};
  Pass& pass = *pass_;
  if (!pass.has_walked_places) walk_places(pass);
  if (!pass.has_walked_places) return false;
  std::size_t left = kSpacePiece;
  state_.chunks().walk(pass.last_chunk, [&](ChunkHandle handle, const Chunk& chunk) {
    count_chunk(pass, handle, chunk, now);
    pass.last_chunk = handle;
    return --left > 0;
  });
  if (left == 0) return false;
  const Space space{
      .files = pass.bytes[kLive], .snapshots = pass.bytes[kSnapshot], .trash = pass.bytes[kTrash], .dead = pass.dead};
  complete_ = {space, std::move(pass.sets), pass.mark};
  counted_index_ = pass.index;
  const Duration took = std::max<Duration>(now - pass.begun, 100ms);
  rest_until_ = now + kRestIfChanged * took;
  outdated_at_ = now + kRestIfUnchanged * took;
  pass_.reset();
  return true;
}

// A piece ends between two files.
void SpaceCensus::walk_places(Pass& pass) const {
  std::size_t visited = 0;
  Use use = kLive;
  pass.has_walked_places = true;
  state_.chunks().walk_borrowed(pass.next_file, [&](InodeId file, std::uint32_t index, ChunkHandle handle) {
    if (file >= pass.next_file) {
      pass.has_walked_places = visited < kSpacePiece;
      if (!pass.has_walked_places) return false;
      pass.next_file = file.next();
      use = use_of(file);
    }
    ++visited;
    if (const std::optional<ChunkPart> part = index == 0 ? state_.chunks().part(file) : std::nullopt) {
      PackUse& pack = pass.packs[handle];
      pack.bytes[use] += part->size;
      pack.end = std::max<std::uint64_t>(pack.end, part->offset + part->size);
    } else if (use != kSnapshot) {
      Borrowers& borrowers = pass.borrowed[handle];
      borrowers.use = std::min(borrowers.use, use);
      borrowers.in_trash += use == kTrash ? 1 : 0;
    }
    return true;
  });
}

void SpaceCensus::count_chunk(Pass& pass, ChunkHandle handle, const Chunk& chunk, Instant now) const {
  std::uint64_t replicas = 0, reported = 0;
  ReplicaSet set{.holders = {}, .goal = chunk.goal};
  for (const ServerId server : chunk.configuration.members) {
    const bool holds = servers_.replica(server, handle, chunk.configuration.unwritten) != ServerTable::Replica::missing;
    if (holds) set.holders.push_back(server);
    const std::string_view state = servers_.state(server, now);
    if (state != "up" && state != "suspect") continue;
    if (holds) ++replicas;
    if (const Held* held = servers_.held(server, handle)) reported = std::max<std::uint64_t>(reported, held->length);
  }
  const std::uint64_t length = estimated_length(state_, chunk, reported);
  const auto parts = pass.packs.extract(handle);
  const SetBytes bytes = parts || state_.names().packs().contains(chunk.inode)
                             ? count_pack(pass, handle, parts ? parts.mapped() : PackUse(), length, replicas)
                             : count_file_chunk(pass, handle, chunk, length, replicas);
  if (chunk.configuration.unwritten) return;
  std::ranges::sort(set.holders);
  SetBytes& sum = pass.sets[std::move(set)];
  sum.kept += bytes.kept;
  sum.removed += bytes.removed;
}

SetBytes SpaceCensus::count_file_chunk(Pass& pass, ChunkHandle handle, const Chunk& chunk, std::uint64_t length,
                                       std::uint64_t replicas) const {
  const Borrowers* found = pass.borrowed.find(handle);
  const Borrowers borrowers = found != nullptr ? *found : Borrowers();
  const Use own = use_of(chunk.inode);
  pass.bytes[std::min(own, borrowers.use)] += replicas * length;
  const bool only_in_trash = borrowers.in_trash + (own == kTrash ? 1 : 0) >= chunk.references;
  return only_in_trash ? SetBytes{.removed = length} : SetBytes{.kept = length};
}

SetBytes SpaceCensus::count_pack(Pass& pass, ChunkHandle handle, const PackUse& pack, std::uint64_t length,
                                 std::uint64_t replicas) const {
  length = std::max(length, pack.end);
  std::uint64_t left = length;
  const std::uint64_t dead = std::min(left, dead_bytes_(handle));
  for (const Use use : {kLive, kTrash, kSnapshot}) {
    const std::uint64_t bytes = std::min(left - dead, pack.bytes[use]);  // shared parts were added more than once
    pass.bytes[use] += replicas * bytes;
    left -= bytes;
  }
  pass.dead += replicas * left;
  // Even a full disk compacts a pack only if a quarter of it is dead.
  const std::uint64_t kept = std::min(length - dead, pack.bytes[kLive] + pack.bytes[kSnapshot]);
  return kept * 4 > length * 3 ? SetBytes{.kept = length} : SetBytes{.kept = kept, .removed = length - kept};
}

SpaceCensus::Use SpaceCensus::use_of(InodeId file) const {
  const Namespace& names = state_.names();
  if (names.inode(file) == nullptr || names.is_in_snapshot(file)) return kSnapshot;
  return names.is_within(file, Namespace::kRoot) || names.is_unfinished(file) ? kLive : kTrash;
}

}  // namespace gfs::master
