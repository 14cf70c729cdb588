// CopyOnWrite: a file that is about to write to a chunk that other files share gets a copy of its own. Of a pack it gets
// its part.
//
//   handle    reserved in the log: no other chunk ever gets it, whatever becomes of the copy
//   copy      every member of the frozen chunk copies what it holds, on its own disk
//   fence     the shared chunk gets its next version. Readers of the file that know the old version must ask the master
//             again, and do not go on reading the shared chunk; until the next step is done, the answer waits
//   replace   in the log: the file has the copy, the other files the shared chunk
//
// A part of a pack is copied quickly, so readers can wait for that. Its fence comes first, and overlaps the reservation.
//
// The handle is kept for the next try, so that servers that have their copy need not copy again. An unfinished copy
// belongs to no file and becomes garbage.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/runtime/single_flight.h"
#include "base/runtime/wait_list.h"
#include "master/cluster/layout/chunk_activator.h"

namespace gfs::master {

class CopyOnWrite {
 public:
  CopyOnWrite(const MasterState& state, Journal& journal, ServerTable& servers, ChunkPlacer& placer,
              Reconfigurer& reconfigurer, ChunkActivator& activator, bus::Endpoint& endpoint)
      : state_(state),
        journal_(journal),
        servers_(servers),
        placer_(placer),
        reconfigurer_(reconfigurer),
        activator_(activator),
        endpoint_(endpoint) {}

  // The file's chunk, once no other file shares it. {0}: the file has none there.
  Task<ChunkHandle> own_chunk(InodeId file, std::uint32_t index);
  // Moves files that have the same part of a pack into one new chunk, which they share. They may still be in the pack
  // afterwards, if files have joined or left it meanwhile.
  Task<> move_out(std::vector<InodeId> files);
  // The same for several parts of one pack, which become a new pack.
  Task<> repack(ChunkHandle pack, std::vector<RepackOp::Part> parts);
  // Until none of these chunks is between fence and replace.
  Task<> wait_until_readable(InodeId file, std::uint32_t first, std::uint32_t count);
  bool delays_readers(InodeId file, std::uint32_t index) const { return moving_.contains({file, index}); }
  // Servers are copying a chunk to this handle, which no chunk has yet.
  bool is_copying(ChunkHandle handle) const;
  // Whether any copy is in progress.
  bool is_busy() const { return copies_.size() > 0; }
  // Whether a copy of this chunk of the file is in progress, or may be continued by a retry.
  bool is_copying(InodeId file, std::uint32_t index) const {
    return copies_.flies({file, index}) || reserved_.contains({file, index});
  }

  // The handle waits for its copy: what servers hold of it matters although no chunk has it.
  bool has_reserved(ChunkHandle handle) const { return places_.contains(handle); }
  std::size_t size() const { return reserved_.size(); }
  // Drops the handles that no try can use any more.
  void forget_unused();

 private:
  static constexpr std::size_t kCopiesAtOnce = 16;
  using Place = std::pair<InodeId, std::uint32_t>;
  struct Reserved {
    ChunkHandle shared;
    Version frozen;
    ChunkHandle handle;
    Instant used{};  // the last try began or ended
  };
  // The other files of move_out(), which are complete only while the pack has this number of references.
  struct Together {
    std::vector<InodeId> sharers;
    std::uint64_t references;
    std::vector<RepackOp::Part> parts = {};  // of repack()
  };
  struct Readers {
    std::size_t moves = 0;
    WaitList<> waiting;
  };
  struct Copying;
  class Moving;

  Instant now() const { return endpoint_.executor().now(); }
  Task<> copy(Place place, ChunkHandle shared, std::optional<Together> together = {});
  Task<> copy_and_replace(Place place, ChunkHandle shared, std::optional<Together> together);
  bus::CopyChunk copy_request(Place place, const std::optional<Together>& together) const;
  // The members that have the same copy. stale_version: the chunk has another version by now · conflict: the copies
  // differ, or the handle cannot be used again.
  Task<std::vector<ServerId>> copy_on_members(Chunk chunk, bus::CopyChunk ask, std::size_t least);
  Task<> copy_on_member(std::shared_ptr<Copying> copying, std::size_t member);
  // Ends the wait for members that the master does not hear, and for slow ones once enough others are done.
  Task<> watch(std::shared_ptr<Copying> copying);
  Task<ChunkHandle> reserve_handle(Place place, ChunkHandle shared, Version frozen);
  void give_back(Place place);
  Task<> fence(ChunkHandle shared);
  Task<> fence_and_reserve(Place place, ChunkHandle shared);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  ServerTable& servers_;
  ChunkPlacer& placer_;
  Reconfigurer& reconfigurer_;
  ChunkActivator& activator_;
  bus::Endpoint& endpoint_;

  // State.
  std::map<Place, Reserved> reserved_;
  std::map<ChunkHandle, Place> places_;  // of the reserved handles
  std::map<Place, Readers> moving_;
  Semaphore copies_at_once_{kCopiesAtOnce};
  SingleFlight<Place> copies_;
};

}  // namespace gfs::master
