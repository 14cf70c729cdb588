// PackService: names the files of packs, and gives the last files of a pack chunks of their own.
//
// A pack's chunk is frozen before the first of its files has a name: from then on the log says that it is shared, and
// no version of it takes a write.
//
// A pack takes its whole space for as long as one file is in it. When three quarters of the files are gone, the others
// are copied out of it, a few at a time.
//
// Owned by Master; lives on its loop.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/client/pack.h"
#include "master/layout/layout.h"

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
  // Endless.
  Task<> run();

 private:
  static constexpr Duration kTick = 10s;
  static constexpr std::size_t kCopiedPerTick = 64, kLookedPerTick = 20'000;

  Result<> check(const bus::FinishPack& ask) const;
  struct Frozen {
    Version version;  // for the op
    std::uint64_t length = 0;
  };
  // Until the pack's chunk takes no writes, for as long as `by` lives. conflict: look again.
  Task<Frozen> freeze(FileFreezer::Freeze& by, InodeId pack, ChunkHandle handle);
  // Some files that are still in a pack that is nearly empty.
  std::vector<InodeId> left_behind();

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  Layout& layout_;
  const Defaults defaults_;
  bus::Endpoint* endpoint_ = nullptr;
  Pack looked_at_;  // packs up to this one
};

}  // namespace gfs::master
