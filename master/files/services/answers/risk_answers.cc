#include "master/files/services/answers/risk_answers.h"

#include <algorithm>

#include "master/cluster/layout/min_length.h"
#include "master/state/namespace/tree_walk.h"

namespace gfs::master {
namespace {

class RiskSearch {
 public:
  RiskSearch(const MasterState& state, const ChunkCensus& census, const bus::ListAtRisk& ask, std::size_t steps)
      : state_(state), census_(census), ask_(ask), steps_max_(steps) {}

  bus::ListAtRisk::Reply run(InodeId top) {
    const bool is_tree = state_.names().inode(top)->type == FileType::directory;
    if (!is_tree || ask_.first_chunk > 0) {
      const bool has_room = visit(ask_.after, resumed_file(top), ask_.first_chunk);
      if (is_tree && !has_room) reply_.next = ask_.after;
      if (!is_tree || !has_room) return std::move(reply_);
    }
    const auto from_start = [this](const std::string& path, InodeId inode) { return visit(path, inode, 0); };
    reply_.next = TreeWalk(state_.names()).run(top, ask_.after, {from_start, [](InodeId) { return true; }});
    return std::move(reply_);
  }

 private:
  static constexpr std::uint32_t kEntriesMax = 1000;
  static constexpr std::size_t kPathBytesMax = 512 << 10;  // a page must fit into a frame

  bool has_room() const {
    return steps_ < steps_max_ && path_bytes_ < kPathBytesMax &&
           reply_.entries.size() < std::clamp(ask_.limit, 1u, kEntriesMax);
  }

  // Returns {0} if the file has been removed since the previous page.
  InodeId resumed_file(InodeId at) const {
    for (std::string_view rest = ask_.after; !rest.empty() && at.value != 0;) {
      const std::string_view name = rest.substr(0, rest.find('/'));
      at = state_.names().child(at, name);
      rest.remove_prefix(std::min(rest.size(), name.size() + 1));
    }
    return at;
  }

  // Returns false if the page is full. Every call examines at least one chunk, so that the search advances.
  bool visit(const std::string& path, InodeId file, std::uint32_t first) {
    ++steps_;
    const Inode* inode = state_.names().inode(file);
    if (inode == nullptr || inode->type != FileType::file) return has_room();
    state_.chunks().walk_file(file, first, [&](std::uint32_t index, ChunkHandle handle) {
      ++steps_;
      if (std::optional<bus::ListAtRisk::Entry> entry = examine(file, *inode, handle)) {
        entry->info = state_.info(file, path);
        path_bytes_ += path.size();
        reply_.entries.push_back(*entry);
        if (entry->check_size == 0) return false;
      }
      if (!has_room()) reply_.next_chunk = index + 1;
      return has_room();
    });
    return has_room();
  }

  std::optional<bus::ListAtRisk::Entry> examine(InodeId file, const Inode& inode, ChunkHandle handle) const {
    const Chunk chunk = *state_.chunks().find(handle);
    if (chunk.configuration.unwritten) return std::nullopt;
    const std::optional<ChunkPart> part = chunk.index == 0 ? state_.chunks().part(file) : std::nullopt;
    const std::uint64_t synced = part ? part->size : state_.synced_length(inode, chunk);
    const std::uint64_t end = synced + (part ? part->offset : 0);
    const ChunkCensus::Readable readable = census_.readable(handle, chunk, end);
    bus::ListAtRisk::Entry entry{.chunk = chunk.index};
    std::size_t replicas = readable.intact;
    if (replicas == 0 && readable.damaged) {
      // The bad blocks may differ between the replicas, or belong to other files of the pack.
      replicas = 1;
      entry.check_size = part ? synced : std::max(synced, readable.longest);
    } else if (replicas > 0 && synced > 0 && readable.longest < end &&
               (part ? was_salvaged(state_, chunk.inode) : min_length_of(state_, file, chunk) > 0)) {
      // The chunk may have grown since its length was reported.
      entry.check_offset = synced - 1;
      entry.check_size = 1;
    }
    const bool matches = ask_.endangered ? replicas == 1 : replicas == 0 || entry.check_size > 0;
    return matches ? std::optional(entry) : std::nullopt;
  }

  // Set once.
  const MasterState& state_;
  const ChunkCensus& census_;
  const bus::ListAtRisk& ask_;
  const std::size_t steps_max_;

  // State.
  std::size_t steps_ = 0, path_bytes_ = 0;
  bus::ListAtRisk::Reply reply_;
};

}  // namespace

Result<bus::ListAtRisk::Reply> list_at_risk(const MasterState& state, const ChunkCensus& census,
                                            const bus::ListAtRisk& ask, std::size_t steps) {
  constexpr std::size_t kPositionMax = 32 << 10;  // a mount makes paths of up to 16 KiB
  if (ask.after.size() > kPositionMax) return fail(Code::invalid_argument, "the start of the page is not valid");
  Result<InodeId> top = state.names().find(ask.path);
  if (!top) return fail(std::move(top));
  return RiskSearch(state, census, ask, steps).run(*top);
}

}  // namespace gfs::master
