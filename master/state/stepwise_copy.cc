#include "master/state/stepwise_copy.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/state/namespace/tree_copy.h"

namespace gfs::master {

namespace {

constexpr std::uint64_t kLevelsForOne = 8;  // updating the usage of this many directories costs as much as one name

// Whether an entry of a source directory is not part of the copy.
bool is_left_out(const Namespace& names, InodeId id) {
  const PendingCopy& copy = *names.pending_copy();
  return id >= copy.head || copy.moved.contains(id) || id == names.snapshots().directory();
}

// Returns the inode and those of its ancestors that are not copied yet, from the inode upwards. The parent of the last one
// is open. Empty: the inode is copied already, or is not in the source.
std::vector<InodeId> missing_inodes(const Namespace& names, InodeId id) {
  if (!names.pending_copy() || names.pending_copy()->open.empty()) return {};
  const PendingCopy& copy = *names.pending_copy();
  std::vector<InodeId> missing;
  for (; !copy.open.contains(id); id = names.inode(id)->parent) {
    if (names.inode(id) == nullptr || is_left_out(names, id)) return {};
    missing.push_back(id);
  }
  // A directory that is copied and not open is complete.
  const bool copied =
      !missing.empty() && names.child(copy.open.at(id).copy, entry_name(names, missing.back())).value != 0;
  if (copied) missing.clear();
  return missing;
}

}  // namespace

void StepwiseCopy::begin(InodeId source, CopyRequest request, WallMs time) {
  CHECK(!names_.pending_copy(), "one tree is copied at a time");
  PendingCopy& copy = names_.pending_copy().emplace();
  copy.request = std::move(request);
  copy.time = time;
  copy.head = copy_inode(names_, source, {});
  (void)copy_content(source, copy.head);
}

void StepwiseCopy::step(std::uint64_t limit) {
  PendingCopy& copy = pending();
  for (std::uint64_t done = 0; done < limit && !copy.stack.empty(); ++done) {
    const InodeId directory = copy.stack.back();
    PendingCopy::OpenDirectory& open = copy.open.at(directory);
    std::string name;
    InodeId next;
    names_.entries().walk(directory, open.after, [&](InodeId, std::string_view first, InodeId id) {
      name = first;
      next = id;
      return false;
    });
    if (next.value == 0) {
      copy.open.erase(directory);
      copy.stack.pop_back();
      continue;
    }
    if (!is_left_out(names_, next) && names_.child(open.copy, name).value == 0)
      done += copy_entry(next, name, open.copy);
    open.after = std::move(name);
  }
}

void StepwiseCopy::preserve(InodeId id) {
  if (MUTANT("copy_misses_changes")) return;
  for (const InodeId one : names_.names_of(id)) {
    const std::vector<InodeId> missing = missing_inodes(names_, one);
    for (auto at = missing.rbegin(); at != missing.rend(); ++at) {
      PROBE("an inode was copied for a snapshot just before it changed");
      const std::string name(entry_name(names_, *at));
      (void)copy_entry(*at, name, pending().open.at(names_.inode(*at)->parent).copy);
    }
  }
}

void StepwiseCopy::note_attach(InodeId directory, InodeId id) {
  if (!names_.pending_copy()) return;
  preserve(directory);
  if (id < pending().head && pending().open.contains(directory)) pending().moved.insert(id);
}

std::uint64_t StepwiseCopy::copy_entry(InodeId source, std::string_view name, InodeId into) {
  const InodeId copy = copy_inode(names_, source, into);
  const bool fresh = names_.entries().insert(into, name, copy, names_.placed());
  CHECK(fresh, "an entry is copied once");
  ++names_.inodes().change(into)->size;
  // Namespace::grow() would count a tree without a name as trash.
  const Usage more = names_.whole(copy);
  std::uint64_t levels = 0;
  for (InodeId at = into; at.value != 0; at = names_.inode(at)->parent, ++levels) names_.stored_usage(at) += more;
  return levels / kLevelsForOne + copy_content(source, copy);
}

std::uint64_t StepwiseCopy::copy_content(InodeId source, InodeId copy) {
  source = names_.resolve(source);
  const Inode inode = *names_.inode(source);
  if (inode.type == FileType::directory) {
    if (inode.size == 0) return 0;
    pending().open.emplace(source, PendingCopy::OpenDirectory{copy});
    pending().stack.push_back(source);
    return 0;
  }
  std::uint64_t shared = 0;
  for (const ChunkHandle handle : chunks_.range(source, 0, kChunksMax)) {
    const Chunk chunk = *chunks_.find(handle);
    if (chunk.configuration.unwritten) continue;
    chunks_.share(handle, copy, chunk.index == 0 ? chunks_.part(source) : std::nullopt);
    names_.inodes().change(copy)->chunks = chunk.index + 1;
    ++shared;
  }
  pending().chunks += shared;
  return shared;
}

bool awaits_copy(const Namespace& names, InodeId id) {
  return names.pending_copy() &&
         std::ranges::any_of(names.names_of(id), [&](InodeId name) { return !missing_inodes(names, name).empty(); });
}

}  // namespace gfs::master
