#include "master/checkpoint/frozen_state.h"

#include "base/encoding/little_endian.h"

namespace gfs::master {

FrozenState::FrozenState(const MasterState& state)
    : index_(state.index_),
      inodes_(state.namespace_.freeze_inodes()),
      entries_(state.namespace_.freeze_entries()),
      chunks_(state.chunks_.freeze()),
      sessions_(state.sessions_.freeze()),
      trash_(state.namespace_.freeze_trash()),
      policies_(state.namespace_.policies().freeze()),
      snapshots_(state.namespace_.snapshots().freeze()),
      directives_(state.directives_.freeze()),
      cursors_(state.cursors_.freeze()),
      retention_(state.namespace_.retention().freeze()),
      keys_(state.keys_.freeze()),
      alerts_(state.alerts_.freeze()),
      groups_(state.groups_.freeze()),
      attributes_(state.namespace_.freeze_attributes()),
      links_(state.namespace_.freeze_links()),
      unfinished_(state.namespace_.freeze_unfinished()),
      packs_(state.namespace_.freeze_packs()) {
  put(head_, state.index_);
  put(head_, static_cast<std::uint64_t>(state.last_time_));
  put(head_, state.last_handle_.value);
  put(head_, state.namespace_.last_inode().value);
  put(head_, state.chunk_size_);
  put(head_, static_cast<std::uint64_t>(state.chunks_.size()));
  if (state.epoch_ > 1) put(head_, state.epoch_);
  for (const auto& [id, server] : state.servers_) {
    put_uuid(servers_, id);
    put_text(servers_, server.control);
    put_text(servers_, server.data);
    put_text(servers_, server.rack);
  }
  for (const auto& [id, presence] : state.absent_) {
    put_uuid(absent_, id);
    put(absent_, static_cast<std::uint8_t>(presence));
  }
  for (const auto& [id, disks] : state.disks_) {
    for (const SeenDisk& one : disks) {
      put_uuid(disks_, id);
      put_uuid(disks_, one.disk);
      put(disks_, one.generation);
      put(disks_, one.written);
      put(disks_, one.synced);
    }
  }
  for (const bus::MasterInfo& one : state.masters_) {
    put(masters_, one.id.value);
    put(masters_, static_cast<std::uint8_t>(one.learner));
    put_text(masters_, one.address);
  }
  if (state.level_ < 3) return;  // the program before is to read it
  put(names_, state.level_);
  for (const auto& [id, server] : state.servers_) {
    put_uuid(names_, id);
    put_text(names_, server.name);
  }
}

bool FrozenState::next_of(PieceKind kind, std::string& piece) {
  switch (kind) {
    case PieceKind::head:
      piece = std::exchange(head_, {});
      return !piece.empty();
    case PieceKind::servers:
      piece = std::exchange(servers_, {});
      return !piece.empty();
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
    case PieceKind::policies:
      piece = std::exchange(policies_, {});
      return !piece.empty();
    case PieceKind::snapshots:
      piece = std::exchange(snapshots_, {});
      return !piece.empty();
    case PieceKind::directives:
      piece = std::exchange(directives_, {});
      return !piece.empty();
    case PieceKind::cursors:
      piece = std::exchange(cursors_, {});
      return !piece.empty();
    case PieceKind::absent:
      piece = std::exchange(absent_, {});
      return !piece.empty();
    case PieceKind::groups:
      if (groups_.empty()) return false;
      piece = std::move(groups_.back());
      groups_.pop_back();
      return true;
    case PieceKind::disks:
      piece = std::exchange(disks_, {});
      return !piece.empty();
    case PieceKind::attributes:
      return attributes_.next(piece);
    case PieceKind::links:
      return links_.next(piece);
    case PieceKind::unfinished:
      return unfinished_.next(piece);
    case PieceKind::packs:
      return packs_.next(piece);
    case PieceKind::retention:
      piece = std::exchange(retention_, {});
      return !piece.empty();
    case PieceKind::masters:
      piece = std::exchange(masters_, {});
      return !piece.empty();
    case PieceKind::keys:
      piece = std::exchange(keys_, {});
      return !piece.empty();
    case PieceKind::names:
      piece = std::exchange(names_, {});
      return !piece.empty();
    case PieceKind::alerts:
      piece = std::exchange(alerts_, {});
      return !piece.empty();
  }
  return false;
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
  state_.namespace_ = Namespace(Namespace::Empty{});
}

Result<> StateLoader::add(PieceKind kind, std::string_view piece) {
  if (kind > kLastPiece)
    return fail(Code::wrong_version, "a piece of kind {} is unknown: a newer program wrote it", static_cast<int>(kind));
  const bool first = at_ == PieceKind{};
  if (first != (kind == PieceKind::head) || kind < at_)
    return fail(Code::malformed, "a piece of kind {} after one of kind {}", static_cast<int>(kind),
                static_cast<int>(at_));
  at_ = kind;
  if (kind >= PieceKind::disks) state_.level_ = std::max(state_.level_, 2u);
  switch (kind) {
    case PieceKind::head:
      return add_head(piece);
    case PieceKind::servers:
      return add_servers(piece);
    case PieceKind::inodes:
      return state_.namespace_.load_inodes(piece, last_inode_);
    case PieceKind::entries:
      return state_.namespace_.load_entries(piece);
    case PieceKind::chunks:
      return state_.chunks_.load(piece);
    case PieceKind::outcomes:
      return state_.sessions_.load(piece);
    case PieceKind::trash:
      return state_.namespace_.load_trash(piece);
    case PieceKind::policies:
      return state_.namespace_.load_policies(piece);
    case PieceKind::snapshots:
      return state_.namespace_.load_snapshots(piece);
    case PieceKind::directives:
      return state_.directives_.load(piece);
    case PieceKind::cursors:
      return state_.cursors_.load(piece);
    case PieceKind::absent:
      return add_absent(piece);
    case PieceKind::groups:
      return state_.groups_.load(piece);
    case PieceKind::disks:
      return add_disks(piece);
    case PieceKind::attributes:
      return state_.namespace_.load_attributes(piece);
    case PieceKind::links:
      return state_.namespace_.load_links(piece);
    case PieceKind::unfinished:
      return state_.namespace_.load_unfinished(piece);
    case PieceKind::packs:
      return state_.namespace_.load_packs(piece);
    case PieceKind::retention:
      return state_.namespace_.load_retention(piece);
    case PieceKind::masters:
      return add_masters(piece);
    case PieceKind::keys:
      return state_.keys_.load(piece);
    case PieceKind::names:
      return add_names(piece);
    case PieceKind::alerts:
      return state_.alerts_.load(piece);
  }
  return fail(Code::malformed, "a piece of the unknown kind {}", static_cast<int>(kind));
}

Result<> StateLoader::add_head(std::string_view piece) {
  ByteReader taker(piece);
  state_.index_ = taker.number<std::uint64_t>();
  state_.last_time_ = static_cast<WallMs>(taker.number<std::uint64_t>());
  state_.last_handle_ = ChunkHandle{taker.number<std::uint64_t>()};
  last_inode_ = InodeId{taker.number<std::uint64_t>()};
  const auto chunk_size = taker.number<std::uint64_t>();
  chunks_ = taker.number<std::uint64_t>();
  if (!taker.failed() && !taker.done()) state_.epoch_ = taker.number<std::uint64_t>();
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
    if (taker.failed() || !state_.servers_.emplace(id, std::move(server)).second)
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
    if (taker.failed() || !known || !state_.absent_.emplace(id, presence).second)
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
    std::vector<SeenDisk>& disks = state_.disks_[id];
    if (taker.failed() || disks.size() >= MasterState::kDisksMax || !state_.servers_.contains(id))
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
    const bool ascends = state_.masters_.empty() || state_.masters_.back().id < one.id;
    if (taker.failed() || !ascends) return fail(Code::malformed, "master {} is damaged, or comes twice", one.id);
    state_.masters_.push_back(std::move(one));
  }
  return {};
}

