// ConfigureService: carries out the master's order to be the primary of a configuration, and activates its version.
//
//   prepare   promise the version here and on every member, which fences off older ones; each member reports its state
//   choose    take the most advanced member that counts as the base (reconcile.h)
//   resync    every member that differs from the base copies the difference, this server included
//   adopt     every member adopts the version, durably: it is active, and serials begin at 1
//
// An unwritten chunk (`virgin` in the message) is empty everywhere, so it only needs to be adopted, unless an earlier
// version was tried. If a step fails, the order fails and names the member. Completed steps stay, and the next order,
// for this version or a later one, continues from there.
//
// A process activates a (chunk, version) at most once; repeated orders join the running activation. If this server
// adopted the version in an earlier process, the order is refused (conflict): the last serial may have been lost with
// that process, so the master grants the next version.
//
// A frozen version takes no more mutations, from its activation or from a later order on. The order is answered when
// all members have everything that was ordered before. A version stays frozen: an order for the same version without
// `frozen` is refused (conflict), however late it comes.
//
// Owned by ChunkServer; lives on its executor's thread. An activation goes on if the connection of its order is lost.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "chunkserver/primary/primary_order.h"
#include "chunkserver/repair/resync.h"
#include "chunkserver/replica/reconcile.h"
#include "chunkserver/replica/replica.h"

namespace gfs::chunkserver {

class ConfigureService {
 public:
  ConfigureService(bus::Endpoint& endpoint, DiskSet& disks, Replica& replica, Resync& copies, PrimaryOrder& order,
                   ServerId self)
      : endpoint_(endpoint), disks_(disks), replica_(replica), copies_(copies), order_(order), self_(self) {}

  Task<bus::Configure::Reply> configure(bus::Configure ask, bus::Caller caller);

  // Called when a resync has completed an overwrite that was never committed. May be empty.
  std::function<void(ChunkHandle)> on_overwritten;

 private:
  using Key = std::pair<ChunkHandle, Version>;

  Result<> check(const bus::Configure& ask) const;
  Result<> may_lead(const bus::Configure& ask) const;
  Task<> run(bus::Configure ask);
  // Promises the version on every member; returns their states, in the order of ask.members.
  Task<std::vector<MemberState>> prepare(bus::Configure ask);
  Task<bus::PrepareVersion::Reply> prepare_there(bus::Member member, bus::PrepareVersion ask);
  // The state that all members have, and the members with bad blocks.
  struct Settled {
    bus::ReplicaState state;
    std::vector<ServerId> damaged;
  };
  Task<Settled> settle(bus::Configure ask, std::vector<MemberState> states);
  // Brings all members to the state of the base.
  Task<Settled> make_equal(bus::Configure ask, std::vector<MemberState> states);
  Task<bus::MakeEqual::Reply> make_equal_there(bus::Member member, bus::MakeEqual ask);
  Task<> adopt(bus::Configure ask, bus::ReplicaState base);
  Task<> adopt_there(bus::Member member, bus::AdoptVersion ask);
  // The error for the order. It names each member that failed and its reason, in `why` and in the message.
  Error failed(const bus::Configure& ask, const char* what, const std::vector<bus::Member>& members,
               const std::vector<Result<>>& results) const;
  std::string name_of(const bus::Member& member) const;

  bus::Endpoint& endpoint_;
  DiskSet& disks_;
  Replica& replica_;
  Resync& copies_;
  PrimaryOrder& order_;
  ServerId self_;
  std::map<ChunkHandle, Version> adopted_here_;  // versions adopted by this process but not active yet
  SingleFlight<Key> activations_;
};

}  // namespace gfs::chunkserver
