#include "master/cluster/servers/impaired_servers.h"

#include <algorithm>
#include <vector>

#include "base/log.h"

namespace gfs::master {

namespace {

constexpr Duration kDiskReportValid = 10s;
constexpr Duration kRelapseWithin = 10min;
constexpr Duration kOneIncident = 10s;
constexpr int kRelapsesMax = 6;

}  // namespace

void ImpairedServers::note_disk(ServerId server, Duration latency, bool impaired, Instant now) {
  disks_[server] = {latency, now};
  if (!impaired) return;
  std::vector<Duration> others;
  for (const auto& [other, disk] : disks_) {
    if (other != server && disk.latency > Duration::zero() && now < disk.at + kDiskReportValid)
      others.push_back(disk.latency);
  }
  std::ranges::sort(others);
  if (others.empty() || latency < kDiskTimes * others[others.size() / 2]) return;
  impair(server, kDiskHold, fmt::format("its disk takes {} ms for an operation", to_ms(latency)), now);
}

std::optional<ImpairedServers::Link> ImpairedServers::slow_link(Links links) {
  std::ranges::sort(links, {}, &Link::rate);
  const bool slow = links[0].rate < kSlowLink && links[1].rate > kLinkTimes * links[0].rate;
  return slow ? std::optional(links[0]) : std::nullopt;
}

void ImpairedServers::note_slow_link(Link link, Instant now, Duration hold) {
  impair(link.server, hold, fmt::format("its network link carries only {} kbit/s", link.rate * 8 / 1000), now);
}

// A link test cannot measure a link that drops large packets.
void ImpairedServers::note_dropped(ServerId server, Instant now) {
  if (!blocked_.empty()) return;  // a blocked port explains it, and may be that of the server that reported this one
  Instant& last = dropped_.try_emplace(server, now).first->second;
  if (now - last < kOneIncident) return;
  if (now - last < kRelapseWithin)
    impair(server, kLinkHold, "it answers, but data does not reach it; check the MTU and the errors of its link", now);
  last = now;
}

void ImpairedServers::set_blocked(std::map<ServerId, Blockage> blocked) {
  for (const auto& [server, blockage] : blocked) {
    const auto before = blocked_.find(server);
    if (before == blocked_.end() || before->second.what != blockage.what)
      log::warn("port_blocked", {{"server", server}, {"why", "it " + blockage.what}, {"avoided", blockage.avoided}});
  }
  for (const auto& [server, blockage] : blocked_) {
    if (!blocked.contains(server)) log::info("port_block_ended", {{"server", server}});
  }
  blocked_ = std::move(blocked);
}

void ImpairedServers::forget(ServerId server) {
  blocked_.erase(server);
  dropped_.erase(server);
  disks_.erase(server);
  verdicts_.erase(server);
}

bool ImpairedServers::is_slow(ServerId server, Instant now) const {
  const auto found = verdicts_.find(server);
  return found != verdicts_.end() && now < found->second.until;
}

std::string ImpairedServers::why(ServerId server, Instant now) const {
  if (is_slow(server, now)) return verdicts_.at(server).why;
  return is_avoided_for_port(server) ? "a port is blocked" : "";
}

bool ImpairedServers::is_avoided_for_port(ServerId server) const {
  const auto found = blocked_.find(server);
  return found != blocked_.end() && found->second.avoided;
}

std::size_t ImpairedServers::count(Instant now) const {
  const auto slow = std::ranges::count_if(verdicts_, [now](const auto& one) { return now < one.second.until; });
  const auto only_blocked =
      std::ranges::count_if(blocked_, [&](const auto& one) { return one.second.avoided && !is_slow(one.first, now); });
  return static_cast<std::size_t>(slow + only_blocked);
}

void ImpairedServers::impair(ServerId server, Duration hold, std::string why, Instant now) {
  const bool begins = !is_slow(server, now);
  if (begins && count(now) >= std::max<std::size_t>(disks_.size() / 4, 1)) return;
  const auto [place, first] = verdicts_.try_emplace(server);
  Verdict& verdict = place->second;
  if (begins) {
    verdict.relapses = first || now > verdict.until + kRelapseWithin ? 0 : std::min(verdict.relapses + 1, kRelapsesMax);
    log::warn("server_impaired", {{"server", server}, {"why", why}});
  }
  verdict.until = std::max(verdict.until, now + std::min(hold * (1 << verdict.relapses), kHoldMost));
  verdict.why = std::move(why);
}

}  // namespace gfs::master