Result<> StateLoader::add_names(std::string_view piece) {
  ByteReader taker(piece);
  state_.level_ = taker.number<std::uint32_t>();
  if (state_.level_ > kLevel)
    return fail(Code::wrong_version, "it has level {}, this program reads up to {}: a newer program wrote it",
                state_.level_, kLevel);
  while (!taker.done()) {
    const auto server = state_.servers_.find(taker.uuid<ServerId>());
    std::string name(taker.text());
    if (taker.failed() || server == state_.servers_.end())
      return fail(Code::malformed, "the name '{}' is damaged, or that of an unknown server", name.substr(0, 100));
    server->second.name = std::move(name);
  }
  return {};
}

Result<MasterState> StateLoader::finish() {
  if (at_ == PieceKind{}) return fail(Code::malformed, "it is empty");
  Result<> whole = state_.namespace_.check_loaded();
  if (!whole) return fail(std::move(whole));
  if (state_.chunks_.size() != chunks_)
    return fail(Code::malformed, "it has {} chunks of {}", state_.chunks_.size(), chunks_);
  Result<> owned = state_.chunks_.check_loaded([this](InodeId inode) { return state_.is_file(inode).has_value(); });
  if (!owned) return fail(std::move(owned));
  return std::move(state_);
}

}  // namespace gfs::master
