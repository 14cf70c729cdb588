#include "master/files/services/admin_service.h"

#include <algorithm>
#include <map>

#include "bus/monitoring/health_codes.h"
#include "master/cluster/masters/follower_service.h"
#include "master/cluster/servers/maintenance.h"
#include "master/cluster/servers/program_versions.h"
#include "master/cluster/space/first_counts.h"
#include "master/state/namespace/removal.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

constexpr std::size_t kRacksMax = 64;
constexpr std::uint32_t kPageMax = 256;
constexpr std::uint32_t kLeasesMax = 1000;

}  // namespace

void AdminService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&AdminService::hello>(*this);
  endpoint.serve<&AdminService::list_servers>(*this);
  endpoint.serve<&AdminService::status>(*this);
  endpoint.serve<&AdminService::list_chunks>(*this);
  endpoint.serve<&AdminService::find_chunk>(*this);
  endpoint.serve<&AdminService::list_leases>(*this);
  endpoint.serve<&AdminService::checkpoint>(*this);
}

Task<bus::Checkpoint::Reply> AdminService::checkpoint(bus::Checkpoint, bus::Caller) {
  const Checkpointer::Written written = co_await checkpointer_.now();
  co_return bus::Checkpoint::Reply{written.index, written.bytes, static_cast<std::uint64_t>(to_ms(written.took)),
                                   log_.first_index()};
}

Task<bus::Hello::Reply> AdminService::hello(bus::Hello, bus::Caller) {
  bus::Hello::Reply reply{endpoint_->cluster(), "gfs-master " GFS_VERSION, state_.chunk_size(), {}, host_};
  reply.level = kLevel;
  reply.epoch = state_.epoch();
  if (group_ != nullptr) describe_group(state_, *group_, reply);
  co_return reply;
}

std::string AdminService::version_of(ServerId server) const {
  const gossip::Swim* swim = members_ != nullptr ? members_->swim() : nullptr;
  const gossip::Member* member = swim != nullptr ? swim->table().find({server.bytes}) : nullptr;
  return member != nullptr ? member->record.program.substr(member->record.program.find(' ') + 1) : std::string();
}

Task<bus::ListServers::Reply> AdminService::list_servers(bus::ListServers ask, bus::Caller) {
  bus::ListServers::Reply reply;
  for (const auto& [id, known] : state_.servers()) {
    bus::ServerInfo info;
    info.server = id;
    info.address = known.control;
    info.rack = known.rack;
    info.state = shown_state(id);
    info.name = known.name;
    info.version = version_of(id);
    if (!ask.all && !servers_.up(id, now())) continue;
    if (const Server* server = servers_.find(id)) {
      info.used = server->used;
      info.free = server->free;
      info.chunks = server->chunks;
      info.disks = server->disks;
      if (info.name.empty()) info.name = server->name;
      if (!server->session.nil()) info.last_seen_ms = to_ms(now() - server->heard);
    }
    reply.servers.push_back(std::move(info));
  }
  co_return reply;
}

std::size_t AdminService::needed_for_writing() const {
  return settings_.replicas >= 3 && state_.servers().size() >= 3 ? settings_.minimum_for_writing : 1;
}

ClusterSpace AdminService::space(std::uint64_t expected) const {
  const std::size_t needed = needed_for_writing();
  ClusterSpace space = measure_space(servers_, needed, settings_.replicas, state_.names().trashed().stored(), now(),
                                     expected, state_.directives().draining());
  // While servers refuse to put garbage away, more of it frees nothing there. The others may be enough.
  if (collector_.count_willing() < needed) space.due_from_trash = 0;
  std::erase_if(space.due_for_replicas, [this](const auto& one) { return !collector_.is_willing(one.first); });
  // A new leader first learns whether the garbage covers the shortage.
  const auto is_unlisted = [this](const auto& one) {
    return servers_.up(one.first, now()) && !collector_.tally().has_figures(one.first);
  };
  if (space.full + space.nearly_full == 0 && std::ranges::any_of(servers_.all(), is_unlisted)) {
    space.due_from_trash = 0;
    space.due_for_replicas.clear();
  }
  return space;
}

