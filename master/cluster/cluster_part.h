// ClusterPart: owns everything that deals with machines and replicas: chunkservers, masters and their keys, and the
// layout, repair and collection of chunks.
//
// Owned by Replica, and its Leader by Leadership; lives on their loop.
#pragma once

#include <functional>
#include <optional>

#include "gossip/gossip_service.h"
#include "master/cluster/keys/key_directory.h"
#include "master/cluster/keys/key_service.h"
#include "master/cluster/layout/file_syncer.h"
#include "master/cluster/layout/layout.h"
#include "master/cluster/layout/layout_service.h"
#include "master/cluster/layout/write_barrier.h"
#include "master/cluster/masters/follower_service.h"
#include "master/cluster/masters/masters_service.h"
#include "master/cluster/overload/delay_monitor.h"
#include "master/cluster/packs/open_packs.h"
#include "master/cluster/packs/pack_compactor.h"
#include "master/cluster/packs/pack_service.h"
#include "master/cluster/repair/balance_loop.h"
#include "master/cluster/repair/chunk_census.h"
#include "master/cluster/repair/garbage_collector.h"
#include "master/cluster/repair/repair_loop.h"
#include "master/cluster/repair/shared_goals.h"
#include "master/cluster/servers/decision_broadcast.h"
#include "master/cluster/servers/directory_faults.h"
#include "master/cluster/servers/loss_loop.h"
#include "master/cluster/servers/presence_loop.h"
#include "master/cluster/servers/probes/address_loop.h"
#include "master/cluster/servers/probes/lead_check.h"
#include "master/cluster/servers/probes/port_loop.h"
#include "master/cluster/servers/server_service.h"
#include "master/cluster/space/space_outlook.h"
#include "master/cluster/versions/version_watch.h"
#include "master/log/log_part.h"

namespace gfs::master {

struct ClusterPart {
  // Where others reach this master.
  struct Addresses {
    bus::Address control, gossip;  // as bound
  };
  struct Leader;

  explicit ClusterPart(LogPart& given);

  // After LogPart::serve().
  void serve();
  // `bound` is the bound control address.
  void start(TaskGroup& tasks, const bus::Address& bound);
  // Lets the endpoint connect to the other nodes of `cluster` before this master serves.
  void prepare_calls(ClusterId cluster);

  LogPart& log;
  // The state from which a master without a leader answers; null: it does not. Set by the part above.
  std::function<const MasterState*()> stale_view;

  DirectoryFaults faults;
  ServerTable servers;
  KeyDirectory keys;
  std::optional<FollowerService> following;  // after serve()
};

// The pieces that exist only during a term as the leader.
struct ClusterPart::Leader {
  // `gossip` is null if this master does not gossip.
  Leader(ClusterPart& given, LogPart::Leader& log, bus::Bus* gossip);

  // Registers the handlers, joins the gossip and announces this leader to the chunkservers.
  void serve(TaskGroup& tasks, Addresses addresses);
  // Starts the loops that keep the view of the cluster current.
  void watch(TaskGroup& tasks);
  // Starts the loops that act on it.
  void start(TaskGroup& tasks);
  // Lets the follower's services take over again.
  void stop();
  // Passes on what the applied ops have deleted.
  void note_applied();
  // refused: this master is superseded, or its group has lost entries.
  Result<> check_serving() const;

  ClusterPart& part;
  // Set by the part above, before serve().
  std::function<void(bus::Event)> on_presence;  // a server has come or gone
  std::function<void(const std::string& host, bus::Address address)> on_own_address;

 private:
  // Like check_serving(), and refused if the chunkservers have seen another master or a longer log.
  Result<> check_changing() const;
  void connect_servers();
  void connect_chunks();
  void connect_keys();
  void join_gossip(TaskGroup& tasks);
  // Announces the new leader to the chunkservers that were in contact with it as a follower.
  void take_over();
  void note_host(const std::string& host);
  // Transfers the leadership if this master shares that server's slow link.
  void leave_machine_of(ServerId server);
  Task<> tick();
  Task<> advance_log_for_repairs();
  Task<> count_chunks();

  LogPart& log_;
  const Settings& settings_;
  MasterState& state_;
  ServerTable& servers_;
  bus::Endpoint& endpoint_;
  Executor& executor_;
  Journal& journal_;
  bus::Bus* const gossip_bus_;
  Addresses addresses_;

 public:
  ChunkCensus census;
  DecisionLog decisions;
  ServerProbe probe;
  AddressProbe address_probe;
  AddressLoop address_checks;
  PortLoop port_checks;
  LeadCheck lead;
  Layout layout;
  LayoutService layouts;
  FileSyncer syncer;
  WriteBarrier barrier;
  PackService packs;
  OpenPacks open_packs;
  PackCompactor compactor;
  SharedGoals shared_goals;
  ServerService registrar;
  GarbageCollector collector;
  CopyOrders copies;
  RepairLoop repair;
  BalanceLoop balance;
  SpaceOutlook outlook;
  VersionWatch version_watch;
  KeyService keys;
  MastersService masters;
  std::optional<gossip::GossipService> members;  // these three: after serve(), if this master gossips
  std::optional<LossLoop> losses;
  std::optional<DecisionBroadcast> broadcast;
  PresenceLoop presences;
  DelayMonitor delays;
};

}  // namespace gfs::master
