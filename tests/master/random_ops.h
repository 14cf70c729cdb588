// Random ops for a master's state: most of them are possible, some are not, some are repeats.
#pragma once

#include <array>

#include "base/random.h"
#include "master/state/expiry/expirable.h"
#include "master/state/op.h"
#include "master/state/state.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

class RandomOps {
 public:
  // `width`: the different names that a directory can have. With few of them, more ops find their paths.
  explicit RandomOps(std::uint64_t seed, std::uint64_t width = 12) : random_(seed), width_(width) {}

  // Adds the ops of mounts.
  RandomOps& with_mounts() {
    mounts_ = true;
    return *this;
  }

  // The same sequence as with 0.4.0.
  RandomOps& as_released() {
    released_ = true;
    return *this;
  }

  // The caller gives the op its index in the log.
  Op next(const MasterState& state) {
    time_ += random_.below(2000);
    Op op{{request(), 0, time_}, body(state)};
    if (std::holds_alternative<MountBatchOp>(op.body)) op.header.request = {};
    (void)encode_op(op);
    return op;
  }

 private:
  // An op raises the level of its log, which earlier versions allowed only before the first server.
  static bool may_use_level(const MasterState& state, std::uint32_t level) {
    return state.level() >= level || state.servers().empty();
  }

  RequestId request() {
    if (random_.chance(0.2)) return {};
    RequestId id;
    id.client.bytes[0] = static_cast<std::uint8_t>(1 + random_.below(6));
    id.sequence = random_.chance(0.05) ? random_.between(1, last_sequence_ + 1) : ++last_sequence_;
    return id;
  }
  std::string path() {
    std::string path;
    for (std::uint64_t depth = random_.between(1, 3); depth > 0; --depth)
      path += "/n" + std::to_string(random_.below(width_));
    return path;
  }
  ServerId server() {
    ServerId id;
    id.bytes[0] = static_cast<std::uint8_t>(1 + random_.below(6));
    return id;
  }
  std::vector<ServerId> servers(std::uint64_t count) {
    std::vector<ServerId> all;
    while (all.size() < count) {
      ServerId one = server();
      if (std::find(all.begin(), all.end(), one) == all.end()) all.push_back(one);
    }
    return all;
  }
  InodeId file(const MasterState& state) {
    for (int tries = 0; tries < 20; ++tries) {
      const InodeId id{random_.between(1, state.names().inodes().last().value)};
      const Inode* inode = state.names().inode(id);
      if (inode != nullptr && inode->type == FileType::file) return id;
    }
    return InodeId{1};
  }
  InodeId item(const MasterState& state) {
    InodeId found{random_.below(100)};
    const std::uint64_t steps = random_.below(4);
    std::uint64_t seen = 0;
    state.names().trash().walk(0, {}, [&](const TrashItem& one) {
      found = one.inode;
      return seen++ < steps;
    });
    return found;
  }
  InodeId unfinished(const MasterState& state) {
    const std::optional<UnfinishedFile> first = state.names().unfinished().first();
    return first && random_.chance(0.9) ? first->inode : file(state);
  }
  bus::Attributes attributes() {
    bus::Attributes some;
    if (random_.chance(0.5)) some.mode = static_cast<std::int64_t>(random_.below(010000));
    if (random_.chance(0.3)) some.uid = static_cast<std::int64_t>(random_.below(3));
    if (random_.chance(0.3)) some.gid = static_cast<std::int64_t>(random_.below(3));
    if (random_.chance(0.5)) some.mtime_ms = static_cast<std::int64_t>(random_.below(100000)) - 50000;
    some.mtime_ns = static_cast<std::uint32_t>(random_.below(1000000));
    return some;
  }
  std::string snapshot() { return "s" + std::to_string(random_.below(5)); }
  // A place where a file has a chunk that was not made for it, or any place.
  std::pair<InodeId, std::uint32_t> borrowed(const MasterState& state) {
    std::pair<InodeId, std::uint32_t> place{file(state), static_cast<std::uint32_t>(random_.below(6))};
    const std::uint64_t steps = random_.below(8);
    std::uint64_t seen = 0;
    state.chunks().walk_borrowed([&](InodeId inode, std::uint32_t index, ChunkHandle) {
      place = {inode, index};
      return seen++ < steps;
    });
    return place;
  }
  std::int64_t rule(std::int64_t most) {
    return random_.chance(0.3) ? bus::Policy::kKeep : random_.between(0, static_cast<std::uint64_t>(most) + 1) - 1;
  }
  ChunkHandle chunk(const MasterState& state) { return ChunkHandle{random_.between(1, state.last_handle().value + 1)}; }