bus::ClusterStatus::Space AdminService::divide_space(std::uint64_t used) {
  const auto take = [](std::uint64_t& left, std::uint64_t bytes) {
    bytes = std::min(left, bytes);
    left -= bytes;
    return bytes;
  };
  bus::ClusterStatus::Space space;
  for (const auto& [id, server] : servers_.all()) {
    const std::string_view state = servers_.state(id, now());
    if (state != "up" && state != "suspect") continue;
    space.quarantine += take(used, server.quarantined_bytes);
  }
  const SpaceCensus::Space& found = outlook_.shares(now());
  space.files = take(used, found.files);
  space.trash = take(used, found.trash);
  space.snapshots = take(used, found.snapshots);
  space.dead = take(used, found.dead);
  space.other = used;
  return space;
}

Task<bus::ClusterStatus::Reply> AdminService::status(bus::ClusterStatus, bus::Caller) {
  co_await complete_first_counts(&endpoint_->executor(), &census_, &outlook_);
  bus::ClusterStatus::Reply reply;
  reply.cluster = endpoint_->cluster();
  reply.address = address_;
  reply.term = log_.term();
  reply.index = log_.last_index();
  reply.epoch = state_.epoch();
  std::map<std::string, std::uint32_t> racks;
  bool bad_disk = false, slow_disk = false, unreachable = false, flapping = false;
  for (const auto& [id, server] : servers_.all()) {
    std::string_view state = servers_.state(id, now());
    unreachable = unreachable || servers_.unreachable(id, now());
    if (state == "up") ++reply.up;
    for (const bus::DiskInfo& disk : server.disks) {
      // The last news of a lost server may say why it is lost.
      bad_disk = bad_disk || (state != "left" && disk.state >= bus::DiskState::read_only);
      slow_disk = slow_disk || (state == "up" && disk.state == bus::DiskState::slow);
    }
    flapping = flapping || server.flaps(now());
    if (state == "suspect") ++reply.suspect;
    const bool is_maintained = in_maintenance(state_, servers_, id, now());
    reply.maint += is_maintained;
    reply.drain += state_.directives().drains(id);
    if (state == "lost" && !is_maintained) ++reply.lost;
    if (state == "up" || state == "suspect") {
      reply.used += server.used;
      reply.capacity += server.capacity;
      reply.quarantined += server.quarantined;
    }
    auto known = state_.servers().find(id);
    if (state != "up" || known == state_.servers().end()) continue;
    ++racks[known->second.rack];
    const auto percent = static_cast<std::uint32_t>(server.capacity == 0 ? 0 : server.used * 100 / server.capacity);
    if (!reply.fullest.empty() && percent <= reply.fullest_percent) continue;
    reply.fullest = known->second.control;
    reply.fullest_percent = percent;
  }
  for (const auto& [name, up] : racks) {
    if (reply.racks.size() < kRacksMax) reply.racks.push_back({name, up});
  }
  reply.slow = static_cast<std::uint32_t>(
      std::ranges::count_if(servers_.all(), [this](const auto& one) { return servers_.too_slow(one.first, now()); }));
  reply.files = state_.names().files();
  reply.directories = state_.names().directories();
  const ChunkCounts& chunks = census_.counts(now());
  reply.chunks_total = chunks.total;
  reply.chunks_full = chunks.full;
  reply.chunks_under = chunks.under;
  reply.chunks_lost = chunks.lost;
  reply.chunks_corrupt = chunks.corrupt;
  reply.by_sound.assign(chunks.by_sound.begin(), chunks.by_sound.end());
  const Namespace& names = state_.names();
  const TrashTotals trash = trash_totals(names);
  reply.trash_items = trash.items;
  reply.trash_files = trash.usage.files;
  reply.trash_bytes = trash.usage.bytes;
  reply.space = divide_space(reply.used);
  reply.room = outlook_.room(now());
  if (group_ != nullptr && !group_->raft().alone()) {
    const std::size_t voters = group_->raft().members().voters.size();
    reply.masters = static_cast<std::uint32_t>(group_->raft().members().size());
    reply.masters_spare = static_cast<std::uint32_t>(group_->followers().spare());
    if (!std::ranges::all_of(group_->raft().members().voters, [this](MasterId one) {
          return group_->followers().answers(one) || versions_->of_master(one).has_value();
        }))
      reply.codes.emplace_back("GFS_MASTERS_AWAY");
    if (group_->followers().any_lagging()) reply.codes.emplace_back("GFS_MASTERS_LAGGING");
    const auto is_duplicated = [this](const bus::MasterInfo& one) { return !group_->other_address_of(one.id).empty(); };
    if (std::ranges::any_of(state_.masters(), is_duplicated)) reply.codes.emplace_back("GFS_MASTERS_DUPLICATED");
    if (voters > 1 && reply.masters_spare == 0) reply.codes.emplace_back("GFS_MASTERS_NO_SPARE");
  }
  const auto overdue = [time = state_.time_at(now())](const auto& one) { return one.second.status.overdue(time); };
  if (std::ranges::any_of(state_.cursors().all(), overdue)) reply.codes.emplace_back("GFS_MIRROR_BEHIND");
  const auto warns = [](const auto& one) { return !one.second.status.warning().empty(); };
  if (std::ranges::any_of(state_.cursors().all(), warns)) reply.codes.emplace_back("GFS_MIRROR_WARNING");
  if (reply.trash_items > settings_.trash_items) reply.codes.emplace_back("GFS_TRASH_FULL");
  if (schedule_fails_ && schedule_fails_()) reply.codes.emplace_back("GFS_SNAPSHOTS_FAILING");
  const bool disk_full = reserve_.spent() || (group_ != nullptr && group_->followers().short_of_space());
  if (disk_full) reply.codes.emplace_back("GFS_MASTER_DISK_FULL");
  if (memory_ != nullptr && memory_->is_nearly_full())
    reply.codes.emplace_back(memory_->is_full() ? "GFS_MASTER_MEMORY_FULL" : "GFS_MASTER_MEMORY_LOW");
  const bool second = !servers_.other_master().empty();
  if (second) reply.codes.emplace_back("GFS_OTHER_MASTER");
  const auto fills_up = [this](const bus::MasterInfo& one) {
    return group_ != nullptr && group_->followers().fill_of(one.id) != DiskFill::enough;
  };
  if (!disk_full && ((disk_ != nullptr && disk_->nearly_full()) || std::ranges::any_of(state_.masters(), fills_up)))
    reply.codes.emplace_back("GFS_MASTER_DISK_NEARLY_FULL");
  const ClusterSpace space = this->space();
  if (space.no_chunk_fits) reply.codes.emplace_back("GFS_CLUSTER_FULL");
  if (reply.room.missing > 0) reply.codes.emplace_back("GFS_REPAIR_NEEDS_SPACE");
  if (space.few_fit && !space.no_chunk_fits) reply.codes.emplace_back("GFS_CLUSTER_NEARLY_FULL");
  if (space.full > 0) reply.codes.emplace_back("GFS_SERVERS_FULL");
  if (space.nearly_full > 0) reply.codes.emplace_back("GFS_SERVERS_NEARLY_FULL");
  if (servers_.any_ahead(now()) || (group_ != nullptr && !group_->check_complete()))
    reply.codes.emplace_back("GFS_MASTER_BEHIND");
  if (chunks.lost > 0) reply.codes.emplace_back("GFS_CHUNKS_LOST");
  if (chunks.corrupt > 0) reply.codes.emplace_back("GFS_CHUNKS_CORRUPT");
  if (chunks.suspect > 0) reply.codes.emplace_back("GFS_CHUNKS_SUSPECT");
  if (chunks.under > 0) reply.codes.emplace_back("GFS_CHUNKS_UNDER_REPLICATED");
  if (reply.lost > 0) reply.codes.emplace_back("GFS_SERVERS_LOST");
  if (unreachable || !servers_.impaired().blocked().empty()) reply.codes.emplace_back("GFS_SERVERS_UNREACHABLE");
  if (servers_.refused().any(now())) reply.codes.emplace_back("GFS_SERVERS_REFUSED");
  if (reply.maint > 0) reply.codes.emplace_back("GFS_SERVERS_MAINT");
  if (reply.drain > 0) reply.codes.emplace_back("GFS_SERVERS_DRAIN");
  if (!servers_.strange_clocks(now()).empty()) reply.codes.emplace_back("GFS_CLOCKS_DIFFER");
  if (reply.slow > 0) reply.codes.emplace_back("GFS_SERVERS_SLOW");
  if (flapping) reply.codes.emplace_back("GFS_SERVERS_FLAPPING");
  const gossip::Swim* swim = members_ != nullptr ? members_->swim() : nullptr;
  if (versions_->any() || (swim != nullptr && versions_of(swim->self(), swim->table()).size() > 1))
    reply.codes.emplace_back("GFS_VERSIONS_DIFFER");
  if (state_.keys().open()) reply.codes.emplace_back("GFS_KEYS_NOT_REQUIRED");
  if (state_.directives().repair().balance == 0) reply.codes.emplace_back("GFS_BALANCE_STOPPED");
  if (bad_disk || (faults_ != nullptr && faults_->any_damage())) reply.codes.emplace_back("GFS_DISKS_BAD");
  if (faults_ != nullptr && faults_->any_backup_fault()) reply.codes.emplace_back("GFS_BACKUP_FAILING");
  if (faults_ != nullptr && !faults_->upgrade_fault().empty()) reply.codes.emplace_back("GFS_UPGRADE_UNFINISHED");
  if (slow_disk) reply.codes.emplace_back("GFS_DISKS_SLOW");
  if (state_.directives().repair().paused == 1) reply.codes.emplace_back("GFS_REPAIR_PAUSED");
  if (repair_.held_back()) reply.codes.emplace_back("GFS_REPAIR_HELD_BACK");
  const GarbagePlanner::Counts garbage = collector_.counts();
  // Old replicas on a server that was away wait for their turn, too. Nobody deleted anything, so that is no alarm.
  if (garbage.deleted > 0) reply.codes.emplace_back("GFS_COLLECTION_REFUSED");
  if (garbage.unknown > 0) reply.codes.emplace_back("GFS_UNKNOWN_CHUNKS");
  const std::int64_t of_root = effective_policy(names, Namespace::kRoot).replicas;
  if (reply.up < settings_.replicas && (of_root == bus::Policy::kInherit || reply.up < of_root))
    reply.codes.emplace_back("GFS_FEW_SERVERS");
  for (const DeletionWarning& one : deletions()) {
    if (std::ranges::count(reply.codes, one.code) == 0) reply.codes.push_back(one.code);
  }
  for (const std::string_view code : more_codes_ ? more_codes_() : std::vector<std::string_view>()) {
    if (std::ranges::count(reply.codes, code) == 0) reply.codes.emplace_back(code);
  }
  const bool error = std::ranges::any_of(reply.codes, bus::is_critical);
  reply.health = error ? "ERROR" : reply.codes.empty() ? "OK" : "WARN";
  co_return reply;
}

