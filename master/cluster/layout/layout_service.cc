#include "master/cluster/layout/layout_service.h"

#include <algorithm>

#include "base/after_effects.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "bus/messages/client/object.h"
#include "master/cluster/keys/path_limit.h"
#include "master/cluster/layout/change_stamp.h"
#include "master/cluster/layout/lost_uploads.h"
#include "master/cluster/layout/min_length.h"
#include "master/log/monitoring/counters.h"
#include "master/state/holes/file_holes.h"
#include "master/state/namespace/rules.h"
#include "master/state/namespace/xattrs.h"
#include "master/state/packs/pack_ranges.h"
#include "master/state/queues/processed_files.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kPageMax = 256;
constexpr int kRoundsMax = 4, kEndRoundsMax = 8;
constexpr Duration kSealTime = 10s;
constexpr Duration kPadAgain = 100ms;

// Only chunks beyond the size count before they are measured. Those of a log are allocated one by one.
bool is_near_quota(const MasterState& state, InodeId file, std::uint32_t index) {
  const std::uint64_t chunks_at_once = index == 0 ? 2 : 1024;  // new files need not wait for each other
  const Result<const Inode*> inode = state.names().file(file);
  if (!inode || (*inode)->appends || index * state.chunk_size() < (*inode)->size) return false;
  const std::optional<std::uint64_t> room = quota_room(state.names(), file);
  return room && *room < unsynced_bytes(state, file) + chunks_at_once * state.chunk_size();
}

// Until the new size is logged, a reader would take such a chunk for a damaged one (min_length.cc).
bool is_cutting_sealed_chunk(const MasterState& state, InodeId file) {
  const UnfinishedCuts::Cut* cut = state.cuts().find(file);
  const std::optional<Chunk> chunk = cut != nullptr ? state.chunks().find(cut->chunk) : std::nullopt;
  return chunk && chunk->sealed;
}

// Copies, and the logs of earlier releases, have no recorded kind. Their content shows it.
bus::AppendKind kind_held(const Inode& file, bus::LocateForAppend::FirstBytes first_bytes) {
  using enum bus::LocateForAppend::FirstBytes;
  if (file.append_kind != bus::AppendKind::unknown) return file.append_kind;
  if (first_bytes == record) return bus::AppendKind::records;
  return first_bytes == other && file.appends ? bus::AppendKind::raw : bus::AppendKind::unknown;
}

}  // namespace

void LayoutService::serve() {
  endpoint_.serve<&LayoutService::locate_for_read>(*this);
  endpoint_.serve<&LayoutService::locate_packed>(*this);
  endpoint_.serve<&LayoutService::locate_for_write>(*this);
  endpoint_.serve<&LayoutService::locate_for_append>(*this);
  endpoint_.serve<&LayoutService::chunk_sealed>(*this);
  endpoint_.serve<&LayoutService::accuse_member>(*this);
  endpoint_.serve<&LayoutService::revoke_lease>(*this);
  endpoint_.serve<&LayoutService::truncate>(*this);
  endpoint_.serve<&LayoutService::truncate_inode>(*this);
  endpoint_.serve<&LayoutService::make_readable>(*this);
}

