// StateTables: the tables of the master's state. Only ops change them (state_update.h), and checkpoints store them.
//
// Pure. Owned by MasterState.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "bus/messages/cluster/masters.h"
#include "master/state/alerts.h"
#include "master/state/backup/restore_point.h"
#include "master/state/chunks/chunk_table.h"
#include "master/state/client_sessions.h"
#include "master/state/cursors.h"
#include "master/state/deletion/deletion_records.h"
#include "master/state/directives.h"
#include "master/state/expiry/expiry_rules.h"
#include "master/state/keys/key_table.h"
#include "master/state/loss_table.h"
#include "master/state/mounts/mount_sessions.h"
#include "master/state/namespace/namespace.h"
#include "master/state/namespace/undeletes.h"
#include "master/state/ops/server_ops.h"
#include "master/state/packs/pack_holds.h"
#include "master/state/queues/consumer_groups.h"
#include "master/state/queues/directory_groups.h"
#include "master/state/snapshot_schedules.h"
#include "master/state/unfinished_cuts.h"
#include "master/state/versions/write_claims.h"
#include "master/state/work/work_records.h"

namespace gfs::master {

// A chunkserver that the cluster knows, alive or not.
struct KnownServer {
  std::string control, data, rack;
  std::string name = {};  // empty: an older program registered it
  bool operator==(const KnownServer&) const = default;
};

struct StateTables {
  std::uint64_t epoch = 1;
  std::uint32_t level = 1;
  ChunkHandle last_handle;
  Namespace names;
  ChunkTable chunks;
  ClientSessions sessions;
  std::map<ServerId, KnownServer> servers;
  std::map<ServerId, Presence> absent;  // lost or left
  std::map<ServerId, std::vector<SeenDisk>> disks;
  Directives directives;
  Alerts alerts;
  PackHolds pack_holds;
  SnapshotSchedules schedules;
  Cursors cursors;
  ConsumerGroups groups;
  DirectoryGroups directory_groups;
  MountSessions mounts;
  std::vector<bus::MasterInfo> masters;
  KeyTable keys;
  LossTable losses;
  ExpiryRules expiry;
  DeletionRecords deletions;
  RestorePoint restored;
  WriteClaims claims;
  Undeletes undeletes;
  UnfinishedCuts cuts;
  WorkRecords work;
  WallMs order_lead = 0;              // of the order clock over the master's time (write_order.h)
  std::uint64_t confirmed_epoch = 1;  // by ConfirmEpochOp
};

}  // namespace gfs::master
