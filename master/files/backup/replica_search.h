// ReplicaSearch: finds the replicas that the files of a restored master need, and that its state does not lead to.
//
//   quarantine   A chunk of the restored state was dropped after the backup. Its replicas come back.
//   copies       A file's chunk was copied for a write after the backup, because a snapshot shared it. The file gets its
//                newest copy, so that a snapshot does not make it older (choose_successor).
//   truncations  A chunk was truncated after the backup. Its file is truncated, too, so that it shows no zeros there.
//   objects      An object was changed after the backup. It loses its ETag (RestoredObjects).
//   overwrites   Another file was overwritten after the backup. It gets a later mtime (RestoredOverwrites).
//   snapshots    A shared chunk was changed in place. The other files that have it are in doubt (changed_copies.h).
//   journals     The journal of a database ended after the backup. It is renamed (StaleJournals).
//
// Chunks that may be affected wait until this is done (RestorePlanner). The quarantine of a server that reports later is
// still searched, and its replicas are reported if they are newer than those that were chosen.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <map>
#include <set>
#include <span>

#include "bus/messages/cluster/chunk_replicas.h"
#include "master/cluster/layout/planning/restore_planner.h"
#include "master/cluster/repair/garbage_collector.h"
#include "master/files/backup/restored_objects.h"
#include "master/files/backup/restored_overwrites.h"
#include "master/files/backup/stale_journals.h"

namespace gfs::master {

// Returns the copy with the newest content of the place at which the restored state has the chunk `known`, or {0}.
// `copies` are those of that place. `newest` returns the newest version of a chunk on any server, or {0}.
ChunkHandle choose_successor(ChunkHandle known, std::span<const bus::ReadOrigins::Copy> copies,
                             const std::function<Version(ChunkHandle)>& newest);

class ReplicaSearch {
 public:
  ReplicaSearch(const MasterState& state, Journal& journal, const ServerTable& servers, RestorePlanner& restores,
                GarbageCollector& collector, bus::Endpoint& endpoint)
      : state_(state),
        journal_(journal),
        servers_(servers),
        restores_(restores),
        collector_(collector),
        endpoint_(endpoint) {}

  // Ends immediately if the cluster has never been restored, and otherwise never.
  Task<> run();
  // Notes the replicas that are newer than the chosen ones (layout/newer_replicas.h).
  void compare(const bus::ReportChunks& page);

 private:
  // Returns whether all servers that are up and have reported have been searched.
  Task<bool> search_servers();
  Task<> empty_quarantine(ServerId server);
  Task<> read_origins(ServerId server);
  Task<> read_marks(ServerId server);
  void note_late_copies(ServerId server);
  void note_outdated(InodeId file, ChunkHandle newer, ServerId server);
  Task<> keep_newer_replicas();
  void doubt_changed_copies();
  // Makes health name the files in `doubted_`.
  Task<> log_doubts();
  Task<> adopt_copies();
  Task<> repeat_truncations();
  // Truncates the file at the end of this chunk, unless it has been written to since the restore.
  Task<> repeat_truncation(ChunkHandle handle, std::uint64_t length);
  Version newest_version(ChunkHandle handle) const;
  Result<bus::Peer> reach(ServerId server) const;

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  RestorePlanner& restores_;
  GarbageCollector& collector_;
  bus::Endpoint& endpoint_;

  RestoredObjects objects_{state_, journal_, endpoint_.executor()};
  RestoredOverwrites overwrites_{state_, journal_};
  StaleJournals journals_{state_, journal_};
  std::set<ServerId> searched_;
  bool has_settled_ = false;  // this leader has ended the search, perhaps without some servers
  std::set<InodeId> doubted_;
  std::set<std::pair<ServerId, ChunkHandle>> newer_;  // replicas that have not been copied yet
  std::map<ChunkHandle, std::uint64_t> renewed_;      // as in find_changed_copies()
  std::map<std::pair<InodeId, std::uint32_t>, std::vector<bus::ReadOrigins::Copy>> copies_;  // by file and index
  std::map<ChunkHandle, std::int64_t> change_stamps_;  // the ctime of the file before a truncation or an overwrite
};

}  // namespace gfs::master
