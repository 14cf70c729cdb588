#include "master/files/services/file_service.h"

#include "base/mutant.h"
#include "master/cluster/keys/path_limit.h"
#include "master/files/services/answers/name_answers.h"
#include "master/state/epoch.h"
#include "master/state/namespace/tree_walk.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kReplicasMax = 8;

Result<> check_replicas(std::uint32_t replicas) {
  if (replicas <= kReplicasMax) return {};
  return fail(Code::invalid_argument, "{} replicas: at most {} are possible", replicas, kReplicasMax);
}

}  // namespace

void FileService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&FileService::create>(*this);
  endpoint.serve<&FileService::make_directory>(*this);
  endpoint.serve<&FileService::begin_file>(*this);
  endpoint.serve<&FileService::finish_file>(*this);
  endpoint.serve<&FileService::drop_file>(*this);
  endpoint.serve<&FileService::make_link>(*this);
  endpoint.serve<&FileService::set_attributes>(*this);
  endpoint.serve<&FileService::stat>(*this);
  endpoint.serve<&FileService::stat_inode>(*this);
  endpoint.serve<&FileService::list_gaps>(*this);
  endpoint.serve<&FileService::exists>(*this);
  endpoint.serve<&FileService::list>(*this);
  endpoint.serve<&FileService::rename>(*this);
  endpoint.serve<&FileService::remove>(*this);
  endpoint.serve<&FileService::set_size>(*this);
  endpoint.serve<&FileService::close_client>(*this);
}

// A repeat may reach a master that was started with other defaults. So the digest covers only what the client asked: the
// op as it is before `fill_in` adds a default to it.
template <class Op, class FillIn>
Task<bus::FileInfo> FileService::change(Op op, FillIn fill_in, std::string path, bus::Caller caller) {
  const std::uint32_t digest = digest_of(op);
  fill_in(op);
  Decision made = co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  made.info.path = std::move(path);
  co_return std::move(made.info);
}

void FileService::fill_in_replicas(auto& op) const {
  op.unasked = op.replicas == 0;
  if (op.unasked) op.replicas = defaults_.replicas;
}

void FileService::fill_in_trash(auto& op) const {
  if (op.replace) op.keep = defaults_.trash;
}

Task<bus::FileInfo> FileService::create(bus::CreateFile ask, bus::Caller caller) {
  co_await check_replicas(ask.replicas);
  CreateFileOp op{ask.path, ask.replicas};
  auto fill_in = [this, complete = ask.complete](CreateFileOp& one) {
    fill_in_replicas(one);
    one.complete = complete;
  };
  co_return co_await change(std::move(op), fill_in, std::move(ask.path), caller);
}

Task<bus::FileInfo> FileService::begin_file(bus::BeginFile ask, bus::Caller caller) {
  co_await check_replicas(ask.replicas);
  if (ask.keep_ms > 0) {
    BeginObjectOp op{{ask.path, ask.replicas}, ask.keep_ms};
    auto fill_in = [this](BeginObjectOp& one) { fill_in_replicas(one.file); };
    co_return co_await change(std::move(op), fill_in, std::move(ask.path), caller);
  }
  BeginFileOp op{ask.path, ask.replicas};
  auto fill_in = [this](BeginFileOp& one) { fill_in_replicas(one); };
  co_return co_await change(std::move(op), fill_in, std::move(ask.path), caller);
}

Task<bus::FileInfo> FileService::finish_file(bus::FinishFile ask, bus::Caller caller) {
  // The chunks of this file may have been allocated in the part of the log that was lost, and would read as zeros.
  if (ask.inode < inodes_of(state_.epoch()) && !MUTANT("upload_outlives_epoch")) {
    co_await fail(Code::not_found, "{}: the master was restored while this file was being written; write it again",
                  ask.path);
  }
  if (before_finishing_) co_await before_finishing_(ask.inode, ask.size);
  FinishFileOp op{ask.inode, ask.path, ask.size, ask.replace, 0, ask.attributes};
  auto fill_in = [this](FinishFileOp& one) { fill_in_trash(one); };
  co_return co_await change(std::move(op), fill_in, std::move(ask.path), caller);
}