Task<bus::LocateForRead::Reply> LayoutService::locate_for_read(bus::LocateForRead ask, bus::Caller caller) {
  const std::uint32_t count = std::min(ask.count, kPageMax);
  // A client that does not know special files takes such a file for an empty one.
  if (const Inode* found = state_.names().inode(ask.inode); found != nullptr && found->special != Special::none)
    co_return bus::LocateForRead::Reply{};
  // A client that does not know packs would read from the beginning of the pack.
  if (!ask.packs && state_.chunks().part(ask.inode)) (void)co_await layout_.copies.own_chunk(ask.inode, 0);
  if (is_cutting_sealed_chunk(state_, ask.inode)) (void)co_await layout_.truncation.conclude(ask.inode).outcome();
  co_await layout_.copies.wait_until_readable(ask.inode, ask.first, count);
  const Inode* inode = co_await state_.names().file(ask.inode);
  co_await check_not_lost_upload(state_, ask.inode);
  if (ask.count < kPageMax) co_await state_.check_kept(ask.inode, ask.first);
  bus::LocateForRead::Reply reply;
  reply.begin = state_.names().retention().begin(ask.inode);
  reply.size = inode->size;
  reply.gaps = state_.gaps_before(ask.inode, reply.size);
  reply.expired_gaps = state_.gaps_before(ask.inode, reply.begin);
  reply.chunks = inode->chunks;
  reply.next = state_.chunks().next(ask.inode, std::uint64_t{ask.first} + count).value_or(inode->chunks);
  reply.loss_stamp = state_.loss_stamp(ask.inode);
  reply.truncation = layout_.truncation.last_begun(ask.inode);
  Result<> settled;
  bool some = false;
  const std::optional<ChunkPart> part = state_.chunks().part(ask.inode);
  for (ChunkHandle handle : state_.chunks().range(ask.inode, ask.first, count)) {
    const Chunk chunk = *state_.chunks().find(handle);
    Result<> readable = check_readable(handle, chunk);
    // Nobody can have written to it, and perhaps no server has made it yet.
    if (readable && chunk.configuration.unwritten) continue;
    bus::ChunkLayout& one = reply.layout.emplace_back(describe(ask.inode, chunk, handle, true));
    some = some || readable;
    if (part && one.index == 0) one.set_part(part->offset, part->size);
    if (!one.packed && awaits_members(handle, chunk) && !MUTANT("doubt_hides_synced_data"))
      one.synced = static_cast<std::int64_t>(state_.synced_length(*inode, chunk));
    one.min_length = min_length_of(state_, ask.inode, chunk);
    if (readable && chunk.configuration.salvage) describe_failed_salvage(one, *inode, chunk);
    add_ticket(one, caller, false);
    if (readable && located_) located_(handle);
    if (readable) continue;
    one.members.clear();  // nobody may read it before it is settled
    settled = std::move(readable);
  }
  if (!some) co_await std::move(settled);
  co_return reply;
}

Task<bus::LocatePacked::Reply> LayoutService::locate_packed(bus::LocatePacked ask, bus::Caller caller) {
  if (ask.paths.size() > bus::LocatePacked::kPathsMax)
    co_await fail(Code::too_large, "{} paths: at most {} are possible", ask.paths.size(), bus::LocatePacked::kPathsMax);
  const bool is_limited = caller.sender && !caller.sender->path.empty();
  bus::LocatePacked::Reply reply;
  for (PackRange& range : pack_ranges(state_, ask.paths, is_limited ? PackGaps::excluded : PackGaps::bridged)) {
    const Chunk chunk = *state_.chunks().find(range.pack);
    std::erase_if(range.files, [this](const auto& one) { return layout_.copies.delays_readers(one.info.inode, 0); });
    if (range.files.empty() || !check_readable(range.pack, chunk)) continue;
    bus::ChunkLayout layout = describe({}, chunk, range.pack, true);
    layout.set_part(range.begin, range.end - range.begin);
    add_ticket(layout, caller, false);
    if (located_) located_(range.pack);
    reply.ranges.push_back({std::move(layout), std::move(range.files)});
  }
  co_return reply;
}

template <class Ask, class Reply>
Task<Reply> LayoutService::with_room(Task<Reply> (LayoutService::*locate)(Ask, bus::Caller), Ask ask,
                                     bus::Caller caller) {
  for (PurgeWait::Waiter waiter;;) {
    Result<Reply> located = co_await (this->*locate)(ask, caller).outcome();
    const Code code = located ? Code::ok : located.error().code;
    const bool may_lack_space = code == Code::not_enough_servers || code == Code::no_space;
    if (!may_lack_space || !co_await layout_.purges.pause(ask.inode, waiter)) co_return std::move(located);
  }
}

Task<bus::ChunkLayout> LayoutService::locate_for_write(bus::LocateForWrite ask, bus::Caller caller) {
  return with_room(&LayoutService::make_writable, std::move(ask), std::move(caller));
}

Task<bus::LocateForAppend::Reply> LayoutService::locate_for_append(bus::LocateForAppend ask, bus::Caller caller) {
  return with_room(&LayoutService::make_appendable, std::move(ask), std::move(caller));
}

