#include "master/files/expiry/doubtful_files.h"

#include <algorithm>

#include "base/mutant.h"
#include "master/state/expiry/expirable.h"
#include "master/state/holes/file_holes.h"

namespace gfs::master {

namespace {

constexpr std::size_t kChunksPerTurn = 4096;
// A long recording changes all the time, and must not keep the servers busy.
constexpr Duration kRestPerChunk = 10ms, kRestMax = 30s, kRestAfterFailure = 5s;

}  // namespace

void DoubtfulFiles::note(const MasterState& state, InodeId file) {
  if (!state.check_file(file) || state.names().whole(file).stored() < kHoleMin) return;
  if (state.names().inode(file)->chunks == 1 && state.chunks().part(file)) return;
  files_[file].has_changed = true;
}

std::vector<InodeId> DoubtfulFiles::take_due(const MasterState& state, Instant now) {
  std::erase_if(files_, [&](const auto& one) {
    return !state.check_file(one.first) || (!one.second.has_changed && now >= one.second.next);
  });
  std::vector<InodeId> due;
  std::size_t chunks = 0;
  for (auto& [file, entry] : files_) {
    if (chunks >= kChunksPerTurn) break;
    if (now < entry.next) continue;
    entry.has_changed = false;
    due.push_back(file);
    chunks += state.names().whole(file).stored() / state.chunk_size() + 1;
  }
  return due;
}

void DoubtfulFiles::note_measured(const MasterState& state, InodeId file, std::uint64_t bytes, bool is_complete,
                                  Instant now) {
  if (!state.check_file(file)) return;
  Entry& entry = files_[file];
  entry.has_changed = entry.has_changed || !is_complete;
  entry.confirmed = entry.has_changed ? bytes : state.names().whole(file).stored();
  const auto chunks = static_cast<std::int64_t>(entry.confirmed / state.chunk_size());
  entry.next = now + std::clamp<Duration>(chunks * kRestPerChunk, is_complete ? 0s : kRestAfterFailure, kRestMax);
}

std::uint64_t DoubtfulFiles::bytes_of(const MasterState& state, InodeId file) const {
  const auto found = files_.find(file);
  if (found == files_.end() || !state.check_file(file) || MUTANT("unmeasured_holes_count")) return 0;
  const std::uint64_t stored = state.names().whole(file).stored();
  return stored - std::min(stored, found->second.confirmed);
}

// The usage counts each hard link.
std::uint64_t DoubtfulFiles::bytes(const MasterState& state, InodeId holder) const {
  const auto counts = [&](InodeId name) { return is_under_rule(state, holder, name); };
  std::uint64_t sum = 0;
  for (const auto& [file, entry] : files_) {
    if (const std::uint64_t doubtful = bytes_of(state, file); doubtful > 0)
      sum += doubtful * static_cast<std::uint64_t>(std::ranges::count_if(state.names().names_of(file), counts));
  }
  return sum;
}

}  // namespace gfs::master
