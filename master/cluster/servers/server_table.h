// ServerTable: the sessions of chunkservers, whether the master hears them, and what they report to hold.
//
//   up       heard within `suspect_after`: may become primary, gets new chunks
//   suspect  overdue, or known from the log and not heard yet
//   lost     not heard for `lost_after`, or a little less or more, by what others know of it (loss_detector.h)
//   left     said goodbye
//   maint    is refused for its version, or was until recently (versions/version_watch.h)
//
// A server that no other one can reach is useless, however regular its heartbeats are: they do not count until its
// address works again (AddressLoop). So it becomes suspect, then lost.
//
// Soft state: nothing here is logged, all of it comes back with the reports. After a restart of the master every server
// in the log counts as heard at that moment, so that each has the full time to come back.
//
// Owned by Master; pure: `now` is an argument.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/sorted_map.h"
#include "base/time.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "master/cluster/servers/impaired_servers.h"
#include "master/cluster/servers/loss_detector.h"
#include "master/cluster/servers/other_version.h"
#include "master/cluster/servers/refused_servers.h"
#include "master/cluster/servers/server_space.h"
#include "master/cluster/servers/slow_server_tracker.h"
#include "master/cluster/servers/space_account.h"

namespace gfs::master {

// What a server reports to hold of a chunk.
struct Held {
  Version version;
  std::uint64_t length : 56 = 0;
  bool damaged : 1 = false;
  bool in_doubt : 1 = false;  // may have lost bytes in a power cut
  bool sealed : 1 = false;
  bool noted : 1 = false;  // from the answer to an order in this session: no older report overwrites it
};

struct Server {
  SessionId session;           // nil: not heard since the master started
  std::string route;           // of the last register or heartbeat
  Instant heard{};             // the last heartbeat that counts
  Instant spoke{};             // the last heartbeat
  std::uint64_t beats = 0;     // heartbeats that count
  Instant answered{};          // the last answer to a probe
  Instant lived{};             // the last time that the members' gossip knows it was alive
  bool believed_dead = false;  // by the gossip
  bool doubted = false;        // a member suspects it
  bool left = false;
  bool disks_stalled = false;
  bool seen_dead = false;       // its address refused a connection since it was heard
  std::string unreachable;      // why no other server reaches it; empty: they do
  std::string name;             // for people, as it registered
  bool apart = false;           // it runs on another machine than the master
  std::deque<Instant> returns;  // the last times that it came back after it had been lost
  std::deque<Instant> breaks;   // the last times that a session took the place of one without a goodbye
  std::deque<SessionId> ended;  // the last sessions that ended: a late copy of a registration does not revive them
  std::uint64_t capacity = 0, used = 0, free = 0, chunks = 0;
  std::uint64_t quarantined = 0, quarantined_bytes = 0;
  std::int64_t quarantined_since_ms = 0;       // the oldest, by the master's time
  std::vector<bus::DiskInfo> disks;            // as the server reports them
  std::optional<std::int64_t> clock_ahead_ms;  // its wall clock, compared with the master's
  std::uint64_t recent = 0;                    // chunks placed there since its last heartbeat
  ServerSpace space;
  std::uint64_t garbage_bytes = 0, removed_bytes = 0;  // as in SpaceAccount
  std::uint64_t refused_garbage_bytes = 0;             // of the garbage: it waits for an operator's permission
  std::uint64_t copying_bytes = 0;                     // of the copies to it that are running
  std::array<std::uint64_t, 2> copied_bytes{};         // of those that ended since its last two heartbeats

  std::optional<OtherVersion> other_version;  // it has refused the master since its last heartbeat
  Instant upgrade_awaited_until{};

  bool reported = false;    // all pages of this session's report are in
  ChunkHandle reported_to;  // the pages so far reach up to here
  // This leader waits for the report of a session from before its time: up to where it has come, and when it last grew.
  struct Awaited {
    ChunkHandle to;
    Instant moved{};
  };
  std::optional<Awaited> awaited;
  SortedMap<ChunkHandle, Held> holdings;