std::string AdminService::shown_state(ServerId server) const {
  if (in_maintenance(state_, servers_, server, now())) return "maint";
  if (state_.directives().drains(server) && servers_.up(server, now())) return "drain";
  return std::string(servers_.state(server, now()));
}

std::string AdminService::holder_state(ServerId server, ChunkHandle handle, const Chunk& chunk) const {
  switch (servers_.replica(server, handle, chunk.configuration.unwritten)) {
    case ServerTable::Replica::damaged:
      return "corrupt";
    case ServerTable::Replica::missing:
      return "stale";
    case ServerTable::Replica::in_doubt:
      return "suspect";
    case ServerTable::Replica::ok:
    case ServerTable::Replica::unknown:
      break;
  }
  // A joining member without the current version does not count yet.
  const Held* held = servers_.held(server, handle);
  if (chunk.configuration.joins(server) && (held == nullptr || held->version != chunk.configuration.version))
    return "stale";
  std::string_view state = servers_.state(server, now());
  return state == "up" ? "ok" : state == "suspect" ? "suspect" : "away";
}

bus::ListChunks::Chunk AdminService::describe(InodeId file, ChunkHandle handle, const Chunk& chunk) const {
  bus::ListChunks::Chunk shown;
  // The length that is known for sure: the file's size at the last fsync, or more if members have reported more.
  const Inode* inode = state_.names().inode(file);
  const std::uint64_t size = inode != nullptr ? inode->size : 0;
  const std::uint64_t begin = chunk.index * state_.chunk_size();
  shown.length = std::min(size - std::min(size, begin), state_.chunk_size());
  shown.index = chunk.index;
  shown.handle = handle;
  shown.version = chunk.configuration.version;
  shown.primary = chunk.configuration.primary;
  for (const auto& [id, known] : state_.servers()) {
    bool member = chunk.configuration.has(id);
    const Held* held = servers_.held(id, handle);
    if (!member && held == nullptr) continue;
    if (member && held != nullptr) shown.length = std::max(shown.length, held->length);
    shown.members.push_back({id, known.control, member ? holder_state(id, handle, chunk) : "stale",
                             held != nullptr ? held->version : Version{}, member});
  }
  shown.sealed = chunk.sealed;
  if (chunk.sealed) shown.length = chunk.sealed_length;
  if (const std::optional<ChunkPart> part = chunk.index == 0 ? state_.chunks().part(file) : std::nullopt)
    shown.length = part->size;
  return shown;
}

