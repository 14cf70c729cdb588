// Shows operators what a master's directory holds, without a master and without changing anything.
//
// Everything is verified as a master would at its start. Damage is reported with its place, and reading continues after
// it. A master may be using the directory: then the view ends at some recent moment.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "master/log/journal/log_reader.h"
#include "master/log/recovery/identity.h"
#include "master/state/state.h"

namespace gfs::master {

struct SegmentView {
  std::string name;
  std::uint64_t bytes = 0;
  std::uint64_t epoch = 0;            // 0: unreadable
  std::uint64_t first = 0, last = 0;  // indices; last < first: no records
  std::uint64_t unfinished = 0;       // bytes at the end, which the next start cuts off
  std::string damage;                 // empty: none
};

struct CheckpointView {
  std::string name;
  std::uint64_t bytes = 0;
  std::uint64_t epoch = 0;
  std::uint64_t index = 0;
  std::string damage;
};

struct EpochView {
  std::uint64_t epoch = 0;
  std::uint64_t first = 0;  // the first entry of it here
};

struct DirectoryView {
  Identity identity;
  std::vector<SegmentView> segments;        // in order
  std::vector<CheckpointView> checkpoints;  // newest first
  bool damaged() const;
  // The epochs of the entries here, in order.
  std::vector<EpochView> epochs() const;
};

// Called for every sound record, in order; returns false to get no more of them.
using VisitRecord = std::function<bool(const LogRecord& record)>;

// not_formatted, corrupt (the identity), wrong_version.
Task<DirectoryView> view_directory(Disk& disk, VisitRecord visit = {});

// The state that a master would start with: the newest sound checkpoint and the log after it. corrupt.
Task<MasterState> replay_directory(Disk& disk, std::uint64_t chunk_size = kChunkSize);

}  // namespace gfs::master
