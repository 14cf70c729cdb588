// SnapshotService: makes, lists, removes and compares copies of trees that share their chunks.
//
//   activate  chunks without an active primary get one; writers do not wait for this
//   freeze    new writers in the tree wait; its primaries accept no more writes
//   log       the copy is logged if nothing changed since the freeze; otherwise all of it is repeated
//
// One snapshot at a time, so that writers wait for one only. If the freeze takes longer than kFreezeTime, the attempt
// ends: writers continue, and nothing was changed.
//
// Owned by Master; lives on its loop.
#pragma once

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/client/snapshot.h"
#include "master/journal/journal.h"
#include "master/layout/layout.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {

class SnapshotService {
 public:
  static constexpr Duration kFreezeTime = 10s;
  static constexpr Duration kWarmTime = 3s;

  SnapshotService(const MasterState& state, Journal& journal, Layout& layout)
      : state_(state), journal_(journal), layout_(layout) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::CreateSnapshot::Reply> create(bus::CreateSnapshot ask, bus::Caller caller);
  Task<bus::ListSnapshots::Reply> list(bus::ListSnapshots ask, bus::Caller caller);
  Task<bus::RemoveSnapshot::Reply> remove(bus::RemoveSnapshot ask, bus::Caller caller);
  Task<bus::CompareTrees::Reply> compare(bus::CompareTrees ask, bus::Caller caller);

 private:
  Task<> prepare(InodeId head);
  Task<> save_sizes(TreeChunks tree);
  // Freezes the tree and logs the op, once. conflict: the tree changed meanwhile.
  Task<Decision> try_to_create(SnapshotOp op, std::uint32_t digest, bus::Caller caller, Instant until);

  const MasterState& state_;
  Journal& journal_;
  Layout& layout_;
  bus::Endpoint* endpoint_ = nullptr;
  Semaphore turn_{1};
};

}  // namespace gfs::master
