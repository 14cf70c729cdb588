#include "master/log/checkpoint/frozen_state.h"

#include <algorithm>

#include "base/encoding/little_endian.h"
#include "master/state/gap_scan.h"
#include "master/state/namespace/consistency.h"

namespace gfs::master {

namespace {

// An empty table has no piece, so that a release without this table can read the checkpoint.
EntryMap::Frozen frozen_if_used(const auto& table) { return table.size() > 0 ? table.freeze() : EntryMap::Frozen(); }

}  // namespace

FrozenState::FrozenState(const MasterState& state)
    : inodes_(state.tables_.names.inodes().freeze()),
      attributes_(state.tables_.names.inodes().freeze_attributes()),
      details_(state.tables_.names.inodes().freeze_details()),
      chunks_(state.tables_.chunks.freeze()),
      sessions_(state.tables_.sessions.freeze()),
      entries_(state.tables_.names.entries().freeze()),
      trash_(state.tables_.names.trash().freeze()),
      links_(frozen_if_used(state.tables_.names.links())),
      unfinished_(frozen_if_used(state.tables_.names.unfinished())),
      packs_(frozen_if_used(state.tables_.names.packs())),
      xattrs_(frozen_if_used(state.tables_.names.xattrs())),
      undeletes_(frozen_if_used(state.undeletes())) {
  std::string& head = whole_[PieceKind::head];
  put(head, state.index_);
  put(head, static_cast<std::uint64_t>(state.last_time_));
  put(head, state.tables_.last_handle.value);
  put(head, state.tables_.names.inodes().last().value);
  put(head, state.chunk_size_);
  put(head, static_cast<std::uint64_t>(state.tables_.chunks.size()));
  if (state.tables_.epoch > 1) put(head, state.tables_.epoch);
  freeze_small_tables(state);
  freeze_servers(state);
}

void FrozenState::freeze_small_tables(const MasterState& state) {
  const auto& tables = state.tables_;
  whole_[PieceKind::policies] = tables.names.policies().freeze();
  whole_[PieceKind::snapshots] = tables.names.snapshots().freeze();
  whole_[PieceKind::snapshot_locks] = tables.names.snapshots().freeze_locks();
  whole_[PieceKind::directives] = tables.directives.freeze();
  whole_[PieceKind::cursors] = tables.cursors.freeze();
  whole_[PieceKind::cursor_statuses] = tables.cursors.freeze_statuses();
  whole_[PieceKind::cursor_paths] = tables.cursors.freeze_paths();
  whole_[PieceKind::retention] = tables.names.retention().freeze();
  whole_[PieceKind::expired_gaps] = tables.names.retention().freeze_gaps();
  whole_[PieceKind::keys] = tables.keys.freeze();
  whole_[PieceKind::alerts] = tables.alerts.freeze();
  whole_[PieceKind::pack_holds] = tables.pack_holds.freeze();
  whole_[PieceKind::schedules] = tables.schedules.freeze();
  whole_[PieceKind::schedule_locks] = tables.schedules.freeze_locks();
  whole_[PieceKind::expiry] = tables.expiry.freeze();
  whole_[PieceKind::deletions] = tables.deletions.freeze();
  whole_[PieceKind::restored] = tables.restored.freeze();
  whole_[PieceKind::cuts] = tables.cuts.freeze();
  whole_[PieceKind::losses] = tables.losses.freeze();
  if (tables.confirmed_epoch > 1) put(whole_[PieceKind::confirmed_epoch], tables.confirmed_epoch);
  if (tables.order_lead > 0) put(whole_[PieceKind::order_lead], static_cast<std::uint64_t>(tables.order_lead));

  stacked_[PieceKind::groups] = tables.groups.freeze();
  stacked_[PieceKind::claims] = tables.claims.freeze();
  stacked_[PieceKind::barred_files] = tables.names.trash().freeze_barred();
  stacked_[PieceKind::holes] = tables.names.holes().freeze();
  stacked_[PieceKind::work] = tables.work.freeze();
  stacked_[PieceKind::mounts] = tables.mounts.freeze();
  stacked_[PieceKind::directory_groups] = tables.directory_groups.freeze();
  if (tables.names.pending_copy()) stacked_[PieceKind::pending_copy] = tables.names.pending_copy()->freeze();
  // These are loaded in the order in which they were made.
  for (const PieceKind kind : {PieceKind::mounts, PieceKind::directory_groups, PieceKind::pending_copy})
    std::ranges::reverse(stacked_[kind]);
}

void FrozenState::freeze_servers(const MasterState& state) {
  for (std::string& piece = whole_[PieceKind::servers]; const auto& [id, server] : state.tables_.servers) {
    put_uuid(piece, id);
    put_text(piece, server.control);
    put_text(piece, server.data);
    put_text(piece, server.rack);
  }
  for (std::string& piece = whole_[PieceKind::absent]; const auto& [id, presence] : state.tables_.absent) {
    put_uuid(piece, id);
    put(piece, static_cast<std::uint8_t>(presence));
  }
  for (std::string& piece = whole_[PieceKind::disks]; const auto& [id, disks] : state.tables_.disks) {
    for (const SeenDisk& one : disks) {
      put_uuid(piece, id);
      put_uuid(piece, one.disk);
      put(piece, one.generation);
      put(piece, one.written);
      put(piece, one.synced);
    }
  }
  for (std::string& piece = whole_[PieceKind::masters]; const bus::MasterInfo& one : state.tables_.masters) {
    put(piece, one.id.value);
    put(piece, static_cast<std::uint8_t>(one.learner));
    put_text(piece, one.address);
  }
  std::string& names = whole_[PieceKind::names];
  put(names, state.tables_.level);
  for (const auto& [id, server] : state.tables_.servers) {
    put_uuid(names, id);
    put_text(names, server.name);
  }
}

bool FrozenState::next_of(PieceKind kind, std::string& piece) {
  switch (kind) {
    case PieceKind::inodes:
      return inodes_.next(piece);
    case PieceKind::entries:
      return entries_.next(piece);
    case PieceKind::chunks:
      return chunks_.next(piece);
    case PieceKind::outcomes:
      return sessions_.next(piece);
    case PieceKind::trash:
      return trash_.next(piece);
    case PieceKind::attributes:
      return attributes_.next(piece);
    case PieceKind::links:
      return links_.next(piece);
    case PieceKind::unfinished:
      return unfinished_.next(piece);
    case PieceKind::packs:
      return packs_.next(piece);
    case PieceKind::details:
      return details_.next(piece);
    case PieceKind::xattrs:
      return xattrs_.next(piece);
    case PieceKind::undeletes:
      return undeletes_.next(piece);
    default:
      break;
  }
  if (std::vector<std::string>& stack = stacked_[kind]; !stack.empty()) {
    piece = std::move(stack.back());
    stack.pop_back();
    return true;
  }
  piece = std::exchange(whole_[kind], {});
  return !piece.empty();
}

bool FrozenState::next(PieceKind& kind, std::string& piece) {
  while (true) {
    piece.clear();
    kind = at_;
    if (next_of(at_, piece)) return true;
    if (at_ == kLastPiece) return false;
    at_ = static_cast<PieceKind>(static_cast<std::uint8_t>(at_) + 1);
  }
}

StateLoader::StateLoader(std::uint64_t chunk_size) : state_(chunk_size) {
  state_.tables_.names = Namespace(Namespace::Empty{});
}

Result<> StateLoader::add(PieceKind kind, std::string_view piece) {
  if (kind > kLastPiece)
    return fail(Code::wrong_version, "a piece of kind {} is unknown: a newer program wrote it", static_cast<int>(kind));
  const bool first = at_ == PieceKind{};
  if (first != (kind == PieceKind::head) || kind < at_)
    return fail(Code::malformed, "a piece of kind {} after one of kind {}", static_cast<int>(kind),
                static_cast<int>(at_));
  at_ = kind;
  if (kind >= PieceKind::disks) state_.tables_.level = std::max(state_.tables_.level, 2u);
  switch (kind) {
    case PieceKind::head:
      return add_head(piece);
    case PieceKind::servers:
      return add_servers(piece);
    case PieceKind::inodes:
      return state_.tables_.names.inodes().load(piece, last_inode_);
    case PieceKind::entries:
      return state_.tables_.names.entries().load(piece);
    case PieceKind::chunks:
      return state_.tables_.chunks.load(piece);
    case PieceKind::outcomes:
      return state_.tables_.sessions.load(piece);
    case PieceKind::trash:
      return state_.tables_.names.trash().load(piece);
    case PieceKind::policies:
      return state_.tables_.names.policies().load(piece);
    case PieceKind::snapshots:
      return state_.tables_.names.snapshots().load(piece);
    case PieceKind::directives:
      return state_.tables_.directives.load(piece);
    case PieceKind::cursors:
      return state_.tables_.cursors.load(piece);
    case PieceKind::absent:
      return add_absent(piece);
    case PieceKind::groups:
      return state_.tables_.groups.load(piece);
    case PieceKind::disks:
      return add_disks(piece);
    case PieceKind::attributes:
      return state_.tables_.names.inodes().load_attributes(piece);
    case PieceKind::links:
      return state_.tables_.names.links().load(piece);
    case PieceKind::unfinished:
      return state_.tables_.names.unfinished().load(piece);
    case PieceKind::packs:
      return state_.tables_.names.packs().load(piece);
    case PieceKind::retention:
      return state_.tables_.names.retention().load(piece);
    case PieceKind::masters:
      return add_masters(piece);
    case PieceKind::keys:
      return state_.tables_.keys.load(piece);
    case PieceKind::names:
      return add_names(piece);
    case PieceKind::alerts:
      return state_.tables_.alerts.load(piece);
    case PieceKind::pack_holds:
      return state_.tables_.pack_holds.load(piece);
    case PieceKind::cursor_statuses:
      return state_.tables_.cursors.load_statuses(piece);
    case PieceKind::pending_copy:
      return PendingCopy::load(piece, state_.tables_.names.pending_copy());
    case PieceKind::schedules:
      return state_.tables_.schedules.load(piece);
    case PieceKind::details:
      return state_.tables_.names.inodes().load_details(piece);
    case PieceKind::xattrs:
      return state_.tables_.names.xattrs().load(piece);
    case PieceKind::expired_gaps:
      return state_.tables_.names.retention().load_gaps(piece);
    case PieceKind::mounts:
      return state_.tables_.mounts.load(piece);
    case PieceKind::losses:
      return state_.tables_.losses.load(piece);
    case PieceKind::confirmed_epoch:
      return add_confirmed_epoch(piece);
    case PieceKind::cursor_paths:
      return state_.tables_.cursors.load_paths(piece);
    case PieceKind::directory_groups:
      return state_.tables_.directory_groups.load(piece);
    case PieceKind::expiry:
      return state_.tables_.expiry.load(piece);
    case PieceKind::order_lead:
      return add_order_lead(piece);
    case PieceKind::undeletes:
      return state_.tables_.undeletes.load(piece);
    case PieceKind::cuts:
      return state_.tables_.cuts.load(piece);
    case PieceKind::barred_files:
      return state_.tables_.names.trash().load_barred(piece);
    case PieceKind::holes:
      return state_.tables_.names.holes().load(piece);
    case PieceKind::work:
      return state_.tables_.work.load(piece);
    case PieceKind::claims:
      return state_.tables_.claims.load(piece);
    case PieceKind::restored:
      return state_.tables_.restored.load(piece);
    case PieceKind::deletions:
      return state_.tables_.deletions.load(piece);
    case PieceKind::snapshot_locks:
      return state_.tables_.names.snapshots().load_locks(piece);
    case PieceKind::schedule_locks:
      return state_.tables_.schedules.load_locks(piece);
  }
  return fail(Code::malformed, "a piece of the unknown kind {}", static_cast<int>(kind));
}

Result<> StateLoader::add_head(std::string_view piece) {
  ByteReader taker(piece);
  state_.index_ = taker.number<std::uint64_t>();
  state_.last_time_ = static_cast<WallMs>(taker.number<std::uint64_t>());
  state_.tables_.last_handle = ChunkHandle{taker.number<std::uint64_t>()};
  last_inode_ = InodeId{taker.number<std::uint64_t>()};
  const auto chunk_size = taker.number<std::uint64_t>();
  chunks_ = taker.number<std::uint64_t>();
  if (!taker.failed() && !taker.done()) state_.tables_.epoch = taker.number<std::uint64_t>();
  if (taker.failed() || !taker.done()) return fail(Code::malformed, "the head is damaged");
  if (chunk_size != state_.chunk_size_)
    return fail(Code::conflict, "it has chunks of {} bytes, this master of {}", chunk_size, state_.chunk_size_);
  return {};
}

Result<> StateLoader::add_servers(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const auto id = taker.uuid<ServerId>();
    KnownServer server;
    server.control = taker.text();
    server.data = taker.text();
    server.rack = taker.text();
    if (taker.failed() || !state_.tables_.servers.emplace(id, std::move(server)).second)
      return fail(Code::malformed, "server {} is damaged, or comes twice", id);
  }
  return {};
}

