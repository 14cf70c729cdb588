#include "master/cluster/layout/change_stamp.h"

#include <algorithm>

#include "base/mutant.h"

namespace gfs::master {

namespace {

constexpr int kStampRoundsMax = 8;
constexpr Duration kStampAgain = 100ms;

struct ChangeStamp {
  enum class Of : std::uint8_t { object, overwrite };  // an object is about to change, and an overwrite has happened
  Of of = Of::object;
  std::int64_t ctime_ns = 0;  // of an overwrite; an object gets its ctime at that moment

  bool is_needed(const MasterState& state, InodeId file) const {
    return of == Of::overwrite ? is_overwritten_in_place(state, file) : needs_change_stamp(state, file);
  }
  // Chunkservers store a ctime only with a truncation, so this is one that removes nothing.
  bus::TruncateChunk request(const MasterState& state, ChunkHandle handle, Version version, const Inode& file) const {
    return {handle, version, state.chunk_size(), 0, of == Of::overwrite ? ctime_ns : file.ctime_ns};
  }
};

// The chunk must be part of the object. One that was just allocated for a write past its end is in no backup.
std::uint32_t index_to_stamp(const MasterState& state, InodeId file, std::uint32_t wanted) {
  const std::uint64_t size = state.names().inode(file)->size;
  std::optional<std::uint32_t> chosen;
  state.chunks().walk_file(file, 0, [&](std::uint32_t index, ChunkHandle) {
    if (!chosen || index * state.chunk_size() < size) chosen = index;
    return index < wanted;
  });
  return chosen.value_or(0);
}

// The chunk is padded first, because a restored master would otherwise mistake a hole at its end for truncated bytes.
Task<> pad_and_stamp(const MasterState& state, bus::Endpoint& endpoint, bus::Peer primary, ChunkHandle handle,
                     std::uint64_t number, ChangeStamp stamp) {
  const Chunk chunk = *state.chunks().find(handle);
  const Inode file = *co_await state.names().file(chunk.inode);
  const Version version = chunk.configuration.version;
  if (const std::uint64_t begin = chunk.index * state.chunk_size(); begin < file.size) {
    const bus::ExtendChunk padding{handle, version, std::min(file.size - begin, state.chunk_size()), number};
    (void)co_await endpoint.call(primary, padding);
  }
  const bus::TruncateChunk ask = stamp.request(state, handle, version, file);
  (void)co_await endpoint.call(primary, ask);
}

Task<> stamp_chunk(const MasterState& state, const ServerTable& servers, Layout& layout, bus::Endpoint& endpoint,
                   InodeId file, std::uint32_t index, ChangeStamp stamp) {
  const bool is_overwrite = stamp.of == ChangeStamp::Of::overwrite;
  std::map<ChunkHandle, Version> first_seen;
  bool has_renewed = false;
  Version failed;
  std::string why = "other clients keep changing it";
  for (int round = 0; round < kStampRoundsMax; ++round) {
    if (round > 0 && !std::exchange(has_renewed, false)) co_await endpoint.executor().sleep(kStampAgain);
    if (!stamp.is_needed(state, file)) co_return;
    index = index_to_stamp(state, file, index);
    // Only a client may make a restored chunk continue without a server that could have its newest version.
    if (const ChunkHandle old = state.chunks().at(file, index);
        is_overwrite && old.value != 0 && !state.epoch_confirmed())
      co_await layout.restores.check_current(old, *state.chunks().find(old));
    co_await layout.freezer.wait_until_writable(file);
    const ChunkHandle handle = co_await layout.copies.own_chunk(file, index);
    if (handle.value == 0) continue;
    co_await layout.activator.make_writable(handle, failed);
    const std::optional<Chunk> chunk = state.chunks().find(handle);
    const Server* primary = chunk ? servers.find(chunk->configuration.primary) : nullptr;
    if (primary == nullptr || state.chunks().at(file, index) != handle || layout.truncation.cuts(file) ||
        layout.activator.must_be_frozen(handle, *chunk))
      continue;
    const Version version = chunk->configuration.version;
    if (is_overwrite && first_seen.try_emplace(handle, version).first->second == version) {
      co_await layout.activator.renew(handle);
      has_renewed = true;
      continue;
    }
    const std::uint64_t number = layout.truncation.next_number(round);
    const Result<> done =
        co_await pad_and_stamp(state, endpoint, bus::Peer::on(primary->route), handle, number, stamp).outcome();
    if (done) co_return;
    if (done.error().code == Code::no_space) co_await fail(done.error());
    if (done.error().code != Code::overloaded) failed = version;
    why = done.error().text();
  }
  co_await fail(Code::unavailable, "file {}: the change of its {} cannot be recorded: {}", file,
                is_overwrite ? "content" : "ETag", why);
}

}  // namespace

Task<> stamp_change(const MasterState& state, const ServerTable& servers, Layout& layout, bus::Endpoint& endpoint,
                    InodeId file, std::uint32_t index) {
  if (!MUTANT("object_change_not_stamped")) co_await stamp_chunk(state, servers, layout, endpoint, file, index, {});
}

bool is_overwritten_in_place(const MasterState& state, InodeId file) {
  return state.check_changeable_file(file) && !state.names().inode(file)->appends &&
         !state.names().nameless_path(file) && state.chunks().end(file) > (state.chunks().part(file) ? 1 : 0);
}

Task<> stamp_overwrite(const MasterState& state, const ServerTable& servers, Layout& layout, bus::Endpoint& endpoint,
                       InodeId file, std::int64_t ctime_ns) {
  // The oldest chunk is the most likely to be in the backup, but a shared one would have to be copied. The first chunk
  // may have just filled a hole.
  std::optional<std::uint32_t> own;
  ChunkHandle oldest;
  state.chunks().walk_file(file, 0, [&](std::uint32_t index, ChunkHandle handle) {
    if ((own && handle > oldest) || state.chunks().find(handle)->shared()) return true;
    own = index;
    oldest = handle;
    return true;
  });
  return stamp_chunk(state, servers, layout, endpoint, file, own.value_or(state.chunks().part(file) ? 1 : 0),
                     {ChangeStamp::Of::overwrite, ctime_ns});
}

}  // namespace gfs::master
