// JournalMarker: tells the chunkservers of a database when its journal begins, ends or is applied.
//
// A packed database gets its own chunk when its journal is written, or when it appears beside one. A restore would
// otherwise put its old content beside the newest journal.
//
// A server gets the first mark immediately, and those that follow within bus::MarkJournals::kCollectedMs in one request.
//
// No client waits for this. Owned by Leadership; lives on its loop.
#pragma once

#include <map>
#include <set>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/events.h"
#include "master/layout/copy_on_write.h"
#include "master/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class JournalMarker {
 public:
  JournalMarker(const MasterState& state, const ServerTable& servers, CopyOnWrite& copies, bus::Endpoint& endpoint)
      : state_(state), servers_(servers), copies_(copies), endpoint_(endpoint) {}

  void note(const std::vector<bus::Event>& events);

 private:
  using Mark = bus::MarkJournals::Mark;
  using Key = std::tuple<InodeId, std::uint32_t, bool, bool>;  // the database, the companion, and what happened

  void note_boundary(const bus::Event& event);
  void note_change(InodeId database);
  void add(Mark mark);
  void unpack_database_of(const std::string& journal);
  bool has_unpacked_journal(InodeId database) const;
  void unpack(InodeId database);
  Task<> send(ServerId server);

  const MasterState& state_;
  const ServerTable& servers_;
  CopyOnWrite& copies_;
  bus::Endpoint& endpoint_;
  std::map<ServerId, std::map<Key, Mark>> unsent_;  // has the servers for which send() runs
  std::set<InodeId> unpacking_;
  TaskGroup tasks_;
};

}  // namespace gfs::master