Result<> StateLoader::add_absent(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const auto id = taker.uuid<ServerId>();
    const auto presence = static_cast<Presence>(taker.number<std::uint8_t>());
    const bool known = presence == Presence::lost || presence == Presence::left;
    if (taker.failed() || !known || !state_.tables_.absent.emplace(id, presence).second)
      return fail(Code::malformed, "server {} is neither lost nor left, or comes twice", id);
  }
  return {};
}

Result<> StateLoader::add_disks(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    const auto id = taker.uuid<ServerId>();
    SeenDisk one;
    one.disk = taker.uuid<DiskId>();
    one.generation = taker.number<std::uint64_t>();
    one.written = taker.number<std::uint64_t>();
    one.synced = taker.number<std::uint64_t>();
    std::vector<SeenDisk>& disks = state_.tables_.disks[id];
    if (taker.failed() || disks.size() >= MasterState::kDisksMax || !state_.tables_.servers.contains(id))
      return fail(Code::malformed, "disk {} is damaged, or its server {} is not known", one.disk, id);
    disks.push_back(one);
  }
  return {};
}

Result<> StateLoader::add_masters(std::string_view piece) {
  ByteReader taker(piece);
  while (!taker.done()) {
    bus::MasterInfo one;
    one.id = MasterId{taker.number<std::uint64_t>()};
    one.learner = taker.number<std::uint8_t>() != 0;
    one.address = taker.text();
    const bool ascends = state_.tables_.masters.empty() || state_.tables_.masters.back().id < one.id;
    if (taker.failed() || !ascends) return fail(Code::malformed, "master {} is damaged, or comes twice", one.id);
    state_.tables_.masters.push_back(std::move(one));
  }
  return {};
}

