#include "master/files/objects/object_service.h"

#include "master/cluster/layout/tree_freeze.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/uploads.h"
#include "master/state/objects/object_list.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

void ObjectService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&ObjectService::commit>(*this);
  endpoint.serve<&ObjectService::remove>(*this);
  endpoint.serve<&ObjectService::list>(*this);
}

Task<bus::FileInfo> ObjectService::commit(bus::CommitFile ask, bus::Caller caller) {
  using enum bus::CommitFile::Content;
  CommitFileOp op{ask};
  const std::uint32_t digest = digest_of(op);  // of what the client asked
  op.keep = defaults_.trash;
  op.replicas = defaults_.replicas;
  std::string path = join_path(ask.top, ask.key);
  if (ask.content == unfinished) co_await layout_.holes.prepare_quota(ask.inode, ask.size);
  // A stream of uploads must not keep a snapshot from finding its tree frozen.
  if (ask.content == unfinished && state_.names().is_unfinished(ask.inode))
    co_await layout_.freezer.wait_until_writable(state_.names().directory_of(ask.inode));
  // Refusals go through the log, because another copy of this request may be on its way there.
  if (ask.content == packed) {
    const bus::StoreFile file{.path = std::string(stand_in_path(state_.names(), path)), .pack = ask.inode};
    if (!packs_.may_store(file, caller)) op.request.inode = {};
  }
  const bool freezes = ask.content == copy && !state_.repeated({caller.request, digest, 0}) &&
                       state_.check_file(ask.source_version.inode) &&
                       check_version(state_, ask.source, ask.source_version);
  Task<Decision> logged = freezes ? commit_copy(std::move(op), caller.request, digest)
                                  : journal_.commit(std::move(op), caller.request, digest, caller.index);
  Decision made = co_await std::move(logged);
  if (ask.content == packed) packs_.note_stored(ask.inode, ask.offset + ask.size);
  made.info.path = std::move(path);
  co_return std::move(made.info);
}

Task<bus::Done> ObjectService::remove(bus::RemoveFile ask, bus::Caller caller) {
  RemoveFileOp op{std::move(ask)};
  const std::uint32_t digest = digest_of(op);
  op.keep = defaults_.trash;
  (void)co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  co_return bus::Done{};
}

Task<bus::ListObjects::Reply> ObjectService::list(bus::ListObjects ask, bus::Caller caller) {
  if (const std::string limit = caller.sender ? caller.sender->path : std::string();
      ask.top != limit && (ask.top == "/" || is_in(ask.top, limit)) && !limit.empty())
    co_return list_own_directory(state_, std::move(ask), limit);
  bus::ListObjects::Reply page = co_await list_objects(state_, ask);
  for (const bus::ListObjects::Entry& entry : page.entries)
    co_await layout_.restores.check_description(entry.version.inode);
  co_return page;
}

Task<Decision> ObjectService::commit_copy(CommitFileOp op, RequestId request, std::uint32_t digest) {
  const bus::CommitFile& ask = op.request;
  const InodeId source = ask.source_version.inode;
  std::uint64_t progress = 0;
  TreeFreeze freeze(state_, journal_, layout_, executor_, source, kSharedAtOnce, progress);
  co_await freeze.prepare();
  co_await freeze.close(executor_.now() + TreeFreeze::kFreezeTime);
  if (state_.check_file(source)) op.frozen = (co_await tree_chunks(state_, source)).digest;
  // If the source has another version, the op itself refuses.
  const Journal::Condition is_frozen = [&] {
    return check_version(state_, ask.source, ask.source_version) ? freeze.check() : Result<>();
  };
  Result<Decision> decided = co_await journal_.commit_if(is_frozen, op, request, digest).outcome();
  // A conflict must be final. After a lost freeze, the client has to repeat the request under the same id instead.
  if (!decided && decided.error().code == Code::conflict &&
      (state_.repeated({request, digest, 0}) || (check_version(state_, ask.source, ask.source_version) &&
                                                 check_version(state_, join_path(ask.top, ask.key), ask.expect))))
    decided.error().code = Code::unavailable;
  co_return std::move(decided);
}

}  // namespace gfs::master
