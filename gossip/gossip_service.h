// GossipService: runs the gossip protocol of one member on a bus of its own, so that bulk data never delays it.
//
// It drives a Swim: it sends Swim's messages as casts, passes received ones to it, and wakes it when a timer is due.
// Once a second it updates the load of its process.
//
// Owned by a server's composition root, which declares it before its endpoint's users; lives on its executor.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/runtime/executor.h"
#include "bus/endpoint.h"
#include "gossip/swim.h"

namespace gfs::gossip {

// Members are pinged in turn: the number of open connections must not grow with the cluster.
inline bus::BusLimits bus_limits() {
  bus::BusLimits limits;
  limits.unused = 5s;
  return limits;
}

std::string_view name_of(MemberStatus status);

class GossipService {
 public:
  struct Settings {
    bus::Address listen = {};
    bus::Address advertise = {};  // empty: as bound
    Swim::Settings swim = {};
    std::uint32_t protocol = bus::kProtocolVersion;  // members with different numbers ignore each other
  };
  struct Load {
    std::uint64_t used = 0, free = 0;
    std::uint64_t served = 0;  // requests, since the process began
  };

  // `self`: node, role, rack, program; and the address, if the bus listens already.
  GossipService(Executor& executor, Random& random, bus::Bus& bus, MemberRecord self, Settings settings);
  ~GossipService();

  // Opens the bus. in_use, invalid_argument.
  Result<> listen();
  // Where others reach this machine, for a member that listens on a wildcard.
  void set_host(const std::string& host);
  // Once, when the bus listens. Earlier messages are not answered.
  void begin(ClusterId cluster);
  void set_seeds(std::vector<bus::Address> seeds);
  // Called once a second.
  void set_load(std::function<Load()> load) { load_ = std::move(load); }
  // Called for each change of a member's status.
  void on_change(std::function<void(const Change&)> observer) { observer_ = std::move(observer); }
  // Spreads a master's decision on a member. False: the id is unknown.
  bool announce(NodeId node, Verdict verdict);
  // Pings it, and asks others to ping it, at once.
  void ask_about(NodeId node);
  // Sends that this member leaves, and waits 50 ms for the messages to go out.
  Task<> leave();

  const Swim* swim() const { return swim_ ? &*swim_ : nullptr; }  // null before begin()

  // On the control conversation, for other members and for operators. unavailable: it has not begun.
  void serve(bus::Endpoint& control);
  Task<bus::FindMembers::Reply> find_members(bus::FindMembers ask, bus::Caller caller);
  Task<bus::ListMembers::Reply> list_members(bus::ListMembers ask, bus::Caller caller);

  Task<bus::Done> ping(bus::Ping message, bus::Caller caller);
  Task<bus::Done> ack(bus::Ack message, bus::Caller caller);
  Task<bus::Done> probe_for(bus::ProbeFor message, bus::Caller caller);
  Task<bus::Done> nack(bus::Nack message, bus::Caller caller);
  Task<bus::Done> exchange(bus::Exchange message, bus::Caller caller);

 private:
  void receive(const Message& message, const bus::Caller& caller);
  void advance();
  void flush();
  void set_timer();
  void update_load();

  // Set once.
  Executor& executor_;
  Random& random_;
  bus::Bus& bus_;
  MemberRecord self_;
  const Settings settings_;
  std::function<Load()> load_;
  std::function<void(const Change&)> observer_;

  // State.
  bus::Address listens_;  // or what is advertised instead
  bus::Endpoint endpoint_;
  std::optional<Swim> swim_;
  std::vector<bus::Address> seeds_;
  TimerId timer_ = 0;
  Instant timer_at_{};
  Instant next_load_{}, last_load_{};
  std::uint64_t served_ = 0;
  std::uint64_t last_verdict_ = 0;
};

}  // namespace gfs::gossip