  // The next op of a stepwise copy, or a change of a schedule.
  OpBody copying(const MasterState& state) {
    const std::string source = random_.chance(0.3) ? "/" : "/n" + std::to_string(random_.below(width_));
    if (random_.chance(0.1)) return SetScheduleOp{source, 1000, static_cast<std::uint32_t>(random_.below(3))};
    if (const std::optional<PendingCopy>& copy = state.names().pending_copy()) {
      if (copy->open.empty()) return FinishCopyOp{copy->head, copy->request.source};
      return ContinueCopyOp{copy->head, static_cast<std::uint32_t>(random_.between(1, 8))};
    }
    const bool named = random_.chance(0.6);
    return BeginCopyOp{.source = source,
                       .target = named ? snapshot() : path(),
                       .named = named,
                       .inode = state.names().find(source).value_or(InodeId{}),
                       .every = 1000};
  }

  bus::DirectoryEntry entry(const MasterState& state) {
    const std::string whole = path();
    const Result<Namespace::Place> place = state.names().place(whole);
    return {place ? place->parent : Namespace::kRoot, whole.substr(whole.rfind('/') + 1)};
  }
  bus::MountStep step(const MasterState& state) {
    using enum bus::MountStep::Kind;
    constexpr std::array kKinds{create, create, link,  link,  link, remove, rename,
                                rename, set,    store, store, keep, lock,   xattr};
    bus::MountStep one{.kind = kKinds[random_.below(kKinds.size())]};
    one.flags = static_cast<std::uint32_t>(random_.below(512) & random_.below(512));
    one.inode = random_.chance(0.2) ? file(state) : state.names().find(path()).value_or(file(state));
    one.entry = entry(state);
    one.to = entry(state);
    one.type = static_cast<FileType>(random_.chance(0.6) ? 1 : random_.between(1, 3));
    one.special = static_cast<bus::SpecialFile>(random_.chance(0.8) ? 0 : random_.below(6));
    one.device = 7;
    one.target = std::string(random_.below(600), 't');
    one.attributes = attributes();
    if (random_.chance(0.2)) one.atime_ns = time_;
    one.pack = state.names().packs().first().value_or(Pack{.inode = unfinished(state)}).inode;
    one.offset = random_.below(1 << 20);
    one.size = random_.chance(0.1) ? 0 : random_.below(1 << 10);
    if (const std::optional<ChunkPart> part = state.chunks().part(one.inode)) {
      one.base_pack = state.chunks().at(one.inode, 0);
      one.base_offset = part->offset;
    }
    one.base_size = state.names().inode(one.inode)->size;
    if (random_.chance(0.7)) one.locks.push_back({random_.below(4), 4 + random_.below(2), random_.chance(0.5)});
    // The leader only offers packs whose chunk has been written.
    const std::optional<Chunk> chunk = state.chunks().find(state.chunks().at(one.pack, 0));
    if (chunk && chunk->configuration.unwritten) one.pack = {};
    return one;
  }
  OpBody mounting(const MasterState& state) {
    const std::uint64_t mount = random_.between(1, 2);
    const MountSession* session = state.mounts().find(mount);
    if (session == nullptr) return OpenMountOp{mount, "key", "host", "/mnt", "/"};
    if (random_.chance(0.02)) return CloseMountOp{mount};
    if (random_.chance(0.02)) return RenewMountsOp{{mount}};
    if (random_.chance(0.02)) return RevokeLocksOp{mount};
    if (session->revoked && random_.chance(0.5)) return ReleaseLocksOp{mount, session->term, random_.chance(0.5)};
    MountBatchOp op{
        mount, session->term, session->number + 1, {}, "key", {}, 3, static_cast<WallMs>(random_.below(3) * 5000)};
    for (std::uint64_t i = random_.between(1, 4); i > 0; --i) op.steps.push_back(step(state));
    return op;
  }

