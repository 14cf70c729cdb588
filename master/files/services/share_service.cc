#include "master/files/services/share_service.h"

#include "base/mutant.h"
#include "base/probe.h"
#include "master/cluster/layout/tree_freeze.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

Task<bus::ShareChunks::Reply> ShareService::share(bus::ShareChunks ask, bus::Caller caller) {
  const ShareChunksOp op{ask.source, ask.target, ask.offset, ask.size, ask.holder};
  const std::uint32_t digest = digest_of(op);
  Result<Decision> decided = fail(Code::conflict, "not tried");
  if (!state_.repeated({caller.request, digest, 0}) && check_sharing(state_, op))
    decided = co_await commit_frozen(op, caller.request, digest).outcome();
  // This records a refusal, or finds what was recorded for the request.
  if (!decided) decided = co_await journal_.commit(op, caller.request, digest, caller.index).outcome();
  const Decision shared = co_await std::move(decided);
  PROBE("a mount copied a range by sharing chunks");
  co_return bus::ShareChunks::Reply{static_cast<std::uint32_t>(shared.files), shared.handle, state_.epoch()};
}

Task<Decision> ShareService::commit_frozen(ShareChunksOp op, RequestId request, std::uint32_t digest) {
  std::uint64_t progress = 0;
  TreeFreeze freeze(state_, journal_, layout_, executor_, op.source, kSharedAtOnce, progress);
  const bool freezes = !MUTANT("range_shared_unfrozen");
  if (freezes) co_await freeze.prepare();
  if (freezes) co_await freeze.close(executor_.now() + TreeFreeze::kFreezeTime);
  co_await state_.check_file(op.source);
  op.frozen = (co_await tree_chunks(state_, op.source)).digest;
  op.is_frozen = true;
  const Journal::Condition is_frozen = [&]() -> Result<> {
    if (layout_.truncation.cuts(op.inode)) return fail(Code::conflict, "file {} is being truncated", op.inode);
    if (Result<> enough = check_replicas(op); !enough) return enough;
    return freezes ? freeze.check() : Result<>();
  };
  co_return co_await journal_.commit_if(is_frozen, op, request, digest);
}

Result<> ShareService::check_replicas(const ShareChunksOp& op) const {
  if (Result<> possible = check_sharing(state_, op); !possible) return possible;
  const std::size_t minimum = layout_.placer.minimum(op.inode, state_.names().inode(op.inode)->replicas);
  const auto first = static_cast<std::uint32_t>(op.offset / state_.chunk_size());
  const auto count = static_cast<std::uint32_t>((op.size + state_.chunk_size() - 1) / state_.chunk_size());
  for (const ChunkHandle handle : state_.chunks().range(op.source, first, count)) {
    const Configuration configuration = state_.chunks().find(handle)->configuration;
    if (configuration.members.size() < minimum + configuration.joining.size())
      return fail(Code::conflict, "chunk {} has fewer than {} replicas", handle, minimum);
  }
  return {};
}

}  // namespace gfs::master
