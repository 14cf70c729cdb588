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
#include "bus/messages/cluster/link_test.h"
#include "master/cluster/layout/member_health.h"
#include "master/cluster/servers/server_table.h"

namespace gfs::master {

class LinkTests {
 public:
  static constexpr Duration kPauseFirst = 1min, kPauseMost = 4min;
  // Before a search. There is a suspect if the delayed chunks have exactly one member in common.
  static constexpr Duration kDelayedFor = 30s, kDelayedWithSuspect = 10s;

  using Link = ImpairedServers::Link;
  using OnSlow = std::function<void(ServerId)>;
  LinkTests(bus::Endpoint& endpoint, ServerTable& servers, const MemberHealth& health, OnSlow on_slow)
      : endpoint_(endpoint), servers_(servers), health_(health), on_slow_(std::move(on_slow)) {}

  // The writers of a chunk with these members are waiting for the network.
  void note_delay(const std::vector<ServerId>& members);
  // From a heartbeat. A new leader takes over the results of its predecessor's tests.
  void note_earlier_result(Link link);

 private:
  Instant now() const { return endpoint_.executor().now(); }
  Task<> search(std::vector<ServerId> members);
  void begin_following(ServerId suspect);
  Task<> follow(ServerId suspect);
  // Tests the first three of these servers, or adds others.
  Task<std::optional<Link>> find_slow(std::vector<ServerId> servers);
  Task<bus::TestLink::Reply> test(ServerId id, bus::TestLink ask);

  bus::Endpoint& endpoint_;
  ServerTable& servers_;
  const MemberHealth& health_;
  const OnSlow on_slow_;

  Instant delayed_since_{}, delayed_until_{};
  std::vector<ServerId> common_;  // the members of every chunk that was delayed in that time
  std::map<ServerId, std::uint64_t> earlier_rates_;
  bool has_tested_ = false;
  Instant next_search_{};
  Duration pause_ = kPauseFirst;
  std::set<ServerId> followed_;
  TaskGroup searching_, following_;
};

}  // namespace gfs::master
