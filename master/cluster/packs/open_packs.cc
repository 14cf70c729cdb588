#include "master/cluster/packs/open_packs.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/cluster/keys/path_limit.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/rules.h"
#include "master/state/namespace/uploads.h"

namespace gfs::master {

namespace {

// A pack is closed when it reaches one of these limits.
constexpr std::uint64_t kFilesMax = 4096;
constexpr Duration kOpenMax = 6h;

constexpr Duration kClosedKept = 1min;
constexpr Duration kSweepEvery = 1min;
constexpr std::size_t kPacksMax = 16384;  // open or recently closed
constexpr std::size_t kLanesMax = 16;
constexpr std::uint32_t kReplicasMax = 8;

std::string owner_of(const bus::Caller& caller) {
  if (!caller.sender || caller.sender->path.empty()) return {};
  return {caller.sender->key.bytes.begin(), caller.sender->key.bytes.end()};
}

// After a restore, the files that are newer than the backup must be in orphan chunks, where they can be recovered.
bool is_in_backup(const MasterState& state, InodeId pack) {
  const std::optional<Pack> found = state.names().packs().find(pack);
  return found && state.pack_holds().backed_up_since(found->begun);
}

}  // namespace

void OpenPacks::serve() {
  endpoint_.serve<&OpenPacks::open>(*this);
  endpoint_.serve<&OpenPacks::store>(*this);
}

Task<bus::OpenPack::Reply> OpenPacks::open(bus::OpenPack ask, bus::Caller caller) {
  if (ask.file.value != 0) {
    ask.path = co_await path_for(ask.file, caller);
    ask.replicas = state_.names().inode(ask.file)->replicas;
  }
  if (ask.replicas > kReplicasMax)
    co_await fail(Code::invalid_argument, "{} replicas: at most {} are possible", ask.replicas, kReplicasMax);
  if (const auto failed = packs_.find(ask.failed);
      failed != packs_.end() && failed->second.lane.scope.owner == owner_of(caller)) {
    PROBE("a client could not add to an open pack");
    const ChunkHandle handle = failed->second.handle;
    close(ask.failed);
    co_await layout_.failures.reported_by_client(ask.unreachable, handle, {});
  }
  if (is_paused_()) co_await fail(Code::refused, "no pack can be opened: a backup is being written");
  if (ask.parents) ask.path.resize(stand_in_path(state_.names(), ask.path).size());
  Lane lane{co_await scope_of(ask.path, ask.replicas, caller)};
  if (lane.scope.owner.empty()) {
    const std::size_t lanes = std::clamp<std::size_t>(servers_.count_up(now()) / lane.scope.replicas, 1, kLanesMax);
    lane.number = ask.client.bytes.back() % lanes;
  }
  if (const auto found = open_.find(lane);
      found != open_.end() && !accepts_files(found->second, packs_.at(found->second)))
    close(found->second);
  if (!open_.contains(lane)) {
    Task<> begun = beginning_.join(lane, begin(lane, ask.path)).landing;
    const Result<> done = co_await std::move(begun).outcome();
    // The client should not wait for a pack: it can store the file without one, or learn why that is impossible.
    if (!done) co_await fail(Code::refused, "no pack can be opened: {}", done.error().text());
  }
  const auto found = open_.find(lane);
  if (found == open_.end() || !accepts_files(found->second, packs_.at(found->second)))
    co_await fail(Code::refused, "the new pack was closed before it could be used");
  const ChunkHandle handle = packs_.at(found->second).handle;
  const Configuration configuration = state_.chunks().find(handle)->configuration;
  bus::OpenPack::Reply reply{found->second, {}};
  reply.layout.handle = handle;
  reply.layout.version = configuration.version;
  reply.layout.primary = configuration.primary;
  for (const ServerId member : configuration.members) reply.layout.members.push_back(layout_.health.member(member));
  // The ticket covers no existing byte, so it only allows adding new ones.
  reply.layout.set_part(0, 0);
  add_ticket(reply.layout, caller, keys_, true, journal_.now());
  co_return reply;
}

Task<bus::FileInfo> OpenPacks::store(bus::StoreFile ask, bus::Caller caller) {
  StoreFileOp op{ask.path, ask.replace, ask.attributes, ask.inode, ask.pack, ask.offset, ask.size};
  const std::uint32_t digest = digest_of(op);  // of what the client asked
  op.replicas = defaults_.replicas;
  op.keep = ask.replace ? defaults_.trash : 0;
  // The refusal goes through the log, because another copy of this request may be on its way there.
  if (!may_store(ask, caller)) {
    PROBE("a file came too late for its open pack");
    op.pack = MUTANT("file_moves_to_next_pack") && !open_.empty() ? open_.begin()->second : InodeId{};
  }
  Decision stored = co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  note_stored(ask.pack, ask.offset + ask.size);
  stored.info.path = std::move(ask.path);
  co_return std::move(stored.info);
}

bool OpenPacks::may_store(const bus::MountStep& step, const bus::Caller& caller) const {
  const Entry* entry = find_usable(step.pack, caller);
  const Inode* file = state_.names().inode(step.inode);
  const std::optional<Chunk> chunk = entry != nullptr ? state_.chunks().find(entry->handle) : std::nullopt;
  if (!chunk || file == nullptr) return false;
  // A copy-on-write closes the pack before it reads the file's old part. It would not notice a new part in the same pack,
  // and would replace it by the copy of the old one.
  const bool may_be_copied = step.base_pack == entry->handle || layout_.copies.is_copying(step.inode, 0);
  if (may_be_copied && !layout_.activator.is_open_pack(entry->handle, *chunk)) return false;
  // A file that was removed meanwhile has no policy any more.
  const Result<Scope> scope = scope_of(path_for_caller(state_.names(), step.inode, caller), file->replicas, caller);
  return !scope || *scope == entry->lane.scope;
}

void OpenPacks::note_stored(InodeId pack, std::uint64_t end) {
  const auto found = packs_.find(pack);
  if (found == packs_.end()) return;
  Entry& entry = found->second;
  entry.end = std::max(entry.end, end);
  // A full pack still takes the files that are on their way, because they would all have to be sent again.
  if (entry.end >= bus::OpenPack::kFullAt && is_offered(pack)) open_.erase(entry.lane);
  if (++entry.files >= kFilesMax || entry.end >= state_.chunk_size() / 2) close(pack);
}

bool OpenPacks::is_offered(InodeId pack) const {
  const auto found = open_.find(packs_.at(pack).lane);
  return found != open_.end() && found->second == pack;
}

Result<OpenPacks::Scope> OpenPacks::scope_of(std::string_view path, std::uint32_t replicas,
                                             const bus::Caller& caller) const {
  Result<Namespace::Place> place = state_.names().place(path);
  if (!place) return fail(std::move(place));
  const bus::Policy policy = effective_policy(state_.names(), place->parent);
  if (replicas == 0) replicas = policy.replicas > 0 ? static_cast<std::uint32_t>(policy.replicas) : defaults_.replicas;
  return Scope{owner_of(caller), replicas, layout_.placer.minimum(policy, replicas), policy.ack};
}

Result<std::string> OpenPacks::path_for(InodeId file, const bus::Caller& caller) const {
  if (Result<> changeable = state_.check_changeable_file(file); !changeable) return fail(std::move(changeable));
  std::string path = path_for_caller(state_.names(), file, caller);
  if (!path.empty() && path.size() + kOpenPackName.size() <= kPathMax) return path;
  return fail(Code::refused, "file {} cannot be stored in a pack: it was removed, or its path is too long", file);
}

bool OpenPacks::accepts_files(InodeId pack, const Entry& entry) const {
  const std::optional<Chunk> chunk = state_.chunks().find(entry.handle);
  if (!chunk || now() - entry.opened >= kOpenMax || !layout_.activator.is_open_pack(entry.handle, *chunk)) return false;
  if (!layout_.activator.is_active(entry.handle, *chunk) || layout_.active.is_frozen(entry.handle, *chunk))
    return false;
  if (is_in_backup(state_, pack)) return false;
  // A server has come back, so a new pack can have more replicas.
  const std::size_t members = chunk->configuration.members.size();
  if (members < entry.lane.scope.replicas && servers_.count_up(now()) > entry.servers_up) return false;
  return layout_.placer.minimum(pack, entry.lane.scope.replicas) == entry.lane.scope.minimum;
}

const OpenPacks::Entry* OpenPacks::find_usable(InodeId pack, const bus::Caller& caller) const {
  const auto found = packs_.find(pack);
  if (found == packs_.end() || found->second.lane.scope.owner != owner_of(caller)) return nullptr;
  return is_paused_() || is_in_backup(state_, pack) ? nullptr : &found->second;
}

bool OpenPacks::may_store(const bus::StoreFile& ask, const bus::Caller& caller) const {
  const Entry* entry = find_usable(ask.pack, caller);
  if (entry == nullptr) return false;
  const Inode* begun = state_.names().inode(ask.inode);
  const Result<Scope> scope = scope_of(ask.path, begun != nullptr ? begun->replicas : 0, caller);
  return !scope || *scope == entry->lane.scope;  // without a directory, the op has the better error
}

Task<> OpenPacks::begin(Lane lane, std::string path) {
  if (packs_.size() >= kPacksMax) co_await fail(Code::overloaded, "{} packs are in use", kPacksMax);
  const std::size_t servers_up = servers_.count_up(now());
  if (servers_up < lane.scope.minimum)
    co_await fail(Code::not_enough_servers, "{} servers are up, and {} are needed", servers_up, lane.scope.minimum);
  // The pack has the policies of the directory that it is begun in.
  path.resize(path.rfind('/'));
  BeginFileOp op{path.append(kOpenPackName), lane.scope.replicas};
  const InodeId pack = (co_await journal_.commit(std::move(op))).info.inode;
  Result<ChunkHandle> given = co_await give_chunk(pack).outcome();
  if (!given) group_.spawn(retire(pack));
  const ChunkHandle handle = co_await std::move(given);
  packs_.emplace(pack, Entry{lane, handle, now(), servers_up});
  open_[std::move(lane)] = pack;
  log::debug("pack_opened", {{"pack", pack}, {"chunk", handle}});
  if (!std::exchange(sweeping_, true)) group_.spawn(sweep());
}

Task<ChunkHandle> OpenPacks::give_chunk(InodeId pack) {
  co_await layout_.purges.wait(pack);
  co_await layout_.creator.create(pack, 0);
  const ChunkHandle handle = state_.chunks().at(pack, 0);
  co_await layout_.activator.make_writable(handle);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) co_await fail(Code::not_found, "pack {} no longer exists", pack);
  layout_.activator.open_pack(handle, chunk->configuration.version);
  co_return handle;
}

