// QueueService: gives the records of a file, or the files of a directory, to the consumers of a group
// (bus/messages/client/group.h).
//
// A group's frontier is durable, so it only passes records that are durable, too.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/messages/client/group.h"
#include "master/cluster/layout/file_syncer.h"
#include "master/files/queues/group_monitor.h"
#include "master/files/queues/group_turns.h"
#include "master/files/queues/input_remover.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class QueueService {
 public:
  QueueService(const MasterState& state, Journal& journal, FileSyncer& syncer, Executor& executor,
               InputRemover::Settings removals)
      : state_(state),
        journal_(journal),
        syncer_(syncer),
        executor_(executor),
        turns_(state, executor),
        monitor_(state, executor),
        remover_(state, journal, executor, std::move(removals)) {}

  void serve(bus::Endpoint& endpoint);
  // Whether the offset is beyond the logged size of a file that can still grow.
  bool is_beyond_size(InodeId file, std::uint64_t offset) const;
  // Syncs the whole file and logs its size, or waits for the sync that is running.
  Task<> join_sync(InodeId file);
  // Call this after each batch of the log.
  void note_applied() { turns_.update(); }
  GroupMonitor& monitor() { return monitor_; }
  InputRemover& remover() { return remover_; }
  // Called when a member announces its end. May be empty.
  std::function<Task<>(ConsumerGroups::Key, ClientId, bool has_failed)> on_leaving;

  Task<bus::TakeRecords::Reply> take(bus::TakeRecords ask, bus::Caller caller);
  Task<bus::TakeFiles::Reply> take_files(bus::TakeFiles ask, bus::Caller caller);
  Task<bus::RetryFiles::Reply> retry(bus::RetryFiles ask, bus::Caller caller);
  Task<bus::WaitForTurn::Reply> wait(bus::WaitForTurn ask, bus::Caller caller);
  Task<bus::ListGroups::Reply> list(bus::ListGroups ask, bus::Caller caller);
  Task<bus::Done> remove(bus::RemoveGroup ask, bus::Caller caller);

 private:
  // Whether the records of a new range are still those that the consumer has read, and are synced. Syncs them if needed.
  Task<bool> make_durable(bus::TakeRecords ask);
  // Syncs the file, and returns as soon as its size is queued for the log. The caller's op then shares that commit.
  Task<> begin_sync(InodeId file);
  // Syncs the whole file and logs its size. `logging` is called right before the commit.
  Task<> sync(InodeId file, std::function<void()> logging = {});
  // The state of the group, as the caller sees it.
  bus::TakeRecords::Reply see(const bus::TakeRecords& ask) const;
  bus::TakeFiles::Reply see(const bus::TakeFiles& ask) const;
  // The same, and tells the monitor and the other members of the request.
  bus::TakeRecords::Reply conclude(const bus::TakeRecords& ask);
  bool has_file_job(const ConsumerGroups::Key& key) const;

  const MasterState& state_;
  Journal& journal_;
  FileSyncer& syncer_;
  Executor& executor_;
  GroupTurns turns_;
  GroupMonitor monitor_;
  InputRemover remover_;
  SingleFlight<InodeId> syncs_;
};

}  // namespace gfs::master