  OpBody work() {
    if (random_.chance(0.5)) return SetExpectedOp{path(), static_cast<WallMs>(random_.below(3) * 1000)};
    const WorkSubject subject{static_cast<WorkSubject::Type>(random_.below(6)), InodeId{random_.below(5)}, "g"};
    const WorkAlarm alarm{static_cast<WorkAlarm::Kind>(random_.below(10)), subject};
    if (random_.chance(0.3)) return NoteWorkOp{.cleared = {alarm}, .forgotten = {subject}};
    ServiceChange change{subject, true, static_cast<WorkService::Presence>(random_.below(4)), time_,
                         static_cast<WallMs>(random_.below(3) * 1000) - 1};
    (random_.chance(0.7) ? change.joined : change.left) = ClientId::random(random_);
    return NoteWorkOp{.services = {change}, .raised = {{alarm, 7}}, .dead_letters = {{alarm, 1}}};
  }

  OpBody sharing(const MasterState& state) {
    ShareChunksOp op{.source = file(state), .inode = file(state), .is_frozen = true};
    if (!state.check_file(op.source)) return op;
    op.size = state.names().inode(op.source)->size;
    op.frozen = tree_chunks(state, op.source).value_or(TreeChunks()).digest;
    return op;
  }

  OpBody expiring(const MasterState& state) {
    if (state.level() >= 10 && random_.chance(0.2)) {
      const InodeId sparse = file(state);
      const ChunkHandle handle = state.chunks().at(sparse, static_cast<std::uint32_t>(random_.below(3)));
      return NoteHolesOp{{{handle, random_.below(2 * state.chunk_size())}}, {sparse}};
    }
    if (state.level() >= 9 && random_.chance(0.1)) return work();
    if (state.level() >= 9 && random_.chance(0.1)) return sharing(state);
    if (state.level() >= 8 && random_.chance(0.05)) {
      const InodeId file{random_.below(40)};
      return NoteCutOp{file, random_.below(1000), ChunkHandle{random_.below(3)}, request(), 7};
    }
    if (state.level() >= 8 && random_.chance(0.1)) {
      if (random_.chance(0.3)) return DoubtFileOp{InodeId{random_.below(40)}, random_.chance(0.5)};
      if (random_.chance(0.5)) return SettleRestoreOp{state.epoch()};
      return AdvanceAppendsOp{state.last_time() + static_cast<WallMs>(random_.below(1 << 20))};
    }
    if (state.level() >= 8 && random_.chance(0.2))
      return LockSnapshotsOp{{random_.chance(0.5), random_.chance(0.5) ? snapshot() : "", {}, "/", 1000, 1}};
    if (random_.chance(0.5))
      return SetExpiryOp{path(), static_cast<WallMs>(random_.below(1000)), random_.below(1 << 20), random_.chance(0.2)};
    ExpireFilesOp op;
    op.keep = static_cast<WallMs>(random_.below(2) * 5000);
    for (const auto& [directory, rule] : state.expiry().all()) {
      if (!op.files.empty()) break;
      op.directory = directory;
      const InodeId oldest = file(state), name = name_under_rule(state, directory, oldest);
      if (name.value != 0) op.files.push_back({oldest, ages_from(state.names(), name, rule)});
    }
    return op;
  }

