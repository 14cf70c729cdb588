#include "master/cluster/packs/pack_service.h"

namespace gfs::master {

namespace {

constexpr int kRoundsMax = 8;
constexpr Duration kFreezeTime = 10s;

}  // namespace

void PackService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&PackService::finish>(*this);
}

Result<> PackService::check(const bus::FinishPack& ask) const {
  if (ask.files.empty() || ask.files.size() > bus::FinishPack::kFilesMax)
    return fail(Code::invalid_argument, "{} files: from 1 to {} can be named at once", ask.files.size(),
                bus::FinishPack::kFilesMax);
  const Inode* pack = state_.names().inode(ask.inode);
  if (pack != nullptr && pack->chunks > 1)
    return fail(Code::invalid_argument, "pack {} has {} chunks: only one is possible", ask.inode, pack->chunks);
  return {};
}

Task<PackService::Frozen> PackService::freeze(FileFreezer::Freeze& by, InodeId pack, ChunkHandle handle) {
  const Instant until = endpoint_->executor().now() + kFreezeTime;
  co_await layout_.freezer.freeze(by, {handle}, until);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  const std::optional<std::uint64_t> length = chunk ? layout_.active.length_of(handle, *chunk) : std::nullopt;
  if (!length) co_await fail(Code::conflict, "chunk {} of pack {} changed meanwhile", handle, pack);
  co_return Frozen{chunk->shared() ? chunk->frozen : chunk->configuration.version, *length};
}

Task<bus::FinishPack::Reply> PackService::finish(bus::FinishPack ask, bus::Caller caller) {
  FinishPackOp op{ask.inode, {}, {}, ask.files};
  const std::uint32_t digest = digest_of(op);  // covers only the fields from the client
  const bool repeat = state_.repeated({caller.request, digest, 0}).has_value();
  if (!repeat) co_await check(ask);
  for (int round = 0; round < kRoundsMax; ++round) {
    // Lasts until the op is decided: then the chunk is shared.
    FileFreezer::Freeze still(layout_.freezer, {ask.inode});
    FinishPackOp next = op;
    next.keep = defaults_.trash;
    next.replicas = defaults_.replicas;
    next.handle = state_.chunks().at(ask.inode, 0);
    if (!repeat && next.handle.value != 0) {
      Result<Frozen> frozen = co_await freeze(still, ask.inode, next.handle).outcome();
      if (!frozen && frozen.error().code == Code::conflict) continue;
      const auto [version, length] = co_await std::move(frozen);
      for (const bus::FinishPack::File& file : ask.files) {
        if (file.offset > length || file.size > length - file.offset)
          co_await fail(Code::invalid_argument, "{}: {} bytes at {} of a pack of {}", file.path, file.size, file.offset,
                        length);
      }
      next.frozen = version;
    }
    Result<Decision> named = co_await journal_.commit(std::move(next), caller.request, digest, caller.index).outcome();
    if (!named && named.error().code == Code::conflict) continue;
    const Decision done = co_await std::move(named);
    co_return bus::FinishPack::Reply{static_cast<std::uint32_t>(done.files),
                                     static_cast<std::uint16_t>(done.file_error), done.text};
  }
  co_return fail(Code::unavailable, "the chunk of pack {} keeps changing", ask.inode);
}

}  // namespace gfs::master
