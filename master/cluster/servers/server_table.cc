#include "master/cluster/servers/server_table.h"

#include <algorithm>

#include "base/map_lookup.h"
#include "base/mutant.h"

namespace gfs::master {

namespace {

constexpr std::size_t kAheadMax = 1024;  // one is enough to stop changes
constexpr Duration kAheadKept = 30s;
constexpr std::int64_t kClockMax = 60'000;
constexpr std::ptrdiff_t kDisksMax = 64;  // of one server
constexpr Duration kTickSlack = 100ms;    // timers may be late

// What is free on the disks that take writes.
FreeSpace space_of(const bus::Heartbeat& beat, std::uint64_t chunk) {
  if (beat.disks.empty()) return {beat.capacity, beat.free, chunk};
  FreeSpace sum{0, 0, chunk};
  for (const bus::DiskInfo& disk : beat.disks) {
    if (disk.state >= bus::DiskState::read_only) continue;
    sum.capacity += disk.capacity;
    sum.free += disk.free;
  }
  return sum;
}

bool is_up(const LossClocks& clocks, const Server& server, Instant now) {
  return server.registered() && !server.seen_dead && server.unreachable.empty() && !server.other_version &&
         !is_silent(clocks, server.signs(), now);
}

// A server that had left before the master started may be back and about to register.
bool is_known_away(const Server& server) {
  return server.seen_dead || server.other_version.has_value() || !server.unreachable.empty() ||
         (server.left && !server.session.nil());
}

}  // namespace

SpaceAccount Server::account() const {
  FreeSpace writable = space.space();
  writable.free = free;
  if (writable.capacity == 0) writable.capacity = capacity;  // it has only registered so far
  return {.now = writable,
          .quarantined = quarantined_bytes,
          .garbage = garbage_bytes,
          .removed = removed_bytes,
          .promised = copying_bytes + copied_bytes[0] + copied_bytes[1]};
}

bool Server::fits_on_a_disk(std::uint64_t bytes) const {
  const auto fits = [bytes](const bus::DiskInfo& disk) { return disk.free >= bytes; };
  return free >= bytes && (disks.size() < 2 || std::ranges::any_of(disks, fits));
}

void ServerTable::take_over(const std::function<bool(ServerId)>& left, Instant now) {
  ahead_.clear();  // they had seen the leader that followed this master's last term
  for (auto& [id, server] : servers_) {
    server.holdings.clear();
    server.reported = false;
    server.reported_to = {};
    server.awaited = Server::Awaited{{}, now};
    server.garbage_bytes = server.removed_bytes = 0;
    server.left = left(id);
    server.spoke = now;  // perhaps to the leader before, which gave it a lease
    // Whoever has been silent towards this master gets the full time to come.
    if (server.session.nil()) server.heard = now;
  }
}

void ServerTable::remove(ServerId server) {
  if (const std::optional<Instant> last = answered_last(server)) removed_.emplace_back(server, *last);
  if (removed_.size() > kRemovedMax) removed_.pop_front();
  servers_.erase(server);
  paces_.forget(server);
  impaired_.forget(server);
}

std::optional<Instant> ServerTable::answered_last(ServerId server) const {
  if (const Server* known = find(server); known != nullptr) return std::max(known->heard, known->spoke);
  for (const auto& [id, when] : removed_) {
    if (id == server) return when;
  }
  return std::nullopt;
}

void ServerTable::add(ServerId server, Instant now, bool left) {
  auto [at, fresh] = servers_.try_emplace(server);
  if (!fresh) return;
  at->second.heard = now;
  at->second.left = left;
}

const Server* ServerTable::find(ServerId server) const { return find_or_null(servers_, server); }

Server* ServerTable::session(ServerId server, SessionId session) {
  auto found = servers_.find(server);
  if (found == servers_.end() || found->second.session != session || !found->second.registered()) return nullptr;
  return &found->second;
}

void ServerTable::open_session(const bus::RegisterServer& ask, std::string route, Instant now) {
  Server& server = servers_[ask.server];
  note_return(server, now);
  if (server.session != ask.session) {
    if (server.registered()) {
      if (server.breaks.size() == Server::kReturnsMax) server.breaks.pop_front();
      server.breaks.push_back(now);
    }
    server.end(server.session);
    server.holdings.clear();
    server.reported = false;
    server.reported_to = {};
    server.awaited.reset();
    server.unreachable.clear();  // it may have been started differently
  }
  server.session = ask.session;
  server.route = std::move(route);
  note_beat(server, now);
  server.left = false;
  server.other_version.reset();
  server.name = ask.name;
  server.apart = is_apart(ask);
  server.capacity = ask.capacity;
  server.used = ask.used;
  server.free = ask.free;
  server.chunks = ask.chunks;
  server.recent = 0;
  server.space.note_chunk_size(chunk_size_);
}

bool ServerTable::heartbeat(const bus::Heartbeat& beat, std::string route, Instant now) {
  Server* server = session(beat.server, beat.session);
  if (server == nullptr) return false;
  note_return(*server, now);
  server->route = std::move(route);
  note_beat(*server, now);
  server->other_version.reset();
  server->capacity = beat.capacity;
  server->used = beat.used;
  server->free = beat.free;
  server->chunks = beat.chunks;
  server->quarantined = beat.quarantined;
  server->quarantined_bytes = beat.quarantined_bytes;
  server->quarantined_since_ms = beat.quarantined_since_ms;
  // The last heartbeat of a server that leaves does not list them.
  if (!beat.leaving) {
    server->disks.assign(beat.disks.begin(), beat.disks.begin() + std::min(std::ssize(beat.disks), kDisksMax));
    const bool disk_full = std::ranges::any_of(
        beat.disks, [](const bus::DiskInfo& disk) { return disk.full && disk.state < bus::DiskState::read_only; });
    server->space.note(space_of(beat, chunk_size_), disk_full, now);
    server->space.note_used(beat.used, now);
  }
  server->recent = 0;
  server->copied_bytes = {0, server->copied_bytes[0]};  // this heartbeat may have been sent before a copy ended
  paces_.report(beat.server, beat.paces, now);
  impaired_.note_disk(beat.server, from_us(beat.disk_us), beat.disk_impaired, now);
  server->disks_stalled = beat.disks_stalled;
  server->left = beat.leaving;
  if (beat.leaving) server->end(beat.session);
  return beat.leaving || reports(*server, now);
}

// A server that did not hear of a new leader has to register again, and then reports.
bool ServerTable::reports(Server& server, Instant now) const {
  if (server.reported) server.awaited.reset();
  if (!server.awaited) return true;
  if (std::exchange(server.awaited->to, server.reported_to) != server.reported_to) server.awaited->moved = now;
  return now - server.awaited->moved <= clocks_.suspect_after;
}

void ServerTable::note_beat(Server& server, Instant now) {
  server.spoke = now;
  if (!server.unreachable.empty()) return;
  server.heard = now;
  ++server.beats;
  server.seen_dead = false;
}

void ServerTable::note_return(Server& server, Instant now) const {
  if (server.session.nil() || server.left || !server.unreachable.empty() || !is_lost(clocks_, server.signs(), now))
    return;
  // The master stood still, and note_tick() has not subtracted that time yet.
  if (ticked_ && now - *ticked_ > kTickMax + kTickSlack) return;
  if (server.returns.size() == Server::kReturnsMax) server.returns.pop_front();
  server.returns.push_back(now);
}

Result<bool> ServerTable::report(const bus::ReportChunks& page) {
  ChunkHandle end = page.after;
  for (const bus::ReportChunks::Held& held : page.chunks) {
    if (held.handle <= end) return fail(Code::malformed, "a report's chunks do not ascend at {}", held.handle);
    end = held.handle;
  }
  Server* server = session(page.server, page.session);
  if (server == nullptr || page.after > server->reported_to) return false;
  if (end < server->reported_to || server->reported) {  // a repeated page
    if (page.last) server->reported = true;             // it may be shorter now, as chunks have been removed
    return true;
  }
  for (const bus::ReportChunks::Held& held : page.chunks) {
    Held& known = server->holdings[held.handle];
    // The page is older than the resync for the newer version.
    if (known.noted && known.version > held.version) continue;
    // Damage may have been reported while this page was on its way: only a resync clears it.
    known.damaged = known.damaged || held.damaged;
    known.in_doubt = known.in_doubt || held.suspect;
    if (known.noted && known.version == held.version) continue;
    known = {held.version, held.length, known.damaged, known.in_doubt, held.sealed, false};
  }
  server->reported_to = end;
  server->reported = page.last;
  return true;
}

void ServerTable::damage(const bus::ReportDamage& report) {
  Server* server = session(report.server, report.session);
  if (server != nullptr) server->holdings[report.handle].damaged = !report.mended;
}

void ServerTable::note(ServerId id, ChunkHandle handle, Version version, std::uint64_t length, bool damaged) {
  auto found = servers_.find(id);
  if (found == servers_.end()) return;
  Held& held = found->second.holdings[handle];
  if (version > held.version) {
    held.in_doubt = false;
    // The version that was damaged is not always known.
    held.damaged = damaged || (held.damaged && held.version.value == 0);
  }
  held.version = std::max(held.version, version);
  held.length = std::max<std::uint64_t>(held.length, length);
  held.noted = true;
}

void ServerTable::note_missing(ServerId id, ChunkHandle handle) {
  auto found = servers_.find(id);
  if (found != servers_.end()) found->second.holdings.erase(handle);
}

void ServerTable::note_in_doubt(ServerId id, ChunkHandle handle) {
  auto found = servers_.find(id);
  if (found == servers_.end()) return;
  found->second.holdings[handle].in_doubt = true;
}

void ServerTable::note_dead(ServerId id) {
  auto found = servers_.find(id);
  if (found != servers_.end()) found->second.seen_dead = true;
}

void ServerTable::note_other_version(ServerId id, OtherVersion version, Duration awaited) {
  const auto found = servers_.find(id);
  if (found == servers_.end()) return;
  found->second.other_version = version;
  found->second.upgrade_awaited_until = version.seen + awaited;
}

bool ServerTable::has_other_version(ServerId id, Instant now) const {
  const Server* server = find(id);
  return server != nullptr && server->other_version && now < server->upgrade_awaited_until;
}

bool ServerTable::any_other_version(Instant now) const {
  return std::ranges::any_of(servers_, [&](const auto& one) { return has_other_version(one.first, now); });
}

void ServerTable::note_unreachable(ServerId id, std::string why) {
  auto found = servers_.find(id);
  if (found != servers_.end()) found->second.unreachable = std::move(why);
}

void ServerTable::note_reachable(ServerId id, Instant now) {
  auto found = servers_.find(id);
  if (found == servers_.end() || found->second.unreachable.empty()) return;
  found->second.unreachable.clear();
  note_return(found->second, now);
  note_beat(found->second, found->second.spoke);
}

bool ServerTable::speaks(ServerId id, Instant now) const {
  const Server* server = find(id);
  return server != nullptr && server->registered() && now - server->spoke <= clocks_.suspect_after;
}

bool ServerTable::unreachable(ServerId id, Instant now) const {
  return speaks(id, now) && !find(id)->unreachable.empty();
}

void ServerTable::note_answered(ServerId id, Instant now) {
  auto found = servers_.find(id);
  if (found != servers_.end()) found->second.answered = now;
}

void ServerTable::note_gossip(ServerId id, Instant lived, bool dead, bool doubted) {
  auto found = servers_.find(id);
  if (found == servers_.end()) return;
  found->second.lived = lived;
  found->second.doubted = doubted;
  found->second.believed_dead = dead;
}

void ServerTable::note_ahead(ServerId id, bool ahead, Instant now) {
  const bool lasting = now == Instant::max();
  if (!lasting) std::erase_if(ahead_, [now](const auto& one) { return one.second < now; });
  if (!ahead) {
    ahead_.erase(id);
    led_elsewhere_.erase(id);
  } else if (ahead_.size() < kAheadMax || ahead_.contains(id)) {
    ahead_[id] = lasting ? now : std::max(ahead_[id], now + kAheadKept);
  }
}

bool ServerTable::any_ahead(Instant now) const {
  return superseded_ || std::ranges::any_of(ahead_, [now](const auto& one) { return one.second >= now; });
}

void ServerTable::note_clock(ServerId id, std::int64_t ahead_ms) {
  auto found = servers_.find(id);
  if (found != servers_.end()) found->second.clock_ahead_ms = ahead_ms;
}

std::map<ServerId, std::int64_t> ServerTable::strange_clocks(Instant now) const {
  std::vector<std::pair<std::int64_t, ServerId>> clocks;
  for (const auto& [id, server] : servers_) {
    if (server.clock_ahead_ms && is_up(clocks_, server, now)) clocks.emplace_back(*server.clock_ahead_ms, id);
  }
  // The master usually shares its clock with one of the servers, so it votes only where they have no majority.
  const bool master_votes = clocks.size() < 3 || clocks.size() % 2 == 0;
  if (master_votes) clocks.emplace_back(0, ServerId{});
  std::ranges::sort(clocks);
  const std::int64_t middle = clocks[(clocks.size() - 1) / 2].first;
  if (!master_votes) clocks.emplace_back(0, ServerId{});
  std::map<ServerId, std::int64_t> strange;
  for (const auto& [ahead, id] : clocks) {
    if (std::abs(ahead - middle) > kClockMax) strange.emplace(id, ahead - middle);
  }
  return strange;
}

void ServerTable::placed(ServerId id) {
  auto found = servers_.find(id);
  if (found != servers_.end()) ++found->second.recent;
}

bool ServerTable::has_room_for(ServerId id, const CopyNeed& need, Instant now) const {
  const Server* server = find(id);
  if (server == nullptr || !server->space.takes_replicas(now)) return false;
  if (held(id, need.handle) != nullptr || MUTANT("repair_ignores_reserve")) return true;
  const SpaceAccount account = server->account();
  return account.now.capacity == 0 ||
         (need.is_urgent ? account.spare_when_urgent() : account.spare_now()) >= need.bytes;
}

void ServerTable::note_garbage(ServerId id, std::uint64_t bytes, std::uint64_t refused) {
  const auto found = servers_.find(id);
  if (found == servers_.end()) return;
  found->second.garbage_bytes = bytes;
  found->second.refused_garbage_bytes = refused;
}

void ServerTable::note_removed(ServerId id, std::uint64_t bytes) {
  if (const auto found = servers_.find(id); found != servers_.end()) found->second.removed_bytes = bytes;
}

void ServerTable::begin_copy(ServerId target, std::uint64_t bytes) {
  if (const auto found = servers_.find(target); found != servers_.end()) found->second.copying_bytes += bytes;
}

void ServerTable::end_copy(ServerId target, std::uint64_t bytes) {
  const auto found = servers_.find(target);
  if (found == servers_.end()) return;
  Server& server = found->second;
  server.copying_bytes -= std::min(server.copying_bytes, bytes);
  server.copied_bytes[0] += bytes;
}

void ServerTable::note_no_space(ServerId id, Instant now) {
  auto found = servers_.find(id);
  if (found != servers_.end()) found->second.space.run_out(now);
}

void ServerTable::note_tick(Instant now) {
  const Duration pause = now - ticked_.value_or(now);
  ticked_ = now;
  paces_.update(count_up(now), now);
  if (pause <= kTickMax + kTickSlack) return;
  for (auto& [id, server] : servers_) server.heard = std::min(now, server.heard + pause - kTickMax);
}

std::optional<ChunkHandle> ServerTable::forget(ServerId server, ChunkHandle from, std::size_t rows,
                                               const std::function<bool(ChunkHandle)>& gone) {
  const auto found = servers_.find(server);
  if (found == servers_.end()) return std::nullopt;
  return found->second.holdings.erase_some(from, rows, [&](const auto& one) { return gone(one.first); });
}

std::size_t ServerTable::holdings() const {
  std::size_t sum = 0;
  for (const auto& [id, server] : servers_) sum += server.holdings.size();
  return sum;
}

bool ServerTable::avoided(ServerId id, Instant now) const {
  const Server* server = find(id);
  return server != nullptr && (server->unsteady(now) || paces_.slow(id, now) || impaired_.contains(id, now));
}

bool ServerTable::too_slow(ServerId server, Instant now) const {
  return paces_.very_slow(server, now) || (impaired_.is_slow(server, now) && up(server, now));
}

bool ServerTable::up(ServerId id, Instant now) const {
  const Server* server = find(id);
  return server != nullptr && is_up(clocks_, *server, now);
}

bool ServerTable::overdue(ServerId id, Instant now) const {
  const Server* server = find(id);
  return server == nullptr || is_known_away(*server) || is_silent(clocks_, server->signs(), now);
}

bool ServerTable::absent(ServerId id, Instant now) const { return gone(id, now) || is_known_away(*find(id)); }

bool ServerTable::gone(ServerId id, Instant now) const {
  const Server* server = find(id);
  return server == nullptr || is_lost(clocks_, server->signs(), now);
}

std::string_view ServerTable::state(ServerId id, Instant now) const {
  const Server* server = find(id);
  if (server == nullptr) return "lost";
  if (has_other_version(id, now)) return "maint";
  if (server->left) return "left";
  if (gone(id, now)) return "lost";
  return up(id, now) ? "up" : "suspect";
}

std::uint32_t ServerTable::count_up(Instant now) const {
  return static_cast<std::uint32_t>(
      std::ranges::count_if(servers_, [&](const auto& server) { return is_up(clocks_, server.second, now); }));
}

ServerTable::Replica ServerTable::replica(ServerId id, ChunkHandle handle, bool unwritten) const {
  const Server* server = find(id);
  if (server == nullptr || !server->registered()) return Replica::unknown;
  if (const Held* held = this->held(id, handle)) {
    return held->damaged ? Replica::damaged : held->in_doubt && !unwritten ? Replica::in_doubt : Replica::ok;
  }
  if (unwritten) return Replica::ok;
  return server->reported ? Replica::missing : Replica::unknown;
}

const Held* ServerTable::held(ServerId id, ChunkHandle handle) const {
  const Server* server = find(id);
  if (server == nullptr) return nullptr;
  return server->holdings.find(handle);
}

}  // namespace gfs::master
