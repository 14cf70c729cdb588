// ObjectService: commits, removes and lists objects (bus/messages/client/object.h).
//
// Owned by Leadership; lives on its loop.
#pragma once

#include "bus/messages/client/object.h"
#include "master/cluster/packs/open_packs.h"

namespace gfs::master {

class ObjectService {
 public:
  ObjectService(const MasterState& state, Journal& journal, Layout& layout, OpenPacks& packs, Executor& executor,
                PackService::Defaults defaults)
      : state_(state), journal_(journal), layout_(layout), packs_(packs), executor_(executor), defaults_(defaults) {}

  void serve(bus::Endpoint& endpoint);
  Task<bus::FileInfo> commit(bus::CommitFile ask, bus::Caller caller);
  Task<bus::Done> remove(bus::RemoveFile ask, bus::Caller caller);
  Task<bus::ListObjects::Reply> list(bus::ListObjects ask, bus::Caller caller);

 private:
  // Logs the op while the chunks of its source are frozen.
  Task<Decision> commit_copy(CommitFileOp op, RequestId request, std::uint32_t digest);

  const MasterState& state_;
  Journal& journal_;
  Layout& layout_;
  OpenPacks& packs_;
  Executor& executor_;
  const PackService::Defaults defaults_;
};

}  // namespace gfs::master