Task<bus::ListChunks::Reply> AdminService::list_chunks(bus::ListChunks ask, bus::Caller) {
  InodeId inode = co_await state_.names().find(ask.path);
  (void)co_await state_.names().file(inode);
  bus::ListChunks::Reply reply;
  std::uint32_t count = std::clamp<std::uint32_t>(ask.count, 1, kPageMax);
  for (ChunkHandle handle : state_.chunks().range(inode, ask.first, count)) {
    reply.chunks.push_back(describe(inode, handle, *state_.chunks().find(handle)));
  }
  reply.more = std::uint64_t{ask.first} + count < state_.names().inode(inode)->chunks;
  co_return reply;
}

Task<bus::FindChunk::Reply> AdminService::find_chunk(bus::FindChunk ask, bus::Caller) {
  const std::optional<Chunk> chunk = state_.chunks().find(ask.handle);
  if (!chunk) co_await fail(Code::not_found, "chunk {} does not exist", ask.handle);
  bus::FindChunk::Reply reply;
  reply.inode = chunk->inode;
  reply.chunk = describe(chunk->inode, ask.handle, *chunk);
  reply.goal = chunk->goal;
  reply.active = activator_.is_active(ask.handle, *chunk);
  reply.virgin = chunk->configuration.unwritten;
  reply.ack = chunk->configuration.ack;
  reply.joining = chunk->configuration.joining;
  reply.references = chunk->references;
  co_return reply;
}

Task<bus::ListLeases::Reply> AdminService::list_leases(bus::ListLeases ask, bus::Caller) {
  bus::ListLeases::Reply reply;
  const std::uint32_t limit = std::clamp<std::uint32_t>(ask.limit, 1, kLeasesMax);
  auto visit = [&](ChunkHandle handle, const Chunk& chunk) {
    const Configuration& configuration = chunk.configuration;
    const Server* primary = servers_.find(configuration.primary);
    if (primary == nullptr || !primary->registered()) return true;
    const Duration remaining = primary->heard + settings_.lease - now();
    if (remaining <= Duration::zero()) return true;
    if (reply.leases.size() == limit) {
      reply.more = true;
      return false;
    }
    const auto known = state_.servers().find(configuration.primary);
    const std::string control = known == state_.servers().end() ? std::string() : known->second.control;
    reply.leases.push_back({handle, chunk.inode, chunk.index, configuration.version, configuration.primary, control,
                            static_cast<std::uint64_t>(to_ms(remaining))});
    return true;
  };
  state_.chunks().walk(ask.after, visit);
  co_return reply;
}

}  // namespace gfs::master
