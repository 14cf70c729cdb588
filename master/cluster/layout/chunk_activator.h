// ChunkActivator: makes a chunk's configuration active, so that clients can write to the chunk.
//
//   log     the configuration is durable before a server hears of it (Reconfigurer)
//   order   the primary fences the members, resyncs them and has them adopt the version: it is active
//   log     the activation, before any client learns where to write
//
// Each step may be lost or repeated: Configure is idempotent, and configurations change by compare and swap only. One
// attempt runs for each chunk; other tasks that need the chunk join it.
//
// A chunk that several files share, or that a snapshot needs, is frozen: its version is active but takes no mutation.
// The exception is an open pack, which grows behind the parts that its files have.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "base/runtime/single_flight.h"
#include "base/runtime/task_group.h"
#include "master/cluster/layout/active_versions.h"
#include "master/cluster/layout/member_failures.h"
#include "master/cluster/layout/member_health.h"
#include "master/cluster/layout/primary_orders.h"
#include "master/cluster/layout/reconfigurer.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class ChunkActivator {
 public:
  ChunkActivator(const MasterState& state, Journal& journal, ServerTable& servers, MemberHealth& health,
                 PrimaryOrders& orders, ActiveVersions& active, Reconfigurer& reconfigurer, MemberFailures& failures,
                 const RestorePlanner& restores, Executor& executor, Duration suspect_after)
      : state_(state),
        journal_(journal),
        servers_(servers),
        health_(health),
        orders_(orders),
        active_(active),
        reconfigurer_(reconfigurer),
        failures_(failures),
        restores_(restores),
        executor_(executor),
        suspect_after_(suspect_after) {}

  // Makes the chunk's configuration active, or another one if need be. `failed`: a client could not use this version.
  Task<> activate(ChunkHandle handle, Version failed = {});
  // The same for repair: a version that cannot be made active for some time is replaced by the next one, and no server
  // joins that needs its space for writers.
  Task<> settle(ChunkHandle handle);
  // Activates the next version, unless an attempt for this chunk is already running.
  Task<> renew(ChunkHandle handle) { return join_attempt(handle, {.renew = true}); }
  // For ChunkCreator: activates the first version of a chunk that is not logged yet, and returns the sessions in which
  // its members have adopted it. After the commit, conclude_unlogged() records that, or releases a refused chunk.
  using Sessions = std::map<ServerId, SessionId>;
  Task<Sessions> activate_unlogged(ChunkHandle handle, Chunk chunk);
  Task<> conclude_unlogged(ChunkHandle handle, Chunk chunk, Sessions sessions);
  // Adds a member, which joins, and makes that configuration active.
  Task<> add_member(ChunkHandle handle, ServerId learner);
  // `reserved` returns the servers that have no room for a background copy of the chunk at this moment.
  using Reserved = std::function<std::vector<ServerId>(ChunkHandle, const Chunk&)>;
  void spare_reserves(Reserved reserved) { reserved_ = std::move(reserved); }

  // For a chunk that has writers: logs a configuration without its impaired members, if it can spare them.
  Task<> drop_impaired(ChunkHandle handle);
  // Whether that was asked for so recently that an impaired server should not join.
  bool has_writers(ChunkHandle handle) const { return written_.contains(handle, now()); }

  // Active and open for writes; or active and frozen. Returns early if the other one is needed by now, or the chunk
  // is gone, so the caller must look again. The file may have another chunk in its place.
  Task<> make_writable(ChunkHandle handle, Version failed = {});
  // This closes an open pack.
  Task<> make_frozen(ChunkHandle handle) {
    close_pack(handle);
    return make_ready(handle, {}, true);
  }

  // The chunk's version is active, as far as the master knows, and nothing asks for another one.
  bool is_active(ChunkHandle handle, const Chunk& chunk) const;
  // `chunk`: as it is now.
  bool must_be_frozen(ChunkHandle handle, const Chunk& chunk) const;
  // No version of these chunks takes mutations until the same handles are given to allow_writes(). Counted.
  void forbid_writes(const std::vector<ChunkHandle>& chunks) { frozen_.insert(chunks.begin(), chunks.end()); }
  void allow_writes(const std::vector<ChunkHandle>& chunks) {
    for (ChunkHandle chunk : chunks) frozen_.erase(frozen_.find(chunk));
  }
  // The same for the chunks of all files in a tree. Counted.
  void close_tree(InodeId head) { closed_trees_.insert(head); }
  void open_tree(InodeId head) { closed_trees_.erase(closed_trees_.find(head)); }
  bool is_in_closed_tree(InodeId inode) const;
  // The same for the chunks of one file. Counted.
  void close_file(InodeId file) { closed_files_.insert(file); }
  void open_file(InodeId file) { closed_files_.erase(closed_files_.find(file)); }
  // `opened` is called with the file of a chunk whenever that chunk may begin to take mutations.
  void on_opened(std::function<void(InodeId file)> opened) { opened_ = std::move(opened); }

  // Lets this version of a pack's chunk take writes although files share it. Later versions are frozen.
  void open_pack(ChunkHandle handle, Version version) { open_packs_[handle] = version; }
  void close_pack(ChunkHandle handle) { open_packs_.erase(handle); }
  bool is_open_pack(ChunkHandle handle, const Chunk& chunk) const {
    const auto found = open_packs_.find(handle);
    return found != open_packs_.end() && found->second == chunk.configuration.version;
  }

  std::size_t size() const { return inactive_.size() + failed_.size() + renewals_.size(); }
  // Drops the records of chunks that no longer exist.
  void forget_if(const std::function<bool(ChunkHandle)>& gone);

 private:
  struct Failure {
    Version version;
    Instant since{};
  };
  struct Renewal {
    Instant next{};  // not before
    Duration pause{};
  };
  struct Purpose {
    Version failed = {};  // a client could not use it
    bool renew = false;
    bool background = false;  // no client waits for the chunk
  };

  Instant now() const { return executor_.now(); }
  SessionId session_of(ServerId server) const;
  Task<> make_ready(ChunkHandle handle, Version failed, bool frozen);
  Task<> join_attempt(ChunkHandle handle, Purpose purpose);
  Task<> attempt(ChunkHandle handle, Purpose purpose);
  // True: the version is active. False: the master learned or changed something, and looks again. conflict: the primary
  // cannot resume the version.
  Task<bool> order(ChunkHandle handle, Chunk chunk);
  // cancelled: a member went away meanwhile, so another configuration may be better.
  Task<bus::Configure::Reply> order_while_members_stay(ChunkHandle handle, Chunk chunk, bool frozen);
  Task<> wait_for_loss(ChunkHandle handle, Configuration configuration);
  // The next version with the same members: once for each attempt, with growing pauses while it does not help.
  Task<> renew_after_conflict(ChunkHandle handle, Version version);
  void note_inactive(ChunkHandle handle, Version version);
  // The version failed clients for `suspect_after`: a new version makes all members answer.
  bool keeps_failing(ChunkHandle handle, Version failed);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  ServerTable& servers_;
  MemberHealth& health_;
  PrimaryOrders& orders_;
  ActiveVersions& active_;
  Reconfigurer& reconfigurer_;
  MemberFailures& failures_;
  const RestorePlanner& restores_;
  Executor& executor_;
  const Duration suspect_after_;
  std::function<void(InodeId)> opened_ = [](InodeId) {};
  Reserved reserved_ = [](ChunkHandle, const Chunk&) { return std::vector<ServerId>(); };

  // State.
  std::multiset<ChunkHandle> frozen_;          // for snapshots that are being made
  std::multiset<InodeId> closed_trees_;        // likewise
  std::multiset<InodeId> closed_files_;        // that are about to be removed
  std::map<ChunkHandle, Failure> inactive_;    // could not be made active, since when
  std::map<ChunkHandle, Failure> failed_;      // clients could not use it, since when
  std::map<ChunkHandle, Renewal> renewals_;    // since it was active last
  std::map<ChunkHandle, Version> open_packs_;  // OpenPacks closes each one
  RecentChunks written_{45s};                  // a writer locates its chunk again every 30 s
  SingleFlight<ChunkHandle> attempts_;
};

}  // namespace gfs::master