  SpaceAccount account() const;
  // A chunk is stored on one disk, so the free space of several disks does not add up.
  bool fits_on_a_disk(std::uint64_t bytes) const;
  LossSigns signs() const { return {heard, answered, lived, believed_dead, doubted}; }
  bool registered() const { return !session.nil() && !left; }
  bool has_ended(SessionId one) const { return std::find(ended.begin(), ended.end(), one) != ended.end(); }
  // It comes and goes. For a time that doubles with each return, it gets nothing new if others can be had.
  bool unsteady(Instant now) const {
    const auto count = std::ranges::count_if(returns, [&](Instant one) { return now - one < kReturnsCount; });
    return count >= 2 && now < returns.back() + std::min<Duration>(1min * (1 << (count - 2)), 30min);
  }
  // An operator should look: it keeps coming and going, or its process or a disk keeps failing.
  bool flaps(Instant now) const {
    auto lately = [now](const std::deque<Instant>& times) {
      return std::ranges::count_if(times, [&](Instant one) { return now - one < kReturnsCount; });
    };
    return lately(returns) >= kFlapsReturns || lately(breaks) >= kFlapsBreaks;
  }
  void end(SessionId one) {
    if (one.nil() || has_ended(one)) return;
    ended.push_back(one);
    if (ended.size() > kEndedMax) ended.pop_front();
  }
  static constexpr std::size_t kEndedMax = 32, kReturnsMax = 8;
  static constexpr Duration kReturnsCount = 1h;
  static constexpr std::ptrdiff_t kFlapsReturns = 2, kFlapsBreaks = 5;
};

// The space that another replica of a chunk needs.
struct CopyNeed {
  ChunkHandle handle;
  std::uint64_t bytes = 0;
  bool is_urgent = false;  // it may use half of the reserve
};

// Its connection to the master shows that it runs on another machine.
inline bool is_apart(const bus::RegisterServer& ask) { return !ask.here.empty() && ask.here != ask.there; }

class ServerTable {
 public:
  explicit ServerTable(LossClocks clocks, std::uint64_t chunk_size = 64ull << 20)
      : clocks_(clocks), chunk_size_(chunk_size) {}

  const LossClocks& clocks() const { return clocks_; }

  // This master leads from now on. The servers keep their sessions, and report their chunks anew: what they had told it
  // before is old. `left`: whether a server said goodbye to the leader before.
  void take_over(const std::function<bool(ServerId)>& left, Instant now);
  // The server is no longer part of the cluster. Its process may not know that, and its session may last.
  void remove(ServerId server);
  // The last heartbeat that was answered, also of a server that nobody reaches, or that was removed: its session lasts
  // from then.
  std::optional<Instant> answered_last(ServerId server) const;
  // A server that the log knows. `left`: it said goodbye.
  void add(ServerId server, Instant now, bool left = false);

  const Server* find(ServerId server) const;
  const std::map<ServerId, Server>& all() const { return servers_; }

