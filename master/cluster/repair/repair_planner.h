// RepairPlanner: which chunks need repair, and which of them first.
//
//   settle  the configuration is wrong or not active: a member is damaged, missing or in doubt, or is lost and can be
//           replaced now; a mutation was interrupted, or joining members were never resynced; or there are more members
//           than needed
//   copy    fewer members that count, and stay, than there could be, for `heal_after`: a server should join. This waits
//           for servers that are away (repair_clock.h), and while an operator has paused repair
//
// A copy also waits while it would use a server's reserve (space_account.h), unless the chunk has a single replica.
//
// A chunk that lacks only members that are refused for their version waits even with a single replica: those servers
// run and have the data, and an upgrade refuses all but two machines for a moment.
//
// Until then a lost server stays a member, so its return costs nothing for the chunks that nobody has written to.
//
// Each tick looks at a piece of the chunk table, so that its cost does not grow with the table. After servers were lost
// or came back, the pieces follow one another faster until the whole table was seen. The chunks that need repair wait
// in a bounded list: those with the fewest sound members first, then files before trash, then the oldest; those that
// only a draining member leaves come last. A chunk that still needs as much after an order waits longer each time,
// whether the order failed or not.
//
// Owned by RepairLoop; pure: `now` is an argument, nothing is done here.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "master/cluster/repair/copy_limits.h"
#include "master/cluster/repair/repair_clock.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class RepairPlanner {
 public:
  static constexpr std::size_t kPiece = 1000;       // chunks looked at in one tick
  static constexpr std::size_t kPendingMax = 4096;  // chunks known to need repair

  static constexpr std::string_view kLacksRoom =
      "no other server can take a replica: they are full, or need their remaining space for writers";

  enum class Action : std::uint8_t { settle, copy };
  struct Order {
    ChunkHandle handle;
    Action action;
    bool only_drains = false;
  };
  // A copy has to wait. Called once for each chunk that needs repair.
  using Deferred = std::function<void(ChunkHandle, const RepairClock::Wait&)>;
  void on_deferred(Deferred deferred) { deferred_ = std::move(deferred); }

  // A chunk has fewer sound members than its goal, or has all of them again. Called once each time, for the chunks in
  // the list.
  using Redundancy = std::function<void(ChunkHandle, bool whole)>;
  void on_redundancy(Redundancy redundancy) { redundancy_ = std::move(redundancy); }

  // The loss or restart of a server has left the chunk unsettled.
  using Restarted = std::function<bool(ChunkHandle, const Chunk&)>;

  struct Settings {
    Duration heal_after = 1s;
    RepairClock::Rules clock;
  };
  RepairPlanner(const MasterState& state, const ServerTable& servers, Settings settings, Restarted restarted)
      : state_(state),
        servers_(servers),
        settings_(settings),
        restarted_(std::move(restarted)),
        clock_(settings.clock) {}

  // The repairs to begin now; each runs until done(). `wall`: the master's time. `room`: a copy that no server could
  // begin is skipped for the next one that can begin; nothing: all servers have room.
  std::vector<Order> plan(Instant now, WallMs wall, std::optional<CopyRoom> room = std::nullopt);
  enum class Outcome : std::uint8_t { carried_out, failed, postponed };  // postponed: servers are busy, try again soon
  void done(ChunkHandle handle, Outcome outcome, Instant now);

  struct Need {
    Action action = Action::settle;
    std::size_t sound = 0;        // members that count and are available
    std::size_t staying = 0;      // those of them that do not drain
    std::size_t heard = 0;        // those of them that the master hears
    bool only_drains = false;     // it has all its replicas, but one of their servers drains
    bool awaits_member = false;   // a member is lost, and no other server can take its place
    bool lacks_room = false;      // one could, if it had more space
    bool awaits_upgrade = false;  // it lacks only members that are refused for their version
  };
  // What this chunk needs. Nothing: it needs no repair.
  std::optional<Need> examine(ChunkHandle handle, const Chunk& chunk, Instant now) const;
  // The servers that could take a copy of the chunk, by whether they have the space for it.
  struct Targets {
    std::size_t with_room = 0;
    std::vector<ServerId> without_room;
  };
  Targets targets(ChunkHandle handle, const Chunk& chunk, Instant now) const;
  // Why a copy of the chunk has to wait. Nothing: it can begin. As of the last plan().
  std::optional<RepairClock::Wait> wait(ChunkHandle handle, const Need& need) const;

  // A chunk that needs repair, as of the last plan().
  struct Pending {
    Need need, ordered;    // now, and when the last order began
    bool removed = false;  // its file is in the trash
    Instant since{}, not_before{};
    std::uint32_t tries = 0;
    std::uint32_t postponed = 0;      // times in a row
    std::uint64_t copies_before = 0;  // that had been done when it was last postponed
    bool under_way = false;
    bool deferred = false;  // it waits, and that was reported
    bool degraded = false;  // it lacks sound members, and that was reported
    // Nothing can be done for it now: other chunks may take its place.
    bool idle() const { return !under_way && (deferred || (need.sound == 0 && tries > 0)); }
  };
  const std::map<ChunkHandle, Pending>& pending() const { return pending_; }
  std::size_t under_way() const { return under_way_; }
  // Not all chunks were examined since servers were lost or came back: the next plan() is due soon.
  bool hurries() const { return hurries_; }
  // True: the server drains, and in the last complete walk it was a member of no chunk with data. False: it does not
  // drain. Nothing: it drains and has chunks, or that is not known yet.
  std::optional<bool> drained(ServerId server) const {
    if (!state_.directives().drains(server)) return false;
    return drained_.contains(server) ? std::optional(true) : std::nullopt;
  }
  // A copy is running, or could begin now.
  bool copies() const;
  const RepairClock& clock() const { return clock_; }

 private:
  CopyNeed copy_need(ChunkHandle handle, const Chunk& chunk, Instant now) const;
  void visit(ChunkHandle handle, const Chunk& chunk, Instant now);
  // Drops a chunk that nothing can be done for now, or else the one with most sound members, if it has more than
  // `sound`.
  bool make_room(std::size_t sound);
  void note_losses(Instant now);
  bool is_removed(InodeId file) const;
  void remove(std::map<ChunkHandle, Pending>::iterator pending);

  // Set once.
  const MasterState& state_;
  const ServerTable& servers_;
  const Settings settings_;
  const Restarted restarted_;
  Deferred deferred_;
  Redundancy redundancy_;

  // State.
  RepairClock clock_;
  WallMs wall_ = 0;             // of the last plan()
  ChunkHandle at_;              // walked up to here
  std::vector<ServerId> gone_;  // servers, at the last plan()
  bool hurries_ = false;
  ChunkHandle hurried_from_;               // until the walk reaches it again
  bool wrapped_ = true;                    // the walk has been at the end since then
  std::set<ServerId> drained_, draining_;  // draining_: without a chunk in this walk so far
  std::size_t no_room_ = SIZE_MAX;         // for chunks with this many sound members, in this turn
  std::map<ChunkHandle, Pending> pending_;
  std::size_t under_way_ = 0;
  std::uint64_t copies_done_ = 0;
};

}  // namespace gfs::master
