// TreeCopy: one run of put, get or cp. It plans and performs the steps in batches, so memory does not grow with the tree.
//
// Nothing is deleted before everything else has arrived. Deletions and type changes wait until the end, are dropped after
// a failure, and apply only to entries that are still as they were listed.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client_cli/transfer/step_runner.h"
#include "client_cli/transfer/step_spool.h"

namespace gfs::transfer {

struct CopyOptions {
  std::string_view verb;
  Choice choice;
  std::string label;             // of the progress bar
  bool sources_overlap = false;  // see TreePlanner
  // A dry run calls this for each step that it would perform.
  std::function<void(std::string_view action, const std::string& path)> show;
};

struct CopyDone {
  JobsDone jobs;  // files and links
  std::uint64_t unchanged = 0;
  std::uint64_t deleted = 0;    // a directory counts as one
  std::uint64_t skipped = 0;    // special files
  std::optional<Code> stopped;  // if the copy was interrupted or refused
};

class TreeCopy {
 public:
  TreeCopy(Host& host, Route::Settings route, CopyOptions options);

  // Copies one source, except for its last batch. `created` is called once the top of the target exists.
  void add(TreeCursor& source, TreeCursor& target, std::function<void()> created = {});
  // Call before add() if the copy would have the same target whether or not that directory exists.
  void allow_merge() { runner_.allow_merge(); }
  // Reports a source, or a part of it, that cannot be copied.
  void refuse(const Error& error);
  // Whether further sources would be ignored.
  bool stopped() const { return stop_.has_value(); }
  // Performs the remaining steps. `resume` is the command that continues the copy after an interruption.
  CopyDone finish(const std::string& resume = {});

 private:
  Result<> take(Step step);
  Result<> flush();
  Result<> run(const std::vector<Step>& batch);
  Result<> check_for_restore();
  void run_spooled(const StepSpool& spool);
  bool may_delete() const;
  bool may_change_types() const;
  void discard_type_changes();
  void show(const std::vector<Step>& batch);

  Host& host_;
  Route route_;
  const CopyOptions options_;
  TreePlanner planner_;
  StepRunner runner_;
  std::optional<RestoreCheck> restore_check_;  // a single file needs none
  std::vector<Step> batch_;
  std::size_t batch_bytes_ = 0;
  std::function<void()> created_;
  std::string source_;  // the latest one
  StepSpool type_changes_, removals_, directories_;
  std::uint64_t refused_ = 0;  // failures for which no step was attempted
  std::uint64_t skipped_ = 0;
  CopyDone shown_;             // the totals of a dry run
  std::optional<Error> stop_;  // why the copy cannot continue
};

}  // namespace gfs::transfer
