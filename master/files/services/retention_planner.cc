#include "master/files/services/retention_planner.h"

#include <algorithm>

#include "base/mutant.h"
#include "master/state/holes/file_holes.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

// The maximum number of marks per retention period.
constexpr WallMs kMarksInAge = 32;

std::uint32_t old_chunks(const std::vector<Retention::Mark>& marks, WallMs until) {
  std::uint32_t chunks = 0;
  for (const Retention::Mark& mark : marks) {
    if (mark.time <= until) chunks = mark.chunks;
  }
  return chunks;
}

// The first chunk that must stay, so that a file with holes still stores this many bytes.
std::uint32_t first_needed(const MasterState& state, InodeId file, std::uint32_t begin, std::uint64_t bytes) {
  const std::uint64_t size = state.names().inode(file)->size;
  std::uint64_t left = state.names().whole(file).stored();
  std::uint32_t first = begin;
  state.chunks().walk_file(file, begin, [&](std::uint32_t index, ChunkHandle handle) {
    const std::uint64_t extent = extent_of(state, *state.chunks().find(handle), size);
    left -= std::min(left, extent - std::min(extent, count_holes(state, file, size, index, index + 1)));
    first = index;
    return left >= bytes && index < begin + kLetGoAtOnce;
  });
  return first;
}

}  // namespace

std::optional<TrimHeadOp> plan_retention(const MasterState& state, InodeId file, WallMs now) {
  const Inode& inode = *state.names().inode(file);
  if (inode.type != FileType::file || !inode.appends || inode.chunks < 2) return std::nullopt;
  const Retention::Rule rule = keep_rule(state.names(), file).rule;
  if (rule == Retention::Rule{}) return std::nullopt;
  const Retention& retention = state.names().retention();
  const ChunkTable& chunks = state.chunks();
  const ChunkHandle last = chunks.sealed_before(file, inode.chunks);
  if (last.value == 0) return std::nullopt;
  const std::uint32_t last_sealed = chunks.find(last)->index;

  TrimHeadOp op{file};
  const std::vector<Retention::Mark>& marks = retention.marks(file);
  if (rule.age > 0) {
    const bool more = marks.empty() || marks.back().chunks <= last_sealed;
    if (more && (marks.empty() || now - marks.back().time >= rule.age / kMarksInAge)) op.sealed = last_sealed + 1;
  }

  const auto begin = static_cast<std::uint32_t>(retention.begin(file) / state.chunk_size());
  std::uint32_t upto = rule.age > 0 ? old_chunks(marks, now - rule.age) : 0;
  if (rule.bytes > 0 && state.names().whole(file).holes > 0) {
    upto = std::max(upto, first_needed(state, file, begin, rule.bytes));
  } else if (const std::uint64_t size = state.size_of(file); rule.bytes > 0 && size > rule.bytes) {
    const std::uint64_t first_kept = state.end_address(file, size - rule.bytes + 1) - 1;
    upto = std::max(upto, static_cast<std::uint32_t>(first_kept / state.chunk_size()));
  }
  upto = std::min(upto, last_sealed + (MUTANT("records_let_go") ? 1 : 0));
  if (upto > begin) {
    upto = std::min(upto, begin + kLetGoAtOnce);
    for (ChunkHandle handle : chunks.range(file, begin, upto - begin)) {
      const Chunk chunk = *chunks.find(handle);
      // An unsealed chunk was written by offset before the first append, and may still be written to.
      if (!chunk.sealed) upto = std::min(upto, chunk.index);
    }
    if (upto > begin) op.first = upto;
  }
  if (op.first == 0 && op.sealed == 0) return std::nullopt;
  return op;
}

}  // namespace gfs::master
