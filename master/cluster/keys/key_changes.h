// KeyChanges: commits concurrent changes of the key table without conflicts between them.
//
// A ChangeKeysOp is valid for one revision of the whole table, so only one can be in flight. Changes that arrive
// meanwhile are applied in order to a draft of the table, and are then logged as one op. Fifty machines that join
// together therefore wait for two syncs of the log, not for fifty.
//
// Owned by KeyService; lives on its loop.
#pragma once

#include <deque>
#include <functional>
#include <vector>

#include "base/runtime/task_group.h"
#include "master/cluster/keys/key_directory.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class KeyChanges {
 public:
  // Decides on a change of the given table. It may be called several times, but never after its caller is cancelled.
  using Plan = std::function<Result<ChangeKeysOp>(const KeyTable&)>;

  KeyChanges(const MasterState& state, Journal& journal, KeyDirectory& directory)
      : state_(state), journal_(journal), directory_(directory) {}

  // Fails with the error of the plan or of the journal. A plan that changes nothing does not wait for the log.
  Task<> commit(Plan plan);

 private:
  struct Change {
    Plan plan;
    Promise<void> done;
    Result<> verdict;  // on the draft, so it holds only once the batch is committed
  };
  struct Batch {
    std::vector<Change> changes;
    ChangeKeysOp op;
  };

  Task<> commit_batches();
  Batch take_batch();
  Task<> log_op(ChangeKeysOp op);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  KeyDirectory& directory_;

  // State.
  std::deque<Change> waiting_;
  bool committing_ = false;
  TaskGroup group_;
};

}  // namespace gfs::master
