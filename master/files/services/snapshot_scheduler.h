// SnapshotScheduler: creates the snapshots that schedules ask for, and deletes those that they no longer keep.
//
// All that it acts on is in the log (SnapshotSchedules), so a new leader continues where the previous one stopped. A
// snapshot is deleted only when its schedule has enough newer ones. A failed attempt is repeated with growing pauses.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <map>
#include <string>

#include "master/files/services/snapshot_service.h"

namespace gfs::master {

class SnapshotScheduler {
 public:
  SnapshotScheduler(const MasterState& state, Journal& journal, SnapshotService& snapshots, WaitingWriters& writers,
                    Executor& executor)
      : state_(state), journal_(journal), snapshots_(snapshots), writers_(writers), executor_(executor) {}

  void serve(bus::Endpoint& endpoint);
  // Never returns.
  Task<> run();
  // Whether the latest attempt of any schedule has failed.
  bool failing() const { return !failures_.empty(); }

  Task<bus::Done> set(bus::SetSnapshotSchedule ask, bus::Caller caller);
  Task<bus::Done> lock(bus::LockSnapshots ask, bus::Caller caller);
  Task<bus::ListSnapshotSchedules::Reply> list(bus::ListSnapshotSchedules ask, bus::Caller caller);

 private:
  using Key = SnapshotSchedules::Key;
  struct Failure {
    std::string why;
    Duration pause{};
    Instant again{};
  };

  // nullptr: the schedule has ended.
  const SnapshotSchedules::Schedule* find(const Key& key) const;
  // Creates the schedule's next snapshot if it is due, and deletes its surplus snapshots.
  Task<> maintain(Key key);
  Task<> delete_surplus(Key key);
  std::string unused_name(const Key& key) const;
  std::string name_of_snapshot(InodeId head) const;
  void note_failure(const Key& key, const Error& error);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  SnapshotService& snapshots_;
  WaitingWriters& writers_;
  Executor& executor_;

  // State.
  std::map<Key, Failure> failures_;
};

}  // namespace gfs::master
