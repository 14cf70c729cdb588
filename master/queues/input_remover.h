// InputRemover: removes the files that all of their groups have processed. It gives mirrors some time to copy them first.
//
// Owned by QueueService; lives on its loop.
#pragma once

#include "master/expiry/open_inodes.h"
#include "master/journal/journal.h"

namespace gfs::master {

class InputRemover {
 public:
  static constexpr Duration kMirrorWait = 1min;  // from the arrival of a file

  struct Settings {
    WallMs trash = 0;                        // the cluster's default
    std::function<std::string()> held_back;  // returns why nothing may be deleted now, or an empty string
    const OpenInodes& open;
  };

  InputRemover(const MasterState& state, Journal& journal, Executor& executor, Settings settings)
      : state_(state), journal_(journal), executor_(executor), settings_(std::move(settings)) {}

  // Removes those of the files that are due.
  Task<> remove_due(std::vector<InodeId> files);
  // Keeps looking at the files that were not due when their jobs ended, until it is cancelled.
  Task<> run();

 private:
  // A mount claims a file only if it was watched when it was opened or last written.
  bool may_have_writer(InodeId file);

  const MasterState& state_;
  Journal& journal_;
  Executor& executor_;
  const Settings settings_;
  WallMs began_ = 0;  // this leadership, in the master's time
};

}  // namespace gfs::master
