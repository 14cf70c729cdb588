#include "tests/sim/full_disks/chunk_watch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "chunkserver/format/chunk_format.h"
#include "master/state/namespace/rules.h"
#include "tests/sim/full_disks/space_rules.h"

namespace gfs::sim::full_disks {

namespace {

constexpr Duration kReportedAfter = 30s, kRepairedWithin = 10min;
constexpr Duration kSteadyAfter = 60s;  // until then, the master may doubt the replicas of a server that was down
constexpr Duration kCopyLasts = 10s;    // from the master's decision until the watch sees the new member
constexpr int kRoundsPerStatus = 4;

double in_chunks(std::uint64_t bytes) { return static_cast<double>(bytes) / kChunk; }

}  // namespace

ChunkWatch::ChunkWatch(Operator& op)
    : op_(op),
      site_(op.site),
      client_(start_client(site_, kProbeHost, op.random.next(), op.admin_key(),
                           addresses_of(site_.members(bus::kMaster)), 2s)) {
  tasks_.spawn(run());
}

Task<> ChunkWatch::expect_three_replicas() {
  const Instant begun = site_.now();
  while (whole_at_ <= begun && site_.now() < begun + kRepairedWithin) co_await op_.pause(500ms);
  if (whole_at_ > begun) co_return;
  site_.found("repair", fmt::format("the files fit with three replicas, but after ten minutes chunks lack one: {}",
                                    fmt::join(std::views::keys(short_since_), " ")));
}

std::string ChunkWatch::counts() const {
  return fmt::format("up to {} % used, {} new chunks, {} of them with two replicas, {} background copies",
                     fullest_percent_, new_chunks_, new_with_two_, copies_);
}

std::string ChunkWatch::describe_space() const {
  const std::map<ChunkHandle, master::Chunk> live = live_chunks();
  std::map<ChunkHandle, std::vector<std::uint64_t>> replicas;
  std::string text = "in chunks, live/used/size:";
  for (Daemon* server : site_.members(bus::kChunkserver)) {
    text += fmt::format(" {}{}", server->machine().name, server->up() ? "" : " (down)");
    for (std::size_t i = 0; i < server->disk_sizes().size(); ++i) {
      const auto files = server->disks()[i]->image();
      std::uint64_t needed = 0;
      for (const auto& [handle, chunk] : live) {
        const auto file = files.find(chunkserver::data_path(handle));
        if (file == files.end() || !chunk.configuration.has(server->id)) continue;
        needed += file->second.allocated();
        if (server->up()) replicas[handle].push_back(file->second.allocated());
      }
      text += fmt::format(" {:.1f}/{:.1f}/{}", in_chunks(needed), in_chunks(server->disks()[i]->used()),
                          server->disk_sizes()[i] / kChunk);
    }
  }
  std::map<std::size_t, std::uint64_t> by_count;
  for (const auto& [handle, sizes] : replicas) by_count[sizes.size()] += sizes.front();
  for (const auto& [count, bytes] : by_count) text += fmt::format("; {:.1f} on {} servers", in_chunks(bytes), count);
  return text;
}

Task<> ChunkWatch::run() {
  for (int round = 0;; ++round) {
    co_await op_.pause(1s);
    for (const Machine& machine : site_.machines()) {
      if (machine.server != nullptr && !machine.server->up()) down_at_[machine.server->id] = site_.now();
    }
    const Instant asked = site_.now();
    Result<bus::ClusterStatus::Reply> status = fail(Code::unavailable, "it was not requested");
    if (round % kRoundsPerStatus == 0) status = co_await client_->filesystem.status().outcome();
    const Result<> followed = co_await follow_log().outcome();
    if (!followed) continue;
    for (const auto& [target, handles] : std::exchange(unchecked_, {})) check_reserve(target, handles);
    if (!status) continue;
    find_short_chunks();
    check_health(*status, asked);
  }
}

Task<> ChunkWatch::follow_log() {
  for (std::uint64_t last = UINT64_MAX; followed_ < last;) {
    const bus::ReadLog::Reply reply = co_await client_->filesystem.read_log(followed_);
    CHECK(reply.sizes.empty() || reply.first == followed_ + 1, "the leader still has the entries that the watch needs");
    last = reply.sizes.empty() ? followed_ : reply.last;
    std::size_t offset = 0;
    for (const std::uint32_t size : reply.sizes) {
      ++followed_;
      if (size > 0) apply(co_await master::decode_op(reply.payload.slice(offset, size)), followed_);
      offset += size;
    }
  }
}

void ChunkWatch::apply(const master::Op& op, std::uint64_t index) {
  const auto* allocate = std::get_if<master::AllocateChunkOp>(&op.body);
  const auto* activate = std::get_if<master::ActivateOp>(&op.body);
  if (const auto* reconfigure = std::get_if<master::ReconfigureOp>(&op.body)) note_members(*reconfigure);
  if (const auto* reserve = std::get_if<master::ReserveHandleOp>(&op.body)) entitled_at_[reserve->handle] = site_.now();
  if (std::holds_alternative<master::RepackOp>(op.body)) copied_at_ = site_.now();
  state_.apply(op, index);
  if (allocate != nullptr) entitled_at_[allocate->handle] = site_.now();
  if (allocate != nullptr && allocate->active) check_first_activation(allocate->handle);
  if (activate != nullptr && !ever_members_.contains(activate->handle)) check_first_activation(activate->handle);
}

void ChunkWatch::check_first_activation(ChunkHandle handle) {
  const std::optional<master::Chunk> chunk = state_.chunks().find(handle);
  if (!chunk || chunk->configuration.settled != chunk->configuration.version) return;
  const std::vector<ServerId>& members = chunk->configuration.members;
  ever_members_[handle].insert(members.begin(), members.end());
  ++new_chunks_;
  new_with_two_ += members.size() == 2 ? 1 : 0;
  const master::Namespace& names = state_.names();
  std::int64_t least = 2;
  if (names.inode(chunk->inode) != nullptr)
    least = std::max(least, master::effective_policy(names, names.directory_of(chunk->inode)).minimum_for_writing);
  if (std::ssize(members) >= least) return;
  site_.found("minimum", fmt::format("the new chunk {} of {} has {} replicas instead of {}", handle,
                                     names.planned_path_of(chunk->inode), members.size(), least));
}

// Call it before the op is applied. A former member is only resynced, which may use the reserve.
void ChunkWatch::note_members(const master::ReconfigureOp& op) {
  const std::optional<master::Chunk> chunk = state_.chunks().find(op.handle);
  if (!chunk || chunk->configuration.version != op.from) return;
  // A chunk can be repaired, and lose another replica, between two looks.
  if (std::ranges::count_if(op.members, [this](ServerId id) { return ran_.contains(id); }) >= 3)
    short_since_.erase(op.handle);
  const master::Configuration& before = chunk->configuration;
  const auto sound = std::ranges::count_if(
      op.members, [&](ServerId id) { return before.has(id) && is_steady(id) && !before.joins(id); });
  for (const ServerId member : op.members) {
    if (before.has(member)) continue;
    copied_at_ = site_.now();
    const auto known = ever_members_.find(op.handle);
    if (!before.unwritten && sound >= 2 && (known == ever_members_.end() || !known->second.contains(member))) {
      unchecked_[member].push_back(op.handle);
    } else {
      entitled_at_[op.handle] = site_.now();
    }
    if (known != ever_members_.end()) known->second.insert(member);
  }
}

void ChunkWatch::check_reserve(ServerId id, const std::vector<ChunkHandle>& copied) {
  Daemon* target = find_server(id);
  if (target == nullptr) return;
  copies_ += copied.size();
  const std::uint64_t free = free_after_purging(*target, live_chunks()), floor = floor_for_copies(target->disk_sizes());
  if (free >= floor) return;
  site_.found("reserve", fmt::format("chunk {} had two replicas, but its copy leaves {} with {} KiB after purging, of "
                                     "a reserve of {} KiB",
                                     copied.back(), target->name(), free >> 10, (2 * floor) >> 10));
}

void ChunkWatch::check_health(const bus::ClusterStatus::Reply& status, Instant asked) {
  if (status.capacity > 0)
    fullest_percent_ = std::max(fullest_percent_, static_cast<std::uint32_t>(100 * status.used / status.capacity));
  if (std::ranges::count(status.codes, "GFS_COLLECTION_REFUSED") > 0)
    site_.found("collection", "the writers remove as much as they write, but health shows GFS_COLLECTION_REFUSED");
  for (const auto& [handle, since] : short_since_) {
    if (status.health != "OK" || asked < since + kReportedAfter) continue;
    return site_.found("health", fmt::format("health is OK, but chunk {} has lacked a replica for {:.0f} s", handle,
                                             to_seconds(asked - since)));
  }
}

void ChunkWatch::find_short_chunks() {
  const std::map<ChunkHandle, Instant> earlier = std::exchange(short_since_, {});
  const auto runs = [this](ServerId id) {
    if (const Daemon* server = find_server(id)) return server->up();
    // The operator learns the id of a new server a moment after it has begun to take copies.
    const auto known = state_.servers().find(id);
    return known != state_.servers().end() && std::ranges::any_of(site_.machines(), [&](const Machine& machine) {
             const Daemon* fresh = machine.server;
             return fresh != nullptr && fresh->id.nil() && fresh->up() && fresh->name() == known->second.name;
           });
  };
  ran_.clear();
  for (const auto& [id, server] : state_.servers()) {
    if (runs(id)) ran_.insert(id);
  }
  for (const auto& [handle, chunk] : live_chunks()) {
    if (chunk.configuration.unwritten || std::ranges::count_if(chunk.configuration.members, runs) >= 3) continue;
    short_since_[handle] = earlier.contains(handle) ? earlier.at(handle) : site_.now();
  }
  if (short_since_.empty()) whole_at_ = site_.now();
}

std::map<ChunkHandle, master::Chunk> ChunkWatch::live_chunks() const {
  const master::Namespace& names = state_.names();
  const auto is_live = [&names](InodeId file) {
    return names.inode(file) != nullptr &&
           (names.is_within(file, master::Namespace::kRoot) || names.is_in_snapshot(file) || names.is_unfinished(file));
  };
  std::set<ChunkHandle> borrowed;
  state_.chunks().walk_borrowed([&](InodeId file, std::uint32_t, ChunkHandle handle) {
    if (is_live(file)) borrowed.insert(handle);
    return true;
  });
  std::map<ChunkHandle, master::Chunk> live;
  state_.chunks().walk({}, [&](ChunkHandle handle, const master::Chunk& chunk) {
    if (borrowed.contains(handle) || is_live(chunk.inode)) live.emplace(handle, chunk);
    return true;
  });
  return live;
}

std::uint64_t ChunkWatch::free_after_purging(Daemon& server, const std::map<ChunkHandle, master::Chunk>& live) const {
  std::set<std::string> needed;
  for (const auto& [handle, chunk] : live) {
    const auto entitled = entitled_at_.find(handle);
    const bool is_recent = entitled != entitled_at_.end() && site_.now() < entitled->second + kCopyLasts;
    if (is_recent || !chunk.configuration.has(server.id)) continue;
    needed.insert({chunkserver::data_path(handle), chunkserver::meta_path(handle), chunkserver::copy_path(handle)});
  }
  std::uint64_t free = 0;
  for (const std::uint64_t size : server.disk_sizes()) free += size;
  for (const SimDisk* disk : server.disks()) {
    for (const auto& [path, data] : disk->image()) {
      const bool is_replica = path.starts_with("chunks/") || path.starts_with("quarantine/");
      if (!is_replica || needed.erase(path) > 0) free -= data.allocated();
    }
  }
  return free;
}

Daemon* ChunkWatch::find_server(ServerId id) const {
  for (const Machine& machine : site_.machines()) {
    if (machine.server != nullptr && machine.server->id == id) return machine.server;
  }
  return nullptr;
}

bool ChunkWatch::is_steady(ServerId id) const {
  const Daemon* server = find_server(id);
  const auto down = down_at_.find(id);
  return server != nullptr && server->up() && (down == down_at_.end() || site_.now() > down->second + kSteadyAfter);
}

}  // namespace gfs::sim::full_disks
