// LogService: shows operators the log of a running master: its files and its entries.
//
// A call needs a bounded amount of memory and disk time. Only a few calls may read older parts at the same time: others
// get overloaded.
//
// Owned by Master; lives on its loop. Only reads.
#pragma once

#include <memory>

#include "base/disk/disk.h"
#include "bus/endpoint.h"
#include "bus/messages/client/log.h"
#include "master/log/journal/log_entries.h"
#include "master/log/journal/log_store.h"

namespace gfs::master {

class LogService {
 public:
  LogService(Disk& disk, const LogStore& log, const RecentLog& recent, LogEntries& entries)
      : disk_(disk), log_(log), recent_(recent), entries_(entries) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::ViewLog::Reply> view(bus::ViewLog ask, bus::Caller caller);
  Task<bus::ReadLog::Reply> read(bus::ReadLog ask, bus::Caller caller);

 private:
  Instant now() const { return endpoint_->executor().now(); }
  // not_found: it was removed.
  Task<bus::ViewLog::Segment> view_segment(LogStore::Segment segment);
  Task<std::vector<bus::ViewLog::CheckpointFile>> view_checkpoints();

  // Set once.
  Disk& disk_;
  const LogStore& log_;
  const RecentLog& recent_;
  LogEntries& entries_;
  bus::Endpoint* endpoint_ = nullptr;

  // State.
  EntryReaders readers_{4};
};

}  // namespace gfs::master
