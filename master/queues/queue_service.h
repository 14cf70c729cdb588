// QueueService: gives the records of a file to the consumers of a group (bus/messages/client/group.h).
//
// Owned by Master; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/group.h"
#include "master/journal/journal.h"

namespace gfs::master {

class QueueService {
 public:
  QueueService(const MasterState& state, Journal& journal) : state_(state), journal_(journal) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::TakeRecords::Reply> take(bus::TakeRecords ask, bus::Caller caller);
  Task<bus::ListGroups::Reply> list(bus::ListGroups ask, bus::Caller caller);
  Task<bus::Done> remove(bus::RemoveGroup ask, bus::Caller caller);

 private:
  // The state of the group, as the caller sees it.
  bus::TakeRecords::Reply see(const bus::TakeRecords& ask) const;

  const MasterState& state_;
  Journal& journal_;
};

}  // namespace gfs::master
