// PackCompactor: keeps each pack in line with the files that it still has, as pack_plan.h decides.
//
// A pack does not list its files. Finding them takes a scan of the chunk table's borrowed places, so a pack is examined
// only after its number of files or a file's replica count has changed, or its disks have become fuller, and many packs share one scan. An open
// pack is left alone until it is closed.
//
// Owned by Master; lives on its loop. Its records are soft state: a new leader examines every pack once.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "master/cluster/layout/layout.h"
#include "master/cluster/packs/pack_plan.h"

namespace gfs::master {

class PackCompactor {
 public:
  PackCompactor(Executor& executor, const MasterState& state, Journal& journal, const ServerTable& servers,
                Layout& layout)
      : executor_(executor), state_(state), journal_(journal), servers_(servers), layout_(layout) {}

  // Runs until it is cancelled.
  Task<> run();
  // Called after the replica count of a file has changed.
  void note_replicas(InodeId file);

  // The bytes of a pack that no file had at its last examination.
  std::uint64_t dead_bytes(ChunkHandle pack) const;

 private:
  struct Examined {
    InodeId pack;
    std::uint64_t references = 0;  // of its chunk when the scan began
    std::vector<PackedFile> files;
  };
  using Batch = std::map<ChunkHandle, Examined>;

  struct Settled {
    std::uint64_t references = 0;
    std::uint32_t sparse_quarters = 0;  // the highest `sparse_quarters` of plan_pack() that would leave it alone
    std::uint64_t dead = 0;
  };

  // Of the fullest of these servers.
  std::uint32_t sparse_quarters(const std::vector<ServerId>& members) const;
  bool is_pressed() const;
  Batch changed_packs();
  Task<Batch> find_files(Batch batch);
  Task<> maintain(ChunkHandle handle, Examined found);
  Task<> move_out(ChunkHandle pack, std::vector<RepackOp::Part> parts);
  // Returns 0 if no member has reported the chunk.
  std::uint64_t length_of(ChunkHandle handle, const Chunk& chunk) const;

  Executor& executor_;
  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  Layout& layout_;
  Pack cursor_;                             // changed_packs() continues after this pack
  std::map<ChunkHandle, Settled> settled_;  // packs that needed no work
  std::set<ChunkHandle> changing_;          // packs in which a replica count changed during this tick
};

}  // namespace gfs::master