  bus::FileVersion version(const MasterState& state, const std::string& of) {
    const InodeId id = state.names().find(of).value_or(file(state));
    return {id, state.names().inode(id)->ctime_ns};
  }
  OpBody on_objects(const MasterState& state) {
    const auto keep = static_cast<WallMs>(random_.below(2) * 5000);
    if (random_.chance(0.15)) return BeginObjectOp{{path(), 3}, keep};
    const std::string whole = path();
    const std::size_t cut = random_.chance(0.7) ? 0 : whole.rfind('/');
    bus::CommitFile ask{cut == 0 ? "/" : whole.substr(0, cut), whole.substr(cut + 1)};
    if (random_.chance(0.2)) ask.expect = version(state, whole);
    if (random_.chance(0.3))
      return RemoveFileOp{{ask.top, ask.key, static_cast<bus::RemoveFile::Target>(random_.below(5)), ask.expect}, keep};
    ask.description = std::string(random_.below(600), 'd');
    ask.replace = random_.chance(0.8);
    ask.content = static_cast<bus::CommitFile::Content>(random_.below(may_use_level(state, 8) ? 8 : 7));
    if (may_use_level(state, 8) && random_.chance(0.3)) ask.tags = std::string(random_.below(4000), 't');
    ask.inode = unfinished(state);
    if (const std::optional<Pack> pack = state.names().packs().first(); pack && random_.chance(0.4))
      ask.inode = pack->inode;
    ask.offset = random_.below(1 << 20);
    ask.size = random_.below(1 << 10);
    ask.source = random_.chance(0.2) ? whole : state.names().path_of(file(state));
    ask.source_version = version(state, ask.source);
    return CommitFileOp{ask, keep, 3, tree_chunks(state, ask.source_version.inode).value_or(TreeChunks()).digest};
  }

