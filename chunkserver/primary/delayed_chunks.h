// DelayedChunks: the chunks whose writers have to wait at this primary, for the heartbeat.
//
// The master uses the list to tell a busy chunk from a failing one, and to replace members that are down or impaired
// (master/cluster/overload/delay_monitor.h).
//
// Owned by PrimaryOrder; lives on its executor's thread.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <vector>

#include "base/runtime/executor.h"
#include "bus/messages/cluster/chunkserver_master.h"

namespace gfs::chunkserver {

class DelayedChunks {
 public:
  static constexpr Duration kDelayed = 150ms;

  using InTransit = std::function<bool(RequestId)>;
  DelayedChunks(Executor& executor, InTransit in_transit) : executor_(executor), in_transit_(std::move(in_transit)) {}

  // Lives as long as a writer's request, and must not outlive the DelayedChunks.
  class Request {
   public:
    Request(DelayedChunks& owner, ChunkHandle handle, RequestId id = {});
    Request(const Request&) = delete;
    Request& operator=(const Request&) = delete;
    ~Request();
    // By default, all of its time was spent at disks. Any time after this call was, too.
    void succeeded(Duration at_disk = Duration::max()) { elsewhere_ = owner_.executor_.now() - begun_ - at_disk; }

   private:
    friend class DelayedChunks;
    DelayedChunks& owner_;
    const ChunkHandle handle_;
    const RequestId id_;
    const Instant begun_;
    const std::list<const Request*>::iterator place_;
    std::optional<Duration> elsewhere_;  // once it has succeeded
  };

  // The chunks with delayed requests that are running, or have ended since the last call.
  std::vector<bus::Heartbeat::Delay> take();

 private:
  void note(const Request& request);

  Executor& executor_;
  const InTransit in_transit_;

  std::list<const Request*> running_;
  std::map<ChunkHandle, bus::Heartbeat::Delay> delays_;
};

}  // namespace gfs::chunkserver
