#include "master/cluster/layout/tree_freeze.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"
#include "master/state/namespace/tree_copy.h"

namespace gfs::master {

namespace {

constexpr int kWalksMax = 3;               // while writers continue
constexpr std::size_t kFrozenAtOnce = 64;  // chunks; a slice ends after the file with which it has that many
constexpr Duration kActivateTime = 3s;
constexpr Duration kPause = 1ms;  // between two slices, so that requests are served
constexpr Duration kLook = 10ms;

}  // namespace

TreeFreeze::TreeFreeze(const MasterState& state, Journal& journal, Layout& layout, Executor& executor, InodeId head,
                       std::size_t slice, std::uint64_t& progress, std::vector<std::string> only)
    : state_(state),
      journal_(journal),
      layout_(layout),
      executor_(executor),
      head_(head),
      slice_(slice),
      only_(std::move(only)),
      read_only_(state.names().is_in_snapshot(head)),
      progress_(progress),
      watch_(layout.freezer, head) {
  watch_.opened().insert(head);
}

Task<> TreeFreeze::prepare() {
  for (int walk = 0; walk < kWalksMax; ++walk) {
    take_opened();
    for (bool first = true; !walked(); first = false) {
      Work work = next_slice();
      co_await activate(work);
      // One slice is little enough to be frozen while the writers wait.
      if (first && walked()) {
        watch_.opened().insert(work.files.begin(), work.files.end());
        co_return;
      }
      const auto windows = static_cast<int>(work.unfrozen.size() / kFrozenAtOnce);
      co_await freeze(std::move(work.files), executor_.now() + std::max(windows, 1) * kFreezeTime);
      ++progress_;
      co_await executor_.sleep(kPause);
    }
    if (MUTANT("frozen_once")) watch_.opened().clear();
  }
}

Task<> TreeFreeze::close(Instant until) {
  // A truncation changes the chunk before it changes the log, and needs a writable chunk until it is complete.
  while (layout_.truncation.cuts_within(head_)) {
    if (executor_.now() >= until) co_await fail(Code::unavailable, "files in it keep being truncated");
    co_await executor_.sleep(kLook);
  }
  watch_.close();
  take_opened();
  while (!walked()) {
    Work work = next_slice();
    co_await freeze(std::move(work.files), until);
    if (walked()) break;
    if (executor_.now() >= until) co_await fail(Code::unavailable, "too many files in it are being written");
    co_await executor_.sleep(kPause);
  }
}

Result<> TreeFreeze::check() {
  if (layout_.truncation.cuts_within(head_)) return fail(Code::conflict, "a file in it is being truncated");
  take_opened();
  const Work work = next_slice();
  watch_.opened().insert(work.files.begin(), work.files.end());
  if (work.files.empty() && walked()) return {};
  PROBE("a chunk changed between its freezing and the snapshot");
  return fail(Code::conflict, "files in it were written or moved while it was being frozen");
}

void TreeFreeze::take_opened() {
  if (!only_.empty() && state_.names().inode(head_) != nullptr) {
    const std::vector<InodeId> chosen = files_below(state_.names(), head_, only_);
    watch_.opened() = {chosen.begin(), chosen.end()};
  }
  tops_.insert(tops_.end(), watch_.opened().begin(), watch_.opened().end());
  watch_.opened().clear();
}

// The walk follows inodes, not paths. An inode that moves while it runs is among the opened ones afterwards.
TreeFreeze::Work TreeFreeze::next_slice() {
  const Namespace& names = state_.names();
  Work work;
  std::size_t visited = 0;
  const auto full = [&] { return visited >= slice_ || work.unfrozen.size() + work.old.size() >= kFrozenAtOnce; };
  std::optional<Level> inner;
  const auto visit = [&](InodeId id, std::size_t path) {
    ++visited;
    if (id != head_ && id == names.snapshots().directory()) return;
    longest_path_ = std::max(longest_path_, path);
    const Inode& inode = *names.inode(id);
    if (inode.type == FileType::directory && inode.size > 0) inner = Level{id, path};
    if (inode.type == FileType::file) visited += examine(id, work);
  };
  while (!walked() && !full()) {
    if (levels_.empty()) {
      const InodeId top = tops_.back();
      tops_.pop_back();
      const bool inside = names.is_within(top, head_) && (top == head_ || read_only_ || !names.is_in_snapshot(top));
      const std::size_t whole = names.path_of(top).size();
      const std::size_t prefix = head_ == Namespace::kRoot && top != head_ ? 0 : names.path_of(head_).size();
      if (inside && names.inode(top) != nullptr) {
        visit(top, whole - std::min(whole, prefix));  // the path of a hard link may be outside the tree
      } else {
        ++visited;
      }
    } else {
      Level& level = levels_.back();
      const std::string after = level.after;
      bool more = false;
      names.list(level.directory, after, [&](std::string_view name, InodeId id) {
        more = inner || full();
        if (more) return false;
        level.after = name;
        visit(id, level.path + 1 + name.size());
        return true;
      });
      if (!more) levels_.pop_back();
    }
    if (inner) levels_.push_back(*std::exchange(inner, std::nullopt));
  }
  return work;
}

std::size_t TreeFreeze::examine(InodeId file, Work& work) const {
  const Inode* inode = state_.names().inode(file);
  if (read_only_ || inode == nullptr || inode->chunks == 0) return 0;
  const bool packed = state_.chunks().part(file).has_value();  // that part is shared, and its size is known
  if (packed && inode->chunks == 1) return 0;
  const std::size_t before = work.unfrozen.size() + work.old.size() + work.sizes.size();
  std::size_t chunks = 0;
  std::uint64_t size = 0;  // according to the last chunk that is not empty; 0: unknown
  state_.chunks().walk_file(file, packed ? 1 : 0, [&](std::uint32_t index, ChunkHandle handle) {
    ++chunks;
    const Chunk chunk = *state_.chunks().find(handle);
    if (chunk.configuration.unwritten) {
      if (layout_.restores.is_old(handle, chunk)) work.old.push_back(handle);
      return true;
    }
    // The file may still get a copy of this chunk that was made after the backup.
    const RestorePlanner& restores = layout_.restores;
    if (chunk.shared() && restores.awaits_search() && restores.is_old(handle, chunk) &&
        restores.find(handle, chunk, executor_.now()).what == RestorePlanner::Finding::What::wait)
      work.old.push_back(handle);
    const std::optional<std::uint64_t> length = layout_.active.length_of(handle, chunk);  // only of a frozen chunk
    if (!length && !chunk.shared()) work.unfrozen.push_back(handle);
    if (length != 0) size = length ? index * state_.chunk_size() + *length : 0;
    return true;
  });
  if (size > inode->size) work.sizes.push_back(layout_.restores.growth_op(file, size));
  if (work.unfrozen.size() + work.old.size() + work.sizes.size() > before) work.files.push_back(file);
  return chunks;
}

TreeFreeze::Work TreeFreeze::examine(const std::vector<InodeId>& files) const {
  Work work;
  for (const InodeId file : files) (void)examine(file, work);
  return work;
}

// Does the slow part of freezing while writers continue. Failures show in freeze().
Task<> TreeFreeze::activate(Work work) {
  for (const ChunkHandle handle : work.old) (void)co_await layout_.reconfigurer.restore(handle).outcome();
  if (work.unfrozen.empty()) co_return;
  Task<> activated = layout_.freezer.activate(std::move(work.unfrozen));
  (void)co_await with_deadline(executor_, executor_.now() + kActivateTime, "activating", std::move(activated))
      .outcome();
}

Task<> TreeFreeze::freeze(std::vector<InodeId> files, Instant until) {
  if (files.empty()) co_return;
  co_await layout_.truncation.wait_for_cuts(files, until);
  FileFreezer::Freeze still(layout_.freezer, files);
  std::vector<ChunkHandle> unfrozen = examine(files).unfrozen;
  co_await layout_.freezer.freeze(still, std::move(unfrozen), until);
  const Work rest = examine(files);
  if (!rest.old.empty()) {
    co_await fail(Code::unavailable, "chunk {}: it is unknown whether it was written to: servers have to report first",
                  rest.old.front());
  }
  // The copy of a file that is being written must have the length of its contents.
  std::vector<Task<Decision>> saves;
  saves.reserve(rest.sizes.size());
  for (const SetSizeOp& op : rest.sizes) saves.push_back(journal_.commit(op));
  std::vector<Result<Decision>> saved = co_await all_of(std::move(saves));
  for (Result<Decision>& one : saved) {
    if (!one && one.error().code != Code::not_found) co_await fail(std::move(one));
  }
  const Work left = examine(rest.files);
  watch_.opened().insert(left.files.begin(), left.files.end());
}

}  // namespace gfs::master