Result<> StateLoader::add_names(std::string_view piece) {
  ByteReader taker(piece);
  state_.tables_.level = taker.number<std::uint32_t>();
  if (!is_known_level(state_.tables_.level))
    return fail(Code::wrong_version, "it has level {}, this program reads up to {}: a newer program wrote it",
                state_.tables_.level, kLevel);
  while (!taker.done()) {
    const auto server = state_.tables_.servers.find(taker.uuid<ServerId>());
    std::string name(taker.text());
    if (taker.failed() || server == state_.tables_.servers.end())
      return fail(Code::malformed, "the name '{}' is damaged, or that of an unknown server", name.substr(0, 100));
    server->second.name = std::move(name);
  }
  return {};
}

Result<> StateLoader::add_order_lead(std::string_view piece) {
  ByteReader reader(piece);
  const std::uint64_t lead = reader.u64();
  if (reader.failed() || !reader.done() || lead > MasterState::kShownMax)
    return fail(Code::malformed, "the order clock is damaged");
  state_.tables_.order_lead = static_cast<WallMs>(lead);
  return {};
}

Result<> StateLoader::add_confirmed_epoch(std::string_view piece) {
  ByteReader taker(piece);
  state_.tables_.confirmed_epoch = taker.number<std::uint64_t>();
  if (taker.failed() || !taker.done()) return fail(Code::malformed, "the confirmed epoch is damaged");
  return {};
}

