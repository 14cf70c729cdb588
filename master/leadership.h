// Leadership: the components that exist only on the leader. They make all decisions, and serve clients and
// chunkservers.
//
// It is created when this master is elected and destroyed when it loses the leadership, so its in-memory state never
// outlives a term. A single master keeps it for its whole run. Owned by Master; lives on its loop.
#pragma once

#include <memory>
#include <optional>

#include "base/monitoring/sheet.h"
#include "gossip/gossip_service.h"
#include "master/cluster/keys/key_service.h"
#include "master/cluster/layout/layout.h"
#include "master/cluster/layout/layout_service.h"
#include "master/cluster/masters/masters_service.h"
#include "master/cluster/overload/delay_monitor.h"
#include "master/cluster/packs/open_packs.h"
#include "master/cluster/packs/pack_compactor.h"
#include "master/cluster/packs/pack_service.h"
#include "master/cluster/repair/balance_loop.h"
#include "master/cluster/repair/garbage_collector.h"
#include "master/cluster/repair/repair_loop.h"
#include "master/cluster/repair/shared_goals.h"
#include "master/cluster/servers/decision_broadcast.h"
#include "master/cluster/servers/loss_loop.h"
#include "master/cluster/servers/presence_loop.h"
#include "master/cluster/servers/probes/address_loop.h"
#include "master/cluster/servers/probes/lead_check.h"
#include "master/cluster/servers/probes/port_loop.h"
#include "master/cluster/servers/server_service.h"
#include "master/files/backup/backup_service.h"
#include "master/files/backup/journal_marker.h"
#include "master/files/backup/orphan_service.h"
#include "master/files/backup/overwrite_stamper.h"
#include "master/files/backup/replica_search.h"
#include "master/files/events/event_service.h"
#include "master/files/expiry/expiry_service.h"
#include "master/files/mounts/mounts.h"
#include "master/files/objects/gateway_reports.h"
#include "master/files/objects/object_service.h"
#include "master/files/queues/queue_service.h"
#include "master/files/services/admin_service.h"
#include "master/files/services/file_service.h"
#include "master/files/services/live_sizes.h"
#include "master/files/services/operations_service.h"
#include "master/files/services/policy_service.h"
#include "master/files/services/retention_loop.h"
#include "master/files/services/share_service.h"
#include "master/files/services/snapshot_scheduler.h"
#include "master/files/services/snapshot_service.h"
#include "master/files/services/trash_service.h"
#include "master/files/services/tree_service.h"
#include "master/files/services/written_service.h"
#include "master/files/versions/version_service.h"
#include "master/health/alerts/alert_service.h"
#include "master/health/web/overview_service.h"
#include "master/health/web/page_service.h"
#include "master/health/work/work_reports.h"
#include "master/log/journal/journal.h"
#include "master/replica.h"

namespace gfs::master {

AlertService::Settings alert_settings(const Settings& settings);

class Leadership {
 public:
  // Where others reach this master.
  struct Addresses {
    bus::Address control, gossip;  // as bound
  };

  Leadership(Replica& replica, bus::Bus* gossip, std::function<void(Error)> fatal);
  ~Leadership();

  // Checks whether another master has replaced this one. A single master calls it before it listens.
  Task<> check() { co_await lead_.ask_first(); }
  // Starts to serve clients and chunkservers, and starts the background loops.
  void start(Addresses addresses);
  // Commits what is queued for the log.
  Task<> close();
  Task<> leave_gossip();
  // refused: this master is superseded, or its group has lost entries. It then serves clients only what they need to
  // find out why.
  Result<> check_serving() const;

  // For monitoring: the cluster as this master sees it.
  Task<> observe(Sheet& sheet);
  Task<bus::ClusterStatus::Reply> status() { return admin_.status({}, {}); }
  Task<bus::AskOverview::Reply> for_page(bus::AskOverview ask) { return overview_.overview(ask, {}); }
  Task<bus::ViewPage::Reply> for_page(bus::ViewPage ask) { return page_.view(std::move(ask), {}); }

