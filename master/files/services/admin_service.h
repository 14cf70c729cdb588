// AdminService: identity and health of the cluster: hello, servers, status, chunks, leases. It can start a checkpoint.
//
// Owned by Master; lives on its loop. Changes no state.
#pragma once

#include <string>

#include "bus/endpoint.h"
#include "bus/messages/client/master.h"
#include "gossip/gossip_service.h"
#include "master/cluster/layout/chunk_activator.h"
#include "master/cluster/repair/chunk_census.h"
#include "master/cluster/repair/garbage_collector.h"
#include "master/cluster/repair/repair_loop.h"
#include "master/cluster/servers/cluster_space.h"
#include "master/cluster/servers/directory_faults.h"
#include "master/cluster/space/space_outlook.h"
#include "master/cluster/versions/version_watch.h"
#include "master/log/checkpoint/checkpointer.h"
#include "master/log/consensus/raft_driver.h"
#include "master/log/journal/disk_watch.h"
#include "master/log/journal/log_reserve.h"
#include "master/log/journal/log_store.h"
#include "master/state/deletion/deletion_warnings.h"

namespace gfs::master {

class AdminService {
 public:
  struct Settings {
    std::uint32_t replicas = 3;  // the default of new files
    Duration lease = 60s;
    std::uint64_t trash_items = 1'000'000;  // more count as a full trash
    std::uint32_t minimum_for_writing = 2;
  };

  AdminService(const MasterState& state, const ServerTable& servers, const LogStore& log, ChunkCensus& census,
               const ChunkActivator& activator, Checkpointer& checkpointer, const GarbageCollector& collector,
               const LogReserve& reserve, const RepairLoop& repair, SpaceOutlook& outlook, Settings settings)
      : state_(state),
        servers_(servers),
        log_(log),
        census_(census),
        activator_(activator),
        checkpointer_(checkpointer),
        collector_(collector),
        reserve_(reserve),
        repair_(repair),
        outlook_(outlook),
        settings_(settings) {}

  void serve(bus::Endpoint& endpoint);
  void set_address(std::string address) { address_ = std::move(address); }
  // Where other machines reach this one.
  void set_host(std::string host) { host_ = std::move(host); }
  // Without it, nothing is known of the programs of others.
  void set_members(const gossip::GossipService& members) { members_ = &members; }
  void show_group(const RaftDriver& group) { group_ = &group; }
  // Outlives this.
  void watch_disk(const DiskWatch& disk) { disk_ = &disk; }
  void watch_directories(const DirectoryFaults& faults) { faults_ = &faults; }
  void watch_versions(const VersionWatch& versions) { versions_ = &versions; }
  const VersionWatch& versions() const { return *versions_; }
  void watch_memory(const MemoryGuard& memory) { memory_ = &memory; }
  void watch_schedules(std::function<bool()> failing) { schedule_fails_ = std::move(failing); }
  // `codes` returns further health codes, such as those of the users' work, perhaps several times each.
  void watch_codes(std::function<std::vector<std::string_view>()> codes) { more_codes_ = std::move(codes); }
  void watch_deletions(std::function<std::vector<DeletionWarning>()> warnings) { deletions_ = std::move(warnings); }
  std::vector<DeletionWarning> deletions() const { return deletions_ ? deletions_() : std::vector<DeletionWarning>(); }
  // The number of servers that a new chunk needs.
  std::size_t needed_for_writing() const;
  // The servers on which more space would let repair continue.
  std::set<ServerId> short_of_space() const { return outlook_.due(now()).short_of_space; }
  // False while a new leader's status may say OK only because a server has not reported its replicas.
  bool has_counted_reports() const { return census_.has_counted_reports(); }
  // Of the servers that are up.
  ClusterSpace space(std::uint64_t expected = 0) const;

  Task<bus::Hello::Reply> hello(bus::Hello ask, bus::Caller caller);
  Task<bus::ListServers::Reply> list_servers(bus::ListServers ask, bus::Caller caller);
  Task<bus::ClusterStatus::Reply> status(bus::ClusterStatus ask, bus::Caller caller);
  Task<bus::ListChunks::Reply> list_chunks(bus::ListChunks ask, bus::Caller caller);
  Task<bus::FindChunk::Reply> find_chunk(bus::FindChunk ask, bus::Caller caller);
  Task<bus::ListLeases::Reply> list_leases(bus::ListLeases ask, bus::Caller caller);
  Task<bus::Checkpoint::Reply> checkpoint(bus::Checkpoint ask, bus::Caller caller);

 private:
  bus::ClusterStatus::Space divide_space(std::uint64_t used);
  Instant now() const { return endpoint_->executor().now(); }
  bus::ListChunks::Chunk describe(InodeId file, ChunkHandle handle, const Chunk& chunk) const;
  // Of its program; empty: not known.
  std::string version_of(ServerId server) const;
  // The state as operators see it: their marks come first.
  std::string shown_state(ServerId server) const;
  std::string holder_state(ServerId server, ChunkHandle handle, const Chunk& chunk) const;

  const MasterState& state_;
  const ServerTable& servers_;
  const LogStore& log_;
  ChunkCensus& census_;
  const ChunkActivator& activator_;
  Checkpointer& checkpointer_;
  const GarbageCollector& collector_;
  const LogReserve& reserve_;
  const RepairLoop& repair_;
  SpaceOutlook& outlook_;
  const Settings settings_;
  const DirectoryFaults* faults_ = nullptr;
  const DiskWatch* disk_ = nullptr;
  const MemoryGuard* memory_ = nullptr;
  const RaftDriver* group_ = nullptr;
  const VersionWatch* versions_ = nullptr;
  std::function<bool()> schedule_fails_;
  std::function<std::vector<std::string_view>()> more_codes_;
  std::function<std::vector<DeletionWarning>()> deletions_;
  std::string address_;
  std::string host_;
  const gossip::GossipService* members_ = nullptr;
  bus::Endpoint* endpoint_ = nullptr;
};

}  // namespace gfs::master
