// ShareService: copies a range of one file into another by sharing its chunks, for copy_file_range on a mount.
//
// The source is frozen as for a snapshot. If that fails, the request is refused, and the mount copies the bytes.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/inode.h"
#include "master/cluster/layout/layout.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class ShareService {
 public:
  ShareService(const MasterState& state, Journal& journal, Layout& layout, Executor& executor)
      : state_(state), journal_(journal), layout_(layout), executor_(executor) {}

  void serve(bus::Endpoint& endpoint) { endpoint.serve<&ShareService::share>(*this); }

  Task<bus::ShareChunks::Reply> share(bus::ShareChunks ask, bus::Caller caller);

 private:
  Task<Decision> commit_frozen(ShareChunksOp op, RequestId request, std::uint32_t digest);
  // conflict: a write to the target would not be acknowledged with as few replicas as a chunk of the range has.
  Result<> check_replicas(const ShareChunksOp& op) const;

  const MasterState& state_;
  Journal& journal_;
  Layout& layout_;
  Executor& executor_;
};

}  // namespace gfs::master
