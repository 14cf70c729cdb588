// JournalMarker: tells the chunkservers of a database when its journal begins, ends or is applied.
//
// A packed database gets its own chunk when its journal is written, or when it appears beside one. A restore would
// otherwise put its old content beside the newest journal.
//
// Marks are sent immediately, because a failed leader loses those that wait. The exception is a short transaction with a
// rollback journal that has grown only once. Its later marks wait briefly for the next transaction's first one. If they
// are lost, a restore can only undo that whole transaction, or report its journal as lost.
//
// No client waits for this. Owned by Leadership; lives on its loop.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "base/runtime/scoped_timer.h"
#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/events.h"
#include "master/cluster/layout/copy_on_write.h"
#include "master/cluster/servers/server_table.h"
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

  struct ShortTransaction {
    bool has_grown = false;
    std::uint64_t applied_at = 0;  // the log entry that changed the database
  };
  enum class Due : std::uint8_t { now, soon };
  struct Unsent {
    std::map<Key, Mark> marks;
    bool is_sending = false, is_due = false;
    std::optional<ScopedTimer> timer;  // for the marks that are not due yet
  };

  void note_boundary(const bus::Event& event);
  void note_growth(InodeId journal);
  void note_change(InodeId database, std::uint64_t index);
  void add(Mark mark, Due due);
  void send_now(ServerId server);
  void unpack_database_of(const std::string& journal);
  bool has_unpacked_journal(InodeId database) const;
  void unpack(InodeId database);
  Task<> send(ServerId server);

  const MasterState& state_;
  const ServerTable& servers_;
  CopyOnWrite& copies_;
  bus::Endpoint& endpoint_;
  std::map<ServerId, Unsent> unsent_;
  std::map<InodeId, ShortTransaction> short_;  // by rollback journal
  std::set<InodeId> unpacking_;
  TaskGroup tasks_;
};

}  // namespace gfs::master