  void open_session(const bus::RegisterServer& ask, std::string route, Instant now);
  // False: that session is not (or no longer) known.
  bool heartbeat(const bus::Heartbeat& beat, std::string route, Instant now);
  // malformed: the page is inconsistent. False: the session is not known, or a page before this one is missing.
  Result<bool> report(const bus::ReportChunks& page);
  void damage(const bus::ReportDamage& report);
  // From the answer to an order: the server holds the version. Older damage and doubt are over, unless the answer says
  // that the replica is still `damaged`.
  void note(ServerId server, ChunkHandle handle, Version version, std::uint64_t length, bool damaged = false);
  void note_missing(ServerId server, ChunkHandle handle);
  void note_in_doubt(ServerId server, ChunkHandle handle);
  void placed(ServerId server);
  // Whether the server has space for a copy in the background. An old replica of the chunk there needs only a resync,
  // which may use the reserve.
  bool has_room_for(ServerId server, const CopyNeed& need, Instant now) const;
  // These change the server's SpaceAccount.
  void note_garbage(ServerId server, std::uint64_t bytes, std::uint64_t refused);
  void note_removed(ServerId server, std::uint64_t bytes);
  void begin_copy(ServerId target, std::uint64_t bytes);
  void end_copy(ServerId target, std::uint64_t bytes);
  // It could not take bytes, for want of space.
  void note_no_space(ServerId server, Instant now);
  // No process listens at its address: overdue at once, until the master hears it again.
  void note_dead(ServerId server);
  // The server has another protocol number. It is waited for until `awaited` has passed without another refusal.
  void note_other_version(ServerId server, OtherVersion version, Duration awaited);
  bool has_other_version(ServerId server, Instant now) const;
  bool any_other_version(Instant now) const;
  // No other server can reach its address, or they can again.
  void note_unreachable(ServerId server, std::string why);
  void note_reachable(ServerId server, Instant now);
  // It sends heartbeats, whether others can reach it or not.
  bool speaks(ServerId server, Instant now) const;
  // It sends heartbeats, but nobody can reach it.
  bool unreachable(ServerId server, Instant now) const;
  // Signs of life of a server without heartbeats: it answered a probe; the gossip knows that it was alive at `lived`.
  void note_answered(ServerId server, Instant now);
  void note_gossip(ServerId server, Instant lived, bool dead, bool doubted = false);
  // Each loop that looks at the state of servers calls this first, at least every kTickMax. If the master itself stood
  // still since the last call, that time does not count as silence: heartbeats may still be in the master's queues.
  void note_tick(Instant now);
  // Which servers are slow, by the reports of primaries.
  const SlowServerTracker& paces() const { return paces_; }
  ImpairedServers& impaired() { return impaired_; }
  const ImpairedServers& impaired() const { return impaired_; }
  // Whether the server is slow enough for a health warning.
  bool too_slow(ServerId server, Instant now) const;
  // Servers that ask to register, and may not.
  RefusedServers& refused() { return refused_; }
  const RefusedServers& refused() const { return refused_; }
  // It gets nothing new while others can be had: it comes and goes, or is slow.
  bool avoided(ServerId server, Instant now) const;
  static constexpr Duration kTickMax = 1s;
  // Drops the records of chunks that no longer exist, in steps as SortedMap::erase_some().
  std::optional<ChunkHandle> forget(ServerId server, ChunkHandle from, std::size_t rows,
                                    const std::function<bool(ChunkHandle)>& gone);
  std::size_t holdings() const;
  // Whether the server has seen a log that goes further than this master's, or differs from it.
  // This holds for half a minute after `now`, as a refused server tries again every other second. For ever with
  // Instant::max(), for one that does not come by itself.
  void note_ahead(ServerId server, bool ahead, Instant now);
  bool any_ahead(Instant now) const;
  // A server has seen a later log epoch. That never passes.
  void note_superseded() { superseded_ = true; }
  bool superseded() const { return superseded_; }
  // Another master leads the server. Until it registers here.
  void note_led_elsewhere(ServerId server, std::string master) { led_elsewhere_[server] = std::move(master); }
  // The address of another master that leads any server; empty: there is none.
  std::string other_master() const { return led_elsewhere_.empty() ? std::string() : led_elsewhere_.begin()->second; }

  // How far the server's wall clock is ahead of this master's.
  void note_clock(ServerId server, std::int64_t ahead_ms);
  // Clocks of live members that are more than a minute away from the middle one; nil: the master's.
  std::map<ServerId, std::int64_t> strange_clocks(Instant now) const;

  bool up(ServerId server, Instant now) const;
  // Its heartbeat is overdue, or it left, or a probe found it dead.
  bool overdue(ServerId server, Instant now) const;
  // As overdue(), but a silence counts only when the server is lost.
  bool absent(ServerId server, Instant now) const;
  // It is lost, or unknown.
  bool gone(ServerId server, Instant now) const;
  // "up", "suspect", "lost", "left", "maint". The marks of operators do not show here.
  std::string_view state(ServerId server, Instant now) const;
  std::uint32_t count_up(Instant now) const;

  enum class Replica { ok, damaged, missing, unknown, in_doubt };
  // A member's replica of a chunk, by its reports. An `unwritten` chunk need not exist there.
  Replica replica(ServerId server, ChunkHandle handle, bool unwritten) const;
  // nullptr: the server reported nothing of the chunk in this session.
  const Held* held(ServerId server, ChunkHandle handle) const;

 private:
  Server* session(ServerId server, SessionId session);
  void note_return(Server& server, Instant now) const;
  static void note_beat(Server& server, Instant now);
  bool reports(Server& server, Instant now) const;

  const LossClocks clocks_;
  const std::uint64_t chunk_size_;
  SlowServerTracker paces_;
  ImpairedServers impaired_;
  RefusedServers refused_;
  std::optional<Instant> ticked_;
  std::map<ServerId, Server> servers_;
  std::deque<std::pair<ServerId, Instant>> removed_;  // the last kRemovedMax, and when they were heard
  static constexpr std::size_t kRemovedMax = 64;
  std::map<ServerId, Instant> ahead_;  // until when it holds
  std::map<ServerId, std::string> led_elsewhere_;
  bool superseded_ = false;
};

}  // namespace gfs::master