void OpenPacks::close(InodeId pack) {
  Entry& entry = packs_.at(pack);
  if (entry.closed) return;
  entry.closed = now();
  if (is_offered(pack)) open_.erase(entry.lane);
  layout_.activator.close_pack(entry.handle);
  log::debug("pack_closed", {{"pack", pack}, {"files", entry.files}, {"bytes", entry.end}});
  group_.spawn(retire(pack));
}

// A failure does no harm: an unfinished file expires, and a pack is frozen before anything is copied out of it.
Task<> OpenPacks::retire(InodeId pack) {
  if (state_.names().is_unfinished(pack)) {
    const DropFileOp op{pack};
    (void)co_await journal_.commit(op).outcome();
  }
  if (state_.names().packs().contains(pack)) co_await layout_.activator.make_frozen(state_.chunks().at(pack, 0));
}

Task<> OpenPacks::sweep() {
  while (!packs_.empty()) {
    co_await endpoint_.executor().sleep(kSweepEvery);
    std::erase_if(packs_, [this](const auto& one) { return now() - one.second.closed.value_or(now()) >= kClosedKept; });
    for (const auto& [pack, entry] : packs_) {
      if (!entry.closed && !(is_offered(pack) && accepts_files(pack, entry))) close(pack);
    }
  }
  sweeping_ = false;
}

}  // namespace gfs::master
