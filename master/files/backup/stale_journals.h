// StaleJournals: renames the journals that a restore has put beside a newer database, and reports those that it lost.
//
// A database in chunks has its newest bytes, but the backup may name a journal that was deleted since, or have an old version
// of one in a pack. Applying that would corrupt the database. The proof is on the chunkservers (JournalMarker), and the
// database cannot be read until they have been asked (RestorePlanner).
//
// Owned by ReplicaSearch; lives on its loop.
#pragma once

#include <map>
#include <set>

#include "bus/messages/cluster/chunkserver_master.h"
#include "master/log/journal/journal.h"
#include "master/state/state.h"

namespace gfs::master {

class StaleJournals {
 public:
  StaleJournals(const MasterState& state, Journal& journal) : state_(state), journal_(journal) {}

  void note(const bus::MarkJournals::Mark& mark);
  // It can be repeated after a failure.
  Task<> set_aside();

 private:
  Task<> report_lost();

  const MasterState& state_;
  Journal& journal_;
  std::set<InodeId> stale_;
  std::map<std::pair<InodeId, std::uint32_t>, bus::MarkJournals::Mark> latest_;  // of all servers
};

}  // namespace gfs::master
