#include "master/repair/space_census.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr std::size_t kSpacePiece = 2000;
// The rest after a pass, as a multiple of its time. Servers can come and go although the state stays the same.
constexpr int kRestIfChanged = 4, kRestIfUnchanged = 40;

}  // namespace

void SpaceCensus::advance(Instant now) {
  if (state_.chunks().places() < kSpacePiece) return;
  if (pass_ || now >= (state_.index() != counted_index_ ? rest_until_ : outdated_at_)) walk(now);
}

const SpaceCensus::Space& SpaceCensus::space(Instant now) {
  if (state_.chunks().places() < kSpacePiece) {
    pass_.reset();
    walk(now);
  }
  return complete_;
}

void SpaceCensus::walk(Instant now) {
  if (!pass_) pass_ = Pass{.begun = now, .index = state_.index()};
  Pass& pass = *pass_;
  if (!pass.has_walked_places) walk_places(pass);
  if (!pass.has_walked_places) return;
  std::size_t left = kSpacePiece;
  state_.chunks().walk(pass.last_chunk, [&](ChunkHandle handle, const Chunk& chunk) {
    count(pass, handle, chunk, now);
    pass.last_chunk = handle;
    return --left > 0;
  });
  if (left == 0) return;
  complete_ = {
      .files = pass.bytes[kLive], .snapshots = pass.bytes[kSnapshot], .trash = pass.bytes[kTrash], .dead = pass.dead};
  counted_index_ = pass.index;
  const Duration took = std::max<Duration>(now - pass.begun, 100ms);
  rest_until_ = now + kRestIfChanged * took;
  outdated_at_ = now + kRestIfUnchanged * took;
  pass_.reset();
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
    } else if (use == kLive || (use == kTrash && !pass.borrowed.contains(handle))) {
      pass.borrowed[handle] = use;
    }
    return true;
  });
}

void SpaceCensus::count(Pass& pass, ChunkHandle handle, const Chunk& chunk, Instant now) const {
  std::uint64_t replicas = 0, reported = 0;
  for (const ServerId server : chunk.configuration.members) {
    const std::string_view state = servers_.state(server, now);
    if (state != "up" && state != "suspect") continue;
    if (servers_.replica(server, handle, chunk.configuration.unwritten) != ServerTable::Replica::missing) ++replicas;
    if (const Held* held = servers_.held(server, handle)) reported = std::max<std::uint64_t>(reported, held->length);
  }
  const std::uint64_t length = estimated_length(state_, chunk, reported);
  const auto parts = pass.packs.extract(handle);
  if (!parts && !state_.names().packs().contains(chunk.inode)) {
    const Use* borrowed = pass.borrowed.find(handle);
    pass.bytes[std::min(use_of(chunk.inode), borrowed != nullptr ? *borrowed : kSnapshot)] += replicas * length;
    return;
  }
  const PackUse pack = parts ? parts.mapped() : PackUse();
  std::uint64_t left = std::max(length, pack.end);
  const std::uint64_t dead = std::min(left, dead_bytes_(handle));
  for (const Use use : {kLive, kTrash, kSnapshot}) {
    const std::uint64_t bytes = std::min(left - dead, pack.bytes[use]);  // shared parts were added more than once
    pass.bytes[use] += replicas * bytes;
    left -= bytes;
  }
  pass.dead += replicas * left;
}

SpaceCensus::Use SpaceCensus::use_of(InodeId file) const {
  const Namespace& names = state_.names();
  if (names.inode(file) == nullptr || names.is_in_snapshot(file)) return kSnapshot;
  return names.is_within(file, Namespace::kRoot) || names.is_unfinished(file) ? kLive : kTrash;
}

std::uint64_t estimated_length(const MasterState& state, const Chunk& chunk, std::uint64_t reported) {
  if (chunk.sealed) return chunk.sealed_length;
  const Inode* file = state.names().inode(chunk.inode);
  const std::uint64_t begin = chunk.index * state.chunk_size();
  return file == nullptr || file->size <= begin ? reported : std::min(file->size - begin, state.chunk_size());
}

}  // namespace gfs::master
