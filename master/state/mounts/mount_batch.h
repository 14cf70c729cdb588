// MountBatch: applies the steps of one batch (bus::MountStep).
//
// A step checks everything before it changes anything, so a refused step has no effect.
//
// Pure. Lives during MasterState::apply(). mount_batch.cc has the shared parts, name_steps.cc the steps on entries, and
// inode_steps.cc those on inodes.
#pragma once

#include <string>

#include "master/state/mounts/mount_ops.h"
#include "master/state/state_update.h"

namespace gfs::master {

class MountBatch {
 public:
  MountBatch(StateUpdate& update, const MountBatchOp& op) : update_(update), names_(update.names), op_(op) {}

  BatchOutcome apply() &&;

 private:
  using Step = bus::MountStep;
  using Applied = Result<bus::MountApply::StepResult>;
  // An entry of a live directory that may be changed. It need not exist.
  struct Entry {
    InodeId directory;
    std::string_view name;
    std::string path;
    InodeId inode;  // {0}: it does not exist
    Namespace::Place place() const { return {directory, name, path}; }
  };

  Applied apply_step(const Step& step);

  Applied create(const Step& step);
  Result<InodeId> create_inode_of(const Step& step, const Entry& entry);
  Applied link(const Step& step);
  Applied remove(const Step& step);
  Applied rename(const Step& step);
  Applied exchange(const Entry& one, const Entry& other);
  // Checks that an entry can move to the other one's place, as far as the shape of the tree is concerned.
  Result<> check_move(const Entry& from, const Entry& to) const;
  // Whether a file that gets a new name by this step has a file.complete event.
  bool announces(const Step& step) const;
  TrashPeriod trash_period(const Step& step, const Entry& entry) const;

  Applied set(const Step& step);
  Applied store(const Step& step);
  Result<> check_base(const Step& step) const;
  // Applies the flags that say whether the writer has closed the file.
  void note_progress(const Step& step);
  Applied keep(const Step& step);
  Applied claim(const Step& step);
  Applied lock(const Step& step);
  Applied set_xattr(const Step& step);

  // stale_version, not_allowed.
  Result<> check_reachable(InodeId id) const;
  // The same, and read_only.
  Result<> check_writable(InodeId id) const;
  Result<Entry> find_entry(const bus::DirectoryEntry& entry) const;
  // Sets the mtime to the time of the step.
  void touch(InodeId id);
  void set_given_attributes(InodeId id, const Step& step);

  StateUpdate& update_;
  Namespace& names_;
  const MountBatchOp& op_;

  std::int64_t time_ns_ = 0;  // of the current step
  WallMs time_ms_ = 0;
  BatchOutcome outcome_;
};

}  // namespace gfs::master