Task<bus::ChunkLayout> LayoutService::make_writable(bus::LocateForWrite ask, bus::Caller caller) {
  if (ask.index >= kChunksMax)
    co_await fail(Code::too_large, "chunk {} of a file: at most {} are possible", ask.index, kChunksMax);
  if (ask.failed.value != 0)
    co_await layout_.purges.wait_if_refused(ask.inode, state_.chunks().at(ask.inode, ask.index));
  co_await layout_.truncation.conclude(ask.inode);
  co_await state_.names().check_changeable(ask.inode);
  co_await state_.check_kept(ask.inode, ask.index);
  co_await state_.mounts().check_holder(ask.holder);
  if (!ask.keeps_description && !ask.frees && layout_.holes.is_barred(ask.inode, ask.index)) {
    co_await layout_.holes.prepare_quota(ask.inode, 0);
    if (layout_.holes.is_barred(ask.inode, ask.index)) co_await check_storing(state_.names(), ask.inode, 1);
  }
  const WaitingWriters::Request waiting(layout_.writers, ask.inode);
  const ChunkHandle before = state_.chunks().at(ask.inode, ask.index);
  for (int round = 0; round < kRoundsMax; ++round) {
    co_await layout_.freezer.wait_until_writable(ask.inode);
    co_await state_.names().check_changeable(ask.inode);
    ChunkHandle handle = co_await layout_.copies.own_chunk(ask.inode, ask.index);
    if (handle.value == 0) handle = co_await allocate(ask.inode, ask.index);
    co_await layout_.failures.reported_by_client(ask.unreachable, handle, ask.failed);
    co_await layout_.activator.make_writable(handle, handle == before ? ask.failed : Version{});
    const Version permitted = co_await permit_writes(ask, handle);
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    co_await state_.mounts().check_holder(ask.holder);
    co_await layout_.truncation.check_writable(ask.inode);
    // A snapshot may have taken the chunk from the file, or a mount may have stored the file in an open pack.
    const bool still_its = chunk && state_.chunks().at(ask.inode, ask.index) == handle && !chunk->shared();
    if (still_its && chunk->configuration.version == permitted && !layout_.activator.must_be_frozen(handle, *chunk)) {
      bus::ChunkLayout there = describe(ask.inode, *chunk, handle, false);
      add_ticket(there, caller, true);
      layout_.holes.note_writer(ask.inode, ask.index);
      co_return there;
    }
    (void)co_await state_.names().file(ask.inode);
    PROBE("a snapshot was made of a chunk that was about to be written to");
  }
  co_await fail(Code::unavailable, "file {}: snapshots of it keep being created", ask.inode);
  co_return bus::ChunkLayout{};
}

// A writer may make no claim, so its request counts as the change where a later report would not do. A snapshot or a copy
// of the new bytes would keep the old ETag forever, and a processed file would be removed if the report got lost.
Task<Version> LayoutService::permit_writes(bus::LocateForWrite ask, ChunkHandle handle) {
  const bool is_object = !ask.keeps_description && !find_xattr(state_.names(), ask.inode, bus::kObjectXattr).empty();
  if (is_object) co_await stamp_change(state_, servers_, layout_, endpoint_, ask.inode, ask.index);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) co_return Version();
  const bool is_taken = state_.check_file(ask.inode) && is_taken_for_removal(state_, ask.inode);
  if ((is_taken || layout_.holes.is_barred(ask.inode, ask.index)) && ask.keeps_description) {
    // A frozen version serves the sync, but not a write that follows it.
    const Result<bus::Configure::Reply> frozen = co_await layout_.orders.configure(handle, *chunk, true).outcome();
    layout_.active.forget_up_to(handle, chunk->configuration.version);
    if (!frozen) co_return Version();
  } else if (is_taken || is_object) {
    (void)co_await journal_.commit(
        SetSizeOp{.inode = ask.inode, .changed = true, .evidence = WriteEvidence::location_request()});
  }
  co_return chunk->configuration.version;
}

