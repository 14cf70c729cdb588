// SnapshotService: creates, lists, removes and compares copies of trees that share their chunks.
//
//   freeze    the chunks of the tree stop taking writes, and its writers wait (TreeFreeze)
//   log       one entry fixes the moment of the copy, and the writers continue. For a small tree it also makes the copy
//   copy      a large tree is copied in further entries, and the last one gives the copy its name (StepwiseCopy)
//
// One small and one large snapshot can be in progress at a time. If the freeze takes too long, the attempt ends: writers
// continue, and nothing was changed. Once an attempt has begun, it does not depend on its client. A copy whose moment is in
// the log is completed by whichever master leads.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include <optional>
#include <utility>

#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/messages/client/snapshot.h"
#include "master/cluster/layout/layout.h"
#include "master/cluster/layout/tree_freeze.h"
#include "master/files/expiry/expiry_service.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class SnapshotService {
 public:
  static constexpr Duration kFreezeTime = TreeFreeze::kFreezeTime;

  // `step`: the names and chunks that one log entry copies.
  SnapshotService(const MasterState& state, Journal& journal, Layout& layout, ExpiryService& expiry, Executor& executor,
                  std::uint32_t step)
      : state_(state), journal_(journal), layout_(layout), expiry_(expiry), executor_(executor), step_(step) {}

  void serve(bus::Endpoint& endpoint);
  // Completes pending copies that no request is working on, such as that of the previous leader. Never returns.
  Task<> run();

  // Creates the copy, or waits for the attempt that is in progress for this request.
  Task<Decision> copy(CopyRequest request);

  Task<bus::CreateSnapshot::Reply> create(bus::CreateSnapshot ask, bus::Caller caller);
  Task<bus::ListSnapshots::Reply> list(bus::ListSnapshots ask, bus::Caller caller);
  Task<bus::RemoveSnapshot::Reply> remove(bus::RemoveSnapshot ask, bus::Caller caller);
  Task<bus::CompareTrees::Reply> compare(bus::CompareTrees ask, bus::Caller caller);

 private:
  using Key = std::pair<RequestId, std::uint32_t>;  // the id and the digest of a request

  bool is_pending(const CopyRequest& request) const;
  bool needs_steps(const CopyRequest& request) const;
  Task<Decision> attempt(CopyRequest request, bool in_steps, Semaphore::Held turn);
  // Freezes the tree and logs its moment. conflict: the source was replaced meanwhile.
  Task<Decision> capture(CopyRequest request, bool in_steps, InodeId head);
  // Logs the remaining steps of the pending copy.
  Task<Decision> finish_pending();
  // Delays the next step for a limited time while chunks are copied for writers.
  Task<> pause_for_writers();

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  Layout& layout_;
  ExpiryService& expiry_;
  Executor& executor_;
  const std::uint32_t step_;

  // State.
  std::uint64_t progress_ = 0;  // counts slices and steps
  Semaphore small_turn_{1}, large_turn_{1};
  SingleFlight<Key, Decision> attempts_;
};

}  // namespace gfs::master
