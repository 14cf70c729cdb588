// ReturnGate: keeps clients from a replica that has returned with its disk, until it is known to be current.
//
// A disk can forget its last writes and leave no trace of them. So the master compares the positions of all replicas
// with those of the reachable members (master/cluster/repair/replica_comparison.h). A replica that has taken a mutation or a
// version since needs no comparison, because its primary has checked the position.
//
// Pure. Owned by ChunkServer.
#pragma once

#include <map>

#include "base/mutant.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "chunkserver/store/chunk_registry.h"

namespace gfs::chunkserver {

class ReturnGate {
 public:
  // Nil: the master compares nothing.
  void expect(SessionId session) {
    expected_ = session;
    if (session.nil()) required_.clear();
  }
  void note_compared(SessionId session) {
    if (!session.nil() && (session == expected_ || expected_.nil())) compared_ = session;
  }
  void require(const ChunkInfo& held, const bus::ReadPositions::Required& position) {
    required_[held.handle] = {position.version, position.serial};
    forget_if_reached(held);
  }
  void forget_if_reached(const ChunkInfo& held) {
    if (!withholds(held)) required_.erase(held.handle);
  }

  bool awaits_comparison(const ChunkInfo& held) const {
    return held.returned && !expected_.nil() && compared_ != expected_ && !MUTANT("returning_replica_serves_at_once");
  }
  bool withholds(const ChunkInfo& held) const {
    const auto found = required_.find(held.handle);
    return found != required_.end() && std::pair(held.version, held.serial) < found->second &&
           !MUTANT("returning_replica_serves_at_once");
  }

 private:
  SessionId expected_, compared_;
  std::map<ChunkHandle, std::pair<Version, Serial>> required_;
};

}  // namespace gfs::chunkserver