Task<bus::LocateForAppend::Reply> LayoutService::make_appendable(bus::LocateForAppend ask, bus::Caller caller) {
  if (const std::uint32_t end = state_.chunks().end(ask.inode); ask.failed.value != 0 && end > 0)
    co_await layout_.purges.wait_if_refused(ask.inode, state_.chunks().at(ask.inode, end - 1));
  co_await layout_.truncation.conclude(ask.inode);
  const Inode* inode = co_await state_.names().file(ask.inode);
  co_await state_.names().check_changeable(ask.inode);
  co_await state_.mounts().check_holder(ask.holder);
  co_await check_append_kind(state_, ask.inode, kind_held(*inode, ask.first_bytes), ask.append_kind);
  const bool fixes_kind = ask.append_kind != bus::AppendKind::unknown && inode->append_kind == bus::AppendKind::unknown;
  if (fixes_kind && inode->chunks > 0 && ask.first_bytes == bus::LocateForAppend::FirstBytes::unexamined) {
    const std::uint64_t first = state_.names().retention().begin(ask.inode) / state_.chunk_size();
    co_return bus::LocateForAppend::Reply{.examine = static_cast<std::int64_t>(first)};
  }
  const WaitingWriters::Request waiting(layout_.writers, ask.inode);
  if (!inode->appends) {
    co_await stamp_change(state_, servers_, layout_, endpoint_, ask.inode, kChunksMax);
    co_await mark_for_appends(ask.inode, ask.append_kind);
  } else {
    if (inode->unpadded) co_await pad_log(ask.inode);
    const MarkAppendOp op{.inode = ask.inode, .kind = ask.append_kind};
    if (fixes_kind) (void)co_await journal_.commit(op);
  }
  if (ask.first > 0) co_await advance_towards(ask.inode, ask.first, ask.gaps);
  for (int round = 0; round < kEndRoundsMax; ++round) {
    (void)co_await state_.names().file(ask.inode);
    co_await layout_.freezer.wait_until_writable(ask.inode);
    co_await state_.names().check_changeable(ask.inode);
    const std::uint32_t end = state_.chunks().end(ask.inode);
    ChunkHandle last = end > 0 ? state_.chunks().at(ask.inode, end - 1) : ChunkHandle{};
    if (last.value == 0 || state_.chunks().find(last)->sealed) {
      // A file without chunks begins after those that have expired.
      const auto begin = static_cast<std::uint32_t>(state_.names().retention().begin(ask.inode) / state_.chunk_size());
      (void)co_await allocate(ask.inode, std::max(end, begin));
      continue;
    }
    const ChunkHandle before = last;
    last = co_await layout_.copies.own_chunk(ask.inode, end - 1);
    if (last.value == 0) continue;
    co_await layout_.failures.reported_by_client(ask.unreachable, last, ask.failed);
    co_await layout_.activator.make_writable(last, last == before ? ask.failed : Version{});
    // Meanwhile the chunk may have been sealed or frozen, or have got a successor.
    const std::optional<Chunk> chunk = state_.chunks().find(last);
    const bool still_last = state_.chunks().end(ask.inode) == end && state_.chunks().at(ask.inode, end - 1) == last;
    if (!chunk || chunk->sealed || !still_last || layout_.activator.must_be_frozen(last, *chunk)) continue;
    co_await state_.mounts().check_holder(ask.holder);
    co_await layout_.truncation.check_writable(ask.inode);
    bus::LocateForAppend::Reply reply;
    reply.layout = describe(ask.inode, *chunk, last, false);
    add_ticket(reply.layout, caller, true);
    reply.now_ms = state_.restored().append_time(journal_.now());
    co_return reply;
  }
  co_await fail(Code::unavailable, "file {}: its end moves too fast", ask.inode);
  co_return bus::LocateForAppend::Reply{};
}

// The copy of a packed file needs no padding, so the commit overlaps its activation.
Task<> LayoutService::mark_for_appends(InodeId file, bus::AppendKind kind) {
  const std::uint64_t size = (co_await state_.names().file(file))->size;
  const std::optional<ChunkPart> part = state_.chunks().part(file);
  const std::uint64_t truncation = layout_.truncation.last_begun(file);
  ChunkHandle copy;
  if (part && part->size == size) {
    co_await layout_.freezer.wait_until_writable(file);
    copy = co_await layout_.copies.own_chunk(file, 0);
  }
  const bool is_unchanged = (co_await state_.names().file(file))->size == size &&
                            layout_.truncation.last_begun(file) == truncation && !layout_.truncation.cuts(file);
  if (copy.value != 0 && is_unchanged) {
    group_.spawn(layout_.activator.make_writable(copy));
  } else {
    co_await pad_to_size(file);
  }
  const MarkAppendOp op{.inode = file, .kind = kind};
  (void)co_await journal_.commit(op);
}

// Skipped chunks are created and sealed while empty. Readers skip such a gap, whereas a hole would read as zeros.
Task<> LayoutService::advance_towards(InodeId file, std::uint32_t first, std::uint64_t gaps) {
  if (first >= kChunksMax)
    co_await fail(Code::too_large, "chunk {} of a file: at most {} are possible", first, kChunksMax);
  co_await layout_.freezer.wait_until_writable(file);
  const std::uint32_t end = state_.chunks().end(file);
  if (end == 0) {
    MarkAppendOp op{.inode = file, .first = first, .gaps = gaps};
    (void)co_await journal_.commit(std::move(op));
  } else if (end <= first) {
    (void)co_await allocate(file, end);
  }
}

