// GarbagePlanner: which replicas are useless, so that their servers may put them into quarantine.
//
//   orphan  no chunk of the table has the handle, and this log has given it out
//   stale   the chunk is settled, has its full goal, and every member is sound and heard; this server is no member, and
//           its replica is older than the settled version
//
// The reason must last for `after`, with the same replica and the same version of the chunk, and be seen at the start
// and at the end: a replica that is being made, copied or recalled is no garbage. A dropped member that may be recalled
// holds at least the settled version, so its replica stays. A server whose disks fill waits only for readers that may
// still know of the replica (located_chunks.h), and a few seconds for all others. Its largest replicas go first.
//
// Handles of an earlier log epoch may come from the part of the log that was lost: they are no garbage until the server
// has followed the present epoch for `orphans_kept`, or its disks fill and this leader has seen their file being deleted.
// A handle that this log has not given out yet is unknown: the log may be out of date.
// Then nothing is collected on any server until no server reports such a chunk.
//
// Soft state, bounded; the servers' answers rebuild it. Owned by GarbageCollector; pure: `now` is an argument.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bus/messages/cluster/garbage_collection.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class GarbagePlanner {
 public:
  static constexpr std::size_t kOrderMax = 64;
  static constexpr std::size_t kSmallPerOrder = 8;      // while the disks fill and large replicas are waiting
  static constexpr std::size_t kCandidatesMax = 16384;  // of one server; more have to wait
  static constexpr Duration kYoung = 60s;
  static constexpr Duration kAfterWhenFull = 5s;

  using Item = bus::CollectChunks::Item;

  GarbagePlanner(const MasterState& state, const ServerTable& servers, Duration after, Instant started)
      : state_(state), servers_(servers), after_(after), started_(started) {}

  // How long chunks are kept that no file has since the master was restored.
  void keep_orphans(Duration time) { orphans_kept_ = time; }
  // Replicas of a chunk that is being made are no garbage.
  void spare(std::function<bool(ChunkHandle)> in_the_making) { in_the_making_ = std::move(in_the_making); }
  // Whether a reader may still know where the chunk is. Empty: as if each was read just now.
  void spare_readers(std::function<bool(ChunkHandle)> located) { located_ = std::move(located); }
  // The server's disks fill, and its quarantine has to give room back.
  bool hurries(ServerId server) const;

  // The garbage in a page that is to be collected now, at most kOrderMax. `through`: the page is done up to this
  // handle; ask again for what follows.
  struct Found {
    std::vector<Item> due;
    ChunkHandle through;
  };
  // `with_refused`: replicas that the server has refused are due again.
  Found look(ServerId server, const bus::ListHeld& asked, const bus::ListHeld::Reply& page, Instant now,
             bool with_refused = true);
  // The replica has just become useless. Its bytes count at once, but only look() decides that it goes.
  void expect(ServerId server, ChunkHandle handle, bus::Garbage why, std::uint64_t length);
  // The server has become a member again, so its replica is no garbage.
  void retract(ServerId server, ChunkHandle handle);
  // Corrects the length that expect() was given.
  void measure(ServerId server, ChunkHandle handle, std::uint64_t expected, std::uint64_t length);
  // An earlier leader knew of this much garbage. It counts until the server's replicas have been listed once.
  void inherit(ServerId server, std::uint64_t bytes);
  void done(ServerId server, const Item& item, bus::CollectChunks::Done done, Instant now);

  // Why nothing is collected now. Empty: garbage is collected.
  std::string held_back(Instant now) const;

  struct Counts {
    std::uint64_t garbage = 0;  // found, and not in quarantine yet ...
    std::uint64_t refused = 0;  // ... of it, above the server's limit
    std::uint64_t deleted = 0;  // ... of that, replicas of deleted chunks; the others are old ones that were replaced
    std::uint64_t unknown = 0;
    std::uint64_t bytes = 0, refused_bytes = 0;
  };
  Counts counts(ServerId server) const;

 private:
  struct Reason {
    bus::Garbage why = bus::Garbage::orphan;
    Version settled;  // the chunk's, when stale
    bool operator==(const Reason&) const = default;
  };
  struct Candidate {
    Reason reason;
    Version version, fence;
    Instant since{};
    std::uint64_t length = 0;
    bool refused = false;
    bool listed = false;   // the server has shown it
    bool deleted = false;  // this leader has applied the deletion of its last file
  };
  struct Searched {
    std::map<ChunkHandle, Candidate> candidates;
    std::set<ChunkHandle> unknown;
    std::size_t refused = 0, deleted = 0;  // as in Counts
    std::uint64_t bytes = 0, refused_bytes = 0;
    std::size_t large = 0;       // candidates
    std::uint64_t unlisted = 0;  // bytes of garbage that is not among the candidates
    std::uint64_t left_out = 0;  // the same, as far as the present walk has found it
    bool is_complete = false;    // a walk has reached the end
  };
  using Candidates = std::map<ChunkHandle, Candidate>;
  struct Due {
    Item item;
    std::uint64_t length = 0;
    bool refused = false;
  };

  // This log has not given it out yet.
  bool is_unknown(ChunkHandle handle) const;
  // Nothing: the replica is useful, or may be. `late`: the server has kept those of earlier epochs for long enough.
  std::optional<Reason> reason_for(ServerId server, const bus::ListHeld::Held& held, bool late, Instant now) const;
  bool is_whole(ChunkHandle handle, const Chunk& chunk, Instant now) const;
  void note_if_unknown(Searched& searched, const bus::ListHeld::Held& held) const;
  // Updates the replica's candidate. Returns it if the replica is to be collected now.
  std::optional<Due> examine(ServerId server, const bus::ListHeld::Held& held, bool late, Instant now);
  std::vector<Item> largest_first(const Searched& searched, std::vector<Due> due) const;
  bool is_large(std::uint64_t length) const { return length >= bus::large_replica_size(state_.chunk_size()); }
  // Half of the places are kept for large replicas that can go soon.
  bool has_place(const Searched& searched, std::uint64_t length, bool is_kept) const;
  // Adds a candidate to the sums, or with -1 takes it out of them.
  void count(Searched& searched, const Candidate& candidate, int sign) const;
  // How long the reason must last.
  Duration least_age(ServerId server, ChunkHandle handle) const;
  void erase(Searched& searched, Candidates::iterator at) const;
  // The server holds no replica above `after` and below `before`.
  void erase_between(Searched& searched, ChunkHandle after, ChunkHandle before) const;

  // Set once.
  const MasterState& state_;
  const ServerTable& servers_;
  const Duration after_;
  const Instant started_;
  std::function<bool(ChunkHandle)> in_the_making_, located_;
  Duration orphans_kept_ = 720h;

  // State.
  std::map<ServerId, Searched> searched_;
};

}  // namespace gfs::master