  OpBody body(const MasterState& state) {
    if (mounts_ && random_.chance(0.3)) return mounting(state);
    if (random_.chance(0.08)) return copying(state);
    if (!released_ && random_.chance(0.04)) return expiring(state);
    if (!released_ && random_.chance(0.06)) return on_objects(state);
    switch (random_.below(53)) {
      case 0:
      case 1:
      case 2:
        return CreateFileOp{path(), 3, random_.chance(0.8)};
      case 3:
        return MakeDirectoryOp{path(), random_.chance(0.7)};
      case 4:
        return RenameOp{path(), path(), random_.chance(0.5)};
      case 5:
        return RemoveOp{path(), random_.chance(0.5), random_.pick(std::vector<WallMs>{0, 1000, 100000})};
      case 13:
        return RestoreOp{item(state), path(), random_.chance(0.5)};
      case 14:
        return ExpireOp{{item(state), InodeId{random_.below(100)}}};
      case 15:
        return PurgeOp{static_cast<std::uint32_t>(random_.between(1, 4))};
      case 16: {
        const bus::Policy policy{rule(8), rule(3), rule(2), rule(5000), rule(30), rule(1 << 22)};
        return SetDirectoryPolicyOp{path(), policy};
      }
      case 17: {
        const std::string where = path();
        const Result<InodeId> there = state.names().find(where);
        return SetReplicasOp{where, there ? *there : file(state), static_cast<std::uint32_t>(random_.between(1, 8)),
                             static_cast<std::uint32_t>(random_.below(3)), 4};
      }
      case 6:
        return SetSizeOp{file(state), random_.chance(0.1) ? ~random_.below(1 << 20) : random_.below(1 << 20)};
      case 7:
      case 8: {
        const std::vector<ServerId> members = servers(3);
        AllocateChunkOp op{file(state), static_cast<std::uint32_t>(random_.below(6)),
                           ChunkHandle{state.last_handle().value + 1}, members, members[0]};
        if (released_ || !may_use_level(state, 8)) return op;
        op.unordered = true;
        op.active = random_.chance(0.3);
        op.handle.value += random_.below(kHandlesAhead);
        return op;
      }
      case 9: {
        const ChunkHandle handle = chunk(state);
        const auto found = state.chunks().find(handle);
        const std::vector<ServerId> members = servers(random_.between(1, 4));
        ReconfigureOp op{handle, found ? found->configuration.version : Version{1}, members, members[0]};
        if (random_.chance(0.3)) op.joining = {members.back()};
        op.salvage = random_.chance(0.1);
        op.ack = random_.chance(0.3) ? bus::AckMode::primary : bus::AckMode::all;
        return op;
      }
      case 10: {
        const ChunkHandle handle = chunk(state);
        const auto found = state.chunks().find(handle);
        return ActivateOp{handle, found ? found->configuration.version : Version{1}};
      }
      case 11: {
        const ChunkHandle handle = chunk(state);
        const auto found = state.chunks().find(handle);
        return SealChunkOp{handle, found ? found->configuration.version : Version{1}, random_.below(1 << 20)};
      }
      case 12: {
        const ChunkHandle handle = chunk(state);
        const auto found = state.chunks().find(handle);
        const Version from = found ? found->configuration.version : Version{1};
        const std::vector<ServerId> members = servers(random_.between(0, 3));
        return RestoreChunkOp{handle, from,    Version{from.value + random_.below(3)},
                              from,   members, members.empty() ? ServerId{} : members[0]};
      }
      case 18:
        return AddServerOp{server(), "tcp://c", "tcp://d", "r" + std::to_string(random_.below(3))};
      case 20: {
        SnapshotOp op{random_.chance(0.1) ? "/" : path(), path(), random_.chance(0.6), 0};
        if (op.named) op.target = snapshot();
        const Result<InodeId> head = state.names().find(op.source);
        if (head && random_.chance(0.9)) op.frozen = tree_chunks(state, *head)->digest;
        return op;
      }
      case 21:
        if (random_.chance(0.5)) return RenameOp{"/.snapshots/" + snapshot() + path(), path(), false};
        return RemoveSnapshotOp{snapshot()};
      case 22:
        return ReserveHandleOp{ChunkHandle{state.last_handle().value + random_.below(3)}};
      case 23:
      case 24: {
        const auto [inode, index] = borrowed(state);
        const std::vector<ServerId> members = servers(3);
        const ChunkHandle shared = state.chunks().at(inode, index);
        const std::optional<Chunk> chunk = state.chunks().find(shared);
        ReplaceChunkOp op{inode,   index,     shared, chunk ? chunk->frozen : Version{}, state.last_handle(),
                          members, members[0]};
        if (!state.chunks().part(inode) || random_.chance(0.5)) return op;
        if (const std::optional<ChunkPart> part = state.chunks().part(inode); part && !released_ && random_.chance(0.5))
          return RepackOp{op, "/pack", {{part->offset, part->size, {inode, file(state)}}}};
        return MovePackedOp{op, {borrowed(state).first, file(state)}};
      }
      case 25: {
        const auto [inode, index] = borrowed(state);
        return OwnChunkOp{inode, index};
      }
      case 26:
        return MarkServerOp{server(), static_cast<bus::ServerMark>(random_.below(4)),
                            static_cast<WallMs>(random_.below(100000)), random_.chance(0.2) ? server() : ServerId{}};
      case 27:
        return ForgetServerOp{server()};
      case 28:
        return SetRepairOp{static_cast<std::int64_t>(random_.below(5)) - 2, rule(5000), rule(5000), rule(2)};
      case 29: {
        SetCursorOp op{snapshot(), {1, random_.below(1000), 0}, random_.chance(0.5)};
        if (op.at.index % 4 == 0) op.report = {"/a", 1000, op.advance, !op.advance, true, "note"};
        if (op.at.index % 3 == 0) op.path = op.at.index % 2 == 0 ? "/a" : "/b";
        return op;
      }
      case 30:
        return RemoveCursorOp{snapshot()};
      case 31:
        return NoteServerOp{server(), static_cast<Presence>(random_.between(1, 3))};
      case 32: {
        const std::uint64_t from = random_.below(10);
        const ClientId member{.bytes = {static_cast<std::uint8_t>(random_.below(3))}};
        TakeRecordsOp take{file(state), snapshot(), member, {random_.below(10)}, {from, from + random_.below(3)},
                           time_ + 3000};
        const ConsumerGroup* group = state.groups().find(take.inode, take.group);
        if (group != nullptr && random_.chance(0.9)) take.generation = group->generation;
        if (!released_ && may_use_level(state, 8) && random_.chance(0.2))
          take.stamp_limit = bus::stamp_of(state.epoch(), state.index()) + 1;
        for (std::uint64_t at = random_.below(3); random_.chance(0.5); ++at)
          take.settled.push_back({{at, at + 1},
                                  static_cast<bus::Fate>(random_.below(3)),
                                  static_cast<std::uint32_t>(random_.below(4)),
                                  random_.below(5000)});
        take.tries = static_cast<std::uint32_t>(random_.below(3));
        return take;
      }
      case 33:
        return RemoveGroupOp{file(state), snapshot()};
      case 34: {
        DiskId disk;
        disk.bytes[0] = static_cast<std::uint8_t>(1 + random_.below(80));
        return NoteDisksOp{server(), {{disk, random_.next(), random_.below(1000), random_.below(1000)}}};
      }
      case 35:
      case 36:
        return BeginFileOp{path(), 3, random_.chance(0.8)};
      case 37:
      case 38:
        return FinishFileOp{unfinished(state),
                            path(),
                            random_.below(1 << 20),
                            random_.chance(0.7),
                            static_cast<WallMs>(random_.below(2000)),
                            attributes()};
      case 39:
        return DropFileOp{unfinished(state)};
      case 40:
        return MakeLinkOp{path(), std::string(random_.between(1, 600), 'l'), random_.chance(0.5), 0, attributes()};
      case 42:
      case 43: {
        FinishPackOp op{unfinished(state), {}, {}, {}, static_cast<WallMs>(random_.below(2000)), 3};
        if (const std::optional<Pack> pack = state.names().packs().first(); pack && random_.chance(0.3))
          op.inode = pack->inode;
        op.handle = state.chunks().at(op.inode, 0);
        if (const auto chunk = state.chunks().find(op.handle))
          op.frozen = chunk->shared() ? chunk->frozen : chunk->configuration.version;
        for (std::uint64_t i = random_.between(1, 5); i > 0; --i)
          op.files.push_back(
              {path(), random_.below(1 << 20), random_.below(1 << 10), random_.chance(0.8), attributes()});
        return op;
      }
      case 44: {
        StoreFileOp op{path(),
                       random_.chance(0.8),
                       attributes(),
                       {},
                       unfinished(state),
                       random_.below(1 << 20),
                       random_.below(1 << 10),
                       static_cast<WallMs>(random_.below(2000)),
                       3};
        if (const std::optional<Pack> pack = state.names().packs().first(); pack && random_.chance(0.7))
          op.pack = pack->inode;
        if (random_.chance(0.3)) op.inode = unfinished(state);
        return op;
      }
      case 41:
        return SetAttributesOp{path(), attributes()};
      case 45:
        return SetRetentionOp{path(), static_cast<WallMs>(random_.below(100000)), random_.below(1 << 20),
                              random_.chance(0.3)};
      case 48:
        return SetMastersOp{
            {{MasterId{random_.between(1, 9)}, "tcp://m", random_.chance(0.3)}, {MasterId{10}, {}, false}}};
      case 49: {
        bus::KeyInfo key;
        key.key.bytes[0] = static_cast<std::uint8_t>(random_.below(6));
        key.name = "k";
        key.role = random_.chance(0.9) ? bus::kChunkserver : 0;
        key.node = server().text();
        const std::uint64_t seen = state.keys().revision();
        return ChangeKeysOp{random_.chance(0.9) ? seen : seen + 1, {key}, {bus::PublicKey{{3}}}};
      }
      case 50:
        return NoteAlertOp{snapshot(), static_cast<WallMs>(random_.below(4)) - 1,
                           static_cast<WallMs>(random_.below(2) << 50) - 1};
      case 51:
        return HoldPacksOp{random_.chance(0.7), time_ - static_cast<WallMs>(random_.below(200'000))};
      case 52:
        return SetPackGoalOp{state.names().packs().first().value_or(Pack{}).inode,
                             static_cast<std::uint32_t>(random_.below(4))};
      case 46:
        return TrimHeadOp{file(state), static_cast<std::uint32_t>(random_.below(4)),
                          static_cast<std::uint32_t>(random_.below(4))};
      case 47:
        if (state.level() >= 10 && state.index() % 2 == 0)
          return MarkAppendOp{.inode = file(state), .kind = static_cast<bus::AppendKind>(1 + state.index() / 2 % 2)};
        return MarkAppendOp{file(state), static_cast<std::uint32_t>(state.index() % 3)};
      default:
        return SetPolicyOp{path(), random_.chance(0.5) ? bus::AckMode::primary : bus::AckMode::all};
    }
  }

  Random random_;
  std::uint64_t width_;
  bool mounts_ = false, released_ = false;
  WallMs time_ = 1000;
  std::uint64_t last_sequence_ = 0;
};

}  // namespace gfs::master