Task<bus::Done> FileService::drop_file(bus::DropFile ask, bus::Caller caller) {
  DropFileOp op{ask.inode};
  (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::Done{};
}

Task<bus::FileInfo> FileService::make_link(bus::MakeLink ask, bus::Caller caller) {
  MakeLinkOp op{ask.path, std::move(ask.target), ask.replace, 0, ask.attributes};
  auto fill_in = [this](MakeLinkOp& one) { fill_in_trash(one); };
  co_return co_await change(std::move(op), fill_in, std::move(ask.path), caller);
}

Task<bus::FileInfo> FileService::set_attributes(bus::SetAttributes ask, bus::Caller caller) {
  SetAttributesOp op{ask.path, ask.attributes};
  auto fill_in = [](SetAttributesOp&) {};
  co_return co_await change(std::move(op), fill_in, std::move(ask.path), caller);
}

Task<bus::FileInfo> FileService::make_directory(bus::MakeDirectory ask, bus::Caller caller) {
  MakeDirectoryOp op{ask.path, ask.parents};
  Decision made = co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  made.info.path = std::move(ask.path);
  co_return std::move(made.info);
}

Task<bus::FileInfo> FileService::stat(bus::Stat ask, bus::Caller) { co_return answer(state_, std::move(ask)); }

Task<bus::FileInfo> FileService::stat_inode(bus::StatInode ask, bus::Caller caller) {
  if (state_.names().inode(ask.inode) == nullptr) co_await fail(Code::not_found, "inode {} does not exist", ask.inode);
  co_return state_.info(ask.inode, path_for_caller(state_.names(), ask.inode, caller));
}

Task<bus::ListGaps::Reply> FileService::list_gaps(bus::ListGaps ask, bus::Caller) { co_return answer(state_, ask); }

Task<bus::Exists::Reply> FileService::exists(bus::Exists ask, bus::Caller) { co_return answer(state_, ask); }

Task<bus::List::Reply> FileService::list(bus::List ask, bus::Caller) { co_return answer(state_, std::move(ask)); }

Task<bus::FileInfo> FileService::rename(bus::Rename ask, bus::Caller caller) {
  co_await state_.check_epoch(ask.epoch);
  if (const Result<InodeId> source = state_.names().find(ask.source)) {
    co_await check_path_lengths(state_.names(), *source, ask.source, ask.target);
  }
  RenameOp op{std::move(ask.source), ask.target, ask.replace};
  auto fill_in = [this, incomplete = ask.incomplete](RenameOp& one) {
    fill_in_trash(one);
    one.incomplete = incomplete;
  };
  co_return co_await change(std::move(op), fill_in, std::move(ask.target), caller);
}

Task<bus::Remove::Reply> FileService::remove(bus::Remove ask, bus::Caller caller) {
  // As for create(): a repeat may reach a master with another default.
  RemoveOp op{std::move(ask.path), ask.recursive, ask.now ? 0 : 1};
  const std::uint32_t digest = digest_of(op);
  if (!ask.now) op.keep = defaults_.trash;
  Decision removed = co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  co_return bus::Remove::Reply{removed.files, removed.directories, removed.info.inode, removed.trash_until};
}

Task<bus::Done> FileService::set_size(bus::SetSize ask, bus::Caller caller) {
  if (ask.size > state_.size_max())
    co_await fail(Code::too_large, "{} bytes: a file has at most {}", ask.size, state_.size_max());
  co_await state_.check_epoch(ask.epoch);
  SetSizeOp op{ask.inode, ask.size, false, ask.complete};
  const std::uint32_t digest = digest_of(op);  // of what the client asked: `changed` depends on the moment
  const Inode* file = state_.names().inode(ask.inode);
  const std::uint64_t known = file == nullptr ? 0 : file->size;
  // A client need not say where it wrote. If the file is not longer, something in it may have changed.
  op.changed = ask.has_from ? ask.from < known : ask.size <= known;
  if (ask.complete) op.writer = ask.writer;
  op.writing = ask.has_from && ask.from != bus::SetSize::kNowhere && !ask.complete;
  (void)co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  co_return bus::Done{};
}

Task<bus::Done> FileService::close_client(bus::CloseClient ask, bus::Caller caller) {
  if (!caller.request.client.nil() && caller.request.client != ask.client)
    co_await fail(Code::invalid_argument, "client {} cannot close the session of client {}", caller.request.client,
                  ask.client);
  // Committed without the request's id, because recording the decision would open the session again.
  CloseClientOp op{ask.client};
  (void)co_await journal_.commit(std::move(op), {}, 0, caller.index);
  co_return bus::Done{};
}

}  // namespace gfs::master
