#include "client_cli/client/cluster/replica_choice.h"

#include <algorithm>
#include <string_view>

namespace gfs::client {

bool on_this_host(const bus::Address& address) {
  std::string_view text = address;
  for (std::string_view local : {"inproc://", "ipc://", "tcp://127.", "tcp://localhost:", "tcp://[::1]:"}) {
    if (text.starts_with(local)) return true;
  }
  return false;
}

std::vector<bus::Member> ReplicaChoice::order(const bus::ChunkLayout& layout, Instant now) const {
  std::vector<bus::Member> members = layout.members;
  if (members.empty()) return members;
  std::ranges::rotate(members,
                      members.begin() + static_cast<std::ptrdiff_t>((salt_ + layout.handle.value) % members.size()));
  return ranked(members, now);
}

std::vector<bus::Member> ReplicaChoice::order_for_file(const bus::ChunkLayout& layout, InodeId file,
                                                       Instant now) const {
  std::vector<bus::Member> members = layout.members;
  std::ranges::sort(members, {}, [&](const bus::Member& member) {
    std::uint64_t seed = salt_ ^ file.value;
    for (const std::uint8_t byte : member.server.bytes) seed = seed * 257 + byte;
    return Random(seed).next();
  });
  return ranked(members, now);
}

void ReplicaChoice::spread(std::vector<bus::Member>& members, Instant now) const {
  if (now >= spread_until_ || members.empty()) return;
  const auto best = std::ranges::min_element(members, {}, [&](const bus::Member& member) {
    const auto latest = latest_.find(member.server);
    const auto reads = static_cast<int>(reading_.count(member.server));
    // A server that has not been measured recently gets one read.
    const bool known = latest != latest_.end() && now < latest->second.valid_until;
    return std::pair(rank(member, now), known ? (reads + 1) * latest->second.took : reads * kSpreadFor);
  });
  std::rotate(members.begin(), best, best + 1);
}

void ReplicaChoice::note_read(ServerId server, Duration took, Instant now) {
  if (now >= spread_until_) return latest_.clear();
  latest_[server] = {took, now + kSpreadFor};
}

int ReplicaChoice::rank(const bus::Member& member, Instant now) const {
  auto is_in = [&](const Until& servers) {
    auto found = servers.find(member.server);
    return found != servers.end() && found->second > now;
  };
  const bool unwell = !member.up || is_in(avoided_);
  return (unwell ? 4 : is_in(slow_) ? 2 : 0) + (is_local_(member.control) ? 0 : 1);
}

std::vector<bus::Member> ReplicaChoice::ranked(const std::vector<bus::Member>& members, Instant now) const {
  std::vector<std::pair<int, std::size_t>> ranks;
  for (const bus::Member& member : members) ranks.emplace_back(rank(member, now), ranks.size());
  std::ranges::sort(ranks);
  std::vector<bus::Member> ordered;
  for (const auto& [its_rank, position] : ranks) ordered.push_back(members[position]);
  return ordered;
}

void ReplicaChoice::avoid(Until& servers, ServerId server, Instant now) {
  if (servers.size() >= kAvoidedMax) std::erase_if(servers, [&](const auto& entry) { return entry.second <= now; });
  if (servers.size() < kAvoidedMax || servers.contains(server)) servers[server] = now + kAvoided;
}

void ReplicaChoice::failed(ServerId server, Instant now) { avoid(avoided_, server, now); }
void ReplicaChoice::slow(ServerId server, Instant now) { avoid(slow_, server, now); }

}  // namespace gfs::client
