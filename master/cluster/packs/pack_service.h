// PackService: names the files of packs that a client has written at once. Files that arrive alone go to OpenPacks.
// PackCompactor maintains both kinds afterwards.
//
// A pack's chunk is frozen before its first file is created. From then on the log marks the chunk as shared, and no
// version of it accepts writes.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/pack.h"
#include "master/cluster/layout/layout.h"

namespace gfs::master {

class PackService {
 public:
  // For directories without rules of their own.
  struct Defaults {
    std::uint32_t replicas = 3;
    WallMs trash = 0;
  };

  PackService(const MasterState& state, Journal& journal, const ServerTable& servers, Layout& layout, Defaults defaults)
      : state_(state), journal_(journal), servers_(servers), layout_(layout), defaults_(defaults) {}

  void serve(bus::Endpoint& endpoint);
  Task<bus::FinishPack::Reply> finish(bus::FinishPack ask, bus::Caller caller);

 private:
  Result<> check(const bus::FinishPack& ask) const;
  struct Frozen {
    Version version;  // for the op
    std::uint64_t length = 0;
  };
  // Freezes the pack's chunk for the lifetime of `by`. After conflict, the caller must look the chunk up again and
  // retry.
  Task<Frozen> freeze(FileFreezer::Freeze& by, InodeId pack, ChunkHandle handle);

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  Layout& layout_;
  const Defaults defaults_;
  bus::Endpoint* endpoint_ = nullptr;
};

}  // namespace gfs::master
