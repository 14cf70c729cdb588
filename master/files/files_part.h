// FilesPart: owns everything that clients ask for: names, mounts, objects, queues, events, expiry, backups and the
// supply of shadows.
//
// Owned by Replica, and its Leader by Leadership; lives on their loop.
#pragma once

#include <optional>
#include <vector>

#include "master/cluster/cluster_part.h"
#include "master/files/backup/backup_service.h"
#include "master/files/backup/continuous/continuous_backup.h"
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
#include "master/files/services/log_service.h"
#include "master/files/services/operations_service.h"
#include "master/files/services/policy_service.h"
#include "master/files/services/retention_loop.h"
#include "master/files/services/share_service.h"
#include "master/files/services/snapshot_scheduler.h"
#include "master/files/services/snapshot_service.h"
#include "master/files/services/trash_service.h"
#include "master/files/services/tree_service.h"
#include "master/files/services/written_service.h"
#include "master/files/shadow/shipping_service.h"
#include "master/files/shadow/survivor.h"
#include "master/files/versions/version_service.h"

namespace gfs::master {

class FilesPart {
 public:
  struct Leader;

  explicit FilesPart(ClusterPart& cluster);

  // Fills the empty, locked directory from Settings::restore.
  Task<> restore_directory();
  // After ClusterPart::serve().
  void serve();
  void start(TaskGroup& tasks);
  // Takes the events of the applied ops, on a follower too.
  void note_applied(const std::vector<bus::Event>& applied);
  // Gives the continuous backup a moment to store the last entries.
  Task<> flush();

 private:
  LogPart& log_;
  ClusterPart& cluster_;

  // These exist after serve().
  std::optional<ShippingService> shipping_;
  std::optional<LogEntries> entries_for_people_;  // separate, so that tools do not use up the shadows' reads
  std::optional<LogService> log_service_;
  std::optional<Survivor> survivor_;
  std::optional<ContinuousBackup> continuous_backup_;  // only if one is configured
};

// The pieces that exist only during a term as the leader.
struct FilesPart::Leader {
  Leader(LogPart::Leader& log, ClusterPart::Leader& cluster);

  // After ClusterPart::Leader::serve().
  void serve();
  // Starts the loops that may change the state.
  void start(TaskGroup& tasks);
  // Stops watching the state.
  void stop();
  void note_applied(const std::vector<bus::Event>& applied);

 private:
  void connect_cluster();
  void connect_admin(const MemoryGuard& memory);
  // The machine and the address of this master, for the event that announces it.
  bus::Event describe_leader() const;

  LogPart& log_;
  ClusterPart::Leader& cluster_;
  const Settings& settings_;
  MasterState& state_;
  ServerTable& servers_;
  bus::Endpoint& endpoint_;
  Executor& executor_;
  Journal& journal_;
  Layout& layout_;

 public:
  FileService files;
  TreeService trees;
  RetentionLoop retention;
  OpenInodes open_inodes;
  VersionService versions;
  RestorePause restore_pause;
  ExpiryService expiry;
  TrashService trash;
  PolicyService policies;
  SnapshotService snapshots;
  SnapshotScheduler scheduler;
  WrittenService written;
  ObjectService objects;
  ShareService shares;
  GatewayReports gateways;
  SubtreeLeases subtree_leases;
  Mounts mounts;
  OperationsService operations;
  AdminService admin;
  LiveEvents live;
  LiveSizes live_sizes;
  EventService events;
  QueueService groups;
  BackupService backups;
  ReplicaSearch replica_search;
  JournalMarker journal_marker;
  OverwriteStamper overwrite_stamper;
  OrphanService orphans;
};

}  // namespace gfs::master
