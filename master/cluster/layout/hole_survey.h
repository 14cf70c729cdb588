// HoleSurvey: asks chunkservers how much chunks store, and logs the answers for those that have holes.
//
// Writes and punches bypass the master, so it measures a chunk
// * within a second of an op that has made more of the chunk count, such as a larger size of its file;
// * when its primary reports that it was written to;
// * before a quota refuses a writer, and before expiry relies on its size;
// * every second while it has holes and a writer under a quota. Once that quota is full, its version is frozen, so the
//   writer has to ask the master again, and is refused;
// * in a slow pass over all chunks, for those that an election or an older program has left unmeasured.
//
// A chunk without holes costs no log entry.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/written_chunks.h"
#include "master/cluster/layout/active_versions.h"
#include "master/cluster/layout/primary_orders.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class HoleSurvey {
 public:
  HoleSurvey(const MasterState& state, Journal& journal, const ServerTable& servers, PrimaryOrders& orders,
             ActiveVersions& active, bus::Endpoint& endpoint)
      : state_(state), journal_(journal), servers_(servers), orders_(orders), active_(active), endpoint_(endpoint) {}

  // Both run until they are cancelled.
  Task<> run();
  Task<> run_passes();

  // These chunks are measured in the next round.
  void note(const ChunkRange& range);
  // A client may write to this chunk from now on.
  void note_writer(InodeId file, std::uint32_t index);

  // Whether a write to this chunk could fill a hole although a quota is full.
  bool is_barred(InodeId file, std::uint32_t index) const;
  // Call this before a quota decides whether the file, at this size, may have more bytes. It measures whatever could
  // prevent a refusal.
  Task<> prepare_quota(InodeId file, std::uint64_t size);

  struct Measured {
    std::uint64_t bytes = 0;  // that servers have confirmed
    bool is_complete = true;  // they have answered for all chunks, and the log has the result
  };
  using Files = std::map<InodeId, Measured>;
  Task<Files> measure_files(std::vector<InodeId> files);

 private:
  struct Place {
    InodeId file;
    std::uint32_t index = 0;
    auto operator<=>(const Place&) const = default;
  };
  using Places = std::set<Place>;
  using Answers = std::map<ChunkHandle, bus::MeasureChunks::Replica>;
  // One call of measure().
  struct Survey {
    InodeId growing = {};      // this file is about to have ...
    std::uint64_t size = 0;    // ... at least this size
    bool skips_empty = false;  // the first write to a new chunk may be on its way
    bool has_skipped = false;
    Files files = {};
  };

  Instant now() const { return endpoint_.executor().now(); }
  void add_places(const ChunkRange& range, Places& places) const;
  // Nothing for a missing chunk, and for a pack.
  std::optional<Chunk> chunk_at(Place place) const;
  Task<> measure(Places places, Survey* survey);
  Task<> measure_page(std::vector<Place> places, Survey* survey);
  ServerId choose_server(ChunkHandle handle, const Chunk& chunk) const;
  Task<> ask(ServerId server, std::vector<ChunkHandle> handles, Answers* answers);
  void judge(Place place, const Answers& answers, Survey& survey, NoteHolesOp& op);
  Task<> stop_barred_writers();
  // Each returns the next places of a pass, and moves `from` on. It is {0} at the end.
  Places next_owned(ChunkHandle& from) const;
  Places next_borrowed(InodeId& from) const;

  const MasterState& state_;
  Journal& journal_;
  const ServerTable& servers_;
  PrimaryOrders& orders_;
  ActiveVersions& active_;
  bus::Endpoint& endpoint_;

  Places due_;
  Places running_;                    // of the present round
  std::map<Place, Instant> writers_;  // under a quota, and until when they may write without asking the master
};

}  // namespace gfs::master