Task<bus::Done> LayoutService::chunk_sealed(bus::ChunkSealed ask, bus::Caller caller) {
  const std::optional<Chunk> chunk = state_.chunks().find(ask.handle);
  if (!chunk) co_await fail(Code::not_found, "chunk {} no longer exists", ask.handle);
  const Configuration& configuration = chunk->configuration;
  if (configuration.version != ask.version) {
    co_await fail(Code::stale_version, "chunk {} has version {}, not {}", ask.handle, configuration.version,
                  ask.version);
  }
  const Server* primary = servers_.find(ask.server);
  if (configuration.primary != ask.server || primary == nullptr || primary->session != ask.session) {
    co_await fail(Code::not_primary, "chunk {} version {}: server {} is not its primary, or not in this session",
                  ask.handle, ask.version, ask.server);
  }
  if (MUTANT("seal_not_logged")) co_return bus::Done{};
  SealChunkOp op{ask.handle, ask.version, ask.length};
  Result<Decision> sealed = co_await journal_.commit(std::move(op), {}, 0, caller.index).outcome();
  if (!sealed && sealed.error().code == Code::conflict)
    co_await fail(Code::stale_version, "{}", sealed.error().message);
  co_await std::move(sealed);
  log::info("chunk_sealed", {{"chunk", ask.handle}, {"version", ask.version}, {"length", ask.length}});
  co_return bus::Done{};
}

Task<bus::AccuseMember::Reply> LayoutService::accuse_member(bus::AccuseMember ask, bus::Caller) {
  const ChunkHandle handle = ask.handle;
  if (!state_.chunks().has(handle)) co_await fail(Code::not_found, "chunk {} no longer exists", handle);
  if (static_cast<Code>(ask.code) == Code::no_space) layout_.purges.note_refused(handle);
  const bool changed = co_await layout_.failures.reported_by_primary(std::move(ask));
  if (changed) group_.spawn(layout_.activator.activate(handle));
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  co_return bus::AccuseMember::Reply{chunk ? chunk->configuration.version : Version{}};
}

Task<bus::RevokeLease::Reply> LayoutService::revoke_lease(bus::RevokeLease ask, bus::Caller caller) {
  ReconfigureOp asked;
  asked.handle = ask.handle;
  const std::uint32_t digest = digest_of(asked);
  auto index = caller.index ? caller.index : std::make_shared<std::uint64_t>(0);
  for (int round = 0; round < kEndRoundsMax; ++round) {
    std::optional<Chunk> found = state_.chunks().find(ask.handle);
    if (!found) co_await fail(Code::not_found, "chunk {} does not exist", ask.handle);
    std::optional<Decision> decided = state_.repeated({caller.request, digest, 0});
    if (decided && !decided->ok()) co_await fail(decided->error());
    if (!decided) {
      const Version before = found->configuration.version;
      Situation without = layout_.health.situation(ask.handle, *found);
      without.renew = true;
      without.unwanted_primary = found->configuration.primary;
      Reconfigurer::Request request{caller.request, digest, index};
      (void)co_await layout_.reconfigurer.change(ask.handle, *found, std::move(without), std::move(request));
      group_.spawn(layout_.activator.activate(ask.handle));
      found = state_.chunks().find(ask.handle);
      if (!found || found->configuration.version == before) continue;
      ++counted.leases_revoked;
    } else {
      *index = decided->index;
    }
    co_return bus::RevokeLease::Reply{found->configuration.version, found->configuration.primary};
  }
  co_await fail(Code::unavailable, "chunk {}: its configuration keeps changing", ask.handle);
  co_return bus::RevokeLease::Reply{};
}

Task<bus::FileInfo> LayoutService::truncate(bus::Truncate ask, bus::Caller caller) {
  if (const Result<InodeId> file = state_.names().find(ask.path)) co_await before_truncation(*file, ask);
  bus::FileInfo info = co_await layout_.truncation.truncate(std::move(ask), std::move(caller), {});
  co_return co_await after_truncation(std::move(info));
}

Task<bus::FileInfo> LayoutService::truncate_inode(bus::TruncateInode ask, bus::Caller caller) {
  if (ask.inode.value == 0) co_await fail(Code::not_found, "inode 0 does not exist");
  bus::Truncate cut{{}, ask.size, ask.gapless};
  co_await state_.mounts().check_holder(ask.holder);
  co_await before_truncation(ask.inode, cut);
  const Truncation::Target target{ask.inode, ask.nameless, ask.holder, ask.copy};
  bus::FileInfo info = co_await layout_.truncation.truncate(std::move(cut), caller, target);
  info.path = path_for_caller(state_.names(), ask.inode, caller);
  info = co_await after_truncation(std::move(info));
  if (Result<> holds = state_.mounts().check_holder(ask.holder); !holds)
    co_await fail(after_effects(std::move(holds).error(), "the file was truncated before that"));
  co_return info;
}

