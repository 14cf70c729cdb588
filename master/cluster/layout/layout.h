// Layout: the parts that decide which servers hold a chunk and which one leads it, made and tied together.
//
//   ChunkPlacer      servers for new chunks and new members      ChunkActivator   makes a configuration active
//   MemberHealth     the condition of each member                ChunkCreator     new chunks of files
//   PrimaryOrders    Configure and Release, to primaries         FileFreezer      files that stand still for a snapshot
//   ActiveVersions   what the primaries answered                 CopyOnWrite      own copies of shared chunks
//   Reconfigurer     logs the next configuration                 Truncation       cuts files
//   MemberFailures   reports about members that fail             WaitingWriters   writers that schedules yield to
//                                                                HoleSurvey       what sparse chunks store
//
// Each part uses only parts above it, or to its left. Clients talk to LayoutService, which has no state of its own.
//
// Owned by Master; lives on its loop.
#pragma once

#include "master/cluster/layout/chunk_activator.h"
#include "master/cluster/layout/chunk_creator.h"
#include "master/cluster/layout/chunk_placer.h"
#include "master/cluster/layout/copy_on_write.h"
#include "master/cluster/layout/file_freezer.h"
#include "master/cluster/layout/hole_survey.h"
#include "master/cluster/layout/purge_wait.h"
#include "master/cluster/layout/truncation.h"
#include "master/cluster/layout/waiting_writers.h"

namespace gfs::master {

struct Layout {
  struct Settings {
    std::uint32_t minimum_for_writing = 2;
    Duration suspect_after = 3s;
    Duration lost_after = 10s;
    Duration lease = 60s;
    Duration salvage_after = 10min;
    std::uint64_t epoch = 1;
    std::size_t cut_max = 4096;        // chunks that one entry of the log drops
    std::uint64_t room = 64ull << 20;  // bytes that a server must have free to get a chunk
  };

  Layout(const MasterState& state, Journal& journal, ServerTable& servers, ServerProbe& probe, DecisionLog& decisions,
         bus::Endpoint& endpoint, const Settings& settings);

  // Once a second. Keeps the records of the parts within twice what exists, whatever files come and go.
  void tick();
  // Whether servers are creating this chunk, which the log does not have yet.
  bool is_in_the_making(ChunkHandle handle) const { return copies.is_copying(handle) || creator.is_preparing(handle); }

  ChunkPlacer placer;
  MemberHealth health;
  PrimaryOrders orders;
  ActiveVersions active;
  RestorePlanner restores;
  FailureReports reports;
  Reconfigurer reconfigurer;
  MemberFailures failures;
  ChunkActivator activator;
  ChunkCreator creator;
  FileFreezer freezer;
  CopyOnWrite copies;
  Truncation truncation;
  WaitingWriters writers;
  PurgeWait purges;
  HoleSurvey holes;

 private:
  std::size_t records() const;

  const MasterState& state_;
  ServerTable& servers_;
  std::size_t sweep_above_ = 1024;            // records
  std::map<ServerId, ChunkHandle> sweeping_;  // where the sweep continues for each server, and under nil for `active`
};

}  // namespace gfs::master
