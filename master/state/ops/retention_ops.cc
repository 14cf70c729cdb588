#include "master/state/ops/retention_ops.h"

#include "base/mutant.h"
#include "master/state/event_builder.h"
#include "master/state/namespace/rules.h"
#include "master/state/state_update.h"

namespace gfs::master {

Result<> precheck(const MasterState& state, const SetRetentionOp& op) { return state.names().check_exists(op.path); }

Decision apply_op(StateUpdate& update, const SetRetentionOp& op) {
  Result<InodeId> there = update.names.find(op.path);
  if (!there) return refusal(std::move(there).error());
  const bool directory = update.names.inode(*there)->type == FileType::directory;
  Result<> changeable = directory ? update.names.check_changeable(*there) : update.state.check_changeable_file(*there);
  if (!changeable) return refusal(std::move(changeable).error());
  std::optional<Retention::Rule> rule;
  if (!op.inherit) rule = Retention::Rule{op.age, op.bytes};
  Result<> changed = set_retention(update.names, *there, rule);
  if (!changed) return refusal(std::move(changed).error());
  Decision decision;
  decision.info = update.state.info(*there, {});
  return decision;
}

void report(EventBuilder& events, const SetRetentionOp& op, const Decision& decision) {
  bus::Event& event = events.add("policy.changed");
  event.path = op.path;
  event.inode = decision.info.inode;
}

// A chunk takes over the append records of the one before it at the latest when it is sealed. So a repeated append is
// still recognized if a sealed chunk follows those that go.
Decision apply_op(StateUpdate& update, const TrimHeadOp& op) {
  Result<> there = update.state.check_changeable_file(op.inode);
  if (!there) return refusal(std::move(there).error());
  const std::uint32_t end = update.chunks.end(op.inode);
  const auto begin = static_cast<std::uint32_t>(update.names.retention().begin(op.inode) / update.state.chunk_size());
  const Inode& file = *update.names.inode(op.inode);
  if (!file.appends || op.first > end || op.sealed > end || op.first * update.state.chunk_size() > file.size)
    return refusal(Code::conflict, fmt::format("{} has other chunks by now", update.names.name_of(op.inode)));
  if (op.first > begin) {
    const ChunkHandle last = update.chunks.sealed_before(op.inode, end);
    bool sealed = MUTANT("records_let_go") || (last.value != 0 && update.chunks.find(last)->index >= op.first);
    std::uint64_t gaps = 0;
    for (ChunkHandle handle : update.chunks.range(op.inode, begin, op.first - begin)) {
      const Chunk chunk = *update.chunks.find(handle);
      sealed = sealed && chunk.sealed;
      gaps += update.state.chunk_size() - chunk.sealed_length;
    }
    if (!sealed) {
      return refusal(Code::conflict, fmt::format("{} cannot expire {} chunks: they and their successor must be sealed",
                                                 update.names.name_of(op.inode), op.first));
    }
    const bool is_sparse = update.names.holes().of(op.inode) > 0;
    (void)update.drop_chunks(op.inode, begin, op.first);
    trim_head(update.names, op.inode, op.first * update.state.chunk_size());
    if (is_sparse) update.recount_holes(op.inode);
    if (update.rules().counts_expired_gaps) update.names.retention().add_expired_gaps(op.inode, gaps);
  }
  if (op.sealed > 0) {
    const ChunkHandle last = update.chunks.at(op.inode, op.sealed - 1);
    const bool sealed = last.value != 0 && update.chunks.find(last)->sealed;
    if (sealed) update.names.retention().mark(op.inode, {op.sealed, update.now});
  }
  Decision decision;
  decision.info = update.state.info(op.inode, {});
  return decision;
}

void remember(EventBuilder& events, const TrimHeadOp& op) {
  events.earlier().value = events.state().names().retention().begin(op.inode);
}

void report(EventBuilder& events, const TrimHeadOp& op, const Decision&) {
  const std::uint64_t begin = events.state().names().retention().begin(op.inode);
  if (begin == events.earlier().value) return;  // only a mark
  events.add_of_file("file.let_go", op.inode).length = begin;
}

}  // namespace gfs::master
