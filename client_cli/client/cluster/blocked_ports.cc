#include "client_cli/client/cluster/blocked_ports.h"

#include <algorithm>

#include "base/log.h"

namespace gfs::client {

namespace {

constexpr Duration kPortHoldFirst = 30s, kPortHoldMost = 10min;

}  // namespace

void BlockedPorts::note_lost_push(const bus::Member& first_hop, Instant now) {
  if (contains(first_hop, now) || bus_.traffic(first_hop.data).left > 0) return;
  std::erase_if(blocked_, [now](const auto& one) { return now > one.second.until + kPortHoldMost; });
  Hold& hold = blocked_[first_hop.server];
  hold.length = std::clamp(2 * hold.length, kPortHoldFirst, kPortHoldMost);
  hold.until = now + hold.length;
  log::write_limited(log::Level::info, "data_port_unreachable", {{"address", first_hop.data}});
}

void BlockedPorts::rotate(std::vector<bus::Member>& chain, unsigned steps, Instant now) const {
  std::ranges::rotate(chain, chain.begin() + steps % static_cast<unsigned>(chain.size()));
  std::ranges::rotate(chain, std::ranges::find_if(chain, [&](const bus::Member& one) { return !contains(one, now); }));
}

bool BlockedPorts::contains_all(const std::vector<bus::Member>& members, Instant now) const {
  return std::ranges::all_of(members, [&](const bus::Member& one) { return contains(one, now); });
}

bool BlockedPorts::contains(const bus::Member& member, Instant now) const {
  const auto found = blocked_.find(member.server);
  return found != blocked_.end() && now < found->second.until;
}

}  // namespace gfs::client