// Emptying a file changes no chunk, and neither does a truncation that will be refused.
Task<> LayoutService::before_truncation(InodeId file, bus::Truncate ask) {
  const std::uint64_t size = ask.gapless ? state_.end_address(file, ask.size) : ask.size;
  if (size == 0 || size > state_.size_max() || !state_.check_changeable_file(file)) co_return;
  const auto last = static_cast<std::uint32_t>((size - 1) / state_.chunk_size());
  const WaitingWriters::Request waiting(layout_.writers, file);
  co_await stamp_change(state_, servers_, layout_, endpoint_, file, last);
}

Task<bus::FileInfo> LayoutService::after_truncation(bus::FileInfo info) {
  const Inode* file = state_.names().inode(info.inode);
  if (file == nullptr || !file->appends) co_return info;
  // The answer to a repeated request may come from a checkpoint, which stores only the size.
  if (!info.appends) {
    const bus::FileInfo now = state_.info(info.inode, {});
    info.appends = true;
    info.begin = now.begin;
    info.expired_gaps = now.expired_gaps;
    info.gaps = state_.end_address(info.inode, info.size) - info.size;
  }
  Result<> padded = co_await pad_log(info.inode).outcome();
  if (!padded && padded.error().code != Code::not_found) {
    co_await fail(
        after_effects(std::move(padded).error(), "the file has its new size, but appends may not start there yet"));
  }
  co_return info;
}

Task<bus::Done> LayoutService::make_readable(bus::MakeReadable ask, bus::Caller) {
  for (int round = 0; round < kRoundsMax; ++round) {
    const ChunkHandle handle = state_.chunks().at(ask.inode, ask.index);
    if (handle.value == 0) co_await fail(Code::not_found, "file {} has no chunk {}", ask.inode, ask.index);
    const Chunk chunk = *state_.chunks().find(handle);
    if (layout_.activator.is_active(handle, chunk)) co_return bus::Done{};
    Result<> activated = co_await layout_.activator.activate(handle).outcome();
    if (state_.chunks().has(handle)) co_await std::move(activated);
  }
  co_await fail(Code::unavailable, "chunk {} of file {}: its configuration keeps changing", ask.index, ask.inode);
  co_return bus::Done{};
}

bus::ChunkLayout LayoutService::describe(InodeId file, const Chunk& chunk, ChunkHandle handle, bool for_reading) const {
  const Configuration& configuration = chunk.configuration;
  bus::ChunkLayout layout;
  layout.index = chunk.index;
  layout.handle = handle;
  layout.version = configuration.version;
  layout.primary = configuration.primary;
  layout.sealed = chunk.sealed;
  layout.length = chunk.sealed_length;
  layout.gaps = state_.gaps_before(file, chunk.index * state_.chunk_size());
  std::vector<bus::Member> unsound;
  for (ServerId server : configuration.members) {
    ServerTable::Replica replica = servers_.replica(server, handle, configuration.unwritten);
    bool sound = replica == ServerTable::Replica::ok || replica == ServerTable::Replica::unknown;
    sound = sound && layout_.health.counts(server, handle, configuration);
    (sound || !for_reading ? layout.members : unsound).push_back(layout_.health.member(server));
  }
  if (!for_reading) {
    layout.loss_stamp = state_.loss_stamp(chunk.inode);
    layout.min_length = min_length_of(state_, chunk.inode, chunk);
    return layout;
  }
  if (std::ranges::none_of(layout.members, &bus::Member::up))
    layout.members.insert(layout.members.end(), unsound.begin(), unsound.end());
  // Readers of every version try such a member last.
  for (bus::Member& member : layout.members)
    member.up = member.up && !servers_.impaired().contains(member.server, endpoint_.executor().now());
  // After a new log epoch began, the members may hold more than the table knows.
  if (configuration.settled != configuration.version && !layout_.restores.is_restoring(handle, chunk))
    layout.settled = configuration.settled;
  return layout;
}

bool LayoutService::awaits_members(ChunkHandle handle, const Chunk& chunk) const {
  const Instant now = endpoint_.executor().now();
  const Configuration& configuration = chunk.configuration;
  // A reader should rather wait for a server that is only late than get a shorter file.
  const auto is_missing = [&](ServerId server) { return servers_.absent(server, now); };
  if (std::ranges::none_of(configuration.members, is_missing) &&
      std::ranges::none_of(configuration.settled_members, is_missing))
    return false;
  // After an election, the servers that are about to register or to report may well have good replicas.
  const auto may_be_healthy = [&](ServerId server) {
    const ServerTable::Replica replica = servers_.replica(server, handle, false);
    return !is_missing(server) &&
           (replica == ServerTable::Replica::unknown ||
            (replica == ServerTable::Replica::ok && layout_.health.counts(server, handle, configuration)));
  };
  const auto present = std::ranges::count_if(servers_.all(), [&](const auto& one) { return !is_missing(one.first); });
  return std::ranges::none_of(configuration.members, may_be_healthy) ||
         std::cmp_less(present, layout_.placer.minimum(chunk.inode, chunk.goal));
}