 private:
  void serve();
  void guard();
  void watch_work();
  // For files; nullopt while some servers have not reported theirs.
  std::optional<std::uint64_t> free_space();
  Task<std::vector<std::string>> older_clients();
  void join_gossip(Addresses addresses);
  // Transfers the leadership if this master shares that server's slow link.
  void leave_machine_of(ServerId server);
  // Announces the new leader to the chunkservers that were in contact with it as a follower.
  void take_over();
  // The machine and the address of this master, for the event that announces it.
  bus::Event describe_leader() const;
  // Adds the time without a quorum that this election has ended to the events of the web page.
  void note_outage();
  void note_host(const std::string& host);
  Task<> tick();
  Task<> advance_log_for_repairs();
  Task<> count_chunks();
  // Passes on what the applied ops have deleted.
  void note_deletions();

  Replica& replica_;
  const Settings& settings_;
  bus::Bus* gossip_bus_;  // null: this master does not gossip
  Addresses addresses_;
  MasterState& state_;
  ServerTable& servers_;
  bus::Endpoint& endpoint_;
  Executor& executor_;

  MemoryGuard memory_;
  Journal journal_;
  ChunkCensus census_;
  DecisionLog decisions_;
  ServerProbe probe_;
  AddressProbe address_probe_;
  AddressLoop address_checks_;
  PortLoop port_checks_{state_, servers_, endpoint_};
  LeadCheck lead_;
  FileService files_;
  TreeService trees_;
  RetentionLoop retention_;
  OpenInodes open_inodes_{executor_};
  VersionService versions_{state_, journal_, executor_};
  RestorePause restore_pause_;
  ExpiryService expiry_;
  TrashService trash_;
  PolicyService policies_;
  Layout layout_;
  LayoutService layouts_;
  SnapshotService snapshots_;
  SnapshotScheduler scheduler_;
  FileSyncer syncer_;
  WriteBarrier barrier_{state_, journal_, servers_, layout_, syncer_, endpoint_};
  WrittenService written_;
  PackService packs_;
  OpenPacks open_packs_;
  ObjectService objects_;
  ShareService shares_{state_, journal_, layout_, executor_};
  GatewayReports gateways_{executor_};
  PackCompactor compactor_;
  SharedGoals shared_goals_{executor_, state_, journal_};
  ServerService registrar_;
  GarbageCollector collector_;
  CopyOrders copies_;
  RepairLoop repair_;
  BalanceLoop balance_;
  SpaceOutlook outlook_;
  SubtreeLeases subtree_leases_{state_, *replica_.group, open_inodes_, endpoint_};
  Mounts mounts_;
  OperationsService operations_;
  AdminService admin_;
  LiveEvents live_{executor_, endpoint_.random(), replica_.events, [this] { return describe_leader(); }};
  LiveSizes live_sizes_{state_, servers_, layout_, live_, endpoint_};
  EventService events_;
  QueueService groups_;
  WorkMonitor work_{executor_, {state_, journal_, replica_.events, groups_.monitor(), live_, live_sizes_, [this] {
                                  return free_space();
                                }}};
  WorkReports work_reports_{state_, journal_, work_};
  KeyService keys_;
  BackupService backups_;
  ReplicaSearch replica_search_;
  JournalMarker journal_marker_{state_, servers_, layout_.copies, endpoint_};
  OverwriteStamper overwrite_stamper_{state_, servers_, layout_, backups_, endpoint_};
  OrphanService orphans_;
  MastersService masters_;
  HealthService health_;
  AlertService alerts_;
  OverviewService overview_;
  PageService page_;
  std::optional<gossip::GossipService> members_;
  std::optional<LossLoop> losses_;
  std::optional<DecisionBroadcast> broadcast_;
  PresenceLoop presences_;
  DelayMonitor delays_{state_, servers_, layout_, endpoint_, [this](ServerId server) { leave_machine_of(server); }};
  TaskGroup group_;
};

}  // namespace gfs::master
