// JournalMarks: keeps what the master reports of the journals of databases (master/files/backup/stale_journals.h).
//
// DATA/journal_marks: a CRC32C, and a bus::MarkJournals::Reply. It is replaced immediately, but on average at most once
// a second.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include "base/disk/disk.h"
#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/chunkserver_master.h"

namespace gfs::chunkserver {

class JournalMarks {
 public:
  JournalMarks(Executor& executor, Disk& disk) : executor_(executor), disk_(disk) {}

  Task<bus::MarkJournals::Reply> mark(bus::MarkJournals ask, bus::Caller caller);

 private:
  Task<> load();
  Task<> save_changes();

  Executor& executor_;
  Disk& disk_;
  bool loaded_ = false, changed_ = false;
  Instant next_save_{};
  bus::MarkJournals::Reply kept_;  // the one that changed last is at the end
  TaskGroup saving_;
};

}  // namespace gfs::chunkserver
