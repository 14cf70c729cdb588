#include "master/state/ops/share_ops.h"

#include "base/mutant.h"
#include "master/state/holes/file_holes.h"
#include "master/state/namespace/rules.h"
#include "master/state/state_update.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

namespace {

// Returns an empty text if nothing prevents the sharing.
std::string_view obstacle_to(const MasterState& state, const ShareChunksOp& op) {
  const Inode& source = *state.names().inode(op.source);
  const Inode& target = *state.names().inode(op.inode);
  for (const InodeId file : {op.source, op.inode}) {
    if (!state.names().inode(file)->is_regular() || state.names().path_of(file).empty()) return "a file has no name";
    if (state.names().inode(file)->appends) return "a file takes appends";
    if (state.chunks().part(file)) return "a file is packed";
    if (state.cuts().find(file) != nullptr) return "a file is being truncated";
  }
  if (op.source == op.inode) return "they are the same file";
  if (source.incomplete || state.claims().since(op.source)) return "the source is being written";
  // A restore relies on the handles at one place of a file to rise (choose_successor()). The source's may be lower than
  // those that the target has dropped.
  if (target.revision != 0) return "the target has been overwritten or truncated";
  if (source.replicas < target.replicas) return "the source has fewer replicas";
  if (source.ack != target.ack) return "their writes are acknowledged differently";
  if (op.size == 0 || op.offset > source.size || op.size > source.size - op.offset) return "the source ends before";
  const std::uint64_t end = op.offset + op.size;
  if (op.offset % state.chunk_size() != 0 || (end % state.chunk_size() != 0 && end != source.size))
    return "the range does not consist of whole chunks";
  if (state.chunks().end(op.inode) > op.offset / state.chunk_size()) return "the target has chunks there";
  return {};
}

}  // namespace

Result<> check_sharing(const MasterState& state, const ShareChunksOp& op) {
  if (Result<> holds = state.mounts().check_holder(op.holder); !holds) return holds;
  if (Result<> there = state.check_file(op.source); !there) return there;
  if (Result<> there = state.check_changeable_file(op.inode); !there) return there;
  if (const std::string_view obstacle = obstacle_to(state, op); !obstacle.empty())
    return fail(Code::conflict, "file {} cannot share the chunks of file {}: {}", op.inode, op.source, obstacle);
  if (state.rules().counts_holes) {
    const auto first = static_cast<std::uint32_t>(op.offset / state.chunk_size());
    return check_storing(state.names(), op.inode, op.size - count_holes(state, op.source, op.offset + op.size, first));
  }
  const std::uint64_t size = state.names().inode(op.inode)->size;
  return check_growth(state.names(), op.inode, size, std::max(size, op.offset + op.size));
}

Decision apply_op(StateUpdate& update, const ShareChunksOp& op) {
  if (Result<> possible = check_sharing(update.state, op); !possible) return refusal(std::move(possible).error());
  const Result<TreeChunks> tree = tree_chunks(update.state, op.source);
  if (!op.is_frozen || !tree || (tree->digest != op.frozen && !MUTANT("range_shared_unfrozen")))
    return refusal(Code::conflict, fmt::format("the chunks of file {} are not frozen", op.source));
  update.before_change(op.inode);
  const Inode before = *update.names.inode(op.inode);
  Decision decision;
  for (const TreeChunks::Place& place : tree->chunks) {
    const std::uint64_t begin = place.index * update.state.chunk_size();
    if (begin < op.offset || begin >= op.offset + op.size) continue;
    update.chunks.share(place.handle, op.inode);
    update.names.change(op.inode)->chunks = place.index + 1;
    if (update.chunks.find(place.handle)->goal < before.replicas) update.chunks.set_goal(place.handle, before.replicas);
    decision.handle = place.handle;
    decision.files = place.index;
  }
  update.names.change(op.inode)->touch(update.shown);
  update.resize_written(op.inode, std::max(before.size, op.offset + op.size), op.offset < before.size,
                        StateUpdate::Content::rewritten);
  if (op.offset < before.size) update.recount_holes(op.inode);
  update.begin_writing(op.inode);
  return decision;
}

}  // namespace gfs::master
