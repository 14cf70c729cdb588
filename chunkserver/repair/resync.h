// Resync: brings a replica to the same bytes as another one. It is used when a version begins, to copy a chunk to a new
// member in advance, and for a member that comes back or is in doubt.
//
//   inspect   ask the source for the checksums and hashes of its blocks, its length, seal and append records
//   compare   find the blocks that are already here: gathered before, or our own, by the hash of their actual bytes
//   fetch     fetch the other blocks, at most 1 MiB at a time, several in parallel, and verify each; the source's
//             holes are not fetched, and stay holes
//   install   for a prepared version: put everything into effect at once (ChunkStore::install_copy)
//
// The replica that changes pulls the blocks, so the primary only names the source. A prepared source does not change.
// The source of a copy in advance may change, so its blocks are compared again when a version begins. The master can
// limit the speed of a copy in advance, and it yields to clients (background_pace.h). A copy that writers wait for does
// not.
//
// Owned by ChunkServer; lives on its executor's thread. A copy goes on if the connection of its order is lost.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/runtime/single_flight.h"
#include "bus/endpoint.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/master.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/heartbeat/master_link.h"
#include "chunkserver/repair/copy_window.h"
#include "chunkserver/replica/background_pace.h"

namespace gfs::chunkserver {

class Resync {
 public:
  Resync(bus::Endpoint& endpoint, DiskSet& disks, MasterLink& master, BackgroundPace& pace)
      : endpoint_(endpoint), disks_(disks), master_(master), pace_(pace) {}

  // Bus handlers, for primaries and for the master.
  Task<bus::MakeEqual::Reply> make_equal(bus::MakeEqual ask, bus::Caller caller);
  Task<bus::CloneChunk::Reply> clone(bus::CloneChunk ask, bus::Caller caller);

  // Joins the running copy of this chunk for this version, or begins one. Version 0: a copy in advance. `rate`: bytes a
  // second, if this call begins the copy; 0: no limit.
  Task<bus::MakeEqual::Reply> run(bus::MakeEqual order, std::uint64_t rate = 0);

  // Drops blocks that were gathered in advance and have not been used for some time.
  void forget_old_copies();

 private:
  using Key = std::pair<ChunkHandle, Version>;
  // Blocks [first, first + count), to be fetched together.
  struct Run {
    std::uint32_t first = 0;
    std::uint32_t count = 0;
    bool is_hole = false;
  };

  Task<bus::MakeEqual::Reply> copy(bus::MakeEqual order, std::uint64_t rate);
  // The bad blocks of the source that are not at hand here, either. For the others, the source's hash is replaced with
  // ours.
  static std::vector<std::uint32_t> lost(bus::InspectChunk::Reply& source, const std::vector<BlockAtHand>& here);
  // On another disk, if the chunk's own has no room for the missing blocks.
  Task<std::vector<BlockAtHand>> begin_copy(ChunkHandle handle, const bus::InspectChunk::Reply* source);
  Task<bus::InspectChunk::Reply> inspect(ChunkHandle handle, bus::Member source, bool verify);
  static std::vector<Run> missing(const bus::InspectChunk::Reply& source, const std::vector<BlockAtHand>& here,
                                  const std::vector<std::uint32_t>& lost, std::uint32_t at_most);
  // What all fetches of one copy share.
  struct Fetching {
    ChunkHandle handle;
    Version version;
    bus::Member source;
    std::uint64_t length = 0;
    std::uint64_t rate = 0;
    Instant next{};           // when the next bytes are due, by the rate
    bool endangered = false;  // the last result of endangered() ...
    Instant look_at{};        // ... which is used until then
    std::uint64_t copied = 0;
    bool failed = false;
    Semaphore turn{1};  // held while a fetch waits for its turn
    Semaphore runs{4};  // in progress; otherwise all of them would queue up before those of another copy
  };
  // While it lives, blocks are gathered. If they are not installed it notes them at its end, too: another copy may have
  // been installed meanwhile, which forgets them.
  struct Gathering {
    Gathering(Resync& of, ChunkHandle one) : resync(of), handle(one) { note(); }
    Gathering(const Gathering&) = delete;
    Gathering& operator=(const Gathering&) = delete;
    ~Gathering() {
      if (!installed) note();
    }
    void note() { resync.gathered_[handle] = noted = resync.endpoint_.executor().now(); }
    void forget() {
      installed = true;
      // Another copy may have gathered blocks meanwhile.
      const auto found = resync.gathered_.find(handle);
      if (found != resync.gathered_.end() && found->second <= noted) resync.gathered_.erase(found);
    }
    Resync& resync;
    ChunkHandle handle;
    Instant noted{};
    bool installed = false;
  };
  Task<> pace(Fetching* fetching, std::uint64_t bytes);
  // Whether only one good replica is left of a chunk that should have more, or the master cannot tell. Such a copy does
  // not yield to clients.
  Task<bool> endangered(ChunkHandle handle);
  Task<> gather_hole(ChunkHandle handle, Run run, std::uint64_t length);
  Task<> fetch(Fetching* fetching, Run run);
  // An error sets `failed`, except for blocks that the source of a copy in advance cannot read (corrupt).
  Task<> transfer(Fetching* fetching, Run run);

  bus::Endpoint& endpoint_;
  DiskSet& disks_;
  MasterLink& master_;
  BackgroundPace& pace_;
  std::map<ChunkHandle, Instant> gathered_;  // copies that are not installed, and when they were last worked on
  CopyWindow background_{kFragmentMax, BackgroundPace::kDelay};
  CopyWindow urgent_{4 * kFragmentMax, 250ms};  // for the copies that writers wait for
  SingleFlight<Key, bus::MakeEqual::Reply> copies_;
};

}  // namespace gfs::chunkserver