Result<MasterState> StateLoader::finish() {
  if (at_ == PieceKind{}) return fail(Code::malformed, "it is empty");
  Result<> whole = check_loaded(state_.tables_.names);
  if (whole) whole = state_.tables_.undeletes.check_loaded();
  if (!whole) return fail(std::move(whole));
  if (state_.tables_.chunks.size() != chunks_)
    return fail(Code::malformed, "it has {} chunks of {}", state_.tables_.chunks.size(), chunks_);
  Result<> owned =
      state_.tables_.chunks.check_loaded([this](InodeId inode) { return state_.check_file(inode).has_value(); });
  if (!owned) return fail(std::move(owned));
  Namespace& names = state_.tables_.names;
  for (const InodeId file : names.inodes().select([](const Inode& inode) { return inode.appends; }))
    scan_gaps(names, state_.chunks(), state_.chunk_size(), file);
  if (state_.rules().counts_offsets) names.stop_counting_gaps();
  for (const auto& [key, schedule] : state_.schedules().all()) {
    const auto exists = [this](InodeId head) { return state_.names().snapshots().find(head) != nullptr; };
    if (!std::ranges::all_of(schedule.snapshots, exists))
      return fail(Code::malformed, "the schedule of {} has a snapshot that does not exist", key.path);
  }
  for (const auto& [directory, rule] : state_.expiry().all()) {
    const Inode* inode = state_.names().inode(directory);
    if (inode == nullptr || inode->type != FileType::directory)
      return fail(Code::malformed, "an expiry policy belongs to no directory");
  }
  return std::move(state_);
}

}  // namespace gfs::master
