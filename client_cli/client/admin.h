// Admin: the operator's interface to a cluster: servers, repair, garbage collection, scrubbing, masters, logs and keys.
//
// It is the base class of Filesystem, and has the deadlines, retries and errors that filesystem.h describes. Programs
// that only store files do not need it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/runtime/task.h"
#include "bus/bus.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/log.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/masters.h"
#include "bus/messages/client/mount.h"
#include "bus/messages/client/repair.h"
#include "bus/messages/client/scrub.h"
#include "bus/messages/client/snapshot.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "bus/messages/cluster/gossip.h"
#include "bus/messages/keys.h"
#include "bus/messages/monitoring.h"

namespace gfs::client {

class Admin {
 public:
  struct Parts;  // what the calls of a Filesystem share (filesystem_parts.h)

  Admin(const Admin&) = delete;
  Admin& operator=(const Admin&) = delete;
  Parts& parts() { return *parts_; }  // for the rest of this library

  Task<bus::ClusterStatus::Reply> status();
  Task<std::vector<bus::ServerInfo>> servers();

  // Returns this client's metrics in the Prometheus text format.
  std::string metrics() const;

  // The health in words.
  Task<bus::Diagnose::Reply> diagnose();
  // Alerts. `code` is as in bus::MuteAlert. A time of 0 ends a mute.
  Task<> mute(std::string code, Duration time);
  // Confirms the events that a health code reports, or retires its dead services.
  Task<> acknowledge(std::string code);
  Task<std::vector<bus::ListMutes::Mute>> mutes();
  // Sends a test alert. Fails with conflict if no destination is configured, and with io_error if delivery fails.
  Task<> test_alert();

  // Snapshot schedules. A `keep` of 0 ends the schedule, or, if `every` is 0 too, all schedules of the path.
  Task<> set_snapshot_schedule(std::string path, Duration every, std::uint32_t keep);
  Task<std::vector<bus::ListSnapshotSchedules::Schedule>> snapshot_schedules();

  // The sessions of mounts. Evicting one fences it and releases its locks.
  Task<std::vector<bus::ListMounts::Mount>> mounts();
  Task<> evict_mount(std::uint64_t mount);

  // Chunks and leases.
  Task<std::vector<bus::ListChunks::Chunk>> chunks(std::string path);
  Task<bus::FindChunk::Reply> find_chunk(ChunkHandle handle);
  // Describes one server's replica of a chunk. With `verify`, the server reads and checks every byte.
  Task<bus::InspectChunk::Reply> inspect(bus::Address server, ChunkHandle handle, bool verify);
  Task<std::vector<bus::ListLeases::Lease>> leases();
  Task<bus::RevokeLease::Reply> revoke_lease(ChunkHandle handle);

  // Commands and queries for servers and repair (bus/messages/client/repair.h).
  Task<> mark_server(bus::MarkServer ask);
  Task<> forget_server(ServerId server, bool give_up = false);
  // Checks that every node runs the leader's version. conflict: some do not; the message names them.
  Task<> finish_upgrade();
  Task<bus::AskStop::Reply> ask_stop(std::vector<ServerId> servers);
  Task<> set_repair(bus::SetRepair ask);
  Task<bus::ListRepairs::Reply> repairs(std::uint32_t limit);
  Task<bus::ShowBalance::Reply> balance();
  Task<bus::Explain::Reply> explain(bus::Explain ask);

  // Garbage collection of unreferenced replicas: status, operator approval, and restoring or purging the quarantine.
  Task<bus::CollectionStatus::Reply> collection_status();
  Task<bus::AllowCollection::Reply> allow_collection(bus::AllowCollection ask);
  Task<bus::RestoreChunk::Reply> restore_chunk(ServerId server, ChunkHandle handle);
  Task<bus::PurgeQuarantine::Reply> purge_quarantine(bus::PurgeQuarantine ask);
  Task<bus::ListQuarantine::Reply> list_quarantine(bus::Address server, bus::ListQuarantine ask);

  // Query and control the scrubbing of a chunkserver.
  Task<bus::ScrubStatus::Reply> scrub_status(bus::Address server);
  Task<> control_scrub(bus::Address server, bus::ScrubOrder order);

  // The masters of the group; one if the master is alone.
  Task<bus::ListMasters::Reply> masters();
  // `master`: its address, or its id in hex.
  Task<> remove_master(std::string master);
  // Returns the address of the new leader. If `master` is empty, the most up-to-date follower is chosen.
  Task<std::string> transfer_lead(std::string master);
  // One page of a node's gossip view of the others. `of` empty: the master's.
  Task<bus::ListMembers::Reply> members(bus::Address of, bus::ListMembers ask);

  // The master writes a checkpoint now; may take longer than other operations.
  Task<bus::Checkpoint::Reply> checkpoint();
  // One page of the files of the master's log; pass the last segment's first entry as `after` for the next one.
  Task<bus::ViewLog::Reply> view_log(std::uint64_t after = 0);
  // Some entries of the master's log after `after`; none at its end.
  Task<bus::ReadLog::Reply> read_log(std::uint64_t after);

  // Keys of the cluster (bus/messages/keys.h).
  Task<bus::InviteKey::Reply> invite_key(bus::InviteKey ask);
  Task<bus::BeginKeys::Reply> begin_keys();
  Task<bus::RequireKeys::Reply> require_keys();
  Task<bus::ListKeys::Reply> keys();
  Task<bus::RevokeKeys::Reply> revoke_keys(std::string name);
  Task<> renew_key(bus::PublicKey next);

 protected:
  explicit Admin(std::unique_ptr<Parts> parts);
  ~Admin();

  const std::unique_ptr<Parts> parts_;
};

}  // namespace gfs::client
