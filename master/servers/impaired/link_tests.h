// LinkTests: finds the server whose link holds up a chain.
//
// Every member behind a slow hop is late, and so are all members if the client is slow or the network is full. Latencies
// therefore cannot name the culprit. When writers have waited for the network for some time, three servers measure their
// links against each other instead. A link must be slow in two tests in a row, and is then tested until it has recovered.
//
// The tests add load, so only one search runs at a time, and searches that find nothing become rarer.
//
// Owned by DelayMonitor; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "bus/endpoint.h"
#include "master/layout/member_health.h"
#include "master/servers/server_table.h"

namespace gfs::master {

class LinkTests {
 public:
  static constexpr Duration kDelayedFor = 30s, kPauseFirst = 1min, kPauseMost = 4min;

  using OnSlow = std::function<void(ServerId)>;
  LinkTests(bus::Endpoint& endpoint, ServerTable& servers, const MemberHealth& health, OnSlow on_slow)
      : endpoint_(endpoint), servers_(servers), health_(health), on_slow_(std::move(on_slow)) {}

  // The writers of a chunk with these members are waiting for the network.
  void note_delay(const std::vector<ServerId>& members);

 private:
  using Link = ImpairedServers::Link;

  Instant now() const { return endpoint_.executor().now(); }
  Task<> search(std::vector<ServerId> members);
  Task<> follow(ServerId suspect);
  // Tests the first three of these servers, or adds others.
  Task<std::optional<Link>> find_slow(std::vector<ServerId> servers);

  bus::Endpoint& endpoint_;
  ServerTable& servers_;
  const MemberHealth& health_;
  const OnSlow on_slow_;

  Instant delayed_since_{}, delayed_until_{};
  Instant next_search_{};
  Duration pause_ = kPauseFirst;
  std::set<ServerId> followed_;
  TaskGroup searching_, following_;
};

}  // namespace gfs::master
