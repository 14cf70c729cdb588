// VersionService: records the claims of writers and ends those that lapse, and keeps removed files for their readers.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "master/files/versions/read_holds.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class VersionService {
 public:
  VersionService(const MasterState& state, Journal& journal, Executor& executor)
      : state_(state), journal_(journal), executor_(executor) {}

  void serve(bus::Endpoint& endpoint);
  // Runs until it is cancelled.
  Task<> run();
  ReadHolds& holds() { return holds_; }

  Task<bus::Done> claim(bus::ClaimFile ask, bus::Caller caller);

 private:
  // Whether the file is in the trash, and is deleted soon.
  bool is_due_soon(InodeId file);

  const MasterState& state_;
  Journal& journal_;
  Executor& executor_;
  ReadHolds holds_;
};

}  // namespace gfs::master
