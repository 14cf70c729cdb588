// InputRemover: removes the files that all of their groups have processed. It gives mirrors some time to copy them first.
//
// Each file passes the WriteBarrier by itself, so one whose chunkservers are unreachable delays no other.
//
// Owned by QueueService; lives on its loop.
#pragma once

#include "base/runtime/single_flight.h"
#include "master/cluster/layout/write_barrier.h"
#include "master/files/expiry/open_inodes.h"
#include "master/state/queues/queue_ops.h"

namespace gfs::master {

class InputRemover {
 public:
  static constexpr Duration kMirrorWait = 1min;  // from the arrival of a file

  struct Settings {
    WallMs trash = 0;                        // the cluster's default
    std::function<std::string()> held_back;  // returns why nothing may be deleted now, or an empty string
    const OpenInodes& open;
    WriteBarrier& barrier;
  };

  InputRemover(const MasterState& state, Journal& journal, Executor& executor, Settings settings)
      : state_(state), journal_(journal), executor_(executor), settings_(std::move(settings)) {}

  // Freezes the files of the jobs that `op` has taken, so that no write can follow their start without a log entry
  // (LayoutService::permit_writes). Returns the jobs that may begin, and postpones the others.
  using Jobs = std::vector<bus::TakeFiles::Job>;
  Task<Jobs> freeze_inputs(TakeFilesOp op, Jobs jobs);
  // Removes those of the files that are due. A removal that takes more than a moment continues after this returns.
  Task<> remove_due(std::vector<InodeId> files);
  // Keeps looking at the files that were not due when their jobs ended, until it is cancelled.
  Task<> run();

 private:
  bool may_remove_any() const { return !state_.restored().is_unsettled() && settings_.held_back().empty(); }
  // Such a writer would lose nothing that it has synced, but its next write would fail.
  bool may_be_open_on_a_mount(InodeId file) const;
  Task<> remove(InodeId file);
  // Commits the files that pass the barrier in one turn of the loop together.
  Task<> commit(std::uint64_t batch);

  const MasterState& state_;
  Journal& journal_;
  Executor& executor_;
  const Settings settings_;
  std::map<InodeId, Instant> retry_at_;                    // files that have not passed the barrier
  std::map<std::uint64_t, std::vector<InodeId>> batches_;  // that wait for their commit
  std::uint64_t last_batch_ = 0;
  WallMs began_ = 0;  // this leadership, in the master's time
  SingleFlight<std::uint64_t> commits_;
  SingleFlight<InodeId> removals_;
};

}  // namespace gfs::master