void LayoutService::describe_failed_salvage(bus::ChunkLayout& layout, const Inode& file, const Chunk& chunk) {
  std::uint64_t longest = 0;
  bool failed = false, all_damaged = true;
  for (const ServerId server : chunk.configuration.members) {
    if (!layout_.health.counts(server, layout.handle, chunk.configuration)) continue;
    const Held* held = servers_.held(server, layout.handle);
    if (held == nullptr || !held->in_doubt || !servers_.up(server, endpoint_.executor().now())) return;
    if (held->version >= layout.readable()) longest = std::max(longest, std::uint64_t{held->length});
    failed = failed || layout_.health.keeps_failing(server, layout.handle);
    all_damaged = all_damaged && servers_.replica(server, layout.handle, false) == ServerTable::Replica::damaged;
  }
  if (!failed && !all_damaged) {
    group_.spawn(layout_.activator.activate(layout.handle));  // an earlier failure may have been forgotten
    return;
  }
  layout.min_length = layout.packed ? layout.length : state_.synced_length(file, chunk);
  layout.synced = static_cast<std::int64_t>(std::min(longest, layout.offset + layout.min_length));
}

void LayoutService::add_ticket(bus::ChunkLayout& layout, const bus::Caller& caller, bool changes) const {
  master::add_ticket(layout, caller, keys_, changes, state_.time_at(endpoint_.executor().now()));
}

Result<> LayoutService::check_readable(ChunkHandle handle, const Chunk& chunk) {
  const RestorePlanner& restores = layout_.restores;
  // Until the chunk is active its members hold older versions, and refuse to read this one.
  if (restores.is_restoring(handle, chunk) && !layout_.active.is_led(handle, chunk))
    group_.spawn(layout_.activator.activate(handle));
  if (!restores.is_old(handle, chunk)) return {};
  const RestorePlanner::Finding found = restores.find(handle, chunk, endpoint_.executor().now());
  if (found.what == RestorePlanner::Finding::What::keep) return {};
  if (found.what == RestorePlanner::Finding::What::restore) group_.spawn(layout_.activator.activate(handle));
  return restores.check_current(handle, chunk);
}

Task<> LayoutService::pad_to_size(InodeId file) {
  const WaitingWriters::Request waiting(layout_.writers, file);
  Version failed;
  for (int round = 0;; ++round) {
    Result<bool> complete = co_await try_to_pad(file, round, &failed).outcome();
    if (complete && *complete) co_return;
    if (!complete && (complete.error().code != Code::unavailable || round >= kEndRoundsMax))
      co_await std::move(complete);
    if (round >= kEndRoundsMax) co_await fail(Code::unavailable, "file {}: its end moves too fast", file);
    if (!complete) co_await endpoint_.executor().sleep(kPadAgain);
  }
}

Task<> LayoutService::pad_log(InodeId file) {
  const Inode before = *co_await state_.names().file(file);
  co_await pad_to_size(file);
  if (!before.unpadded) co_return;
  const Journal::Condition is_padded = [&]() -> Result<> {
    const Inode* now = state_.names().inode(file);
    if (now != nullptr && now->unpadded && now->size == before.size && now->revision == before.revision) return {};
    return fail(Code::conflict, "file {} has changed meanwhile", file);
  };
  (void)co_await journal_.commit_if(is_padded, MarkAppendOp{file}).outcome();  // or the next appender does it
}

Task<bool> LayoutService::try_to_pad(InodeId file, int round, Version* failed) {
  std::vector<InodeId> files{file};
  co_await layout_.truncation.wait_for_cuts(std::move(files), endpoint_.executor().now() + kSealTime);
  co_await layout_.freezer.wait_until_writable(file);
  const Inode inode = *co_await state_.names().file(file);
  if (inode.size <= state_.names().retention().begin(file)) co_return true;
  const auto last = static_cast<std::uint32_t>((inode.size - 1) / state_.chunk_size());
  const std::uint32_t end = state_.chunks().end(file);
  const bool sealed = end > 0 && state_.chunks().find(state_.chunks().at(file, end - 1))->sealed;
  if (end > last + 1 || (end == last + 1 && sealed)) co_return true;
  const std::uint64_t truncations = layout_.truncation.begun();
  // A successor seals the present chunk of an appended file, and readers would skip the gap after it.
  const std::uint32_t index = inode.appends && end > 0 && !sealed ? end - 1 : last;
  ChunkHandle handle = co_await layout_.copies.own_chunk(file, index);
  if (handle.value == 0) handle = co_await allocate(file, index);
  co_await layout_.activator.make_writable(handle, *failed);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  const Server* primary = chunk ? servers_.find(chunk->configuration.primary) : nullptr;
  const Inode* now = co_await state_.names().file(file);
  const bool truncated =
      layout_.truncation.cuts(file) || (truncations != layout_.truncation.begun() && now->size != inode.size);
  if (primary == nullptr || truncated || chunk->shared() || layout_.activator.must_be_frozen(handle, *chunk))
    co_await fail(Code::unavailable, "file {} keeps changing", file);
  const bus::ExtendChunk ask{handle, chunk->configuration.version,
                             std::min(inode.size - index * state_.chunk_size(), state_.chunk_size()),
                             layout_.truncation.next_number(round)};
  bus::Peer peer = bus::Peer::on(primary->route);
  Result<bus::Done> done = co_await endpoint_.call(std::move(peer), ask).outcome();
  *failed = done ? Version{} : ask.version;
  if (!done)
    co_await fail(Code::unavailable, "chunk {} cannot be padded to the size of its file: {}", handle,
                  done.error().text());
  if (index < last) (void)co_await allocate(file, last);
  co_return index == last;
}

Task<ChunkHandle> LayoutService::allocate(InodeId file, std::uint32_t index) {
  // A new chunk counts as full until it is measured, so the chunks of a thin image would crowd each other out.
  Semaphore::Held turn;
  if (is_near_quota(state_, file, index)) turn = co_await near_quota_.take(1);
  co_await layout_.holes.prepare_quota(file, index * state_.chunk_size());
  for (int round = 0; round < kRoundsMax; ++round) {
    const Inode* inode = co_await state_.names().file(file);
    const ChunkHandle present = state_.chunks().at(file, index);
    if (present.value != 0) co_return present;
    const std::uint32_t end = state_.chunks().end(file);
    if (inode->appends && end > 0 && index >= end) {
      const std::optional<Chunk> last = state_.chunks().find(state_.chunks().at(file, end - 1));
      if (last && !last->sealed) co_await seal(co_await layout_.copies.own_chunk(file, end - 1));
    }
    co_await layout_.creator.create(file, index);
  }
  co_await fail(Code::unavailable, "chunk {} of file {}: other clients keep changing the file's end", index, file);
  co_return ChunkHandle{};
}

Task<> LayoutService::seal(ChunkHandle handle) {
  Version failed;
  std::string why;
  for (int round = 0; round < kEndRoundsMax; ++round) {
    std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (!chunk || chunk->sealed) co_return;
    if (layout_.activator.must_be_frozen(handle, *chunk)) {
      co_await layout_.freezer.wait_until_writable(chunk->inode);
      chunk = state_.chunks().find(handle);
      if (!chunk || chunk->shared()) break;  // by now it has to be copied
      continue;
    }
    co_await layout_.activator.make_writable(handle, failed);
    chunk = state_.chunks().find(handle);
    if (!chunk || chunk->sealed) co_return;
    const Version version = chunk->configuration.version;
    const Server* primary = servers_.find(chunk->configuration.primary);
    if (primary == nullptr) continue;
    bus::SealChunk ask{handle, version};
    bus::CallOptions options;
    options.deadline = kSealTime;
    bus::Peer peer = bus::Peer::on(primary->route);
    Result<bus::SealChunk::Reply> sealed = co_await endpoint_.call(std::move(peer), std::move(ask), options).outcome();
    if (!sealed) {
      PROBE("a chunk could not be sealed at the first try");
      failed = version;
      why = sealed.error().text();
      co_await endpoint_.executor().sleep(100ms);
      continue;
    }
    SealChunkOp op{handle, version, sealed->length};
    Result<Decision> logged = co_await journal_.commit(std::move(op)).outcome();
    if (!logged && logged.error().code != Code::conflict) co_await std::move(logged);
  }
  co_await fail(Code::unavailable, "chunk {} cannot be sealed: {}", handle,
                why.empty() ? "a snapshot was made of it" : why);
}

}  // namespace gfs::master
